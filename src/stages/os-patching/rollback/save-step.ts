/**
 * Saves what a rollback is about to discard. No write may fall between the two, so three steps work together:
 *
 * 1. `shut-down` decides how the guest is saved, and journals that. It refuses to stop a guest that cannot be saved.
 * 2. `save-state` makes the copy of the stopped guest.
 * 3. `roll-back` refuses unless that copy exists, or if the guest has been started since, for example by its node's boot.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { guestStopArgv } from '../../../clients/proxmox/guests/qm-pct.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import { type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler, type StepProbeResult } from '../../../engine/context/step-handler.ts';
import { UnreadableStateError, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import {
  findSaveGap,
  getRequestedSaveLimitMs,
  maxAutomaticSaveMs,
  type SaveProgress,
} from '../../../gates/rollback/save-before-rollback.ts';
import type { AssessedSave, RollbackSave } from '../../../model/plan/rollback-save.ts';
import { isMachineStep, type MachineStep, type StepId } from '../../../model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../../model/run/event.ts';
import type { PauseError } from '../../../model/run/pause.ts';
import { guestSnapshotStateQuery } from '../clients/guest-snapshots.ts';
import {
  defineGuestJobStep,
  getStepStartMs,
  isGuestStopped,
  locateStepGuest,
  type GuestJobTargetAndState,
} from '../guest-tasks/guest-jobs.ts';
import { getShellOnNodeHostingGuest, refreshMachineConnectionTarget } from '../machine/define-step.ts';
import { CopyTracker } from '../copies/copy-tracker.ts';
import { finishGuestJob } from '../copies/own-snapshots.ts';
import { planRollbackSave } from '../saved-state/plan-save.ts';
import { checkSaveCoverage } from '../saved-state/save-coverage.ts';
import { getRollbackSnapshotName } from '../snapshots/snapshot-steps.ts';
import { readCopyProgress, startCopy, type CopyFailure, type CopyOrder } from '../copies/make-copy.ts';
import { findGuest, readCurrentCluster } from '../storage/read-pools.ts';
import { assertGuestOutsideHa, watchNode } from './ha-steps.ts';
import { assertRollbackAllowed, createRollbackRefusal, createUnsavedRefusal } from './rollback-facts.ts';
import { assertStoragesCanRollBack } from './rollback-readiness.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { measureAge } from '../../../model/time/age.ts';
import { findSaveBlocker } from './save-readiness.ts';
import { findUnsavedData, isSaveWaived, listStartedSinceSave, rememberStartTasks } from './unsaved-data.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { prepareZfsSave, readZfsSaveOfStep, readZfsSaveProgress, startZfsSave } from '../saved-state/make-zfs-save.ts';
import { deleteOwnNewerSnapshots } from './newer-snapshots.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    saveRefusals?: Map<StepId, CopyFailure | undefined>;
  }
}

export function withSaveDecision(shutDown: MachineStepHandler): MachineStepHandler {
  return {
    ...shutDown,
    remember: async (step, context) => {
      await assertGuestOutsideHa(step, context);
      // A node that cannot be reached is waited for. Otherwise the guest would count as one that cannot be saved.
      await refreshMachineConnectionTarget(step, context);
      const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
      await watchNode(step, context, () => isGuestStopped(hostShell, guest));
      return { ...(await shutDown.remember?.(step, context)), ...(await decideSave(step, context)) };
    },
  };
}

/** @throws PauseError if the guest cannot be saved. */
async function decideSave(step: MachineStep, context: RunContext): Promise<StepCrashRecoveryData> {
  const saving = context.state().steps.get(getSiblingStepId(step, 'save-state'))?.step;
  if (saving === undefined || !isMachineStep(saving)) {
    assertGateOpen({ state: 'missing' }, step, context);
    return {};
  }
  const save = saving.save ?? (await planAutomaticSave(step, context));
  assertSavePossible(save, saving, context);
  if (saving.save !== undefined || save.kind === 'none') return {};
  return save;
}

