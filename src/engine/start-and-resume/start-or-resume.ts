/** Handles a start of the service: reads the facts, lets `start-decision.ts` decide, and carries that out. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { StateStore } from '../../ports/store.ts';
import type { RunOptions, RunExecutionResult } from '../run-execution/execute-run.ts';
import { readClusterHoldForScheduledRun } from '../turn-permission/cluster-hold.ts';
import { readCancelRequest, readControlRequest } from '../requests/control-requests.ts';
import { discardEarlierRequest } from './earlier-request.ts';
import { saveLastStartAttempt } from '../stored-runs/last-start.ts';
import { releaseLeftoverClusterLock } from '../locks/cluster-lock.ts';
import { listUnfinishedRuns, readResumeMarker, findRunOfStaleMarker, removeResumeMarker } from '../stored-runs/stored-runs.ts';
import { wrapShellToAbortQueriesOnStop } from '../waiting/unresponsive-hosts.ts';
import { withoutMaintenanceWindows, type Runtime } from '../context/runtime.ts';
import type { RunState } from '../journal/run-state.ts';
import { readAndClearUndrainRequest } from '../requests/undrain-request.ts';
import { specifyRollback } from './begin-rollback.ts';
import { admitHandover, beginRunAfterHandover, completeInterruptedHandover, findRunAwaitingRollback } from './take-over.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import type { RollbackRequest } from '../../model/run/rollback.ts';
import { applyTargets } from '../targets/limit-runtime.ts';
import { readUsedTargets } from '../targets/used-targets.ts';
import { readApprovedTargets } from '../approval/approval.ts';
import { beginRun } from './begin-run.ts';
import { resumeRun } from './resume-run.ts';
import { isHandedOver } from './release-run.ts';
import { dropWaitingStarts, type ScheduleTurn, endScheduleTurn, takeScheduleTurn } from '../schedules/take-turns.ts';
import { withReservations } from './other-runs.ts';
import { applyRunSpec, setUpRun } from '../run-spec/set-up-run.ts';
import {
  createLockFinding,
  decideStart,
  findRequestedSchedule,
  isCancelledAtOnce,
  type StartFacts,
  type StartRequest,
} from './start-decision.ts';
import { getRunSpec, specifyIntervention, specifyStoredRun, type RunSpec } from '../../model/run/run-spec.ts';
import { isIntervention, readStoredPurpose } from '../../model/run/purpose.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { specifyGuestRollback } from './begin-guest-rollback.ts';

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
    if ('kind' in turn) return turn;
    const schedule = findRequestedSchedule({ ...options, turn, config: runtime.config });
    const outcome = turn.refusal === undefined ? await startOrResumeLocked(runtime, options, turn) : refuseStart(turn.refusal, options);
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

async function startOrResumeLocked(runtime: Runtime, options: RunOptions, turn: ScheduleTurn): Promise<RunExecutionResult> {
  const undrain = await readAndClearUndrainRequest(runtime.ports.store);
  const trigger = options.trigger.kind === 'operator' ? { ...options.trigger, ...omitUndefined({ undrain }) } : options.trigger;
  const timed = trigger.kind === 'timer' ? { ...options, trigger: { ...trigger, ...omitUndefined({ dueAtMs: turn.dueAtMs }) } } : options;
  const hold = await readClusterHoldForScheduledRun(trigger, runtime);
  return serveRequest(runtime, timed, { ...options, trigger, turn, hold, config: runtime.config });
}

async function readStartFacts(store: StateStore): Promise<StartFacts> {
  return {
    unfinished: await listUnfinishedRuns(store),
    markedRun: await readResumeMarker(store),
    staleRun: await findRunOfStaleMarker(store),
    isHandoverInterrupted: (await findRunAwaitingRollback(store)) !== undefined,
    cancelRequest: await readCancelRequest(store),
    controlRequest: await readControlRequest(store),
  };
}

async function serveRequest(base: Runtime, options: RunOptions, request: StartRequest): Promise<RunExecutionResult> {
  const facts = await readStartFacts(base.ports.store);
  const { action, removesMarker } = decideStart(request, facts);
  if (removesMarker) await removeResumeMarker(base.ports.store);
  const runtime = withReservations(base, facts.unfinished, 'run' in action ? action.run : undefined);
  switch (action.kind) {
    case 'complete-handover':
      await completeInterruptedHandover(base, options);
      return serveRequest(base, options, request);
    case 'held':
      return action;
    case 'needs-operator':
      return { kind: 'needs-operator', state: action.run, ...omitUndefined({ heldUp: request.turn.heldUp }) };
    case 'cancel':
      return cancelRun(runtime, options, action.run);
    case 'replace':
      return replaceRunWithRollback(runtime, options, action.rollback, action.run);
    case 'clean-up':
      await releaseLeftoverClusterLock(runtime, action.run);
      return describeEndedRun(action.run);
    case 'refuse':
      return refuseStart(action.finding, options);
    case 'not-drained':
      return { kind: 'blocked', findings: [action.finding] };
    case 'hand-over':
      return handOverRun(runtime, options, action.run, action.handover);
    case 'resume':
      return continueRun(runtime, options, action.run, 'resume');
    case 'begin-rollback': {
      const spec = await specifyRollback(runtime, action.rollback);
      return 'check' in spec ? refuseStart(spec, options) : beginSpecifiedRun(runtime, options, spec);
    }
    case 'begin-guest-rollback': {
      const spec = await specifyGuestRollback(runtime, action.rollback);
      return 'check' in spec ? refuseStart(spec, options) : beginSpecifiedRun(runtime, options, spec);
    }
    case 'begin':
      return beginSpecifiedRun(runtime, options, action.spec);
  }
}

async function beginSpecifiedRun(base: Runtime, options: RunOptions, spec: RunSpec): Promise<RunExecutionResult> {
  const runtime = await setUpRun(base, spec, options.trigger);
  const limited = isIntervention(spec.purpose) ? runtime : await limitToRequestedTargets(runtime, options);
  return 'check' in limited
    ? refuseStart(limited, options)
    : beginRun(limited, { ...options, only: getRunSpec(limited.config).scope.only });
}

async function limitToRequestedTargets(runtime: Runtime, options: RunOptions): Promise<Runtime | Finding> {
  const approved = options.trigger.kind === 'timer' ? await readApprovedTargets(runtime.ports.store, runtime.config) : undefined;
  const targets = runtime.config.spec?.schedule?.targets ?? options.targets ?? approved ?? [];
  if (targets.length === 0) return runtime;
  const cluster = await runtime.stages.nodes.discover(runtime);
  const limited = applyTargets(runtime, targets, options.only, cluster, await readUsedTargets(runtime));
  if (!('headline' in limited)) return limited;
  const advice =
    targets === approved ? rich`this target is part of the approved plan; approve a new plan: ${cmd`proxroll approve`}` : limited.advice;
  return { check: 'config-names', severity: 'blocker', subject: 'cluster', ...limited, advice };
}

async function continueRun(base: Runtime, options: RunOptions, run: RunState, mode: 'resume' | 'begin'): Promise<RunExecutionResult> {
  const spec = specifyStoredRun(run);
  return resumeRun(await setUpRun(base, spec, options.trigger, run), options, run, mode);
}

/** A cancellation only undoes changes, so it works with the general settings. Only a drain's purpose affects how its guests return. */
async function cancelRun(base: Runtime, options: RunOptions, run: RunState): Promise<RunExecutionResult> {
  const purpose = readStoredPurpose(run);
  const runtime = purpose.kind === 'drain' ? applyRunSpec(base, specifyIntervention(purpose)) : base;
  const outcome = await resumeRun(runtime, options, run, 'cancel');
  return outcome.kind === 'abandoned' ? describeEndedRun(outcome.state) : outcome;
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
  if (isCancelledAtOnce(unfinished, await readControlRequest(runtime.ports.store)))
    return resumeRun(runtime, options, unfinished, 'cancel');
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
  return continueRun(runtime, options, begun, 'begin');
}

function refuseStart(finding: Finding, options: RunOptions): RunExecutionResult {
  options.onRefusal?.(finding);
  return { kind: 'blocked', findings: [finding] };
}

/** Returns the outcome of a run that an earlier process had ended, or had begun to end. */
function describeEndedRun(state: RunState): RunExecutionResult {
  const { phase, refused, run } = state;
  if (refused === undefined) return { kind: phase === 'paused' || phase === 'abandoned' ? phase : 'finished', state };
  const advice = rich`for the next steps, run: ${cmd`proxroll status`}`;
  return {
    kind: 'blocked',
    findings: [{ check: 'lock', severity: 'blocker', subject: 'cluster', headline: `run ${run} was refused`, evidence: refused, advice }],
  };
}

function createBusyFinding(holder: string): Finding {
  return createLockFinding(`the cluster lock is held by ${holder}`, 'wait until that run has finished, then try again');
}
