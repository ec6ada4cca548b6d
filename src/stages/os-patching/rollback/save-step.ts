/**
 * Saves what a rollback is about to discard. No write may fall between the two, so three steps work together:
 *
 * 1. `shut-down` decides how the guest is saved, while it still runs and can be asked, and journals that.
 * 2. `save-state` makes the copy of the stopped guest.
 * 3. `roll-back` refuses if the guest has been started since, for example by its node's boot.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { guestStopArgv } from '../../../clients/proxmox/guests/qm-pct.ts';
import { clusterTasksQuery } from '../../../clients/proxmox/pvesh.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler, type StepProbeResult } from '../../../engine/context/step-handler.ts';
import { UnreadableStateError, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { decideAutomaticSave, getRequestedSaveLimitMs, maxAutomaticSaveMs } from '../../../gates/rollback/save-before-rollback.ts';
import type { RollbackSave } from '../../../model/plan/rollback-save.ts';
import { isMachineStep, type MachineStep, type StepId } from '../../../model/plan/step.ts';
import { savedStateLifetimeMs } from '../../../model/records/guest-copy.ts';
import type { StepCrashRecoveryData } from '../../../model/run/event.ts';
import { adviseOnFailedSave } from '../../../model/run/guest-rollback.ts';
import type { PauseError } from '../../../model/run/pause.ts';
import { guestSnapshotStateQuery } from '../clients/guest-snapshots.ts';
import { defineGuestJobStep, getStepStartMs, isGuestStopped, type GuestJobTargetAndState } from '../guest-tasks/guest-jobs.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { CopyTracker } from '../copies/copy-tracker.ts';
import { finishGuestJob } from '../copies/own-snapshots.ts';
import { readDatabaseActivity } from '../saved-state/database-activity.ts';
import { planRollbackSave } from '../saved-state/plan-save.ts';
import { findSavedState } from '../saved-state/retrieval-advice.ts';
import { readCopyProgress, startCopy, type CopyFailure, type CopyOrder } from '../copies/make-copy.ts';
import { findGuest, readCurrentCluster } from '../storage/read-pools.ts';
import { assertGuestOutsideHa } from './ha-steps.ts';
import { isRollbackSetByOwnEntry } from './own-entry.ts';
import { assertRollbackAllowed, createRollbackRefusal, getSnapshotAgeMs } from './rollback-facts.ts';
import { assertStoragesCanRollBack } from './rollback-readiness.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { measureAge } from '../../../model/time/age.ts';
import { findSaveBlocker } from './save-readiness.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    saveRefusals?: Map<StepId, CopyFailure | undefined>;
  }
}

export function withSaveDecision(shutDown: MachineStepHandler): MachineStepHandler {
  return {
    ...shutDown,
    remember: async (step, context) => ({ ...(await shutDown.remember?.(step, context)), ...(await decideSave(step, context)) }),
  };
}

/** @throws PauseError if the rollback is left to the owner. */
async function decideSave(step: MachineStep, context: RunContext): Promise<StepCrashRecoveryData> {
  // A rollback that release 0.8.0 or an older one has planned lacks that step.
  const saving = context.state().steps.get(getSiblingStepId(step, 'save-state'))?.step;
  if (saving === undefined || !isMachineStep(saving) || saving.save !== undefined) return {};
  const cluster = await readCurrentCluster(context);
  const guest = findGuest(cluster, step.guest?.vmid);
  if (guest === undefined) throw new UnreadableStateError(`${step.node} is not in the list of guests`);
  const possible = await planRollbackSave(guest, getPlannedSettings(step, context), cluster, context.runtime);
  const databases = isRollbackSetByOwnEntry(step, context)
    ? 'waived'
    : await readDatabaseActivity(step, getSnapshotAgeMs(step, context) ?? 0, context);
  const blocker = possible.kind === 'backup' ? findSaveBlocker(step, context) : undefined;
  // The save would succeed later, so the guest waits for its owner instead of losing its writes.
  if (blocker !== undefined && databases !== 'waived')
    throw createRollbackRefusal(step, `its present state cannot be saved, because ${blocker}`, context);
  const decision = decideAutomaticSave(blocker === undefined ? possible : { kind: 'none', why: blocker }, databases);
  if (!decision.allowed) throw createRollbackRefusal(step, decision.why, context);
  return { ...decision.save, isRequired: decision.isRequired };
}

