/** Ends a machine's turn, either as a success or, after a step has failed, by undoing its changes. */
import type { PoolFault } from '../../gates/storage/pool-fault.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import { isMachineStep, getStepStageName, type MachineStep } from '../../model/plan/step.ts';
import { findPlannedUpdateCommand } from '../../model/plan/update-command.ts';
import { getPauseCodeProperties, toPauseReason, type PauseError, type PauseReason } from '../../model/run/pause.ts';
import type { PlannedStepGroup } from '../journal/run-state.ts';
import { ignoringPause, CancelRequestedError } from '../requests/control-requests.ts';
import { revertTemporaryChanges } from '../steps/revert-changes.ts';
import type { RunContext } from '../context/run-context.ts';
import type { FailureConclusion, MachinePatchStage, MachineUndoPlan } from '../context/runtime.ts';
import { endTurnDisruptions } from '../disruptions/disruptions.ts';
import { executeStep } from '../steps/execute-step.ts';
import { toMachineFailure, runOrReturnSkipReason } from '../errors/failures.ts';
import {
  findDoubt,
  hasUpdateCommandFailed,
  hasUpdateCommandRunPartly,
  listRejectedInstallNotes,
  listRemainingWorkNotes,
} from '../turns/remaining-work.ts';
import {
  getStepStatus,
  isRestartStep,
  isRolledBackToSnapshot,
  isStepOfKind,
  isUpgradeStep,
  listTurnSteps,
} from '../turns/turn-progress.ts';
import { getMachinePatchSteps } from '../turns/turn-steps.ts';
import { formatMachineRetryCommand } from '../turns/retry-command.ts';
import { getInstalledPackages, getRestartStatus, withAddedPackages, hasRollbackBegun } from '../turns/machine-changes.ts';
import { judgeFailedRollback } from '../outcome/turn-result.ts';
import { waitForDuration } from '../waiting/wait.ts';
import { recordPartialResult } from '../steps/partial-result.ts';
import { listPendingRestartNotes } from './late-restart.ts';
import { listVmidsAwaitingStart, getChangedMachine } from '../../model/run/temporary-change.ts';
import {
  formatCause,
  formatCauseWithoutAdvice,
  prefixCause,
  toNoteFields,
  toRemark,
  type Cause,
  type CauseCode,
} from '../../model/run/cause.ts';
import { buildWaveName, findWave } from '../journal/turn-waves.ts';
import { cmd, rich, type RichText, joinText } from '../../model/text/rich-text.ts';
import { getCopyKind } from '../../model/records/rollback-snapshots.ts';
import { formatGuestRollbackCommand, toGuestRollbackRequest } from '../../model/run/guest-rollback.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';

export async function endSuccessfulTurn(machinePlan: MachinePlan, restartNotes: readonly Cause[], context: RunContext): Promise<void> {
  const { machine, stage } = machinePlan;
  // A rejection may have changed the packages since the turn began.
  const { set } = context.state().plan?.machines?.find((other) => other.machine === machine) ?? machinePlan;
  const rebooted = restartNotes.length === 0 && getMachinePatchSteps(machine, context.state()).rest.some(isRestartStep);
  const remainingWork = listRemainingWorkNotes(machine, context.state());
  const ranUpdateCommand =
    findPlannedUpdateCommand(machinePlan) !== undefined &&
    (remainingWork.length === 0 || hasUpdateCommandRunPartly(machine, context.state()));
  const failedUpdate = listTurnSteps(machine, context.state()).find(
    (step) => isStepOfKind(step, 'update-app') && hasUpdateCommandFailed(step, context.state()),
  );
  const doubt = findDoubt(machine, context.state());
  const unverified = failedUpdate ?? (doubt && listTurnSteps(machine, context.state()).find((step) => isStepOfKind(step, 'prove')));
  const left = [
    ...(doubt === undefined ? [] : [describeDoubt(doubt)]),
    ...remainingWork,
    ...(unverified === undefined ? [] : await listFailureNotes(unverified, context)),
    ...restartNotes,
  ];
  const rejected = listRejectedInstallNotes(machine, context.state());
  const hasFailed = failedUpdate !== undefined || rejected.length > 0;
  const hookFailures = await endMachineDisruptions(machine, hasFailed ? 'failed' : 'success', context);
  await context.record({
    type: 'node.done',
    machine,
    stage,
    packages: set === undefined ? 0 : withAddedPackages(set, machine, context.state()).changes.length,
    rebooted,
    ...(ranUpdateCommand ? { ranUpdateCommand } : {}),
    ...toNoteFields([...hookFailures, ...rejected, ...left]),
    ...(hookFailures.length === 0 && !hasFailed ? {} : { failed: true }),
  });
}

