/** Decides what a start of the service does: it begins, resumes, cancels or replaces a run, or it refuses. */
import { admitRun, mayIgnoreMaintenanceWindows } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { StateStore } from '../../ports/store.ts';
import type { RunOptions, RunExecutionResult } from './execute-run.ts';
import { readClusterHoldForScheduledRun } from '../safety/cluster-hold.ts';
import { readCancelRequest, readControlRequest } from './control-requests.ts';
import { discardEarlierRequest } from './earlier-request.ts';
import { saveLastStartAttempt } from './last-start.ts';
import { releaseLeftoverClusterLock } from './cluster-lock.ts';
import { listUnfinishedRuns, readResumeMarker, removeStaleResumeMarker } from '../journal/stored-runs.ts';
import { wrapShellToAbortQueriesOnStop } from '../steps/unresponsive-hosts.ts';
import {
  createDrainRuntime,
  createRollbackRuntime,
  restrictRuntimeToStages,
  createRebootOnlyRuntime,
  withoutMaintenanceWindows,
  type Runtime,
  withRebootsOfNamedNodes,
} from '../runtime.ts';
import type { RunState } from '../journal/run-state.ts';
import { findDrainedNode } from '../journal/drained-node.ts';
import { readAndClearUndrainRequest } from './undrain-request.ts';
import { prepareRollback } from './begin-rollback.ts';
import { admitHandover, beginRunAfterHandover, completeInterruptedHandover } from './take-over.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import type { RollbackRequest } from '../../model/run/rollback.ts';
import { withKernelPolicy } from '../planning/kernel-policy.ts';
import { applyTargets, limitRuntimeToTargets } from '../targets/limit-runtime.ts';
import { readUsedTargets } from '../targets/used-targets.ts';
import { readApprovedTargets } from '../planning/approval.ts';
import { beginRun } from './begin-run.ts';
import { resumeRun } from './resume-run.ts';
import { isHandedOver } from './release-run.ts';
import { withApprovedVersions } from '../planning/approved-versions.ts';
import { explainUnknownSchedule, withSchedule } from '../schedules/apply-schedule.ts';
import { dropWaitingStarts, type ScheduleTurn, endScheduleTurn, takeScheduleTurn } from '../schedules/take-turns.ts';
import { findSchedule } from '../../config/schedules.ts';
import type { RunSchedule } from '../../model/run/run-schedule.ts';
import { canBePassed, findRunAhead, holdsUpRequest } from '../schedules/reservations.ts';
import { describeHoldingRun, getHoldUpAdvice } from '../../model/run/schedule-status.ts';
import { withReservations } from './other-runs.ts';
import { withoutCompletedMachines } from '../schedules/retry-scope.ts';

/** Names the lock holder in a `busy` outcome when another process on this node has locked the state directory. */
export const localLockHolderDescription = 'another proxroll process on this node';

/**
 * Starts a new run, or resumes the unfinished one if there is one.
 *
 * @throws JournalDamagedError, DiskFullError, or any error caused by a bug. The journal is still consistent then.
 */
