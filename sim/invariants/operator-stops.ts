/** Recognises the guest stops that an operator caused, so that no invariant blames the run for them. */
import { nodeDownCauses } from '../guests/stop-causes.ts';
import { getFaultEffect } from '../world/events.ts';
import { isInMaintenance, wasShutDownByOperator, type RunHistory } from './history.ts';

/** Returns the indexes of the `guest.stopped` events for which an operator stopped or moved the guest, or emptied or shut down its node. */
export function findStopsByOperator({ facts, journal, world }: Pick<RunHistory, 'facts' | 'journal' | 'world'>): ReadonlySet<number> {
  const stops = new Set<number>();
  /** The node to which each guest is due to move because of an operator. */
  const targets = new Map<number, string>();
  const inMaintenance = new Set<string>();
  const isDisplaced = (vmid: number, node: string): boolean => inMaintenance.has(node) && world.spec.guests?.[vmid]?.ha !== undefined;
  const locations = new Map(world.guests.all.map(({ vmid, spec }) => [vmid, spec.on]));
  /** The index at which an operator's maintenance asked each guest to leave. A slow container may stop after that maintenance has ended. */
  const displacedAt = new Map<number, number>();
  const isStillLeaving = (vmid: number, index: number): boolean => {
    const since = displacedAt.get(vmid);
    return (
      since !== undefined &&
      !world.log.commands.some((command) => 'vmid' in command && command.vmid === vmid && command.at >= since && command.at <= index)
    );
  };
  for (const { event, index } of facts) {
    if (event.type === 'guest.runs' || event.type === 'guest.moved') {
      locations.set(event.vmid, event.node);
      displacedAt.delete(event.vmid);
    }
    if (event.type === 'ha.maintenance' && event.on)
      for (const [vmid] of [...locations].filter(([, node]) => node === event.node)) {
        if (isDisplaced(vmid, event.node)) displacedAt.set(vmid, index);
        else displacedAt.delete(vmid);
      }
    const maintenance = getFaultEffect(event, 'puts-into-maintenance');
    // A node that the run is already emptying remains the run's responsibility.
    if (maintenance !== undefined && !isInMaintenance(journal, index, maintenance.node)) inMaintenance.add(maintenance.node);
    if (event.type === 'ha.maintenance' && !event.on) inMaintenance.delete(event.node);
    const manual = getFaultEffect(event, 'moves-guest');
    if (manual !== undefined) targets.set(manual.vmid, manual.node);
    if (event.type === 'migration.started' && targets.get(event.vmid) !== event.to) targets.delete(event.vmid);
    // The HA manager moves the guest back when the operator ends the maintenance.
    if (event.type === 'migration.started' && isDisplaced(event.vmid, event.from)) targets.set(event.vmid, event.from);
    if (event.type === 'migration.failed' || (event.type === 'guest.moved' && targets.get(event.vmid) === event.node))
      targets.delete(event.vmid);
    if (event.type !== 'guest.stopped') continue;
    const { vmid, node, cause } = event;
    const isMoved =
      cause === 'restart-migration' && (isDisplaced(vmid, node) || isStillLeaving(vmid, index) || (targets.get(vmid) ?? node) !== node);
    if (cause === 'operator' || isMoved || (nodeDownCauses.includes(cause) && wasShutDownByOperator(facts, node, index))) stops.add(index);
  }
  return stops;
}