async function planAutomaticSave(step: MachineStep, context: RunContext): Promise<AssessedSave> {
  const cluster = await readCurrentCluster(context);
  const guest = findGuest(cluster, step.guest?.vmid);
  if (guest === undefined) throw new UnreadableStateError(`${step.machine} is not in the list of guests`);
  const target = getRollbackSnapshotName(step, context) ?? '';
  const planned = await planRollbackSave(guest, getPlannedSettings(step, context), cluster, context.runtime, target);
  const save = await checkSaveCoverage(planned, guest, target, cluster, context.runtime);
  const blocker = save.kind === 'backup' ? findSaveBlocker(step, context) : undefined;
  return blocker === undefined ? save : { kind: 'none', why: blocker, remedy: 'wait until that has ended' };
}

/** @param saving - The step `save-state`. */
function assertSavePossible(save: AssessedSave, saving: MachineStep, context: RunContext): void {
  assertGateOpen({ state: 'planned', save, limitMs: getSaveLimitMs(saving, context) }, saving, context);
}

function assertGateOpen(progress: SaveProgress, step: MachineStep, context: RunContext): void {
  const gap = findSaveGap(progress, { isWaived: isSaveWaived(context.state()) });
  if (gap === undefined) return;
  const why = progress.state === 'planned' ? `its present state cannot be saved, because ${gap.why}` : gap.why;
  throw createUnsavedRefusal(step, { ...gap, why }, context);
}

function getSave(step: MachineStep, context: RunContext): RollbackSave {
  if (step.save !== undefined) return step.save;
  const { kind, storage, leftOut, why } = getStepRecoveryData(context.state(), getSiblingStepId(step, 'shut-down')) ?? {};
  if (kind === 'snapshot' || kind === 'zfs') return { kind };
  if (kind === 'backup' && typeof storage === 'string' && typeof leftOut === 'object') return { kind, storage, leftOut };
  if (kind === 'none' && typeof why === 'string') return { kind, why };
  throw new Error(`nothing has decided how ${step.machine} is saved`);
}

/** The lock of a resumed step may be that of its own backup, so the wait ends with that backup's time. */
export function getSaveLockWaitMs(step: MachineStep, context: RunContext): number {
  return Math.max(0, getSaveLimitMs(step, context) - measureAge(readTimeline(context), getStepStartMs(step, context)).ms);
}

function getSaveLimitMs({ save }: MachineStep, { runtime }: RunContext): number {
  return save === undefined ? maxAutomaticSaveMs : getRequestedSaveLimitMs(runtime.config);
}

export const saveStateHandler = defineGuestJobStep(
  {
    deadlineKeys: ['guest'],
    attempts: 'other',
    usuallyS: 15,
    work: 'waiting for healthy nodes',
    restoresNode: true,
    awaited: 'its present state to be saved',
  },
  {
    remember: async (step, context) => {
      if (getSave(step, context).kind === 'none') return {};
      const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
      return { boot: await runQuery(hostShell, bootIdAndPid1StartTimeQuery), starts: await rememberStartTasks(guest.vmid, context) };
    },
    run: async (step, tool, context) => {
      const save = getSave(step, context);
      if (tool.job.kind === 'working') return;
      assertSavePossible(save, step, context);
      if (save.kind === 'none') return;
      if (save.kind === 'zfs' && !(await wrapQueryErrorAsStepNotStarted(prepareZfsSave(step, context)))) return;
      if (!(await wrapQueryErrorAsStepNotStarted(prepareGuest(step, tool, context)))) return;
      if (save.kind === 'zfs') return startZfsSave(step, context);
      const refusal = await startCopy(step, toCopyOrder(save, step, tool, context), context);
      (context.perRun.saveRefusals ??= new Map()).set(step.id, refusal);
    },
    satisfied: async (step, tool, context) => {
      const [result, target] = [await probeSave(step, tool, context), context.state().guestRollback?.snapshot];
      if (result.yes && target !== undefined && !isBackupName(target)) await deleteOwnNewerSnapshots(step, tool, target, context);
      return result;
    },
    onTimeout: createPauseOnTimeoutHandler(
      'protect.failed',
      (node, inTime) => `${node} was not rolled back, because its present state was not saved${inTime}`,
      "check the guest's task log in Proxmox VE",
    ),
  },
);

