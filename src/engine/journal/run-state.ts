/** Defines the state of a run, which is derived from its journal, and answers common questions about it. */
import type { ProgressByStep } from '../../model/run/progress.ts';
import type { RunEventPayload, StepCrashRecoveryData, UnfinishedMachine } from '../../model/run/event.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { PostRunGuestCheck } from '../../model/guests/final-guest-state.ts';
import type { RollbackHandover } from '../../model/run/handover.ts';
import type { HealthProblem } from '../../model/health/health.ts';
import type { TemporaryGuestChange, TemporaryChange } from '../../model/run/temporary-change.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { TimeInterval } from '../../model/time/active-duration.ts';
import type { ClockPeriod } from '../../model/time/clock-changes.ts';
import { buildNodeStepId, type RebootStep, type Step, type StepId } from '../../model/plan/step.ts';
import type { MachineCveResult } from '../../model/cves/run-results.ts';
import type { HookExecution } from '../../model/hooks/hook.ts';
import type { ApprovalRecord } from '../../model/run/audit.ts';
import type { PauseCode, Postponement } from '../../model/run/pause.ts';
import type { GuestIdentity } from '../../model/guests/guest.ts';
import type { PackageSet } from '../../model/packages/package-set.ts';
import type { NodeLimit } from '../../model/run/node-limit.ts';
import type { GuestIdentities } from '../../model/guests/guest-identities.ts';

/**
 * The state of a run, as computed from its journal. `node` and `bootId` identify the node and boot on which the run was last started or
 * resumed.
 */