/** Runs the "after" hooks and ends the Alertmanager silences once a machine's update is over. Returns a message for each failed hook. */
async function endMachineDisruptions(machine: string, outcome: 'success' | 'failed', context: RunContext): Promise<readonly Cause[]> {
  const failures = await endTurnDisruptions(machine, outcome, context);
  const advice = rich`the hook is tried once more at the end of the run; if it fails again, look up the command to run by hand with: ${cmd`proxroll changes`}`;
  return failures.map(({ code, reason }) => toCause(code, { ...reason, advice }));
}

/**
 * Executes a step on a machine. If the step fails, the machine is marked as failed and the run continues with the other machines.
 *
 * @throws PauseError, ProcessStoppedError or CancelRequestedError if the whole run must stop.
 */
export async function executeMachineStep(step: MachineStep, context: RunContext): Promise<void> {
  try {
    await executeStep(step, context);
  } catch (error) {
    await handleMachineFailure(step, toMachineFailure(step.machine, error, context), context);
  }
}

/** Returns true if this machine has already been patched, has failed or was skipped in this run. */
export function isMachineFinishedOrSkipped(machine: string, context: RunContext): boolean {
  return context.state().nodesDone.some(({ machine: title }) => title === machine);
}

/**
 * Handles a failed step on a machine. The machine's stage decides whether to undo its changes, and the run continues with the other
 * machines.
 */
export async function handleMachineFailure(step: MachineStep, error: PauseError, context: RunContext): Promise<void> {
  const hostFault = await findHostFault(step, context);
  const reason =
    hostFault === undefined ? toFailureReason(step.machine, error, context) : toHostFaultReason(step, error, hostFault, context);
  const failure = { code: error.code, reason, isHostFault: hostFault !== undefined };
  const effect = judgeFailedRestart(step, error, context);
  if (effect !== undefined) await context.record({ type: 'step.abandoned', step: step.id, effect });
  if (effect === 'none' && (await postponeLockedRestart(step, reason, context))) return;
  const undo = await runOrReturnSkipReason<MachineUndoPlan | undefined>(step.machine, context.runtime, () =>
    findStage(step, context)?.undo?.(step, failure, context),
  );
  const rollsBack = undo !== undefined && 'steps' in undo && undo.steps.some((undoStep) => isStepOfKind(undoStep, 'roll-back'));
  if (!rollsBack) await recordPartialResult(step, context);
  if (undo === undefined || 'why' in undo) {
    const undoFailure = undo === undefined ? [] : [toRemark(`its changes could not be undone: ${undo.why}`)];
    const conclusion =
      hostFault === undefined
        ? await concludeFailure(step, error.code, context)
        : { notes: [], isUpdateBlamed: false, faultyPool: hostFault.faultyPool };
    const notes = [
      toCause(error.code, reason, error.draft.symptoms),
      ...undoFailure,
      ...conclusion.notes,
      ...(await listFailureNotes(step, context)),
    ];
    return endFailedTurn(step, { ...conclusion, notes }, context, error.code !== 'host.silent');
  }
  const { steps, undone } = undo;
  const { advice: _advice, ...why } = toCause(error.code, reason, error.draft.symptoms);
  const failed = { why: String(formatCause(why)), undone: String(formatCause(undone)), causes: [why, undone] } as const;
  await context.record({ type: 'steps.planned', wave: buildWaveName('undo', step.machine), steps, failed });
  await executeUndoSteps(step.machine, context);
}