/** Returns false if the guest is locked. That may be this step's own backup, for which vzdump launches a stopped VM without running it. */
async function prepareGuest(step: MachineStep, tool: GuestJobTargetAndState, context: RunContext): Promise<boolean> {
  const { hostShell, guest } = tool;
  if ((await runQuery(hostShell, guestSnapshotStateQuery(hostShell.host.name, guest))).lock !== undefined) return false;
  await assertGuestOutsideHa(step, context);
  assertRollbackAllowed(step, context);
  await assertStoragesCanRollBack(step, context);
  const hasGuestRunSince = (await listStartedSinceSave(step.machine, [guest], context.state(), context)).length > 0;
  assertGateOpen({ state: 'made', leftOut: [], hasGuestRunSince }, step, context);
  if (await isGuestStopped(hostShell, guest)) return true;
  // The rollback would cut the power of a guest that has not shut down, too.
  await finishGuestJob(tool, context, guestStopArgv(guest));
  if (await isGuestStopped(hostShell, guest)) return true;
  throw createRollbackRefusal(step, 'it could not be stopped', context);
}

async function probeSave(step: MachineStep, tool: GuestJobTargetAndState, context: RunContext): Promise<StepProbeResult> {
  const save = getSave(step, context);
  if (save.kind === 'none') return { yes: true, detail: `not saved, because ${save.why}` };
  const refusal = context.perRun.saveRefusals?.get(step.id);
  const progress =
    refusal !== undefined
      ? ({ kind: 'failed', failure: refusal } as const)
      : save.kind === 'zfs'
        ? await readZfsSaveProgress(step, getSaveLimitMs(step, context), context)
        : await readCopyProgress(step, toCopyOrder(save, step, tool, context), context);
  switch (progress.kind) {
    case 'absent':
      return { yes: false, evidence: `the ${save.kind === 'zfs' ? 'save' : save.kind} does not exist yet`, again: true };
    case 'working':
      return progress.result;
    case 'failed': {
      // The backup may exist, and would be left behind unrecorded.
      if (progress.failure.code === 'unreadable') return { yes: false, evidence: progress.failure.why };
      throw createSaveFailure(step, describeSaveFailure(save.kind, progress.failure), context);
    }
    case 'made': {
      const { run } = context.state();
      const retention = { reason: 'saved-state' } as const;
      const place =
        save.kind === 'backup'
          ? { backup: { storage: save.storage, leftOut: save.leftOut, node: tool.hostShell.host.name } }
          : save.kind === 'zfs'
            ? await readZfsSaveOfStep(step, context)
            : {};
      const copy = { run, atMs: getStepStartMs(step, context), name: progress.name, state: 'kept', retention, ...place } as const;
      await (await CopyTracker.open(step.machine, context)).record(copy, 'kept');
      return { yes: true, detail: progress.name };
    }
  }
}

function toCopyOrder(
  save: Exclude<RollbackSave, { kind: 'none' | 'zfs' }>,
  step: MachineStep,
  tool: GuestJobTargetAndState,
  context: RunContext,
): CopyOrder {
  return save.kind === 'snapshot'
    ? { kind: 'snapshot', purpose: 'saved-state', tool }
    : { kind: 'backup', purpose: 'saved-state', storage: save.storage, limitMs: getSaveLimitMs(step, context) };
}

function describeSaveFailure(kind: RollbackSave['kind'], { code, why }: CopyFailure): string {
  return code === 'failed' ? `its ${kind === 'snapshot' ? 'second snapshot' : 'backup'} failed: ${why}` : why;
}

function createSaveFailure(step: MachineStep, why: string, context: RunContext): PauseError {
  // A requested rollback has more time than an automatic one.
  const remedy = step.save === undefined ? 'fix the cause' : 'fix the cause, or raise deadlines.drain if the backup was too slow';
  return createUnsavedRefusal(step, { why: `its present state was not saved, because ${why}`, remedy }, context);
}

/**
 * Asks the gate right before the guest's volumes are reset, also if that repeats an attempt.
 *
 * @throws PauseError
 */
export async function assertSavedStateCurrent(step: MachineStep, context: RunContext): Promise<void> {
  const gap = await findUnsavedData(step.machine, locateStepGuest(step, context), context.state(), context);
  if (gap !== undefined) throw createUnsavedRefusal(step, gap, context);
}
