/** The state of a run is computed by replaying its journal, which is the only source of truth about the run. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { ProgressByStep } from '../../model/run/progress.ts';
import {
  getBootedKernel,
  getGuestStayReason,
  wasNodeSkippedAfterFailedDrain,
  type JournalEntry,
  type EventPayload,
  type StepRecoveryData,
  type RunEvent,
} from '../../model/run/event.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { PostRunGuestCheck } from '../../model/guests/final-guest-state.ts';
import type { HealthProblem } from '../../model/run/health.ts';
import { getTemporaryChangeId, type TemporaryGuestChange, type TemporaryChange } from '../../model/run/temporary-change.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { TimeInterval } from '../../model/time/active-duration.ts';
import type { Step, StepId } from '../../model/plan/step.ts';

/** `node` and `bootId` belong to the process that last started or resumed the run. */
export interface RunState extends Omit<EventPayload<'run.began'>, 'findings'> {
  readonly beganAtMs: number;
  readonly lastAtMs: number;
  readonly phase: 'running' | 'paused' | 'finished' | 'abandoned';
  /** The most recent pause. It stays set after the run has resumed. */
  readonly paused?: RecordedPause;
  /** True if the run waited for a later maintenance window, so the available packages may have changed since it was planned. */
  readonly waitedForWindow?: true;
  readonly pauses: readonly TimeInterval[];
  readonly plan?: Plan;
  readonly waves: readonly PlannedStepGroup[];
  readonly steps: ReadonlyMap<StepId, StepState>;
  /** For each failed step, the values that it saved when it started. They are needed to undo the machine's changes. */
  readonly failedWith: ReadonlyMap<StepId, StepRecoveryData>;
  /** The temporary changes that are still in place, oldest first. */
  readonly loans: readonly TemporaryChange[];
  /** The time at which each temporary change was made, keyed by its id. */
  readonly loanedAtMs: Readonly<Record<string, number>>;
  /** The temporary changes to guests that have been reverted, and when. */
  readonly returned: readonly ReturnedGuest[];
  readonly guests: readonly GuestMove[];
  readonly nodesDone: readonly FinishedMachineTurn[];
  /** The check results that the plan was based on, or the initial ones if there is no plan yet. */
  readonly findings: readonly Finding[];
  readonly warnings: readonly Warning[];
  readonly resumes: number;
  readonly resumedAtMs?: number;
  /** The kernel errors that a user accepted by resuming, with numbers replaced by `#`. */
  readonly acceptedKernelErrors: readonly string[];
  /** The VMIDs of the stopped guests that a user accepted by resuming. */
  readonly acceptedDown: readonly number[];
  readonly baselines: readonly EventPayload<'guests.probed'>[];
  readonly after?: PostRunGuestCheck;
  /** The problems that the final health check found. */
  readonly unhealthy?: readonly HealthProblem[];
  /** Why the admission gate refused the plan, if that ended the run. */
  readonly refused?: string;
  /** The live progress of running steps. It does not come from the journal and is used only for display. */
  readonly doing?: ProgressByStep;
  /** Set while a cancel request is pending. It does not come from the journal. */
  readonly cancelling?: { readonly by?: string } | undefined;
}

interface ReturnedGuest {
  readonly loan: TemporaryGuestChange;
  readonly atMs: number;
}

interface Warning extends Omit<EventPayload<'warned'>, 'takesBack'> {
  readonly atMs: number;
}

export interface RecordedPause extends EventPayload<'run.paused'> {
  readonly atMs: number;
}

export type PlannedStepGroup = EventPayload<'steps.planned'>;

export type StepState =
  | ({ readonly status: 'waiting' } & StepStateBase)
  | ({ readonly status: 'in-flight'; readonly startedAtMs: number; readonly remembered: StepRecoveryData } & StepStateBase)
  | ({
      readonly status: 'done';
      readonly startedAtMs: number;
      readonly endedAtMs: number;
      readonly remembered: StepRecoveryData;
    } & Omit<EventPayload<'step.done'>, 'step'> &
      StepStateBase);

