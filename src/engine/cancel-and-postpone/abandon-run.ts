/** Ends a run that was cancelled, refused, postponed or replaced by a rollback. */
import { runQuery } from '../../clients/core/query.ts';
import { resetFailedUnit, proxrollUnitsQuery, stopUnit, unitStateQuery } from '../../clients/linux/systemd/systemd.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { runHooksAfterRun } from '../hooks/whole-run-hooks.ts';
import { finishCancelledTurns } from '../machines/cancelled-turns.ts';
import { describeTemporaryChange, type TemporaryChange } from '../../model/run/temporary-change.ts';
import { formatUnrevertedChanges } from '../outcome/unreverted-changes.ts';
import { getHostShell, type RunContext } from '../context/run-context.ts';
import { endAllDisruptions } from '../disruptions/disruptions.ts';
import { catchTransientError } from '../errors/transient-errors.ts';
import {
  clearControlRequest,
  sendControlRequest,
  sendRefusal,
  readPauseOrCancelRequestUser,
  readRefusalReason,
  throwIfPauseOrCancelRequested,
} from '../requests/control-requests.ts';
import { checkHealthAfterCancellation } from '../health/final-health-check.ts';
import { executeRevertSteps, stopStartedGuests } from '../steps/revert-changes.ts';
import { listUnfinishedMachines } from './unfinished-work.ts';
import type { RunEventPayload } from '../../model/run/event.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import { type HealthProblem, listProblemCauses } from '../../model/health/health.ts';
import type { Rollback } from '../../model/run/rollback.ts';
import { executeStep } from '../steps/execute-step.ts';
import { listChangesToRevertAtHandover } from './rollback-handover.ts';
import type { Step } from '../../model/plan/step.ts';
import { recordPartialResult } from '../steps/partial-result.ts';
import { needsUndo } from '../../gates/run-control/postponement.ts';
import { PauseError, type Postponement } from '../../model/run/pause.ts';
import { formatCauseWithoutAdvice, toNoteFields } from '../../model/run/cause.ts';
import { cmd, joinText, rich } from '../../model/text/rich-text.ts';

/**
 * Reverts as many temporary changes as possible and ends the run. The last journal entry lists the changes that are still in place.
 *
 * @param refusal - The reason why the run was not allowed to start. It is omitted if a user cancelled the run.
 * @throws ProcessStoppedError if this process is stopped first. The next process then reverts the rest.
 */
export async function revertAndAbandonRun(context: RunContext, refusal?: string): Promise<void> {
  const { store } = context.runtime.ports;
  const by = await readPauseOrCancelRequestUser(store);
  const refused = refusal ?? (await readRefusalReason(store));
  await (refused === undefined ? sendControlRequest(store, 'cancel', by) : sendRefusal(store, refused));
  await windDownRun(() => revertAllChanges(context), context);
  await recordEndOfRun(await checkHealthAfterCancellation(context), omitUndefined({ by, refused }), context);
  await clearControlRequest(store);
}

async function revertAllChanges(context: RunContext): Promise<void> {
  await executeRevertSteps(context.runtime.stages.nodes.planRevertSteps(context.state().temporaryChanges), context, 'stop');
  await executeRevertSteps(planLateLrmStarts(context.state().temporaryChanges, context), context, 'stop');
}

/**
 * Ends a run whose work has been postponed.
 *
 * @throws PauseError if a temporary change cannot be undone, ProcessStoppedError or CancelRequestedError.
 */
export async function endPostponedRun(postponed: Postponement, context: RunContext): Promise<void> {
  const ending = asCancelled(context);
  await windDownRun(() => revertAllChanges(context), ending);
  const remaining = context.state().temporaryChanges.filter(needsUndo);
  const preconditions = new Set(remaining.flatMap((change) => ('precondition' in change ? (change.precondition ?? []) : [])));
  if (remaining.length > 0)
    throw new PauseError('undo.failed', {
      headline: `the run cannot undo all of its changes after this blocker: ${postponed.headline}`,
      evidence: remaining.map(describeTemporaryChange).join('; '),
      advice:
        preconditions.size === 0
          ? rich`to see why: ${cmd`proxroll status`}; fix that, then: ${cmd`proxroll resume`}`
          : rich`${joinText([...preconditions], '; ')}; then: ${cmd`proxroll resume`}`,
    });
  const damaged = await checkHealthAfterCancellation(ending);
  await throwIfPauseOrCancelRequested('the run has undone its temporary changes', context);
  await recordEndOfRun(damaged, { postponed }, ending);
}

/** To its own steps, the run then looks cancelled, which keeps them from making another attempt. */
function asCancelled(context: RunContext): RunContext {
  return { ...context, readControlRequest: () => Promise.resolve('stop') };
}

/**
 * Ends the run for the rollback that takes over from it. The bad version is rejected first, so that the run is never gone while that version
 * is still allowed. No request is written or erased here, because one that arrives too late for this run is meant for the rollback.
 *
 * @throws PauseError, ProcessStoppedError or CancelRequestedError.
 */
export async function endRunForRollback({ rollback, plan, by }: RollbackHandover, context: RunContext): Promise<void> {
  const { node } = rollback;
  const rejections = plan.nodePlans
    .flatMap(({ steps }) => steps)
    .flatMap((step) => (step.kind === 'reject' ? [{ ...step, id: `handover/${node}/reject` }] : []));
  await context.record({ type: 'steps.planned', wave: 'handover', steps: rejections });
  for (const step of rejections) await executeStep(step, context);
  const ending = asCancelled(context);
  const revertChanges = async (): Promise<void> => {
    await executeRevertSteps(planRevertStepsAtHandover(rollback, context), context, 'stop-or-pause');
    await executeRevertSteps(
      planLateLrmStarts(listChangesToRevertAtHandover(context.state(), rollback), context),
      context,
      'stop-or-pause',
    );
  };
  await windDownRun(revertChanges, ending);
  // The rollback takes new baselines of the guests, so it would take their damage for normal. A refresh ends the problems that it repairs.
  const damaged = await checkHealthAfterCancellation(ending);
  await throwIfPauseOrCancelRequested(`the rollback of ${node} has only rejected the bad version`, context);
  await recordEndOfRun(damaged, { ...omitUndefined({ by }), handedOver: node }, ending);
}

