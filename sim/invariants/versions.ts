/** The invariant for clusters whose nodes differ in their QEMU or in their support for uids. */
import { getFaultEffect } from '../world/events.ts';
import type { RunHistory } from './history.ts';

/**
 * No migration is attempted to a node whose versions refuse the guest. There are three exceptions, all of which leave the guest running:
 *
 * - an operator's own migration or HA maintenance;
 * - the HA manager's evacuation of a VM that was restarted after its node's HA maintenance had begun;
 * - the HA manager's one attempt to bring a guest back, and its own choice after another move of that guest has failed.
 */
export function checkNoMoveToOlderVersion({ facts }: Pick<RunHistory, 'facts'>): string | undefined {
  const unpredictable = new Set<number>();
  const inMaintenance = new Set<string>();
  const restartedInMaintenance = new Set<number>();
  const exemptMoves = new Set<number>();
  const manualMaintenanceAtMs = new Set<number>();
  for (const { event, atMs } of facts) {
    if (getFaultEffect(event, 'puts-into-maintenance') !== undefined) manualMaintenanceAtMs.add(atMs);
    const manual = getFaultEffect(event, 'moves-guest');
    if (manual !== undefined) unpredictable.add(manual.vmid);
    if (event.type === 'ha.maintenance' && event.on) inMaintenance.add(event.node);
    if (event.type === 'ha.maintenance' && !event.on) inMaintenance.delete(event.node);
    if (event.type === 'guest.stopped' && event.cause === 'power-loss' && inMaintenance.has(event.node))
      restartedInMaintenance.add(event.vmid);
    if (event.type === 'ha.maintenance' && inMaintenance.size === 0) restartedInMaintenance.clear();
    if (event.type === 'migration.failed' && exemptMoves.has(event.vmid)) unpredictable.add(event.vmid);
    if (event.type === 'ha.move') {
      const isRunsMaintenance = event.request?.kind === 'maintenance-on' && !manualMaintenanceAtMs.has(event.request.sentAtMs);
      if (isRunsMaintenance && !restartedInMaintenance.has(event.vmid)) exemptMoves.delete(event.vmid);
      else exemptMoves.add(event.vmid);
    }
    if (event.type !== 'migration.incompatible') continue;
    if (![unpredictable, exemptMoves].some((vmids) => vmids.has(event.vmid)))
      return `${event.title} was sent to ${event.to}, which refused it: ${event.why}`;
  }
  return undefined;
}