interface StepStateBase {
  readonly step: Step;
  /** The time of the first start, if the step was repeated or resumed. `tookMs` then covers only the last attempt. */
  readonly firstAtMs?: number;
}

export interface GuestMove extends EventPayload<'guest.leaving'>, Pick<EventPayload<'guest.stays'>, 'begun' | 'down' | 'mayStop'> {
  readonly startedAtMs: number;
  /** The number of this operation on the guest within the run, starting at 1. It is part of the systemd unit's name. */
  readonly attempt: number;
  readonly end: 'under-way' | 'arrived' | 'stayed';
  /** The duration is missing if the run was paused or interrupted during the move, because the real end time is then unknown. */
  readonly tookMs?: number;
  readonly endedAtMs?: number;
}

export interface FinishedMachineTurn extends EventPayload<'node.done'> {
  readonly atMs: number;
}

/**
 * Computes a run's state from its entries, or returns `undefined` if there are none.
 *
 * @throws Error if the entries contradict each other.
 */
export function replayJournalEntries(entries: readonly JournalEntry[]): RunState | undefined {
  const reduce = createJournalReducer();
  let state: RunState | undefined;
  for (const entry of entries) state = reduce(entry);
  return state;
}

/** Returns the state after one more entry, without modifying the previous state. */
export function applyJournalEntry(state: RunState | undefined, entry: JournalEntry): RunState {
  return createJournalReducer(state)(entry);
}

/** `reduceEvent` modifies these collections in place, for speed. */
interface MutableCollections {
  readonly steps: Map<StepId, StepState>;
  readonly failedWith: Map<StepId, StepRecoveryData>;
  readonly loanedAtMs: Record<string, number>;
  readonly returned: ReturnedGuest[];
  readonly guests: GuestMove[];
  readonly nodesDone: FinishedMachineTurn[];
}

/**
 * Creates a function that applies entries one by one without copying every collection each time. A state that it returns is valid only
 * until the next call. The `before` state is not modified.
 */
export function createJournalReducer(before?: RunState): (entry: JournalEntry) => RunState {
  const collections: MutableCollections = {
    steps: new Map(before?.steps),
    failedWith: new Map(before?.failedWith),
    loanedAtMs: { ...before?.loanedAtMs },
    returned: [...(before?.returned ?? [])],
    guests: [...(before?.guests ?? [])],
    nodesDone: [...(before?.nodesDone ?? [])],
  };
  let state: (RunState & MutableCollections) | undefined = before && { ...before, ...collections };
  return ({ event, at, seq }) => {
    if (event.type === 'run.began') {
      if (state !== undefined) throw new Error(`journal entry ${seq}: the run begins twice`);
      const { type, findings = [], ...began } = event;
      return (state = {
        ...began,
        ...collections,
        findings,
        beganAtMs: at,
        lastAtMs: at,
        phase: 'running',
        pauses: [],
        waves: [],
        loans: [],
        warnings: [],
        resumes: 0,
        acceptedKernelErrors: [],
        acceptedDown: [],
        baselines: [],
      });
    }
    if (state === undefined) throw new Error(`journal entry ${seq}: the run has not begun`);
    return (state = { ...state, lastAtMs: at, ...reduceEvent(state, event, at) });
  };
}