export async function startOrResumeRun(baseRuntime: Runtime, options: RunOptions): Promise<RunExecutionResult> {
  const { ports } = baseRuntime;
  const runtime: Runtime = {
    ...baseRuntime,
    ports: { ...ports, shell: wrapShellToAbortQueriesOnStop(ports.shell, options.stop, ports.clock) },
  };
  const localLock = await runtime.ports.store.lock('run');
  if (localLock === 'busy') return { kind: 'busy', holder: localLockHolderDescription };
  try {
    const startedAtMs = ports.clock.now();
    await discardEarlierRequest(runtime);
    const turn = await takeScheduleTurn(runtime, options);
    if (turn === 'not-due') return { kind: turn };
    const schedule = options.trigger.kind === 'timer' ? turn.schedule : findSchedule(runtime.config, options.schedule ?? '')?.settings;
    const outcome =
      turn.refusal === undefined ? await startOrResumeLocked(runtime, options, schedule, turn) : refuseStart(turn.refusal, options);
    if (outcome.kind === 'blocked' || outcome.kind === 'busy') {
      const findings = outcome.kind === 'blocked' ? outcome.findings : [createBusyFinding(outcome.holder)];
      await saveLastStartAttempt(ports.store, 'refused', options.trigger, startedAtMs, findings, schedule?.name);
    }
    // An outcome with a state may belong to an earlier run that only had to be cleaned up. The start then still awaits its run.
    if (!('state' in outcome)) await endScheduleTurn(ports.store, turn, outcome);
    if (
      outcome.kind === 'wait-cancelled' ||
      (outcome.kind === 'abandoned' && (outcome.state.handedOver ?? outcome.state.postponed) === undefined)
    )
      for (const start of await dropWaitingStarts(runtime)) options.onMissedStart?.(start);
    return { ...outcome, ...omitUndefined({ schedule: schedule?.name }) };
  } finally {
    await localLock.release();
  }
}

/** @param schedule - The settings of a new run. An unfinished run keeps its own. */
async function startOrResumeLocked(
  base: Runtime,
  options: RunOptions,
  schedule: RunSchedule | undefined,
  turn: ScheduleTurn,
): Promise<RunExecutionResult> {
  const { store } = base.ports;
  const { heldUp } = turn;
  const undrain = await readAndClearUndrainRequest(store);
  const trigger = options.trigger.kind === 'operator' ? { ...options.trigger, ...omitUndefined({ undrain }) } : options.trigger;
  const hold = await readClusterHoldForScheduledRun(trigger, base);
  const all = await listUnfinishedRuns(store);
  const unfinished = (await findRunToContinue(all, base, options, turn)) ?? (await completeInterruptedHandover(base, options));
  const runtime = withReservations(base, all, unfinished);
  const drainedNode = unfinished && findDrainedNode(unfinished)?.node;
  const run = unfinished === undefined ? undefined : { ...unfinished, drainedNode, cancelling: await readCancelRequest(store) };
  // A process that died while it was pausing has left the resume marker behind, which would start the service after every boot.
  if (run?.drainedNode !== undefined && run.cancelling === undefined) await removeStaleResumeMarker(store);
  const verdict = admitRun({ trigger, config: runtime.config, hold, run });
  if (verdict.kind === 'held') return verdict;
  if ((verdict.kind === 'needs-operator' || heldUp !== undefined) && unfinished !== undefined)
    return { kind: 'needs-operator', state: unfinished, ...omitUndefined({ heldUp }) };
  if (unfinished !== undefined && (await isCancelled(store, unfinished))) {
    const outcome = await resumeRun(withManualNode(runtime, unfinished.manualNode), options, unfinished, 'cancel');
    return outcome.kind === 'abandoned' ? describeEndedRun(outcome.state) : outcome;
  }
  const rollback = trigger.kind === 'operator' ? trigger.rollback : undefined;
  const replacing = rollback?.replaces === unfinished?.run ? rollback : undefined;
  if (unfinished !== undefined && replacing !== undefined && unfinished.handover === undefined)
    return replaceRunWithRollback(runtime, options, replacing, unfinished);
  const ended = await removeStaleResumeMarker(store);
  // The marker may still name the run from which the unfinished rollback has taken over.
  if (ended !== undefined && ended.run === (unfinished ?? ended).run) {
    await releaseLeftoverClusterLock(runtime, ended);
    return describeEndedRun(ended);
  }
  const ahead = unfinished && findRunAhead(unfinished, all);
  if (ahead !== undefined)
    return refuseStart(describeRefusedResume(`the run waits for ${describeHoldingRun(ahead)}`, getHoldUpAdvice(ahead)), options);
  if (unfinished?.handover !== undefined)
    return replacing === undefined
      ? handOverRun(runtime, options, unfinished, unfinished.handover)
      : replaceRunWithRollback(runtime, options, replacing, unfinished);
  const remaining = withoutCompletedMachines(runtime, (unfinished ?? turn).completedMachines);
  const scheduled = withSchedule(remaining, unfinished === undefined ? schedule : unfinished.schedule);
  const timed = mayIgnoreMaintenanceWindows(trigger, unfinished) ? withoutMaintenanceWindows(scheduled) : scheduled;
  const admitted = await withApprovedVersions(await withKernelPolicy(timed, trigger, unfinished), trigger, unfinished);
  if (unfinished !== undefined) return resumeRun(withOriginalOptions(admitted, unfinished), options, unfinished, 'resume');
  if (trigger.kind === 'timer') return beginPatchRun(admitted, options);
  // The drain run may have ended since `proxroll undrain` saw it, and that command must never start a run that patches the cluster.
  if (trigger.undrain !== undefined) return refuseUndrain(trigger.undrain);
  if (options.run !== undefined)
    return refuseStart(describeRefusedResume(`run ${options.run} has already ended`, 'proxroll status'), options);
  // A schedule that has been removed since the command was typed must not turn into a run for everything.
  if (options.schedule !== undefined && findSchedule(runtime.config, options.schedule) === undefined)
    return refuseStart(
      { check: 'config-names', severity: 'blocker', subject: 'cluster', ...explainUnknownSchedule(options.schedule, runtime.config) },
      options,
    );
  if (rollback !== undefined) return beginRollback(runtime, options, rollback);
  if (trigger.drain !== undefined) return beginRun(withManualNode(admitted, trigger.drain), { ...options, only: [trigger.drain] });
  return beginPatchRun(admitted, options);
}

