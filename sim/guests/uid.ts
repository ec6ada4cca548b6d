/** Proxmox VE 9.3 gives a guest a `uid` when it first writes the guest's configuration. */
import { createHash } from 'node:crypto';
import type { SimHosts } from '../world/environment.ts';
import type { SimGuests } from './lifecycle.ts';
import { keepsUids } from './version-refusals.ts';

/** Of all writes, only those for a start or a migration are simulated. */
export function assignGuestUidsOnWrite(world: SimHosts & { readonly guests: SimGuests }): void {
  world.log.listen(({ event, index }) => {
    if (event.type !== 'guest.runs' && event.type !== 'guest.moved') return;
    if (!keepsUids(world.node(event.node))) return;
    world.guests.find(event.vmid)?.setUidIfMissing(createHash('sha256').update(`${event.vmid} ${index}`).digest('hex').slice(0, 20));
  });
}
