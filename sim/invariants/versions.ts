/** The invariant for clusters whose nodes differ in their QEMU or in their support for uids. */
import { getFaultEffect } from '../world/events.ts';
import type { RunHistory } from './history.ts';

/**
 * No migration is attempted to a node whose versions refuse the guest. The manual names the exceptions, all of which leave the guest running:
 *
 * - an operator's own migration;
 * - a VM that has been restarted since the process last read the machine types;
 * - the HA manager's one attempt to bring a guest back, and its own choice after another move of that guest has failed.
 */
export function checkNoMoveToOlderVersion({ facts }: Pick<RunHistory, 'facts'>): string | undefined {
  const unpredictable = new Set<number>();
  const restarted = new Set<number>();
  const exemptMoves = new Set<number>();
  for (const { event } of facts) {
    const manual = getFaultEffect(event, 'moves-guest');
    if (manual !== undefined) unpredictable.add(manual.vmid);
    if (event.type === 'guest.stopped' && event.cause === 'power-loss') restarted.add(event.vmid);
    if (event.type === 'migration.failed' && exemptMoves.has(event.vmid)) unpredictable.add(event.vmid);
    if (event.type === 'ha.move') {
      if (event.request?.kind === 'maintenance-on') exemptMoves.delete(event.vmid);
      else exemptMoves.add(event.vmid);
    }
    if (event.type !== 'migration.incompatible') continue;
    if (![unpredictable, restarted, exemptMoves].some((vmids) => vmids.has(event.vmid)))
      return `${event.title} was sent to ${event.to}, which refused it: ${event.why}`;
  }
  return undefined;
}
