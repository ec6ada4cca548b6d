/** Finds out what `proxroll rollback GUEST` would take back, or why it cannot. Nothing is changed. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { type GuestFacts, formatGuestTitle, getHaServiceId } from '../../../model/guests/guest.ts';
import {
  type GuestRollback,
  type GuestRollbackRequest,
  createRollbackFinding,
  formatGuestRollbackCommand,
  toGuestRollbackRequest,
} from '../../../model/run/guest-rollback.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { findMachineRecord, listUnpassedTurns, type MachineRecord } from '../../../model/records/machine-record.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listRollbackCopies, type RollbackSnapshot } from '../../../model/records/rollback-snapshots.ts';
import { readPastTurns } from '../rollback/past-turns.ts';
import { chooseRollbackSnapshot } from '../../../gates/rollback/requested-guest-rollback.ts';
import { getGuestFingerprint } from '../../../model/records/guest-fingerprint.ts';
import { listGuestStorages } from '../storage/read-pools.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { findMachineReservation, toReservedSkip } from '../../../gates/run-control/reservations.ts';
import { cmd, rich, type RichText, joinText } from '../../../model/text/rich-text.ts';
import { getNodeHoldSkipReason } from '../machine/node-hold.ts';
import { formatZonedDateTime } from '../../../model/time/time-zone.ts';
import { listHeldCopies } from '../../../model/copies/held-copies.ts';
import { resolveRestore } from './requested-restore.ts';
import { type GuestWithStorages, assessRollbackOnStorages, listOwnSnapshots } from '../storage/storage-readiness.ts';
import { listNewerSnapshotRemovals } from '../rollback/manual-rollback.ts';
import { readZfsSnapshotsWithHolds } from '../storage/zfs-volumes.ts';
import { describeCopy, type GuestCopy, isSavedState } from '../../../model/records/guest-copy.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { resolveUnfinishedRestore } from './resumed-restore.ts';
import { formatAdviceLine } from '../../../model/text/advice-steps.ts';
import { findSaveObstacle } from './requested-save.ts';
import { isDeletedByRollback } from '../../../gates/rollback/rollback-storage.ts';

export async function resolveGuestRollback(
  runtime: Runtime,
  cluster: ClusterState,
  guest: GuestFacts,
  { snapshot: named, skipsSave }: Omit<GuestRollbackRequest, 'guest'>,
): Promise<GuestRollback | Finding> {
  const title = formatGuestTitle(guest);
  const { store } = runtime.ports;
  // A guest that has taken over a VMID does not inherit the record.
  const record = findMachineRecord(await readMachineRecords(store, cluster), title);
  const unfinished = await resolveUnfinishedRestore(guest, record, runtime);
  const obstacle = findGuestObstacle(guest, cluster, runtime) ?? (unfinished === undefined ? findLockObstacle(guest, record) : undefined);
  if (obstacle !== undefined)
    return createRollbackFinding(title, `${title} cannot be rolled back now`, obstacle.why, obstacle.remedy ?? '');
  if (unfinished !== undefined) return unfinished;
  const existing = valueOrDefault(guest.config, undefined)?.snapshots ?? [];
  const snapshots = listRollbackCopies(record).filter(({ name, backup }) => backup !== undefined || existing.includes(name));
  const turns = await readPastTurns(
    store,
    guest.vmid,
    [...snapshots, record?.lastTurn].flatMap((one) => one?.run ?? []),
    record,
  );
  const held = record === undefined ? [] : listHeldCopies({ ...record, unverified: listUnpassedTurns(record), recheck: undefined });
  const choice = chooseRollbackSnapshot(snapshots, turns, named, held, record);
  if (choice.kind !== 'chosen') {
    const advice = offerOtherSnapshots(guest, choice.others, held);
    if (choice.kind === 'ambiguous')
      return createRollbackFinding(title, `${title} has an open problem from before its last update, so choose a snapshot`, '', advice);
    if (choice.kind === 'only-older')
      return createRollbackFinding(
        title,
        `${title} has no snapshot from before its last update, and an older one discards more`,
        '',
        advice,
      );
    if (choice.kind !== 'none') return createRollbackFinding(title, `the last update of ${title} has already been rolled back`, '', advice);
    if (named === undefined) return explainMissingCopy(guest, record);
    return createRollbackFinding(title, `${title} has no snapshot ${named} from before an update that is still installed`, '', advice);
  }
  const { copy, runs, updates, suspects } = choice;
  const stage = turns.find(({ run }) => run === copy.run)?.stage ?? 'guests';
  const rollback = {
    title,
    stage,
    guest: getGuestFingerprint(guest),
    snapshot: copy.name,
    snapshotAtMs: copy.atMs,
    runs,
    updates,
    suspects,
    ...omitUndefined({ skipsSave }),
  };
  const checked =
    copy.backup === undefined
      ? ((await findStorageObstacle(rollback, { guest, storages: listGuestStorages(guest, cluster, runtime.ports.shell) })) ?? rollback)
      : await resolveRestore(rollback, copy, guest, cluster, runtime);
  return 'check' in checked ? checked : ((await findSaveObstacle(checked, guest, cluster, runtime)) ?? checked);
}

function findGuestObstacle(guest: GuestFacts, cluster: ClusterState, { config }: Runtime): SkipReason | undefined {
  const reservation = findMachineReservation({ title: formatGuestTitle(guest), guest }, config.reservations ?? [], cluster);
  if (reservation !== undefined) return toReservedSkip(reservation);
  for (const fact of [guest.config, guest.status])
    if (!fact.known) return { why: `its state on ${guest.node} is unknown: ${fact.why}`, remedy: cmd`proxroll check` };
  if (guest.ha?.crmState === 'error')
    return {
      why: 'its HA state is error',
      remedy: rich`clear that first: ${cmd`ha-manager set ${getHaServiceId(guest)} --state disabled`}`,
    };
  return getNodeHoldSkipReason(guest, cluster);
}

function findLockObstacle({ lock }: GuestFacts, record: MachineRecord | undefined): SkipReason | undefined {
  if (lock === 'create')
    return { why: 'a restore is running or has not finished', remedy: "wait for it, or check the guest's task log in Proxmox VE" };
  if (lock !== 'rollback') return undefined;
  const byHand = record?.unfinishedRollback?.byHand;
  return {
    why: 'an earlier rollback has not finished',
    remedy:
      byHand === undefined
        ? rich`for the commands that complete it: ${cmd`proxroll status --verbose`}`
        : rich`complete it ${formatAdviceLine(byHand)}`,
  };
}

function offerOtherSnapshots({ vmid }: GuestFacts, others: readonly RollbackSnapshot[], held: readonly GuestCopy[]): RichText {
  if (others.length === 0) return rich`to see its updates: ${cmd`proxroll history ${vmid}`}`;
  const offer = ({ name, atMs }: RollbackSnapshot): RichText =>
    rich`to go back to ${formatZonedDateTime(atMs)}${held.some((copy) => copy.name === name) ? ', before its open problem' : ''}: ${formatGuestRollbackCommand({ guest: `${vmid}`, snapshot: name })}`;
  return joinText(others.map(offer).reverse(), '; ');
}

function explainMissingCopy(guest: GuestFacts, record: MachineRecord | undefined): Finding {
  const title = formatGuestTitle(guest);
  const lost = record?.copies?.filter((copy) => copy.isMissing === true && !isSavedState(copy)).at(-1);
  return createRollbackFinding(
    title,
    record?.lastTurn === undefined
      ? `proxroll has not updated ${title}`
      : `proxroll has no snapshot or backup of ${title} from before an update`,
    lost === undefined ? '' : `${describeCopy(lost)} is gone or corrupt, and a newer one may have the same problem`,
    'use one of your own snapshots or backups in Proxmox VE',
  );
}

async function findStorageObstacle(rollback: GuestRollback, current: GuestWithStorages): Promise<Finding | undefined> {
  const { title, snapshot } = rollback;
  const verdict = await assessRollbackOnStorages(current, snapshot);
  if (verdict.kind === 'possible') return undefined;
  const retry = formatGuestRollbackCommand(toGuestRollbackRequest(rollback));
  const refuse = (remedy: RichText): Finding =>
    createRollbackFinding(title, `${title} cannot be rolled back now`, verdict.why, rich`${remedy}; then: ${retry}`);
  if (verdict.kind !== 'newer-snapshots') return refuse(verdict.kind === 'unknown' ? 'check that storage' : verdict.remedy);
  const { guest, storages } = current;
  const zfs = await readZfsSnapshotsWithHolds(guest, storages, snapshot);
  const staying = zfs.filter((one) => one.name === snapshot || !isDeletedByRollback(one, listOwnSnapshots(guest)));
  const removals = listNewerSnapshotRemovals(guest, snapshot, staying);
  const remedy = 'if you can do without them, delete them';
  return refuse(removals.length === 0 ? remedy : rich`${remedy} on ${guest.node}: ${joinText(removals, '; ')}`);
}
