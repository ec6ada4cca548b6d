/** Says what the administrator must do before `qm rollback` or `pct rollback` can work, and can end. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { catchTransientError } from '../../../engine/errors/transient-errors.ts';
import type { RollbackStorageVerdict } from '../../../gates/rollback/rollback-storage.ts';
import { hasExternalSnapshots, listRollbackBlockers } from '../../../gates/rollback/zfs-rollback.ts';
import { formatZfsSnapshot, isZfsSnapshotNamed, type ZfsSnapshot } from '../../../model/guests/zfs-snapshot.ts';
import { getGuestCliTool, type GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { findSharerOfSnapshot } from '../machine/snapshot-name.ts';
import { formatDeleteSnapshotCommand } from '../snapshots/snapshot-steps.ts';
import { assessRollbackOnStorages, readGuestWithStorages } from '../storage/storage-readiness.ts';
import { readZfsSnapshotsWithHolds } from '../storage/zfs-volumes.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, listDistinctTexts, type RichText } from '../../../model/text/rich-text.ts';

export interface ManualRollbackFacts {
  readonly storages?: RollbackStorageVerdict;
  readonly isOnThinPool?: boolean;
  readonly zfs?: readonly ZfsSnapshot[];
}

/** What cannot be read is left out, because the administrator needs the commands all the same. */
export async function readManualRollbackFacts(step: MachineStep, snapshot: string, context: RunContext): Promise<ManualRollbackFacts> {
  let facts: ManualRollbackFacts = {};
  await catchTransientError(async () => {
    const current = await readGuestWithStorages(step.guest?.vmid, context);
    const [storages, zfs] = await Promise.all([
      assessRollbackOnStorages(current, snapshot),
      readZfsSnapshotsWithHolds(current.guest, current.storages, snapshot),
    ]);
    facts = { storages, zfs, isOnThinPool: current.storages.some(({ row }) => row?.plugin === 'lvmthin') };
  });
  return facts;
}

export function listRollbackPreconditions(snapshot: string, { storages, zfs = [], isOnThinPool }: ManualRollbackFacts): readonly string[] {
  const blockers = listRollbackBlockers(zfs, snapshot);
  const clones = blockers.flatMap((newer) => newer.clones ?? []);
  const held = blockers.filter(({ isHeld, holds = [] }) => isHeld === true && holds.length === 0).map(formatZfsSnapshot);
  return [
    ...(storages?.kind === 'not-ready' ? [`a rollback cannot finish, and may remove a disk, while ${storages.why}`] : []),
    // The commands may be typed weeks later.
    ...(isOnThinPool === true && storages?.kind !== 'not-ready'
      ? ["a rollback removes the guest's disk if its thin pool is full or above LVM's threshold, so check that first"]
      : []),
    ...(storages?.kind === 'newer-snapshots' && blockers.length === 0 ? ['a rollback needs its newer snapshots to be deleted first'] : []),
    ...(clones.length === 0 ? [] : [`a rollback needs these clones of newer snapshots to be destroyed first: ${formatShortList(clones)}`]),
    ...(held.length === 0 ? [] : [`a rollback needs the holds on ${formatShortList(held)} to be released first`]),
  ];
}

/** Another tool will have taken further snapshots by the time somebody reads the commands, so they cannot name each one. */
export function listRollbackPreparations(
  guest: Pick<GuestFacts, 'kind' | 'vmid'>,
  snapshot: string,
  { zfs = [] }: ManualRollbackFacts,
): readonly RichText[] {
  const blockers = listRollbackBlockers(zfs, snapshot);
  const releases = blockers.flatMap(
    (newer) => newer.holds?.map((tag) => cmd`zfs release ${posixQuote(tag)} ${posixQuote(formatZfsSnapshot(newer))}`) ?? [],
  );
  const deletions = listDistinctTexts(
    blockers.flatMap(({ isInConfig, name }) => (isInConfig ? formatDeleteSnapshotCommand(guest, name) : [])),
  );
  if (!hasExternalSnapshots(zfs)) return [...releases, ...deletions];
  const rollbacks = zfs
    .filter((one) => isZfsSnapshotNamed(one, snapshot))
    .map((one) => cmd`zfs rollback -r ${posixQuote(formatZfsSnapshot(one))}`);
  return [...releases, ...deletions, cmd`${getGuestCliTool(guest.kind)} stop ${guest.vmid}`, ...rollbacks];
}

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

export function describeLostSnapshots(snapshot: string, { zfs = [] }: ManualRollbackFacts): string {
  const blockers = listRollbackBlockers(zfs, snapshot);
  if (blockers.length === 0 && !hasExternalSnapshots(zfs)) return '';
  const what = blockers.some(({ isBookmark }) => isBookmark === true) ? 'snapshots and bookmarks' : 'snapshots';
  const names = [...new Set(blockers.map(({ name }) => name))];
  return `, and destroy all newer ZFS ${what} of this guest${names.length === 0 ? '' : ` (so far ${formatShortList(names)})`}`;
}