/** A host that cannot be asked excuses nothing. */
async function findHostFault(step: MachineStep, context: RunContext): Promise<PoolFault | undefined> {
  const found = await runOrReturnSkipReason(step.machine, context.runtime, async () => ({
    fault: await findStage(step, context)?.findHostFault?.(step, context),
  }));
  return 'fault' in found ? found.fault : undefined;
}

/** The fault of the host comes first, because it also affects other guests, and nothing can be repaired while it lasts. */
function toHostFaultReason(step: MachineStep, error: PauseError, { why, remedy }: PoolFault, context: RunContext): PauseReason {
  const { headline, evidence, advice } = toFailureReason(step.machine, error, context);
  return {
    headline: `${why}, which is no fault of the update: ${headline}`,
    evidence,
    advice: rich`${remedy}; then ${isStepOfKind(step, 'prove') ? `restart ${step.machine}` : advice}`,
  };
}

/** A long backup is no failure of its guest. The turn goes on without the restart, unless a further change depends on it. */
async function postponeLockedRestart(restart: MachineStep, reason: PauseReason, context: RunContext): Promise<boolean> {
  const { machine } = restart;
  const steps = getMachinePatchSteps(machine, context.state()).rest.filter((step) => !isRestartStep(step));
  if (findStage(restart, context)?.hasLockWaitTimedOut?.(restart, context) !== true || steps.some(isUpgradeStep)) return false;
  await context.record({
    type: 'warned',
    subject: machine,
    headline: formatCauseWithoutAdvice(reason),
    advice: 'restart it once the lock has ended',
  });
  await context.record({ type: 'steps.planned', wave: buildWaveName('after', machine), steps });
  return true;
}

/** Tells from its code what a failed restart has done. The run records a guest as stopped from the request until it is seen running. */
function judgeFailedRestart(step: MachineStep, { code }: PauseError, context: RunContext): 'none' | 'went-down' | undefined {
  const state = context.state();
  if (!isRestartStep(step) || getStepStatus(step, state) !== 'in-flight') return undefined;
  const mayBeDown = step.guest !== undefined && listVmidsAwaitingStart(state.temporaryChanges).includes(step.guest.vmid);
  if (mayBeDown) return code === 'reboot.deadline' ? 'went-down' : undefined;
  return code === 'reboot.refused' || getPauseCodeProperties(code).gate === true ? 'none' : undefined;
}

/** The advice names `proxroll run` instead of `proxroll resume`, because this run continues and only a new run retries the machine. */
function toFailureReason(machine: string, { draft }: PauseError, context: RunContext): PauseReason {
  return toPauseReason(draft, formatRetryCommand(machine, context));
}

function formatRetryCommand(machine: string, context: RunContext): RichText {
  const { guestRollback } = context.state();
  if (guestRollback !== undefined) return formatGuestRollbackCommand(toGuestRollbackRequest(guestRollback));
  return formatMachineRetryCommand(machine, context.state());
}

/** Returns true if undo steps were planned for the machine, possibly by an earlier process that was interrupted. */
export function hasMachineUndoStarted(machine: string, context: RunContext): boolean {
  return findUndoWave(machine, context) !== undefined;
}

/**
 * Executes the undo steps that were planned for a failed machine, and then records the machine as finished.
 *
 * @throws PauseError, ProcessStoppedError or CancelRequestedError if the whole run must stop.
 */