export interface RunState extends Omit<RunEventPayload<'run.began'>, 'findings'>, GuestIdentities {
  readonly beganAtMs: number;
  readonly lastAtMs: number;
  /** The clock readings of the journal, for reports. */
  readonly clockPeriods: readonly ClockPeriod[];
  readonly phase: 'running' | 'paused' | 'finished' | 'abandoned';
  /** The most recent pause. It stays set after the run has resumed. */
  readonly paused?: RecordedPause;
  /** The node that has come back from its reboot since the pause. Only `withCurrentNodeState` sets it. */
  readonly returnedNode?: string;
  /** The codes of all pauses so far, each once. */
  readonly pauseCodes?: readonly PauseCode[];
  /** True if another node may have sent the alert that the node which runs proxroll is not back. */
  readonly mayHaveAlerted?: true;
  /** True if the run waited for a later maintenance window, so the available packages may have changed since it was planned. */
  readonly waitedForWindow?: true;
  /** Set if other runs or a refresh went on during a pause. It lists the machines whose earlier turn another run has followed. */
  readonly patchedMeanwhile?: readonly string[];
  /** True if the nodes get packages that were planned before a later start of the run's schedule. */
  readonly hasMissedStart?: true;
  /** True if a person, and not the timer, has ended the last pause. */
  readonly isResumedByPerson?: boolean;
  /** True if the timer has resumed the run at least once. */
  readonly resumedByTimer?: true;
  /** The time at which a drain run reported its node as safe to work on. It stays set after `proxroll undrain`. */
  readonly drainedAtMs?: number;
  readonly pauses: readonly TimeInterval[];
  readonly plan?: Plan;
  readonly approval?: ApprovalRecord;
  readonly waves: readonly PlannedStepGroup[];
  readonly steps: ReadonlyMap<StepId, StepState>;
  /** The recovery data that each failed step saved when it started. This data is needed to undo the changes to the step's machine. */
  readonly failedWith: ReadonlyMap<StepId, StepCrashRecoveryData>;
  /** The temporary changes that are still in place, oldest first. */
  readonly temporaryChanges: readonly TemporaryChange[];
  /** The time at which each temporary change was made, keyed by its id. */
  readonly changedAtMs: Readonly<Record<string, number>>;
  /** The temporary changes to guests that have been reverted, and when. */
  readonly returned: readonly ReturnedGuest[];
  readonly guests: readonly GuestMove[];
  /** What the HA manager has done to guests during the run's HA maintenance, oldest first. */
  readonly haActions: readonly HaAction[];
  /** The packages that upgrades have taken on beyond those of their steps, oldest first. */
  readonly addedPackages: readonly RunEventPayload<'packages.added'>[];
  readonly applicationOutcomes?: readonly RunEventPayload<'application.ended'>[];
  readonly copyChecks?: readonly RunEventPayload<'copy.checked'>[];
  /** The last node whose reboot was announced before its guests stopped. A pause calls that off. */
  readonly announcedReboot?: string | undefined;
  /** The steps that were running, or waiting to be repeated, when their machine's turn was given up. They are no longer in `steps`. */
  readonly droppedSteps: readonly StepState[];
  /** The hook commands that have started, oldest first. */
  readonly hooks: readonly HookExecution[];
  readonly nodesDone: readonly MachinePatchOutcome[];
  /** The results of the preflight checks at planning time. Until the run has a plan, these are the results from the start of the run. */
  readonly findings: readonly Finding[];
  readonly warnings: readonly Warning[];
  readonly nodeLimits?: readonly NodeLimit[];
  readonly resumes: number;
  readonly resumedAtMs?: number;
  /** When the run was last resumed from the pause `return.failed`. Earlier failures to return no longer count. */
  readonly returnRetriedAtMs?: number;
  /** The kernel error messages that a user accepted by resuming the paused run. */
  readonly acceptedKernelErrors: readonly string[];
  /** The VMIDs of guests that were down when the run paused. By resuming the run, the user accepted that they stay down. */
  readonly acceptedDown: readonly number[];
  /** The nodes that served less than before when the run paused, which the user accepted by resuming it. */
  readonly acceptedUnhealthyNodes?: readonly string[];
  readonly baselines: readonly RunEventPayload<'guests.probed'>[];
  /** The baselines of the guests that another run has patched since. They hold up no node, and count only in the final check. */
  readonly outdatedBaselines?: RunEventPayload<'guests.probed'>['guests'];
  readonly after?: PostRunGuestCheck;
  /** The problems that the final health check found. */
  readonly unhealthy?: readonly HealthProblem[];
  /** The CVEs that the run has fixed, as observed at its end. */
  readonly cves?: readonly MachineCveResult[];
  /** The reason why the run's plan was not allowed to start, if the run ended for that reason. */
  readonly refused?: string;
  /** Set if the run ends or has ended at an obstacle, and leaves the rest of its work to a later one. */
  readonly postponed?: Postponement | undefined;
  /** The node whose rollback has ended this run. */
  readonly handedOver?: string;
  /** The rollback that is taking over from this run. It has done so once `handedOver` is set. */
  readonly handover?: RollbackHandover;
  /** The machines that a cancelled run has left failed or partly patched. */
  readonly unfinished?: readonly UnfinishedMachine[];
  /** The live progress of running steps. It does not come from the journal and is used only for display. */
  readonly doing?: ProgressByStep;
  /** Present while a user's request to cancel the run is pending. This field is not stored in the journal. */
  readonly cancelling?: { readonly by?: string } | undefined;
  /** Set by `markIfInterrupted` if no process is executing the unfinished run. This field is not stored in the journal. */
  readonly isInterrupted?: true;
}

export interface ReturnedGuest {
  readonly change: TemporaryGuestChange;
  readonly atMs: number;
  readonly keptRunning?: true;
  readonly gone?: true;
}

/** A move by the HA manager. Without `to`, a container went down but was not seen on another node. */
export interface HaAction extends GuestIdentity {
  /** The node whose HA maintenance is the cause. */
  readonly turn: string;
  readonly from: string;
  readonly to?: string;
  readonly restarted?: true;
  /** When the run saw it. */
  readonly atMs: number;
  /** The step whose result is the only record of the move. */
  readonly step?: StepId;
}

interface Warning extends Omit<RunEventPayload<'warned'>, 'takesBack' | 'limit'> {
  readonly atMs: number;
}

export interface RecordedPause extends RunEventPayload<'run.paused'> {
  readonly atMs: number;
  /** True if the step had not made its change. */
  readonly isStepHeld?: true;
  /** True if a user asked for this pause while the run was waiting for its window. */
  readonly followsWindowWait?: true;
  /** True if a person has used `proxroll pause` during this pause. */
  readonly stopsOtherRuns?: true;
}

export type PlannedStepGroup = RunEventPayload<'steps.planned'>;