function getSave(step: MachineStep, context: RunContext): RollbackSave & { readonly isRequired: boolean } {
  if (step.save !== undefined) return { ...step.save, isRequired: true };
  const { kind, storage, leftOut, why, isRequired } = getStepRecoveryData(context.state(), getSiblingStepId(step, 'shut-down')) ?? {};
  const need = { isRequired: isRequired === true };
  if (kind === 'snapshot') return { kind, ...need };
  if (kind === 'backup' && typeof storage === 'string' && typeof leftOut === 'object') return { kind, storage, leftOut, ...need };
  if (kind === 'none' && typeof why === 'string') return { kind, why, ...need };
  throw new Error(`nothing has decided how ${step.node} is saved`);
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
      const { hostShell } = getShellOnNodeHostingGuest(step, context);
      return { boot: await runQuery(hostShell, bootIdAndPid1StartTimeQuery), starts: await listStartTasks(step, context) };
    },
    run: async (step, tool, context) => {
      const save = getSave(step, context);
      if (save.kind === 'none' || tool.job.kind === 'working') return;
      if (!(await wrapQueryErrorAsStepNotStarted(prepareGuest(step, tool, context)))) return;
      const refusal = await startCopy(step, toCopyOrder(save, step, tool, context), context);
      (context.perRun.saveRefusals ??= new Map()).set(step.id, refusal);
    },
    satisfied: probeSave,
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
  if (await hasStartedSinceSave(step, context)) throw createRollbackRefusal(step, startedAgain, context);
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
    refusal === undefined
      ? await readCopyProgress(step, toCopyOrder(save, step, tool, context), context)
      : ({ kind: 'failed', failure: refusal } as const);
  switch (progress.kind) {
    case 'absent':
      return { yes: false, evidence: `the ${save.kind} does not exist yet`, again: true };
    case 'working':
      return progress.result;
    case 'failed': {
      // The backup may exist, and would be left behind unrecorded.
      if (progress.failure.code === 'unreadable') return { yes: false, evidence: progress.failure.why };
      const why = describeSaveFailure(save.kind, progress.failure);
      if (save.isRequired) throw createSaveFailure(step, why, context);
      return { yes: true, detail: `not saved, because ${why}` };
    }
    case 'made': {
      const { run, lastAtMs } = context.state();
      const retention = { reason: 'saved-state', untilMs: lastAtMs + savedStateLifetimeMs } as const;
      const place =
        save.kind === 'backup' ? { backup: { storage: save.storage, leftOut: save.leftOut, node: tool.hostShell.host.name } } : {};
      const copy = { run, atMs: getStepStartMs(step, context), name: progress.name, state: 'kept', retention, ...place } as const;
      await (await CopyTracker.open(step.node, context)).record(copy, 'kept');
      return { yes: true, detail: progress.name };
    }
  }
}

function toCopyOrder(
  save: Exclude<RollbackSave, { kind: 'none' }>,
  step: MachineStep,
  tool: GuestJobTargetAndState,
  context: RunContext,
): CopyOrder {
  return save.kind === 'snapshot'
    ? { kind: 'snapshot', purpose: 'saved-state', tool }
    : { kind: 'backup', purpose: 'saved-state', storage: save.storage, limitMs: getSaveLimitMs(step, context) };
}

function describeSaveFailure(kind: CopyOrder['kind'], { code, why }: CopyFailure): string {
  return code === 'failed' ? `its ${kind === 'snapshot' ? 'second snapshot' : 'backup'} failed: ${why}` : why;
}

function createSaveFailure(step: MachineStep, why: string, context: RunContext): PauseError {
  const { guestRollback } = context.state();
  const advice = guestRollback && adviseOnFailedSave(guestRollback, 'fix the cause, or raise deadlines.drain if the backup was too slow');
  return createRollbackRefusal(step, `its present state was not saved, because ${why}`, context, advice);
}

const startedAgain = 'it has been started again, and what it has written since is not saved';

/** @throws PauseError */
export async function assertSavedStateCurrent(step: MachineStep, context: RunContext): Promise<void> {
  if (findSavedState(step.node, context.state()) === undefined) return;
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  if ((await hasStartedSinceSave(step, context)) || !(await isGuestStopped(hostShell, guest)))
    throw createRollbackRefusal(step, startedAgain, context);
}

/** The tasks also show a guest that has stopped again. They are compared by their IDs, because the clock may have been set. */
async function hasStartedSinceSave(step: MachineStep, context: RunContext): Promise<boolean> {
  const before = getStepRecoveryData(context.state(), getSiblingStepId(step, 'save-state'))?.['starts'];
  return typeof before === 'object' && (await listStartTasks(step, context)).some((task) => !before.includes(task));
}

/** A node that boots tries to start a locked guest too, and fails. */
async function listStartTasks({ guest }: MachineStep, context: RunContext): Promise<readonly string[]> {
  const tasks = await runQuery(getLocalShell(context), clusterTasksQuery);
  return tasks.flatMap(({ id, type, upid, outcome = 'OK' }) =>
    id === `${guest?.vmid}` && /^(qm|vz)start$/.test(type) && /^(OK|WARNINGS)/.test(outcome) ? upid : [],
  );
}
