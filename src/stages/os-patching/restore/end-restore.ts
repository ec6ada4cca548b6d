/** Ends a restore whose job is over, in the run that has begun it or in a later one. The guest then has one of its two complete states. */
import { runQuery, tryQuery } from '../../../clients/core/query.ts';
import { chooseTasksQuery } from '../../../clients/proxmox/tasks.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { measureAge } from '../../../model/time/age.ts';
import { minPoolFreeBytes } from '../../../gates/storage/pool-fault.ts';
import { listSaves, type Save } from '../../../model/copies/saves.ts';
import { getGuestCliTool, type GuestVolume } from '../../../model/guests/guest.ts';
import { listVolumeSharers } from '../../../model/guests/shared-volumes.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import type { UnfinishedRollback } from '../../../model/records/unfinished-rollback.ts';
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { formatList } from '../../../model/text/format.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, joinText, rich } from '../../../model/text/rich-text.ts';
import type { SystemdJobState } from '../../debian/systemd-job.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { knownValue, valueOrDefault } from '../../../model/query-result.ts';
import { findGuest } from '../storage/read-pools.ts';
import { failedWriteQuery } from '../clients/guest-restore.ts';
import {
  adoptRestoredVolumes,
  deleteOtherState,
  installNextFiles,
  listLeftoverVolumes,
  listOwnedVolumes,
  readRestoreProgress,
  type CompleteGuest,
  type RestoreSite,
} from './restore-files.ts';
import { findFillingStorage } from './restore-storages.ts';

export interface RestoreToEnd extends RestoreSite {
  readonly title: string;
  readonly archive: string;
  /** The time since the restore began. */
  readonly ageMs: number;
  /** Set if an earlier run has begun it. `isSaved` says whether the replaced volumes may still be discarded. */
  readonly earlier?: { readonly isSaved: boolean };
}

export interface RestoreOutcome {
  readonly state: 'present' | 'restored' | 'foreign';
  /** True if the guest has only now got its configuration back. */
  readonly wasLocked?: boolean;
  /** Why the volumes of a job that has succeeded were not used. */
  readonly doubt?: string | undefined;
}

/** Describes the restore in a guest's record. Its save may have been deleted since, and its volumes given to another guest. */
export async function describeEarlierRestore(
  record: MachineRecord,
  { run, sinceMs }: UnfinishedRollback,
  site: RestoreSite,
  context: RunContext,
): Promise<Pick<RestoreToEnd, 'ageMs' | 'earlier'>> {
  const stored = await readRun(context.runtime.ports.store, run);
  const isWaived = stored.readable && stored.state.guestRollback?.skipsSave === true;
  const save = listSaves(record).find((one) => one.run === run);
  const isSaved = !isSharedNow(site, context) && (isWaived || (save !== undefined && (await isSaveIntact(save, site))));
  return { ageMs: measureAge(readTimeline(context), sinceMs).ms, earlier: { isSaved } };
}

/** The guest's configuration does not name its present volumes during the restore. */
function isSharedNow({ guest: { vmid }, restore }: RestoreSite, context: RunContext): boolean {
  const cluster = context.getClusterState();
  const guest = findGuest(cluster, vmid);
  if (guest?.config.known !== true) return true;
  const volumes = restore.replaced.map((one): GuestVolume => ({ ...one, use: 'disk', declaredShared: false }));
  return listVolumeSharers({ ...guest, config: knownValue({ ...guest.config.value, volumes }) }, cluster).length > 0;
}

/** A backup that cannot be listed does not count, so that the guest comes back with its present disks. */
async function isSaveIntact({ name, backup }: Save, { hostShell, guest }: RestoreSite): Promise<boolean> {
  if (backup === undefined) return true;
  const listed = valueOrDefault(await tryQuery(hostShell, guestBackupsQuery(guest.node, backup.storage, guest.vmid)), []);
  return backup.leftOut.length === 0 && listed.some(({ volume, isCorrupt }) => volume === name && isCorrupt !== true);
}

