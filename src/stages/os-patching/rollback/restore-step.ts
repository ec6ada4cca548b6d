/**
 * Restores a backup under the guest's own VMID, as the step `roll-back` of a rollback that a person has asked for.
 *
 * Proxmox VE's restore first deletes the volumes that the guest's configuration names. So it gets a configuration that names none, and makes
 * new volumes beside the present ones. The guest gets those only once they are complete, and only then are the replaced ones deleted. After
 * a failure or a power cut, the guest gets its present configuration back. `restore/restore-files.ts` makes that switch.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { guestStopArgv } from '../../../clients/proxmox/guests/qm-pct.ts';
import { stopUnit } from '../../../clients/linux/systemd/systemd.ts';
import { restoreUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStepHandler, StepProbeResult } from '../../../engine/context/step-handler.ts';
import { wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { minPoolFreeBytes } from '../../../gates/storage/pool-fault.ts';
import type { MachineStep, StepId } from '../../../model/plan/step.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { formatRevertCommand, type StoppedGuestChange } from '../../../model/run/temporary-change.ts';
import { formatDuration, mib } from '../../../model/text/format.ts';
import { rich } from '../../../model/text/rich-text.ts';
import { measureAge } from '../../../model/time/age.ts';
import { pollSystemdJob, readSystemdJobState, removeSystemdJob, startSystemdJob, type SystemdJobState } from '../../debian/systemd-job.ts';
import { findGuestChange } from '../../pve/guest-decisions/guest-state.ts';
import { buildStoppedChange } from '../../pve/guest-decisions/power.ts';
import type { UnfinishedRestore } from '../../../model/guests/guest-restore.ts';
import type { PossibleRestore } from '../restore/assess-restore.ts';
import { parseRestoreConfig } from '../clients/config-text.ts';
import { findRestoreFailureCause, restoreJobArgv } from '../clients/guest-restore.ts';
import { deleteSnapshotArgv, guestSnapshotsQuery } from '../clients/guest-snapshots.ts';
import { CopyTracker } from '../copies/copy-tracker.ts';
import { finishGuestJob } from '../copies/own-snapshots.ts';
import { getStepStartMs, hasStartedDuringStep, isGuestStopped, locateStepGuest } from '../guest-tasks/guest-jobs.ts';
import { defineMachineStep, getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { describeEarlierRestore, endRestore, type RestoreToEnd } from '../restore/end-restore.ts';
import { copyPresentFiles, listOwnedVolumes, type RestoreSite } from '../restore/restore-files.ts';
import { findFillingStorage } from '../restore/restore-storages.ts';
import { assertGuestOutsideHa } from './ha-steps.ts';
import { assertRollbackAllowed, createRollbackRefusal } from './rollback-facts.ts';
import { assertRestorePossible } from './rollback-readiness.ts';
import { assertSavedStateCurrent } from './save-step.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** Why this process has stopped a restore, or has not trusted its result. */
    restoreFailures?: Map<StepId, string>;
  }
}

/** Makes the step `roll-back` restore the backup, if that is what the run goes back to. */
export function withRestore(rollBack: MachineStepHandler): MachineStepHandler {
  const located = defineMachineStep(rollBack.traits, {
    ...rollBack,
    run: (step, _memo, context) => beginRestore(step, context),
    probe: (step, _memo, context) => probeStoppedGuest(step, context),
  });
  const isRestore = (context: RunContext): boolean => isBackupName(getArchive(context));
  // During the restore, neither the guest's location nor its identity can be read from its configuration.
  return {
    ...rollBack,
    dependencies: async (step, memo, context) =>
      findRestore(step, context) === undefined ? ((await rollBack.dependencies?.(step, memo, context)) ?? []) : [],
    run: async (step, memo, context) => {
      if (findRestore(step, context) === undefined && !isResumed(context))
        await (isRestore(context) ? located : rollBack).run(step, memo, context);
    },
    probe: (step, memo, context) => {
      const begun = findRestore(step, context);
      return begun === undefined
        ? (isRestore(context) ? located : rollBack).probe(step, memo, context)
        : probeRestore(step, begun, context);
    },
  };
}

interface BegunRestore extends RestoreSite {
  readonly change: StoppedGuestChange;
}

function findStoppedChange({ guest }: MachineStep, context: RunContext): StoppedGuestChange | undefined {
  const change = guest && findGuestChange(context.state(), guest.vmid);
  return change?.kind === 'guest-stopped' ? change : undefined;
}