export async function executeUndoSteps(machine: string, context: RunContext): Promise<void> {
  const { steps = [], failed } = findUndoWave(machine, context) ?? {};
  const [why, undone] = failed?.causes ?? [toRemark(failed?.why ?? ''), toRemark(failed?.undone ?? '')];
  for (const step of steps.filter(isMachineStep)) {
    if (mayWithdrawRollback(machine, context) && (await context.readControlRequest()) === 'stop')
      throw new CancelRequestedError(`cancelled; ${machine} was not rolled back`);
    try {
      // A pause would leave the machine broken, and could use up the time in which a rollback is allowed.
      await executeStep(step, ignoringPause(context));
    } catch (error) {
      const failure = toMachineFailure(machine, error, context);
      const reason = toFailureReason(machine, failure, context);
      const conclusion = await concludeFailure(step, failure.code, context);
      const undoFailure = describeFailedUndoStep(step, toCause(failure.code, reason, failure.draft.symptoms), undone, context);
      const all = [why, ...undoFailure, ...conclusion.notes, ...(await listFailureNotes(step, context))];
      return endFailedTurn(step, { ...conclusion, notes: all }, context);
    }
  }
  const [last] = steps.filter(isMachineStep);
  if (last === undefined) return;
  const conclusion = await concludeFailure(last, undefined, context);
  if (context.state().guestRollback !== undefined) return endRequestedRollback(last, conclusion, context);
  const doubt = findDoubt(machine, context.state());
  const result = doubt === undefined ? undone : prefixCause('the guest was rolled back to its snapshot, but ', describeDoubt(doubt));
  await endFailedTurn(last, { ...conclusion, notes: [why, result, ...conclusion.notes] }, context);
}

/** A person may cancel their own rollback for as long as it has discarded nothing. */
export function mayWithdrawRollback(machine: string, context: RunContext): boolean {
  return context.state().guestRollback !== undefined && !hasRollbackBegun(machine, context.state());
}

/** The guest may have passed its verification with the update too, so only a rollback that was seen counts. */
async function endRequestedRollback(last: MachineStep, { notes }: FailureConclusion, context: RunContext): Promise<void> {
  const { machine } = last;
  if (!isRolledBackToSnapshot(last, context.state())) {
    const headline = 'it was started in the middle of its rollback, and may still have the update';
    const unseen: Cause = { code: 'turn.interrupted', headline, advice: formatRetryCommand(machine, context) };
    return endFailedTurn(last, { notes: [unseen, ...notes] }, context);
  }
  // The notes say how to retrieve the discarded data. As notes of the turn, they would count as remaining work.
  const advice = joinText(
    notes.flatMap((note) => note.advice ?? []),
    '; ',
  );
  if (notes[0] !== undefined) await context.record({ type: 'warned', subject: machine, headline: notes[0].headline, advice });
  const doubt = findDoubt(machine, context.state());
  const hookFailures = await endMachineDisruptions(machine, 'success', context);
  await context.record({
    type: 'node.done',
    machine,
    stage: getStepStageName(last),
    packages: 0,
    rebooted: true,
    ...toNoteFields([...hookFailures, ...(doubt === undefined ? [] : [describeDoubt(doubt)])]),
    ...(hookFailures.length === 0 ? {} : { failed: true }),
  });
}

async function concludeFailure(step: MachineStep, code: PauseError['code'] | undefined, context: RunContext): Promise<FailureConclusion> {
  const conclusion = await runOrReturnSkipReason<FailureConclusion>(
    step.machine,
    context.runtime,
    () => findStage(step, context)?.concludeFailure?.(step, code, context) ?? { notes: [] },
  );
  return 'why' in conclusion ? { notes: [toRemark(conclusion.why)] } : conclusion;
}

/**
 * Says how far the undo got, because the steps after the one that restores the machine can fail too.
 *
 * @param undone - The note for a complete undo.
 */
function describeFailedUndoStep(step: MachineStep, cause: Cause, undone: Cause, context: RunContext): readonly Cause[] {
  if (isStepOfKind(step, 'drop-snapshot', 'tidy')) return [undone, cause];
  if (!isRolledBackToSnapshot(step, context.state())) return [prefixCause('its changes could not be undone: ', cause)];
  // The headline of a failed verification blames the update, which is gone by now.
  const headline = isStepOfKind(step, 'prove') ? 'still does not work' : cause.headline;
  const kind = getCopyKind(context.state().guestRollback?.snapshot ?? '');
  return [prefixCause(`the guest was rolled back to its ${kind}, but `, { ...cause, headline })];
}

