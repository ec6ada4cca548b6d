/**
 * Decides what a start of the service does. `start-or-resume.ts` reads the facts, and carries the decision out.
 *
 *     a hold, or a run that awaits a person       held, needs-operator
 *     a cancellation                              cancel
 *     a rollback that takes over from a run       replace; after a crash, hand-over or complete-handover
 *     a stale resume marker                       clean-up
 *     a paused run ahead, or an outdated request  refuse, not-drained
 *     a run to continue                           resume; refuse or cancel if it is too old
 *     none of these                               begin, begin-rollback, begin-guest-rollback
 */
import { findSchedule } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { admitRun } from '../../gates/admission/admission.ts';
import type { ClusterHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import type { RollbackRequest } from '../../model/run/rollback.ts';
import type { RunSchedule } from '../../model/schedules/run-schedule.ts';
import { specifyRequestedRun, type RunSpec } from '../../model/run/run-spec.ts';
import { describeHoldingRun, getHoldUpAdvice } from '../../model/schedules/schedule-status.ts';
import { findDrainedNode } from '../journal/drained-node.ts';
import type { RunState } from '../journal/run-state.ts';
import { canBePassed, findRunAhead, holdsUpRequest, holdsUpGuestRollback } from '../paused-runs/reservations.ts';
import type { ScheduleTurn } from '../schedules/take-turns.ts';
import { explainUnknownSchedule } from '../schedules/unknown-schedule.ts';
import type { ControlRequest } from '../requests/control-requests.ts';
import type { RunOptions } from '../run-execution/execute-run.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import type { GuestRollbackRequest } from '../../model/run/guest-rollback.ts';
import { awaitsLateNode } from '../paused-runs/returned-node.ts';

export interface StartRequest extends Pick<RunOptions, 'trigger' | 'run' | 'schedule' | 'only' | 'stages' | 'rebootOnly' | 'overrides'> {
  readonly turn: ScheduleTurn;
  readonly config: Config;
  readonly hold?: ClusterHold | undefined;
}

/** What earlier processes and other commands have left in the state directory. */
export interface StartFacts {
  readonly unfinished: readonly RunState[];
  readonly controlRequest: ControlRequest | 'nothing';
  readonly cancelRequest?: object | undefined;
  /** The id in the resume marker, which starts the service after a boot. */
  readonly markedRun?: string | undefined;
  /** The marked run, if its process has paused or ended it, and has died before it removed the marker. */
  readonly staleRun?: RunState | undefined;
  /** True if a run has ended for a rollback whose journal has not begun. */
  readonly isHandoverInterrupted: boolean;
}

export type StartAction =
  | { readonly kind: 'complete-handover' }
  | { readonly kind: 'hand-over'; readonly run: RunState; readonly handover: RollbackHandover }
  | { readonly kind: 'held'; readonly hold: ClusterHold }
  | { readonly kind: 'needs-operator' | 'cancel' | 'clean-up' | 'resume'; readonly run: RunState }
  | { readonly kind: 'replace'; readonly run: RunState; readonly rollback: RollbackRequest }
  | { readonly kind: 'refuse' | 'not-drained'; readonly finding: Finding }
  | { readonly kind: 'begin-rollback'; readonly rollback: RollbackRequest }
  | { readonly kind: 'begin-guest-rollback'; readonly rollback: GuestRollbackRequest }
  | { readonly kind: 'begin'; readonly spec: RunSpec };

export interface StartDecision {
  readonly action: StartAction;
  /** If this is true, the stale resume marker is removed first. */
  readonly removesMarker: boolean;
}

const actionsThatRemoveMarker: readonly StartAction['kind'][] = ['clean-up', 'refuse', 'hand-over', 'resume'];

export function decideStart(request: StartRequest, facts: StartFacts): StartDecision {
  const run = findRunToContinue(request, facts);
  // A drained node needs no clean-up. Its marker goes in any case, because it would start the service after every boot.
  const isDrained = run !== undefined && findDrainedNode(run) !== undefined && facts.cancelRequest === undefined;
  const action =
    run === undefined
      ? decideWithoutRun(request, facts)
      : decideForRun(run, request, isDrained ? { ...facts, staleRun: undefined } : facts);
  return { action, removesMarker: facts.staleRun !== undefined && (isDrained || actionsThatRemoveMarker.includes(action.kind)) };
}

/** Returns the unfinished run that this start is about, or `undefined` if it is to begin a run beside the paused ones. */
function findRunToContinue(
  { trigger, schedule, run: requested, turn, config }: StartRequest,
  { unfinished, markedRun }: StartFacts,
): RunState | undefined {
  const [first] = unfinished;
  if (first?.phase !== 'paused') return first;
  // A process that has died at the very end of another run has left that run's marker, and its clean-up comes first.
  const named = (canBePassed(first) ? markedRun : undefined) ?? requested ?? turn.resumes;
  if (named !== undefined) return unfinished.find(({ run }) => run === named);
  if (trigger.kind === 'timer') return turn.begins === undefined ? first : undefined;
  if (trigger.guestRollback !== undefined) return unfinished.find(holdsUpGuestRollback);
  return unfinished.find((state) => holdsUpRequest(state, { schedule, isDrain: trigger.drain !== undefined }, config));
}

function decideForRun(run: RunState, { trigger, config, hold, turn }: StartRequest, facts: StartFacts): StartAction {
  const drainedNode = findDrainedNode(run)?.node;
  const isLateNodeBack = turn.resumes === run.run && awaitsLateNode(run);
  const verdict = admitRun({ trigger, config, hold, run: { ...run, drainedNode, isLateNodeBack, cancelling: facts.cancelRequest } });
  if (verdict.kind === 'held') return verdict;
  if (verdict.kind === 'needs-operator' || turn.heldUp !== undefined) return { kind: 'needs-operator', run };
  if (isCancelledAtOnce(run, facts.controlRequest)) return { kind: 'cancel', run };
  const { handover } = run;
  const rollback = trigger.kind === 'operator' && trigger.rollback?.replaces === run.run ? trigger.rollback : undefined;
  if (rollback !== undefined && handover === undefined) return { kind: 'replace', run, rollback };
  // The marker may instead name the run from which this rollback has taken over.
  if (facts.staleRun?.run === run.run) return { kind: 'clean-up', run };
  // The request for a guest's rollback must never resume a run that patches the cluster.
  if (trigger.kind === 'operator' && trigger.guestRollback !== undefined && run.guestRollback === undefined && run.phase === 'paused')
    return { kind: 'refuse', finding: createLockFinding(`run ${run.run} is paused`, cmd`proxroll status`) };
  const ahead = findRunAhead(run, facts.unfinished);
  if (ahead !== undefined)
    return { kind: 'refuse', finding: createLockFinding(`the run waits for ${describeHoldingRun(ahead)}`, getHoldUpAdvice(ahead)) };
  if (rollback !== undefined) return { kind: 'replace', run, rollback };
  if (handover !== undefined) return { kind: 'hand-over', run, handover };
  if (run.isCancelOnly !== true) return { kind: 'resume', run };
  // A run that would go on by itself must not leave its guests away or stopped.
  return run.phase === 'paused' && trigger.kind === 'operator'
    ? { kind: 'refuse', finding: describeCancelOnly(run) }
    : { kind: 'cancel', run };
}

function describeCancelOnly({ run, version }: RunState): Finding {
  return createLockFinding(
    `run ${run} cannot be resumed, because proxroll ${version} has begun it`,
    rich`undo its temporary changes: ${cmd`proxroll cancel`}; the next run does the remaining work`,
  );
}

function decideWithoutRun(request: StartRequest, { isHandoverInterrupted, staleRun }: StartFacts): StartAction {
  const { trigger, config, hold, run, schedule } = request;
  if (isHandoverInterrupted) return { kind: 'complete-handover' };
  const verdict = admitRun({ trigger, config, hold });
  if (verdict.kind === 'held') return verdict;
  if (staleRun !== undefined) return { kind: 'clean-up', run: staleRun };
  if (trigger.kind === 'timer') return { kind: 'begin', spec: specifyNewRun(request) };
  const { undrain, rollback, drain } = trigger;
  // The drain run may have ended since `proxroll undrain` saw it, and that command must never start a run that patches the cluster.
  if (undrain !== undefined) {
    const finding = createLockFinding(`${undrain} is not drained`, rich`to see how the last run ended: ${cmd`proxroll status`}`);
    return { kind: 'not-drained', finding: { ...finding, subject: undrain } };
  }
  if (run !== undefined) return { kind: 'refuse', finding: createLockFinding(`run ${run} has already ended`, cmd`proxroll status`) };
  // A schedule that has been removed since the command was typed must not turn into a run for everything.
  if (schedule !== undefined && findSchedule(config, schedule) === undefined) {
    const problem = explainUnknownSchedule(schedule, config);
    return { kind: 'refuse', finding: { check: 'config-names', severity: 'blocker', subject: 'cluster', ...problem } };
  }
  if (trigger.guestRollback !== undefined) return { kind: 'begin-guest-rollback', rollback: trigger.guestRollback };
  return rollback === undefined ? { kind: 'begin', spec: specifyNewRun(request, drain) } : { kind: 'begin-rollback', rollback };
}

function specifyNewRun(request: StartRequest, drain?: string): RunSpec {
  const { completedMachines } = request.turn;
  return specifyRequestedRun({ ...request, drain, completedMachines, schedule: findRequestedSchedule(request) });
}

/** Returns the named schedule of a new run. An unfinished run keeps its own. */
export function findRequestedSchedule({ trigger, turn, schedule = '', config }: StartRequest): RunSchedule | undefined {
  return trigger.kind === 'timer' ? turn.schedule : findSchedule(config, schedule)?.settings;
}

/** An interrupted run with a `stop` request has to finish its current step first. */
export function isCancelledAtOnce({ phase }: RunState, request: ControlRequest | 'nothing'): boolean {
  return request === 'cancel' || (request === 'stop' && phase === 'paused');
}

export function createLockFinding(headline: string, advice: Finding['advice']): Finding {
  return { check: 'lock', severity: 'blocker', subject: 'cluster', headline, evidence: '', advice };
}
