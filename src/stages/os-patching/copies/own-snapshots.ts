/** Finds out which snapshots earlier runs have left on a guest, and deletes those that it no longer needs. */
import type { HostShell } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { guestOperationUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { findExpiryMs, isSavedSnapshotName, isSnapshotCopy, type GuestCopy } from '../../../model/records/guest-copy.ts';
import type { Argv } from '../../../ports/shell.ts';
import { readSystemdJobState, removeSystemdJob, startSystemdJob, type SystemdJobState } from '../../debian/systemd-job.ts';
import {
  deleteSnapshotArgv,
  findRunOfSnapshot,
  guestSnapshotsQuery,
  guestSnapshotStateQuery,
  isProxrollSnapshot,
  repairSnapshotArgv,
  isSnapshotNeededByReplication,
  isSnapshotKeptForTpm,
  wasDeletionRefusedForNow,
} from '../clients/guest-snapshots.ts';
import { decideSnapshotLeftovers, type SnapshotLeftovers } from '../snapshot-repair/snapshot-leftovers.ts';
import { formatSnapshotRemovalCommands } from '../snapshot-repair/snapshot-repair.ts';
import { isGuestStopped } from '../guest-tasks/guest-jobs.ts';
import type { CopyTracker } from './copy-tracker.ts';
import { waitForRunningSyncs } from '../../pve/migration/running-syncs.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { listMissingChainImages, listMissingDisks } from '../storage/missing-disks.ts';
import { findGuest, listGuestStorages } from '../storage/read-pools.ts';

export interface HostedGuest {
  readonly hostShell: HostShell;
  readonly guest: Pick<GuestFacts, 'kind' | 'vmid'>;
}

export async function identifySnapshots(tracker: CopyTracker, { hostShell, guest }: HostedGuest): Promise<void> {
  const names = await runQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest));
  const expected = tracker.list().filter(isSnapshotCopy);
  for (const copy of expected) if (names.every((name) => name !== copy.name)) await tracker.record(copy, 'gone');
  for (const name of names) {
    const [run, known] = [findRunOfSnapshot(name), expected.find((copy) => copy.name === name)];
    if (run === undefined || (known !== undefined && tracker.isHistoryComplete(known))) continue;
    // Only a person deletes a save, so it needs no proof. The current run's may be unfinished.
    if (isSavedSnapshotName(name)) {
      if (known === undefined) await tracker.recordFoundSave(run, name);
      continue;
    }
    const command = formatSnapshotRemovalCommands(guest, name, { kind: 'none' });
    const remedy = rich`when you no longer need it, delete it on ${hostShell.host.name}: ${command}`;
    await tracker.recordUnconfirmed(known ?? { run, name, atMs: 0, state: 'unchecked' }, remedy);
  }
}

/** A deletion can be left to the next run, so it is not worth a long wait. */
export const maxSyncWaitForDeletionMs = 10 * 60_000;

/** A replication job that never succeeds refuses every deletion, so a refusal is reported at this age, or once there is a second snapshot. */
const maxQuietRefusalAgeMs = 60 * 3_600_000;

/**
 * A guest that somebody else has locked, or whose replication still needs the snapshot, is left for the next run. So is a stopped one: after
 * a rollback that did not finish, the snapshot may be the only copy of a disk.
 */
