/** When replicas were synced last. Jobs run on the schedule that `config-files.ts` writes, while both nodes are up. */
import type { SimGuest } from '../guests/guest.ts';
import type { SimHosts } from '../world/environment.ts';

/** `schedule *\/15`, which is the default too. */
const syncIntervalMs = 15 * 60_000;

/** @returns on the world's clock; nothing when it never was synced */
export function getLastReplicationMs(world: SimHosts, guest: SimGuest, target: string): number | undefined {
  const replica = guest.replicas.get(target);
  if (replica === undefined || replica.error !== undefined || replica.disabled === true) return replica?.syncedAtMs;
  const nodes = [world.node(guest.node), world.node(target)];
  const lastMs = replica.syncedAtMs ?? world.beganMs;
  const dueMs = lastMs + Math.floor((world.timers.now() - lastMs) / syncIntervalMs) * syncIntervalMs;
  const sinceMs = Math.max(world.beganMs, replica.syncedAtMs ?? 0, ...nodes.map((node) => node.bootedAtMs));
  return dueMs > sinceMs && nodes.every((node) => node.alive) ? dueMs : replica.syncedAtMs;
}

/** What has been synced stays so when a node goes down, and is not synced again until it is back. Told before it does. */
export function saveReplicationTimes(world: SimHosts & { readonly guests: { readonly all: readonly SimGuest[] } }): void {
  for (const guest of world.guests.all.filter(({ replicas }) => replicas.size > 0))
    guest.replicas = new Map(
      [...guest.replicas].map(([target, replica]) => {
        const syncedAtMs = getLastReplicationMs(world, guest, target);
        return [target, syncedAtMs === undefined ? replica : { ...replica, syncedAtMs }];
      }),
    );
}