function findRestore(step: MachineStep, context: RunContext): BegunRestore | undefined {
  const change = findStoppedChange(step, context);
  if (change?.restore === undefined) return undefined;
  const { guest: kind, vmid, home: node, restore } = change;
  return { hostShell: getHostShell(context, node), guest: { kind, vmid, node }, restore, change };
}

function getArchive(context: RunContext): string {
  return context.state().guestRollback?.snapshot ?? '';
}

async function beginRestore(step: MachineStep, context: RunContext): Promise<void> {
  const { hostShell } = getShellOnNodeHostingGuest(step, context);
  const guest = locateStepGuest(step, context);
  const [archive, unit] = [getArchive(context), getUnit(step, context)];
  await assertGuestOutsideHa(step, context);
  assertRollbackAllowed(step, context);
  const { restore, archived, present } = await wrapQueryErrorAsStepNotStarted(prepareRestore(step, unit, context));
  await context.record({ type: 'change.made', change: { ...buildStoppedChange(guest), rollbackTo: archive, restore } });
  await copyPresentFiles({ hostShell, guest, restore }, present);
  await startSystemdJob(hostShell, unit, restoreJobArgv(guest, archive, archived));
}

/** @throws PauseError unless the guest is stopped, has not run since the step began, and can still be restored. */
async function prepareRestore(
  step: MachineStep,
  unit: string,
  context: RunContext,
): Promise<PossibleRestore & { readonly restore: UnfinishedRestore }> {
  const [{ hostShell }, guest] = [getShellOnNodeHostingGuest(step, context), locateStepGuest(step, context)];
  const possible = await assertRestorePossible(step, context);
  const { replaced, archived, deletedSnapshots } = possible;
  const cloudInit = parseRestoreConfig(guest.kind, archived).volumes.filter(({ use }) => use === 'cloud-init');
  const storages = [...new Set([...replaced, ...cloudInit].flatMap(({ storage }) => storage ?? []))];
  const earlierVolumes = await listOwnedVolumes(hostShell, guest, storages);
  // This is read first, so that a guest which starts during the checks is not stopped. Proxmox VE then refuses the restore.
  const isRunning = !(await isGuestStopped(hostShell, guest));
  await assertSavedStateCurrent(step, context);
  if (await hasStartedDuringStep(step, context)) throw createRollbackRefusal(step, 'it has been started again', context);
  // A rollback to a snapshot cuts the power of a guest that has not shut down, too.
  if (isRunning) await finishGuestJob({ hostShell, guest }, context, guestStopArgv(guest));
  if (deletedSnapshots.length === 0) return { ...possible, restore: { unit, replaced, storages, earlierVolumes } };
  await deleteOwnSnapshots(step, deletedSnapshots, context);
  return prepareRestore(step, unit, context);
}

/** A volume that has snapshots cannot be deleted on every storage, so they go first. */
async function deleteOwnSnapshots(step: MachineStep, names: readonly string[], context: RunContext): Promise<void> {
  const [target, tracker] = [getShellOnNodeHostingGuest(step, context), await CopyTracker.open(step.machine, context)];
  for (const name of [...names].reverse()) {
    const copy = tracker.list().find((one) => one.name === name);
    if (copy !== undefined) await tracker.record(copy, 'deleting');
    const job = await finishGuestJob(target, context, deleteSnapshotArgv(target.guest, name));
    if ((await runQuery(target.hostShell, guestSnapshotsQuery(target.hostShell.host.name, target.guest))).includes(name))
      throw createRollbackRefusal(
        step,
        `its snapshot ${name} could not be deleted${job.kind === 'failed' ? `: ${job.cause}` : ''}`,
        context,
      );
    if (copy !== undefined) await tracker.record(copy, 'gone');
  }
}

async function probeRestore(step: MachineStep, begun: BegunRestore, context: RunContext): Promise<StepProbeResult> {
  const { hostShell, guest, restore, change } = begun;
  const job = await pollSystemdJob(hostShell, restore.unit, context);
  if (job.kind === 'working') return watchRestore(step, begun, context);
  const site = { ...begun, title: step.machine, archive: getArchive(context), ...(await describeOrigin(step, begun, context)) };
  const { state, doubt } = await endRestore(site, job, context);
  if (doubt !== undefined) noteFailure(step, doubt, context);
  if (state === 'foreign')
    throw new PauseError('check.blocked', {
      headline: `the restore of ${step.machine} was not completed, and none of its disks was deleted`,
      evidence: 'somebody else has unlocked, moved or replaced the guest meanwhile',
      advice: rich`if VMID ${guest.vmid} is still this guest and is on ${guest.node}, stop it, and then ${formatRevertCommand(change)}`,
    });
  const { rollbackTo: _archive, restore: _restore, ...stopped } = change;
  await context.record({ type: 'change.made', change: state === 'restored' ? { ...stopped, isRestored: true } : stopped });
  return conclude(step, hostShell, job, context);
}

