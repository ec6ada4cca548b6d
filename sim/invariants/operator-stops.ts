/** Recognises the guest stops that an operator caused, so that no invariant blames the run for them. */
import { nodeDownCauses } from '../guests/stop-causes.ts';
import { getFaultEffect } from '../world/events.ts';
import { isInMaintenance, wasShutDownByOperator, type RunHistory } from './history.ts';

/**
 * Returns the indexes of the `guest.stopped` events for which an operator stopped or moved the guest, or emptied or shut down its node. A
 * move is the run's if the run has sent a command for the guest, or turned on maintenance of its node, since the operator's request.
 */
export function findStopsByOperator({ facts, journal, world }: Pick<RunHistory, 'facts' | 'journal' | 'world'>): ReadonlySet<number> {
  const stops = new Set<number>();
  /** The node to which each guest is due to move because of an operator. */
  const targets = new Map<number, string>();
  const inMaintenance = new Set<string>();
  /** The node that an operator has asked each guest to leave. A slow container may stop after the maintenance or migration has ended. */
  const leaving = new Map<number, string>();
  /** The index at which an operator last caused each guest to be asked to move. */
  const requestedAt = new Map<number, number>();
  const locations = new Map(world.guests.all.map(({ vmid, spec }) => [vmid, spec.on]));
  const isManaged = (vmid: number): boolean => world.spec.guests?.[vmid]?.ha !== undefined;
  const isDisplaced = (vmid: number, node: string): boolean => inMaintenance.has(node) && isManaged(vmid);
  const listGuestsWith = (nodes: ReadonlyMap<number, string>, node: string): readonly number[] =>
    [...nodes].flatMap(([vmid, other]) => (other === node ? [vmid] : []));
  const noteIfDisplaced = (vmid: number, node: string, index: number): void => {
    if (!isDisplaced(vmid, node)) return;
    leaving.set(vmid, node);
    requestedAt.set(vmid, index);
  };
  const hasRunAskedSince = (vmid: number, node: string, index: number): boolean =>
    world.log.commands
      .filter(({ at }) => at > (requestedAt.get(vmid) ?? 0) && at <= index)
      .some((command) =>
        'vmid' in command
          ? command.vmid === vmid && command.action !== 'backup'
          : command.action === 'maintenance-on' && command.machine === node && isManaged(vmid) && !inMaintenance.has(node),
      );
  for (const { event, index } of facts) {
    if (event.type === 'guest.runs' || event.type === 'guest.moved') {
      locations.set(event.vmid, event.node);
      leaving.delete(event.vmid);
      noteIfDisplaced(event.vmid, event.node, index);
    }
    const maintenance = getFaultEffect(event, 'puts-into-maintenance');
    // A node that the run is already emptying remains the run's responsibility.
    if (maintenance !== undefined && !isInMaintenance(journal, index, maintenance.node)) {
      inMaintenance.add(maintenance.node);
      for (const vmid of listGuestsWith(locations, maintenance.node)) noteIfDisplaced(vmid, maintenance.node, index);
    }
    // The HA manager moves the guests back when the operator ends the maintenance.
    if (event.type === 'ha.maintenance' && !event.on && inMaintenance.delete(event.node))
      for (const vmid of listGuestsWith(targets, event.node)) requestedAt.set(vmid, index);
    const manual = getFaultEffect(event, 'moves-guest');
    if (manual !== undefined) {
      targets.set(manual.vmid, manual.node);
      requestedAt.set(manual.vmid, index);
    }
    if (event.type === 'migration.started' && targets.get(event.vmid) !== event.to) targets.delete(event.vmid);
    if (event.type === 'migration.started' && isDisplaced(event.vmid, event.from)) targets.set(event.vmid, event.from);
    if (event.type === 'migration.failed' && targets.has(event.vmid)) leaving.set(event.vmid, locations.get(event.vmid) ?? '');
    if (event.type === 'migration.failed' || (event.type === 'guest.moved' && targets.get(event.vmid) === event.node))
      targets.delete(event.vmid);
    if (event.type !== 'guest.stopped') continue;
    const { vmid, node, cause } = event;
    const isMoved =
      cause === 'restart-migration' &&
      (leaving.get(vmid) === node || (targets.get(vmid) ?? node) !== node) &&
      !hasRunAskedSince(vmid, node, index);
    if (cause === 'operator' || isMoved || (nodeDownCauses.includes(cause) && wasShutDownByOperator(facts, node, index))) stops.add(index);
  }
  return stops;
}

/** Returns whether disks are being copied to the node at this index, and only by migrations that an operator has asked for last. */
export function isOnlyOperatorCopyingTo(node: string, index: number, { facts, world }: Pick<RunHistory, 'facts' | 'world'>): boolean {
  /** The index at which an operator last asked for each guest's move to the node. */
  const requestedAt = new Map<number, number>();
  const isCopiedByOperator = new Map<number, boolean>();
  for (const { event, index: at } of facts.slice(0, index)) {
    const manual = getFaultEffect(event, 'moves-guest');
    if (manual?.node === node) requestedAt.set(manual.vmid, at);
    if (event.type === 'migration.started' && event.to === node && (event.copiedDisks ?? []).length > 0) {
      const sinceAt = requestedAt.get(event.vmid);
      const isRunsRequest = (command: (typeof world.log.commands)[number]): boolean =>
        command.action === 'migrate' && command.vmid === event.vmid && command.at > (sinceAt ?? 0) && command.at <= at;
      isCopiedByOperator.set(event.vmid, sinceAt !== undefined && !world.log.commands.some(isRunsRequest));
      requestedAt.delete(event.vmid);
    }
    if (event.type === 'migration.failed' || event.type === 'guest.moved' || event.type === 'guest.runs')
      isCopiedByOperator.delete(event.vmid);
  }
  return isCopiedByOperator.size > 0 && [...isCopiedByOperator.values()].every(Boolean);
}