export type StepState =
  | ({ readonly status: 'waiting' } & StepStateBase)
  | ({
      readonly status: 'in-flight';
      readonly startedAtMs: number;
      readonly remembered: StepCrashRecoveryData;
      /**
       * Set while the step is known not to have made its change. `until-acting` ends with a `step.acting` event. `until-resumed` is for a
       * step that writes no such event, and that a safety check has paused.
       */
      readonly held?: 'until-acting' | 'until-resumed' | undefined;
      /** True once the step has journaled `step.acting`. */
      readonly hasActed?: true;
      /** True if an earlier process may have made a part of the change. Holding the step back later does not undo that. */
      readonly wasInterrupted?: true | undefined;
      /** The packages that an upgrade had installed when the run gave up on it. */
      readonly installed?: PackageSet;
      /** Those of them that were only unpacked. */
      readonly unconfigured?: readonly string[];
      /** True for a restart whose guest has gone down and not come back. */
      readonly wentDown?: true;
    } & StepStateBase)
  | ({
      readonly status: 'done';
      readonly startedAtMs: number;
      readonly endedAtMs: number;
      readonly remembered: StepCrashRecoveryData;
    } & Omit<RunEventPayload<'step.done'>, 'step'> &
      StepStateBase);

export interface StepStateBase {
  readonly step: Step;
  /** The time of the first start, if the step was repeated or resumed. `tookMs` then covers only the last attempt. */
  readonly firstAtMs?: number;
  /** What each attempt had remembered that was still unfinished when the step was planned again, oldest first. */
  readonly interruptedAttempts?: readonly StepCrashRecoveryData[];
}

export interface GuestMove
  extends RunEventPayload<'guest.leaving'>, Pick<RunEventPayload<'guest.stays'>, 'begun' | 'down' | 'mayStop' | 'restarted'> {
  readonly startedAtMs: number;
  /** Counts the operations on this guest within the run, starting at 1. The number is part of the name of the operation's systemd unit. */
  readonly attempt: number;
  readonly end: 'under-way' | 'arrived' | 'stayed';
  /**
   * The duration of the move. It is undefined if the run was paused or interrupted during the move, because the end time is then unknown.
   */
  readonly tookMs?: number;
  readonly endedAtMs?: number;
  /** The error of a failed start or migration, if the target node may have caused it. */
  readonly targetError?: string;
}

export interface MachinePatchOutcome extends RunEventPayload<'node.done'> {
  /** The number of Ceph daemons that were restarted. It is missing until the run has dealt with the node's outdated daemons. */
  readonly restartedCephDaemons?: number;
  readonly atMs: number;
}

/** A machine whose work is incomplete does not count as patched, whatever it has installed. */
export function isPartlyPatched({ hasOutdatedCeph, hasNewerUpdates, isCutShort }: MachinePatchOutcome): boolean {
  return hasOutdatedCeph === true || hasNewerUpdates === true || isCutShort === true;
}

/** A step that is tried again at the end of the run repeats its warnings. A reader needs each only once. */
export function omitRepeatedWarnings(warnings: RunState['warnings']): RunState['warnings'] {
  return [...new Map(warnings.map((warning) => [`${warning.subject}\n${warning.headline}\n${warning.advice}`, warning])).values()];
}

/** Returns a step's status as reports tell it: a step that its checks hold back has not started. */
export function getEffectiveStepStatus(stepState: StepState): StepState['status'] {
  return stepState.status === 'in-flight' && stepState.held !== undefined ? 'waiting' : stepState.status;
}

/** Lists the steps that are making their change, or were interrupted while they did. */
export function listActingSteps({ steps }: Pick<RunState, 'steps'>): readonly Step[] {
  return [...steps.values()].flatMap((stepState) => (getEffectiveStepStatus(stepState) === 'in-flight' ? [stepState.step] : []));
}

/** Returns the node to which the HA manager last moved the guest. */
export function findLastHaTarget({ haActions }: Pick<RunState, 'haActions'>, vmid: number): string | undefined {
  return haActions.flatMap((action) => (action.vmid === vmid ? (action.to ?? []) : [])).at(-1);
}