async function describeOrigin(step: MachineStep, site: RestoreSite, context: RunContext): Promise<Pick<RestoreToEnd, 'ageMs' | 'earlier'>> {
  const ageMs = getStepAgeMs(step, context);
  if (!isResumed(context)) return { ageMs };
  const record = await readRecordBeforeRun(step.machine, context);
  if (record?.unfinishedRollback === undefined) return { ageMs, earlier: { isSaved: false } };
  return describeEarlierRestore(record, record.unfinishedRollback, site, context);
}

/** Such a run only ends the restore of an earlier one. It has saved nothing, so it begins none. */
function isResumed(context: RunContext): boolean {
  return context.state().guestRollback?.resumes !== undefined;
}

function getUnit({ guest }: MachineStep, context: RunContext): string {
  const { guestRollback, run } = context.state();
  return restoreUnitName(guest?.vmid ?? 0, guestRollback?.resumes ?? run);
}

function noteFailure({ id }: MachineStep, why: string, { perRun }: RunContext): void {
  (perRun.restoreFailures ??= new Map()).set(id, why);
}

function getStepAgeMs(step: MachineStep, context: RunContext): number {
  return Math.max(0, measureAge(readTimeline(context), getStepStartMs(step, context)).ms);
}

/** No restore is under way, so the guest has one of its two states. */
async function probeStoppedGuest(step: MachineStep, context: RunContext): Promise<StepProbeResult> {
  const { hostShell } = getShellOnNodeHostingGuest(step, context);
  return conclude(step, hostShell, await readSystemdJobState(hostShell, getUnit(step, context)), context);
}

/** The unit stays until the journal has the outcome, because it is the only proof that the new volumes are complete. */
async function conclude(
  step: MachineStep,
  hostShell: RestoreSite['hostShell'],
  job: SystemdJobState,
  context: RunContext,
): Promise<StepProbeResult> {
  const unit = getUnit(step, context);
  if (job.kind === 'succeeded' || job.kind === 'failed') await removeSystemdJob(hostShell, unit, job.kind);
  if (findStoppedChange(step, context)?.isRestored === true) return { yes: true, detail: getArchive(context) };
  const why =
    context.perRun.restoreFailures?.get(step.id) ?? explainFailure(job) ?? (isResumed(context) ? 'the restore was interrupted' : undefined);
  if (why === undefined) return { yes: false, evidence: 'the restore has not run to its end', again: true };
  throw new PauseError('rejoin.deadline', {
    headline: `${step.machine} could not be restored, and keeps its present disks and settings`,
    evidence: why,
    advice: (retry) => rich`if the backup is damaged, restore another one in Proxmox VE; otherwise fix the cause, then: ${retry}`,
  });
}

function explainFailure(job: SystemdJobState): string | undefined {
  if (job.kind === 'failed') return findRestoreFailureCause(job.log) ?? job.cause;
  return job.kind === 'succeeded' ? 'its configuration did not get the restored disks' : undefined;
}

/** Reading a pool starts a program on the node. */
const storagePollMs = 5000;

/** The estimate of a restore is optimistic, so it may take this many times as long before `deadlines.drain` begins to count. */
const slownessFactor = 4;

/** Stops a restore that is about to fill a storage, or that has outlasted its limit. */
async function watchRestore(step: MachineStep, { hostShell, guest, restore }: BegunRestore, context: RunContext): Promise<StepProbeResult> {
  const { config, ports } = context.runtime;
  const limitMs = minutesToMs(config.deadlines.drain) + slownessFactor * (step.usuallyS ?? 0) * 1000;
  const reserveBytes = Math.max(minPoolFreeBytes, config.limits.pool_free_mib * mib);
  const isLate = getStepAgeMs(step, context) > limitMs;
  const filling = isLate
    ? undefined
    : await findFillingStorage(guest.node, restore.replaced, reserveBytes, context.getClusterState(), ports.shell);
  if (filling !== undefined || isLate) {
    const why =
      filling === undefined
        ? `the restore did not finish within ${formatDuration(limitMs)}, which deadlines.drain can raise`
        : `the restore was stopped, because storage ${filling} on ${guest.node} was almost full`;
    noteFailure(step, why, context);
    await stopUnit(hostShell, restore.unit);
  }
  return { yes: false, evidence: `${guest.node} is still restoring the backup`, alsoMs: limitMs, afterMs: storagePollMs };
}