/** Returns the unfinished run that this start is about, or `undefined` if it is to begin a run beside the paused ones. */
async function findRunToContinue(
  unfinished: readonly RunState[],
  { config, ports: { store } }: Runtime,
  { trigger, schedule, run: requested }: RunOptions,
  { begins, resumes }: ScheduleTurn,
): Promise<RunState | undefined> {
  const [first] = unfinished;
  if (first?.phase !== 'paused') return first;
  // A process that has died at the very end of another run has left that run's marker, and its clean-up comes first.
  const marked = await readResumeMarker(store);
  const named = (marked !== undefined && canBePassed(first) ? marked : undefined) ?? requested ?? resumes;
  if (named !== undefined) return unfinished.find(({ run }) => run === named);
  if (trigger.kind === 'timer') return begins === undefined ? first : undefined;
  return unfinished.find((state) => holdsUpRequest(state, { schedule, isDrain: trigger.drain !== undefined }, config));
}

function describeRefusedResume(headline: string, advice: string): Finding {
  return { check: 'lock', severity: 'blocker', subject: 'cluster', headline, evidence: '', advice };
}

async function beginPatchRun(runtime: Runtime, options: RunOptions): Promise<RunExecutionResult> {
  const approved = options.trigger.kind === 'timer' ? await readApprovedTargets(runtime.ports.store, runtime.config) : undefined;
  const targets = runtime.config.runSchedule?.targets ?? options.targets ?? approved ?? [];
  if (targets.length === 0) return beginRun(withRebootsOfNamedNodes(runtime, options.only), options);
  const limited = applyTargets(
    runtime,
    targets,
    options.only,
    await runtime.stages.nodes.discover(runtime),
    await readUsedTargets(runtime),
  );
  if (!('headline' in limited)) return beginRun(limited, { ...options, only: limited.targets.nodes });
  const advice = targets === approved ? 'this target is part of the approved plan; approve a new plan: proxroll approve' : limited.advice;
  return refuseStart({ check: 'config-names', severity: 'blocker', subject: 'cluster', ...limited, advice }, options);
}

