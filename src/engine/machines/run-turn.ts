/** Executes the steps of one machine's turn. */
import type { Mutex } from 'async-mutex';
import type { MachinePlan } from '../../model/plan/plan.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import type { EarlyGuestPatchMode } from '../planning/before-nodes.ts';
import type { RunContext } from '../context/run-context.ts';
import { ignoringPause } from '../requests/control-requests.ts';
import { listRestartNotesOfTurn, planRestartAfterUpgrade } from './late-restart.ts';
import { findPastRestart } from './past-restart.ts';
import { listStepsToRepeatBefore } from './repeated-steps.ts';
import { executeTurnStep, skipUnchangedTurn } from './skipped-turns.ts';
import { endSuccessfulTurn, executeUndoSteps, hasMachineUndoStarted, isMachineFinishedOrSkipped } from './turn-outcome.ts';
import {
  getStepStatus,
  hasMachineChanged,
  isRestartStep,
  isUpgradeStep,
  mustFinishBeforePause,
  wasVerifiedWithoutRestart,
  listTurnSteps,
} from '../turns/turn-progress.ts';
import { getMachinePatchSteps, isGuestRestartDeferredToNodeReboot, insertPrecheckStep } from '../turns/turn-steps.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import { estimateMachineTurn } from '../time-budget/time-left.ts';
import { insertBaselineBeforeHooks } from '../hooks/baseline-before-hooks.ts';
import { warnAboutFailedHooks } from '../hooks/run-hooks.ts';
import { endTurnDisruptions } from '../disruptions/disruptions.ts';
import { readRecordsBeforeRun } from '../records/record-store.ts';
import { endRejectionsOfVerifiedGuest } from './end-rejections.ts';
import { findMachinePlan } from '../turns/turn-updates.ts';
import { readRoleOnce } from './turn-pace.ts';
import { assertTurnMayBegin } from '../turn-permission/turn-permission.ts';
import { buildWaveName, hasWave } from '../journal/turn-waves.ts';
import { findSuspectRestartRisk, findSuspectUpdateCause } from './suspect-turns.ts';

interface StepQueues {
  /** Waits until the machine may restart. The returned function must be called once its turn is over. */
  readonly admitRestart: (step: MachineStep) => Promise<() => void>;
  readonly backups: Mutex;
}

export function hasTurnBegun(machine: string, context: RunContext): boolean {
  return hasWave(context.state(), 'turn', machine);
}

export async function runTurn(
  machinePlan: MachinePlan,
  stage: MachinePatchStage,
  kind: EarlyGuestPatchMode,
  queues: StepQueues,
  context: RunContext,
): Promise<void> {
  const { machine } = machinePlan;
  if (hasMachineUndoStarted(machine, context)) return executeUndoSteps(machine, context);
  if (context.state().guestRollback !== undefined) return beginRequestedRollback(machinePlan, context);
  if (hasTurnBegun(machine, context) && context.state().pauses.length > 0) await stage.admitResumedTurn?.(machinePlan, context);
  if (!hasTurnBegun(machine, context)) {
    const steps = kind === 'split' ? insertPrecheckStep(machinePlan) : machinePlan.steps;
    await assertTurnMayBegin(machine, estimateMachineTurn(steps), context);
    await context.record({ type: 'steps.planned', wave: buildWaveName('turn', machine), steps: insertBaselineBeforeHooks(steps, context) });
  }
  await readRoleOnce(machinePlan, stage, context);
  await runSteps(getMachinePatchSteps(machine, context.state()).upgrade, queues, context);
  if (isMachineFinishedOrSkipped(machine, context)) return;
  // The guest's restart is deferred until its node reboots, which may be hours away. The guest is in service until then, so its "after"
  // hooks run and its silences end now.
  if (kind === 'split' && isGuestRestartDeferredToNodeReboot(machine, context.state()))
    return warnAboutFailedHooks(await endTurnDisruptions(machine, 'success', context), context);
  await planRestartAfterUpgrade(machinePlan, stage, context);
  const { rest } = getMachinePatchSteps(machine, context.state());
  if (wasVerifiedWithoutRestart(machine, context.state()))
    await context.record({ type: 'steps.planned', wave: buildWaveName('after', machine), steps: rest });
  await runSteps(rest, queues, context);
  if (isMachineFinishedOrSkipped(machine, context)) return;
  const restartNotes = await listRestartNotesOfTurn(machinePlan, stage, context);
  // The plan is read again, because further packages may have been admitted during the turn.
  const admitted = findMachinePlan(machine, context.state()) ?? machinePlan;
  await endRejectionsOfVerifiedGuest(admitted, context);
  await endSuccessfulTurn(admitted, restartNotes, context);
}

