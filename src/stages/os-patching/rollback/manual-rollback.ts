/** Says what the administrator must delete before a guest on ZFS can be rolled back. */
import { listRollbackBlockers } from '../../../gates/rollback/zfs-rollback.ts';
import { formatZfsSnapshot, type ZfsSnapshot } from '../../../model/guests/zfs-snapshot.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { findSharerOfSnapshot } from '../machine/snapshot-name.ts';
import { formatDeleteSnapshotCommand } from '../snapshots/snapshot-steps.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, listDistinctTexts, type RichText } from '../../../model/text/rich-text.ts';

/** Lists the commands that clear the way without touching the guest's present state. */
export function listNewerSnapshotRemovals(
  guest: Pick<GuestFacts, 'kind' | 'vmid'>,
  snapshot: string,
  zfs: readonly ZfsSnapshot[],
): readonly RichText[] {
  return listDistinctTexts(
    listRollbackBlockers(zfs, snapshot).flatMap((newer) => [
      ...(newer.holds ?? []).map((tag) => cmd`zfs release ${posixQuote(tag)} ${posixQuote(formatZfsSnapshot(newer))}`),
      formatRemoval(guest, newer),
    ]),
  );
}

/** The snapshot of a guest that shares the volume is in that guest's configuration, and has its VMID in the name. */
function formatRemoval(guest: Pick<GuestFacts, 'kind' | 'vmid'>, snapshot: ZfsSnapshot): RichText {
  const vmid = findSharerOfSnapshot(snapshot.name) ?? guest.vmid;
  return snapshot.isInConfig
    ? formatDeleteSnapshotCommand({ kind: guest.kind, vmid }, snapshot.name)
    : cmd`zfs destroy ${posixQuote(formatZfsSnapshot(snapshot))}`;
}
