/**
 * Decides what to do about the lock and the unfinished snapshot that a snapshot operation leaves if it fails or its node loses power. The
 * guest can then be neither started, migrated nor backed up. Source: `snapshot_create`, `snapshot_delete` and `snapshot_rollback` in
 * PVE::AbstractConfig.
 */
import type { GuestSnapshotState, SnapshotRepair } from '../clients/guest-snapshots.ts';

export type SnapshotOperation = 'create' | 'delete' | 'rollback';

export interface SnapshotLeftoverFacts extends GuestSnapshotState {
  /** The operation that did not succeed. */
  readonly operation: SnapshotOperation;
  /** The name of this run's snapshot. */
  readonly name: string;
  readonly isStopped: boolean;
  /** True if Proxmox VE refused the operation before it began. */
  readonly wasRefused: boolean;
}

export type SnapshotLeftovers =
  /** The snapshot is complete or does not exist, and any lock belongs to somebody else. */
  | { readonly kind: 'none' }
  | { readonly kind: 'repairable'; readonly repair: SnapshotRepair; readonly ownLock?: string }
  /** The snapshot is unfinished, and only an administrator may remove it. */
  | { readonly kind: 'manual' };

export function decideSnapshotLeftovers(facts: SnapshotLeftoverFacts): SnapshotLeftovers {
  const { operation, name, lock, unfinished, isStopped, wasRefused } = facts;
  // The lock proves that the guest has not run since the first attempt, so a second one discards nothing more.
  if (operation === 'rollback')
    return lock === 'rollback' && isStopped && !wasRefused ? { kind: 'repairable', repair: 'roll-back', ownLock: lock } : { kind: 'none' };
  if (!unfinished.some((snapshot) => snapshot.name === name)) return { kind: 'none' };
  // A forced deletion ignores errors of the storage. For a snapshot that was complete, that could leave its data behind unnoticed.
  if (lock === undefined) return operation === 'create' ? { kind: 'repairable', repair: 'remove' } : { kind: 'manual' };
  if (!isLockOfSnapshot(facts)) return { kind: 'manual' };
  // The lock has kept the guest from starting with its node.
  if (isStopped) return { kind: 'repairable', repair: 'start-and-remove', ownLock: lock };
  return { kind: 'repairable', repair: operation === 'create' ? 'unlock-and-remove' : 'unlock', ownLock: lock };
}

const lockBySnapshotState: Readonly<Record<string, string>> = { prepare: 'snapshot', delete: 'snapshot-delete' };

/** A lock names no owner. It belongs to a snapshot if that is the only one whose state needs this lock. */
function isLockOfSnapshot({ name, lock, unfinished }: SnapshotLeftoverFacts): boolean {
  const owners = unfinished.filter(({ state }) => lockBySnapshotState[state] === lock);
  return owners.length === 1 && owners[0]?.name === name;
}