/** @throws A transient error while a storage or `/etc/pve` is unavailable. The call can be repeated. */
export async function endRestore(site: RestoreToEnd, job: SystemdJobState, context: RunContext): Promise<RestoreOutcome> {
  const { earlier } = site;
  if (earlier !== undefined && (await hasBeenTakenOver(site, context))) return { state: 'foreign' };
  const doubt = job.kind === 'succeeded' ? await findDoubt(site, context) : undefined;
  if (job.kind === 'succeeded' && doubt === undefined) await adoptRestoredVolumes(site, site.archive);
  const end = await installNextFiles(site);
  if (end.state === 'foreign') return end;
  const wasLocked = end.lockedConfig !== undefined;
  // Somebody may have used any of the volumes while the guest had a complete configuration.
  const mayDelete = earlier === undefined || (wasLocked && (end.state === 'present' || earlier.isSaved));
  await reportLeftovers(site, end, mayDelete ? await deleteOtherState(site, end) : [], context);
  return { state: end.state, wasLocked, doubt };
}

async function hasBeenTakenOver(site: RestoreToEnd, context: RunContext): Promise<boolean> {
  const { hostShell, guest, restore } = site;
  const tasks = await runQuery(getLocalShell(context), chooseTasksQuery(context.getClusterState()));
  if (tasks.some(({ id, type, outcome }) => id === `${guest.vmid}` && /^(qm|vz)restore$/.test(type) && outcome === undefined))
    throw new UnreadableStateError('a restore of the guest is running');
  const progress = await readRestoreProgress(site);
  if (progress.state !== 'locked') return progress.state === 'foreign';
  const existing = await listOwnedVolumes(hostShell, guest, restore.storages);
  return restore.replaced.some(({ volume }) => !existing.includes(volume));
}

/** `pct restore` succeeds even if its storage fills up, because the writes to its new file system fail only after tar has ended. */
async function findDoubt({ hostShell, guest, restore, ageMs, earlier }: RestoreToEnd, context: RunContext): Promise<string | undefined> {
  if (earlier?.isSaved === false) return 'its save cannot be found, or another guest now uses one of its volumes';
  const full = await findFillingStorage(guest.node, restore.replaced, minPoolFreeBytes, context.getClusterState(), hostShell.shell);
  if (full !== undefined) return `storage ${full} on ${guest.node} has filled up, so the restored disks may be incomplete`;
  const failedWrite = await runQuery(hostShell, failedWriteQuery(ageMs / 1000));
  return failedWrite && `the kernel of ${guest.node} has logged "${failedWrite}", so the restored disks may be incomplete`;
}

/** `rescan` compares paths, so it never offers a volume that the guest uses under the name of another storage. */
async function reportLeftovers(site: RestoreToEnd, end: CompleteGuest, undeleted: readonly string[], context: RunContext): Promise<void> {
  const { title: subject, guest, earlier } = site;
  if (undeleted.length > 0) {
    const deletions = undeleted.map((volume) => cmd`pvesm free ${posixQuote(volume)}`);
    const headline = `the guest does not use ${formatList(undeleted)}, which could not be deleted after its restore`;
    await context.record({ type: 'warned', subject, headline, advice: rich`on ${guest.node}: ${joinText(deletions, '; ')}` });
  }
  if (end.state === 'restored' && earlier === undefined) return;
  const others = (await listLeftoverVolumes(site, end)).filter((volume) => !undeleted.includes(volume));
  if (others.length === 0) return;
  await context.record({
    type: 'warned',
    subject,
    headline: `its interrupted restore may have left ${formatList(others)} behind`,
    advice: rich`to see what is left over as its unused disks, run on ${guest.node}: ${cmd`${getGuestCliTool(guest.kind)} rescan --vmid ${guest.vmid}`}`,
  });
}
