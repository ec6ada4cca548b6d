/**
 * Decides whether a guest has gone back to one of proxroll's snapshots in Proxmox VE. The task log shows that it was rolled back, and its
 * `parent` shows where to. A return to the owner's own snapshot or backup says nothing about an update, and so does not count.
 */
import type { SnapshotTask, SnapshotTree } from '../../model/copies/snapshot-history.ts';

/**
 * Returns the last rollback or restore.
 *
 * @param sinceMs - The end of proxroll's last turn on the guest, which may have had a rollback of its own.
 */
export function findLastRollback(tasks: readonly SnapshotTask[], sinceMs: number): SnapshotTask | undefined {
  return tasks
    .filter(({ action, atMs }) => (action === 'rollback' || action === 'restore') && atMs > sinceMs)
    .sort((a, b) => a.atMs - b.atMs)
    .at(-1);
}

/**
 * @param own - proxroll's snapshots from before updates, oldest first, including those that somebody has just deleted.
 * @param tasks - The tasks of this guest.
 */
export function findRestoredSnapshot(
  own: readonly string[],
  { parent, snapshots }: SnapshotTree,
  tasks: readonly SnapshotTask[],
  sinceMs: number,
): string | undefined {
  const rollback = findLastRollback(tasks, sinceMs);
  if (rollback?.action !== 'rollback') return undefined;
  const newer = new Map(snapshots.filter(({ atMs }) => atMs >= rollback.atMs).map((snapshot) => [snapshot.name, snapshot.parent]));
  let target = parent;
  for (let depth = 0; depth < newer.size && newer.has(target ?? ''); depth++) target = newer.get(target ?? '');
  if (target !== undefined && !own.includes(target)) return undefined;
  if (!tasks.some(({ action, atMs }) => action === 'delsnapshot' && atMs > rollback.atMs)) return target;
  // The real target may have been deleted since. It may then have been one that the owner had taken for an experiment.
  const isBetween = ({ atMs }: { readonly atMs: number }): boolean => atMs > sinceMs && atMs < rollback.atMs;
  if (tasks.filter((task) => task.action === 'snapshot' && isBetween(task)).length > snapshots.filter(isBetween).length) return undefined;
  const later = own.slice(own.indexOf(target ?? '') + 1);
  return later.filter((name) => snapshots.every((snapshot) => snapshot.name !== name)).at(-1) ?? target;
}