/** This is the only place that defines how an event changes the state of a run. */
function reduceEvent(
  state: RunState & MutableCollections,
  event: Exclude<RunEvent, { type: 'run.began' }>,
  at: number,
): Omit<Partial<RunState>, keyof MutableCollections> {
  const { steps, failedWith, guests, paused, pauses } = state;
  switch (event.type) {
    case 'run.resumed': {
      const { type, by, ...resumed } = event;
      for (const [id, stepState] of steps) if (stepState.status === 'in-flight') steps.set(id, withFirstStartTime(stepState));
      // Resuming a paused run means that the user accepts its problems. An interrupted run resumes automatically, so it accepts nothing.
      const accepted = state.phase === 'paused' ? paused : undefined;
      return {
        ...resumed,
        phase: 'running',
        resumes: state.resumes + 1,
        resumedAtMs: at,
        pauses: closeOpenPauses(state, at),
        ...(accepted?.code === 'window.closed' ? { waitedForWindow: true } : {}),
        acceptedKernelErrors: [...state.acceptedKernelErrors, ...(accepted?.kernelErrors ?? [])],
        acceptedDown: [...state.acceptedDown, ...(accepted?.guestsDown ?? [])],
      };
    }
    case 'steps.planned': {
      const { type, ...wave } = event;
      const planned = wave.steps.map((step) => toWaitingStep(step, steps.get(step.id)));
      // Once undo steps are planned for a machine, its other unfinished steps are dropped.
      const dropped = wave.wave.startsWith('undo:') ? removeUnfinishedSteps(steps, wave.wave.slice('undo:'.length)) : [];
      for (const stepState of dropped) if (stepState.status === 'in-flight') failedWith.set(stepState.step.id, stepState.remembered);
      for (const stepState of planned) steps.set(stepState.step.id, stepState);
      return { waves: [...state.waves.filter((other) => other.wave !== wave.wave), wave] };
    }
    case 'plan.made':
      return { plan: event.plan, ...omitUndefined({ findings: event.findings }) };
    case 'step.started': {
      const old = getPlannedStep(steps, event.step);
      steps.set(event.step, { status: 'in-flight', ...toStepStateBase(old), startedAtMs: at, remembered: event.remembered });
      return {};
    }
    case 'step.done': {
      const { type, step, ...done } = event;
      const old = getPlannedStep(steps, step);
      const { startedAtMs, remembered } = old.status === 'in-flight' ? old : { startedAtMs: at, remembered: {} };
      const kernel = omitUndefined({ kernel: getBootedKernel(event) });
      steps.set(step, { status: 'done', ...toStepStateBase(old), startedAtMs, endedAtMs: at, remembered, ...done, ...kernel });
      return {};
    }
    case 'step.retried':
      return {};
    case 'guest.stays': {
      const { begun, down, mayStop } = event;
      endGuestMoves(event.vmid, state, at, { end: 'stayed', ...omitUndefined({ begun, down, mayStop }) });
      return {};
    }
    case 'loan.taken':
      state.loanedAtMs[getTemporaryChangeId(event.loan)] = at;
      return { loans: [...withoutChange(state.loans, event.loan), event.loan] };
    case 'loan.returned':
      if ('vmid' in event.loan) state.returned.push({ loan: event.loan, atMs: at });
      return { loans: withoutChange(state.loans, event.loan) };
    case 'guests.probed':
      return { baselines: [...state.baselines, { turn: event.turn, guests: event.guests }] };
    case 'guest.leaving': {
      const { type, ...leaving } = event;
      const attempt = (guests[findPreviousMoveIndex(guests.length, leaving.vmid, guests)]?.attempt ?? 0) + 1;
      guests.push({ ...leaving, startedAtMs: at, attempt, end: 'under-way' });
      return {};
    }
    case 'guest.arrived':
      endGuestMoves(event.vmid, state, at, { end: 'arrived', to: event.on }, event.tookMs);
      return {};
    case 'node.done': {
      const { type, ...done } = event;
      state.nodesDone.push({ ...done, atMs: at, ...(wasNodeSkippedAfterFailedDrain(event) ? { givenUp: true } : {}) });
      removeUnfinishedSteps(steps, event.node);
      return {};
    }
    case 'warned': {
      const { type, takesBack, ...warning } = event;
      if (takesBack !== undefined)
        return { warnings: state.warnings.filter(({ subject, what }) => subject !== event.subject || what !== takesBack) };
      return { warnings: [...state.warnings, { ...warning, atMs: at, ...omitUndefined({ stays: getGuestStayReason(event) }) }] };
    }
    case 'run.paused': {
      const { type, ...reason } = event;
      return {
        phase: 'paused',
        pauses: state.phase === 'paused' ? pauses : [...pauses, { startedAtMs: at }],
        paused: { ...reason, atMs: at },
      };
    }
    case 'run.finished':
      return {
        phase: 'finished',
        pauses: closeOpenPauses(state, at),
        ...omitUndefined({ after: event.after, unhealthy: event.unhealthy }),
      };
    case 'run.abandoned':
      return { phase: 'abandoned', pauses: closeOpenPauses(state, at), ...omitUndefined({ refused: event.refused }) };
    default:
      throw new Error(`unknown event ${(event satisfies never as RunEvent).type}; a later release may have written it`);
  }
}