/** Returns where a guest of the node `turn` is, as far as the journal of that node's HA maintenance shows. */
export function getHaLocation({ haActions, rollback }: Pick<RunState, 'haActions' | 'rollback'>, vmid: number, turn: string): string {
  const inherited = rollback?.node === turn ? rollback.haLocations?.[vmid] : undefined;
  return findLastHaTarget({ haActions: haActions.filter((action) => action.turn === turn) }, vmid) ?? inherited ?? turn;
}

/** Returns the values that a step recorded at its start, even if it later failed. Returns `undefined` if the step never started. */
export function getStepRecoveryData(
  { steps, failedWith }: Pick<RunState, 'steps' | 'failedWith'>,
  id: StepId,
): StepCrashRecoveryData | undefined {
  const stepState = steps.get(id);
  if (stepState === undefined) return failedWith.get(id);
  return stepState.status === 'waiting' ? undefined : stepState.remembered;
}

/**
 * Returns true if the run paused until the next maintenance window and should now look for the latest packages. A run with an approved plan
 * keeps its planned packages.
 */
export function shouldReplanWithNewPackages({ paused, approved }: Pick<RunState, 'paused' | 'approved'>): boolean {
  return includesWindowWait(paused) && approved === undefined;
}

export function includesWindowWait(pause: RecordedPause | undefined): boolean {
  return pause?.code === 'window.closed' || pause?.followsWindowWait === true;
}

/** Returns the node on which a moved guest has failed to start, if nothing has happened to it since. */
export function findNodeOfFailedStart(
  { kind, vmid, home }: TemporaryGuestChange,
  { guests }: Pick<RunState, 'guests'>,
): string | undefined {
  const last = guests.filter((move) => move.vmid === vmid).at(-1);
  if (last?.how !== 'start' || last.end !== 'stayed' || last.down === true) return undefined;
  return kind === 'guest-moved' || (kind === 'guest-stopped' && last.from !== home) ? last.from : undefined;
}

/** Puts first the unfinished run that a command means: one that works or is being cancelled, then one that needs a person, then the newest. */
export function sortByUrgency(newestFirst: readonly RunState[]): readonly RunState[] {
  const rank = ({ phase, paused, cancelling }: RunState): number =>
    phase !== 'paused' || cancelling !== undefined ? 0 : includesWindowWait(paused) ? 2 : 1;
  return [...newestFirst].sort((a, b) => rank(a) - rank(b));
}

export function isRunOver(state: RunState): boolean {
  return state.phase === 'finished' || state.phase === 'abandoned';
}

/** Returns the rollback for which the run has ended. If the run is the newest one, that rollback has yet to begin. */
export function findCompletedHandover({ handover, handedOver }: RunState): RollbackHandover | undefined {
  return handedOver === undefined ? undefined : handover;
}

export function listActiveGuestMoves({ guests }: Pick<RunState, 'guests'>): readonly GuestMove[] {
  return guests.filter(({ end }) => end === 'under-way');
}

/** Returns the moves of one guest, oldest first. */
export function listMovesOfGuest({ guests }: Pick<RunState, 'guests'>, vmid: number): readonly GuestMove[] {
  return guests.filter((move) => move.vmid === vmid);
}

/** Returns the node's reboot if it has not been requested yet. Before the node's upgrade, that is the reboot that the plan expects. */
export function findUpcomingReboot(node: string, { steps, plan }: Pick<RunState, 'steps' | 'plan'>): RebootStep | undefined {
  const reboot = steps.get(buildNodeStepId(node, 'reboot'));
  if (reboot?.step.kind === 'reboot') {
    const isAhead = reboot.status === 'waiting' || (reboot.status === 'in-flight' && reboot.held !== undefined);
    return isAhead ? reboot.step : undefined;
  }
  if (steps.get(buildNodeStepId(node, 'upgrade'))?.status !== 'waiting') return undefined;
  return plan?.nodePlans.find((other) => other.node === node)?.steps.find((step): step is RebootStep => step.kind === 'reboot');
}

/** Returns true if the timer has started the run, and no person has taken it over since. */
export function isRunUnattended({ trigger, isResumedByPerson, handover }: RunState): boolean {
  return trigger === 'timer' && isResumedByPerson !== true && handover === undefined;
}