async function beginRollback(runtime: Runtime, options: RunOptions, request: RollbackRequest): Promise<RunExecutionResult> {
  const prepared = await prepareRollback(runtime, request);
  return 'check' in prepared ? refuseStart(prepared, options) : beginRun(prepared, { ...options, only: [request.node] });
}

/** The unfinished run is only ended if the rollback is possible. */
async function replaceRunWithRollback(
  runtime: Runtime,
  options: RunOptions,
  request: RollbackRequest,
  unfinished: RunState,
): Promise<RunExecutionResult> {
  const handover = await admitHandover(runtime, options, request, unfinished);
  // A cancellation that has arrived meanwhile is meant for the rollback too.
  if (await isCancelled(runtime.ports.store, unfinished)) return resumeRun(runtime, options, unfinished, 'cancel');
  return 'kind' in handover ? handover : handOverRun(runtime, options, unfinished, handover);
}

async function handOverRun(
  runtime: Runtime,
  options: RunOptions,
  unfinished: RunState,
  handover: RollbackHandover,
): Promise<RunExecutionResult> {
  const outcome = await resumeRun(withoutMaintenanceWindows(runtime), options, unfinished, handover);
  if (!isHandedOver(outcome)) return outcome;
  const begun = await beginRunAfterHandover(runtime, options, outcome.state, handover);
  return resumeRun(withOriginalOptions(runtime, begun), options, begun, 'begin');
}

function refuseStart(finding: Finding, options: RunOptions): RunExecutionResult {
  options.onRefusal?.(finding);
  return { kind: 'blocked', findings: [finding] };
}

/** Returns the outcome of a run that an earlier process had ended, or had begun to end. */
function describeEndedRun(state: RunState): RunExecutionResult {
  const { phase, refused, run } = state;
  if (refused === undefined) return { kind: phase === 'paused' || phase === 'abandoned' ? phase : 'finished', state };
  const advice = 'for the next steps, run: proxroll status';
  return {
    kind: 'blocked',
    findings: [{ check: 'lock', severity: 'blocker', subject: 'cluster', headline: `run ${run} was refused`, evidence: refused, advice }],
  };
}

function withManualNode(runtime: Runtime, node: string | undefined): Runtime {
  return node === undefined ? runtime : createDrainRuntime(runtime, node);
}

function refuseUndrain(node: string): RunExecutionResult {
  const advice = 'to see how the last run ended: proxroll status';
  return {
    kind: 'blocked',
    findings: [{ check: 'lock', severity: 'blocker', subject: node, headline: `${node} is not drained`, evidence: '', advice }],
  };
}

function createBusyFinding(holder: string): Finding {
  const advice = 'wait until that run has finished, then try again';
  return {
    check: 'lock',
    severity: 'blocker',
    subject: 'cluster',
    headline: `the cluster lock is held by ${holder}`,
    evidence: '',
    advice,
  };
}

/**
 * Returns true if the run should be cancelled right away. An interrupted run with a `stop` request has to finish its current step first.
 */
async function isCancelled(store: StateStore, { phase }: RunState): Promise<boolean> {
  const request = await readControlRequest(store);
  return request === 'cancel' || (request === 'stop' && phase === 'paused');
}

/** Applies the options that the run was originally started with, which override the options of the process that resumes it. */
function withOriginalOptions(runtime: Runtime, { rebootOnly: reboots, only, stages, targets, manualNode, rollback }: RunState): Runtime {
  if (rollback !== undefined) return createRollbackRuntime(runtime, rollback);
  const adjusted =
    reboots === 'all' ? withRebootsOfNamedNodes(createRebootOnlyRuntime(runtime), only) : withManualNode(runtime, manualNode);
  if (targets !== undefined) return limitRuntimeToTargets(adjusted, targets);
  return stages === undefined || runtime.onlyStages !== undefined ? adjusted : restrictRuntimeToStages(adjusted, stages);
}