/** Removes a machine's unfinished steps and returns them. */
function removeUnfinishedSteps(steps: Map<StepId, StepState>, machine: string): readonly StepState[] {
  const unfinished = [...steps.values()].filter(({ step, status }) => step.node === machine && status !== 'done');
  for (const { step } of unfinished) steps.delete(step.id);
  return unfinished;
}

/** Returns the values that a step recorded at its start, even if it later failed. Returns `undefined` if the step never started. */
export function getStepMemo({ steps, failedWith }: Pick<RunState, 'steps' | 'failedWith'>, id: StepId): StepRecoveryData | undefined {
  const stepState = steps.get(id);
  if (stepState === undefined) return failedWith.get(id);
  return stepState.status === 'waiting' ? undefined : stepState.remembered;
}

function closeOpenPauses({ pauses }: RunState, at: number): RunState['pauses'] {
  return pauses.map((pause) => (pause.endedAtMs === undefined ? { ...pause, endedAtMs: at } : pause));
}

function toWaitingStep(step: Step, old: StepState | undefined): StepState {
  return { ...(old === undefined ? {} : toStepStateBase(withFirstStartTime(old))), status: 'waiting', step };
}

function withFirstStartTime<S extends StepState>(stepState: S): S {
  return stepState.status === 'waiting' || stepState.firstAtMs !== undefined
    ? stepState
    : { ...stepState, firstAtMs: stepState.startedAtMs };
}

function toStepStateBase({ step, firstAtMs }: StepState): StepStateBase {
  return { step, ...omitUndefined({ firstAtMs }) };
}

/**
 * Marks the guest's running moves as ended.
 *
 * @param tookMs - The measured duration. It defaults to the time between the journal entries.
 */
function endGuestMoves(
  vmid: number,
  { guests, resumedAtMs = 0 }: RunState & MutableCollections,
  at: number,
  end: Partial<GuestMove>,
  tookMs?: number,
) {
  let index = findPreviousMoveIndex(guests.length, vmid, guests);
  for (let move = guests[index]; move?.end === 'under-way'; move = guests[index]) {
    const measured = resumedAtMs <= move.startedAtMs ? { tookMs: tookMs ?? at - move.startedAtMs } : {};
    guests[index] = { ...move, ...end, endedAtMs: at, ...measured };
    index = findPreviousMoveIndex(index, vmid, guests);
  }
}

function findPreviousMoveIndex(end: number, vmid: number, guests: RunState['guests']): number {
  let index = end - 1;
  while (index >= 0 && guests[index]?.vmid !== vmid) index--;
  return index;
}

function getPlannedStep(steps: RunState['steps'], id: StepId): StepState {
  const step = steps.get(id);
  if (step === undefined) throw new Error(`the journal names step ${id}, which was never planned`);
  return step;
}

function withoutChange(changes: readonly TemporaryChange[], change: TemporaryChange): readonly TemporaryChange[] {
  return changes.filter((other) => getTemporaryChangeId(other) !== getTemporaryChangeId(change));
}

/**
 * Returns true if the run paused until the next maintenance window and should now install the latest packages. A run with an approved plan
 * keeps its planned packages.
 */
export function shouldReplanWithNewPackages({ paused, approved }: Pick<RunState, 'paused' | 'approved'>): boolean {
  return paused?.code === 'window.closed' && approved === undefined;
}

export function isRunOver(state: RunState): boolean {
  return state.phase === 'finished' || state.phase === 'abandoned';
}

export function listActiveGuestMoves({ guests }: Pick<RunState, 'guests'>): readonly GuestMove[] {
  return guests.filter(({ end }) => end === 'under-way');
}

/** Returns the moves of one guest, oldest first. */
export function listMovesOfGuest({ guests }: Pick<RunState, 'guests'>, vmid: number): readonly GuestMove[] {
  return guests.filter((move) => move.vmid === vmid);
}