/** Once it has its baseline, the turn of `proxroll rollback GUEST` is an undo like that of a failed update. */
async function beginRequestedRollback({ machine, steps }: MachinePlan, context: RunContext): Promise<void> {
  const baseline = insertBaselineBeforeHooks(steps.slice(0, 1), context);
  if (!hasTurnBegun(machine, context))
    await context.record({ type: 'steps.planned', wave: buildWaveName('turn', machine), steps: baseline });
  for (const step of listTurnSteps(machine, context.state())) {
    await executeTurnStep(step, context);
    if (isMachineFinishedOrSkipped(machine, context)) return;
  }
  await context.record({ type: 'steps.planned', wave: buildWaveName('undo', machine), steps: steps.slice(1) });
  await executeUndoSteps(machine, context);
}

/** Executes one machine's steps in order, and stops at the first step that fails. */
async function runSteps(steps: readonly MachineStep[], { admitRestart, backups }: StepQueues, context: RunContext): Promise<void> {
  let release: (() => void) | undefined;
  try {
    for (const step of steps) {
      const pastRestart = await findPastRestart(step, context);
      if (isRestartStep(step) && pastRestart === undefined) release = await admitRestart(step);
      if (pastRestart === undefined && (await avoidSuspectUpdate(step, context))) {
        if (isMachineFinishedOrSkipped(step.machine, context)) return;
        release?.();
        release = undefined;
        continue;
      }
      const repeated = listStepsToRepeatBefore(step, context);
      if (repeated.length > 0) await context.record({ type: 'steps.planned', wave: buildWaveName('again', step.machine), steps: repeated });
      for (const due of [...repeated, step]) {
        const stepContext = mustFinishBeforePause(due, context.state()) ? ignoringPause(context) : context;
        // A node runs one vzdump at a time, and each backup must see the space that the previous one has left.
        const endBackup = due.backup === undefined ? undefined : await backups.acquire();
        await executeTurnStep(due, stepContext, due === step ? pastRestart : undefined).finally(endBackup);
        if (isMachineFinishedOrSkipped(step.machine, context)) return;
      }
    }
  } finally {
    release?.();
  }
}

/**
 * Another machine may have broken during this one's backup, or while it waited for its restart. An unchanged machine is then skipped, and
 * an upgraded one is verified without its restart.
 *
 * @returns True if the step must be left out.
 */
async function avoidSuspectUpdate(step: MachineStep, context: RunContext): Promise<boolean> {
  if (!isUpgradeStep(step) && !isRestartStep(step)) return false;
  const records = await readRecordsBeforeRun(context);
  const [{ machine }, state] = [step, context.state()];
  const turn = findMachinePlan(machine, state);
  if (turn === undefined || getStepStatus(step, state) !== 'waiting') return false;
  const { rest } = getMachinePatchSteps(machine, state);
  if (isRestartStep(step)) {
    if (findSuspectRestartRisk(turn, records, state) === undefined) return false;
    await context.record({
      type: 'steps.planned',
      wave: buildWaveName('after', machine),
      steps: rest.filter((one) => !isRestartStep(one)),
    });
    return true;
  }
  const cause = hasMachineChanged(machine, state) ? undefined : findSuspectUpdateCause(turn, records, state);
  if (cause === undefined) return false;
  await skipUnchangedTurn(step, cause, context);
  return true;
}
