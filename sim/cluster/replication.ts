/** The last sync time of each replica. Jobs run on the schedule in replication.cfg while both nodes are up. */
import type { SimGuest } from '../guests/guest.ts';
import type { SimHosts } from '../world/environment.ts';

/** The jobs run every 15 minutes, which is also the default of Proxmox VE. */
const syncIntervalMs = 15 * 60_000;

/** Returns the simulated time of the last sync, or `undefined` if the replica was never synced. */
export function getLastReplicationMs(world: SimHosts, guest: SimGuest, target: string): number | undefined {
  const replica = guest.replicas.get(target);
  if (replica === undefined || replica.error !== undefined || replica.disabled === true) return replica?.syncedAtMs;
  const nodes = [world.node(guest.node), world.node(target)];
  const { retryAtMs = 0 } = replica;
  if (world.timers.now() < retryAtMs) return replica.syncedAtMs;
  const lastMs = Math.max(retryAtMs, replica.syncedAtMs ?? world.beganMs);
  const dueMs = lastMs + Math.floor((world.timers.now() - lastMs) / syncIntervalMs) * syncIntervalMs;
  const sinceMs = Math.max(world.beganMs, replica.syncedAtMs ?? 0, ...nodes.map((node) => node.bootedAtMs));
  return dueMs > sinceMs && nodes.every((node) => node.alive) ? dueMs : replica.syncedAtMs;
}

/** Stores the current sync times. Call it before a node goes down, because its replicas are not synced again until it returns. */
export function saveReplicationTimes(world: SimHosts & { readonly guests: { readonly all: readonly SimGuest[] } }): void {
  for (const guest of world.guests.all.filter(({ replicas }) => replicas.size > 0))
    guest.replicas = new Map(
      [...guest.replicas].map(([target, replica]) => {
        const syncedAtMs = getLastReplicationMs(world, guest, target);
        return [target, syncedAtMs === undefined ? replica : { ...replica, syncedAtMs }];
      }),
    );
}

const retryDelayMs = 5 * 60_000;

/** Fails the jobs that fell due while their target was down. Call it when the target comes up. */
export function failMissedReplications(world: Parameters<typeof saveReplicationTimes>[0], target: string): void {
  const nowMs = world.timers.now();
  for (const guest of world.guests.all) {
    const replica = guest.replicas.get(target);
    if (replica?.syncedAtMs === undefined || replica.error !== undefined || replica.disabled === true) continue;
    if (nowMs - replica.syncedAtMs >= syncIntervalMs)
      guest.replicas = new Map([...guest.replicas, [target, { ...replica, retryAtMs: nowMs + retryDelayMs }]]);
  }
}