export async function deleteOwnSnapshot(tracker: CopyTracker, copy: GuestCopy, target: HostedGuest): Promise<void> {
  const [{ context }, { hostShell, guest }, { name = '' }] = [tracker, target, copy];
  // An earlier process may have been interrupted during a deletion.
  let job = await finishGuestJob(target, context);
  const before = await readLeftovers(target, name);
  let isSyncStuck = false;
  // Only a forced deletion removes a half-deleted snapshot, and that can leave data behind.
  if (before.leftovers.kind === 'none') {
    if (before.isLocked || (await mayBeOnlyCopyOfDisk(tracker, copy, target))) return;
    const { name: node } = hostShell.host;
    const waited = await waitForRunningSyncs(
      [{ vmid: guest.vmid, node }],
      { subject: node, purpose: 'optional', timeoutMs: maxSyncWaitForDeletionMs },
      context,
    );
    isSyncStuck = waited === 'timed-out';
    await tracker.record(copy, 'deleting');
    job = await finishGuestJob(target, context, deleteSnapshotArgv(guest, name));
  }
  const names = await runQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest));
  if (!names.includes(name)) return tracker.record(copy, 'gone');
  const hasTried = context.state().copyChecks?.some((check) => check.copy.name === name && check.copy.state === 'deleting') === true;
  if (hasTried && (await readLeftovers(target, name)).leftovers.kind === 'repairable')
    await finishGuestJob(target, context, repairSnapshotArgv(guest, name, 'unlock'));
  const { leftovers, isLocked } = await readLeftovers(target, name);
  const log = job.kind === 'failed' ? job.log : '';
  const isTimed = (other: string): boolean => tracker.list().some((known) => known.name === other && known.retention !== undefined);
  const isOnlySnapshot = names.filter((other) => isProxrollSnapshot(other) && !isTimed(other)).length <= 1;
  const mayWait =
    wasDeletionRefusedForNow(log) &&
    isOnlySnapshot &&
    context.runtime.ports.clock.now() - (findExpiryMs(copy) ?? copy.atMs) < maxQuietRefusalAgeMs;
  if (leftovers.kind === 'none' && (isLocked || mayWait || isSnapshotKeptForTpm(log))) return;
  await tracker.record(copy, 'undeletable', {
    what: `could not be deleted: ${job.kind === 'failed' ? job.cause : "see the guest's task log in Proxmox VE"}`,
    remedy:
      isSnapshotNeededByReplication(log) || (isSyncStuck && leftovers.kind === 'none')
        ? rich`let that job succeed once, and the next run deletes the snapshot; on ${hostShell.host.name}: ${cmd`pvesr status`}`
        : rich`delete it on ${hostShell.host.name}: ${formatSnapshotRemovalCommands(guest, name, leftovers)}`,
  });
}

/** A guest may stay stopped for months, so a timed snapshot goes once the guest's disks are seen to exist. */
async function mayBeOnlyCopyOfDisk(
  tracker: CopyTracker,
  { name = '', retention }: GuestCopy,
  { hostShell, guest }: HostedGuest,
): Promise<boolean> {
  if (!(await isGuestStopped(hostShell, guest))) return false;
  const cluster = tracker.context.getClusterState();
  const facts = findGuest(cluster, guest.vmid);
  if (retention === undefined || tracker.isGuestDamaged() || facts?.config.known !== true || !cluster.storages.known) return true;
  const storages = listGuestStorages({ ...facts, node: hostShell.host.name }, cluster, hostShell.shell);
  return (await listMissingDisks(storages, name)).length + (await listMissingChainImages(storages, name)).length > 0;
}

async function readLeftovers(
  { hostShell, guest }: HostedGuest,
  name: string,
): Promise<{ readonly leftovers: SnapshotLeftovers; readonly isLocked: boolean }> {
  const state = await runQuery(hostShell, guestSnapshotStateQuery(hostShell.host.name, guest));
  const leftovers = decideSnapshotLeftovers({ ...state, name, operation: 'delete', isStopped: false, wasRefused: false });
  return { leftovers, isLocked: state.lock !== undefined };
}

/** Starts the guest's job if `argv` is given, and waits for its end. A unit finishes even if proxroll is interrupted. */
export async function finishGuestJob({ hostShell, guest }: HostedGuest, context: RunContext, argv?: Argv): Promise<SystemdJobState> {
  const unit = guestOperationUnitName(guest.vmid, context.state().run, 0);
  if (argv !== undefined) await startSystemdJob(hostShell, unit, argv);
  const onTimeout = (): never => {
    throw new UnreadableStateError(`${hostShell.host.name} is still running a task for this guest`);
  };
  const poll = async (): Promise<PollResult<SystemdJobState>> => {
    const value = await readSystemdJobState(hostShell, unit);
    return value.kind === 'working' ? { waitingFor: 'a snapshot operation to finish', onTimeout } : { value };
  };
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.rejoin);
  const job = await waitUntil({ purpose: 'completion', timeoutMs, pollMs: 2000, poll }, context);
  if (job.kind === 'succeeded' || job.kind === 'failed') await removeSystemdJob(hostShell, unit, job.kind);
  return job;
}