/** The LRM of a node that was offline when its HA maintenance ended is still blocked. The node may have come back since. */
function planLateLrmStarts(changes: readonly TemporaryChange[], context: RunContext): readonly Step[] {
  const online = context.getClusterState().nodes.filter((node) => node.online);
  const blocks = changes.filter(
    (change) =>
      change.kind === 'lrm-blocked' &&
      online.some(({ name }) => name === change.node) &&
      !changes.some((other) => other.kind === 'ha-maintenance' && other.node === change.node),
  );
  return context.runtime.stages.nodes.planRevertSteps(blocks);
}

/** Finishes the interrupted turns, reverts temporary changes, and journals how far each unfinished step got. */
async function windDownRun(revertChanges: () => Promise<void>, context: RunContext): Promise<void> {
  const { nodes } = context.runtime.stages;
  await finishCancelledTurns(async () => {
    // The HA manager brings its guests home once the maintenance ends, and nothing would then show that they were away.
    await nodes.recordHaActivity(context);
    await revertChanges();
    await nodes.recordHaActivity(context, true);
  }, context);
  for (const { step } of [...context.state().steps.values()]) await recordPartialResult(step, context);
  await stopStartedGuests(() => true, context);
}

async function recordEndOfRun(
  damaged: readonly HealthProblem[],
  cause: Pick<RunEventPayload<'run.abandoned'>, 'by' | 'refused' | 'postponed' | 'handedOver'>,
  context: RunContext,
): Promise<void> {
  const unfinished = [
    ...(await listUnfinishedMachines(context)),
    ...damaged.map((problem) => ({ machine: problem.subject, ...toNoteFields(listProblemCauses(problem)) })),
  ];
  await endAllDisruptions(context, 'cancelled');
  await runHooksAfterRun((cause.refused ?? cause.postponed) === undefined ? 'cancelled' : 'failed', context);
  const [nodes] = await Promise.all([context.runtime.stages.nodes.listFinalNodeProblems(context), removeFinishedUnits(context)]);
  const unhealthy = [...damaged, ...nodes];
  for (const problem of damaged)
    for (const cause of listProblemCauses(problem))
      await context.record({
        type: 'warned',
        subject: problem.subject,
        headline: formatCauseWithoutAdvice(cause),
        advice: cause.advice ?? '',
      });
  for (const { subject, problem } of nodes) await context.record({ type: 'warned', subject, headline: String(problem), advice: '' });
  await context.record({
    type: 'run.abandoned',
    outstanding: formatUnrevertedChanges(context.state().temporaryChanges, context.state()),
    ...(unfinished.length === 0 ? {} : { unfinished }),
    ...(unhealthy.length === 0 ? {} : { unhealthy }),
    ...cause,
  });
}

/** A node whose HA maintenance ends gets a `return` step too, which waits until the HA manager has brought its guests home. */
function planRevertStepsAtHandover(rollback: Rollback, { runtime, state }: RunContext): readonly Step[] {
  const changes = listChangesToRevertAtHandover(state(), rollback);
  const vmids = changes.flatMap((change) => ('vmid' in change ? [change.vmid] : []));
  const steps = runtime.stages.nodes.planRevertSteps(changes);
  // An earlier process may have ended the maintenance, and died before the guests were home.
  const leavingMaintenance = [...[...state().steps.values()].map(({ step }) => step), ...steps].filter(
    ({ id, kind, machine }) =>
      kind === 'maintenance-off' && id.startsWith('put-back/') && (machine !== rollback.node || steps.some((step) => step.id === id)),
  );
  const waits = [...new Set(leavingMaintenance.map(({ machine }) => machine))]
    .filter((node) => !steps.some((step) => step.kind === 'return' && step.machine === node))
    .map((node): Step => ({ id: `put-back/${node}/return`, kind: 'return', machine: node, why: 'the HA manager moves its guests back' }));
  return [...steps, ...waits].map((step) => (step.kind === 'return' ? { ...step, vmids } : step));
}

/** Removes this run's finished transient systemd units. Units that are still running are kept. */
async function removeFinishedUnits(context: RunContext): Promise<void> {
  const { run } = context.state();
  for (const { name: node } of context.getClusterState().nodes.filter((candidate) => candidate.host.answered)) {
    const remove = () => catchTransientError(() => removeFinishedUnitsOf(node, context));
    // One failed command is not worth a blocked timer, but a node that is down must not delay the cancellation for long.
    const error = (await remove()) && (await remove());
    if (error !== undefined)
      await context.record({
        type: 'warned',
        subject: node,
        headline: `temporary systemd units that this run started may still be running on ${node}: ${error.message}`,
        advice: rich`on ${node}: ${cmd`systemctl stop 'proxroll-*${run}*'`}`,
      });
  }
}

async function removeFinishedUnitsOf(node: string, context: RunContext): Promise<void> {
  const shell = getHostShell(context, node);
  for (const { name: unit } of (await runQuery(shell, proxrollUnitsQuery)).filter(({ name }) => name.includes(context.state().run))) {
    const { kind } = await runQuery(shell, unitStateQuery(unit));
    if (kind === 'succeeded') await stopUnit(shell, unit);
    if (kind === 'failed') await resetFailedUnit(shell, unit);
  }
}