function findUndoWave(machine: string, context: RunContext): PlannedStepGroup | undefined {
  return findWave(context.state(), 'undo', machine);
}

/** Reverts the temporary changes of the machine itself, and of the guests that were stopped or moved for it. */
export function revertChangesOfMachine(machine: string, context: RunContext): Promise<void> {
  const changes = context
    .state()
    .temporaryChanges.filter((change) =>
      ['title' in change ? change.title : getChangedMachine(change), 'onBehalfOf' in change ? change.onBehalfOf : undefined].includes(
        machine,
      ),
    );
  return revertTemporaryChanges(changes, context);
}

/** A guest's cluster-wide status lags by up to ten seconds. */
const guestStatusLagMs = 15_000;

/** Reverts the temporary changes that were made for the machine, and records the machine as failed. */
async function endFailedTurn(
  step: MachineStep,
  { notes, ...blame }: FailureConclusion,
  context: RunContext,
  isReachable = true,
): Promise<void> {
  const { machine } = step;
  await revertChangesOfMachine(machine, context);
  const { extent, set } = getInstalledPackages(machine, context.state());
  const packages = set.changes.length;
  const rebooted = getRestartStatus(machine, context.state()) !== 'waiting';
  // A half-upgraded machine must be repaired before anybody restarts it.
  const isFullyUpgraded = extent === 'all' || (extent === 'none' && isStepOfKind(step, 'update-app'));
  const restartNotes = isReachable && isFullyUpgraded && !rebooted ? await listRestartNotesAfterFailure(step, context) : [];
  const left = [
    ...notes.filter((note) => formatCause(note) !== ''),
    ...restartNotes,
    ...(await endMachineDisruptions(machine, 'failed', context)),
  ];
  await context.record({
    type: 'node.done',
    machine,
    stage: getStepStageName(step),
    packages,
    rebooted,
    failed: true,
    isCutShort: true,
    ...blame,
    ...toNoteFields(left),
  });
  // Such a run ends right after the guest's start, and the inspection that follows it would still find the guest listed as stopped.
  const outcome = judgeFailedRollback(machine, context.state());
  if (outcome === 'started' || outcome === 'started-unchanged') await waitForDuration(guestStatusLagMs, context);
}

async function listRestartNotesAfterFailure(step: MachineStep, context: RunContext): Promise<readonly Cause[]> {
  const machinePlan = context.state().plan?.machines?.find(({ machine }) => machine === step.machine);
  const stage = findStage(step, context);
  return machinePlan === undefined || stage === undefined ? [] : listPendingRestartNotes(machinePlan, stage, context);
}

function toCause(code: CauseCode, { headline, evidence, advice }: PauseReason, symptoms?: readonly string[]): Cause {
  return { code, headline, evidence, advice, ...omitUndefined({ symptoms }) };
}

function describeDoubt({ headline, advice }: Pick<PauseReason, 'headline' | 'advice'>): Cause {
  return { code: 'turn.doubtful', headline, advice };
}

/** Describes what the stage leaves in place for a machine whose turn was not completed, such as its snapshot. */
export async function listFailureNotes(step: MachineStep, context: RunContext): Promise<readonly Cause[]> {
  const notes = await runOrReturnSkipReason(
    step.machine,
    context.runtime,
    () => findStage(step, context)?.afterFailure?.(step, context) ?? [],
  );
  return 'why' in notes ? [toRemark(notes.why)] : notes;
}

export function findStage(step: MachineStep, context: RunContext): MachinePatchStage | undefined {
  return context.runtime.stages.later.find(({ name }) => name === getStepStageName(step));
}
