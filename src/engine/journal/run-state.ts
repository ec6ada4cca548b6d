/** The state of a run: all that its journal says, added up. Nothing else is known about a run. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { ProgressByStep } from '../../model/run/progress.ts';
import {
  getBootedKernel,
  getGuestStayReason,
  wasNodeGivenUp,
  type JournalEntry,
  type EventPayload,
  type StepMemo,
  type RunEvent,
} from '../../model/run/event.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { FinalGuestState } from '../../model/guests/final-guest-state.ts';
import type { HealthProblem } from '../../model/run/health.ts';
import { getTemporaryChangeId, type TemporaryGuestChange, type TemporaryChange } from '../../model/run/temporary-change.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { TimeInterval } from '../../model/time/active-duration.ts';
import type { Step, StepId } from '../../model/plan/step.ts';

/** `node` and `bootId` are those of the last resume. */
export interface RunState extends Omit<EventPayload<'run.began'>, 'findings'> {
  readonly beganAtMs: number;
  readonly lastAtMs: number;
  readonly phase: 'running' | 'paused' | 'finished' | 'abandoned';
  /** The last pause, also after it is over. */
  readonly paused?: RecordedPause;
  /** The run has waited for a later maintenance window: packages may have changed since its plan. */
  readonly waitedForWindow?: true;
  readonly pauses: readonly TimeInterval[];
  readonly plan?: Plan;
  readonly waves: readonly PlannedWave[];
  readonly steps: ReadonlyMap<StepId, StepState>;
  /** What failed steps of machines had remembered: undoing them needs it. */
  readonly failedWith: ReadonlyMap<StepId, StepMemo>;
  /** Temporary changes still in place, oldest first. */
  readonly loans: readonly TemporaryChange[];
  /** When each of them was made, by `getTemporaryChangeId`. */
  readonly loanedAtMs: Readonly<Record<string, number>>;
  /** Those of guests that were undone, and when. */
  readonly returned: readonly ReturnedGuest[];
  readonly guests: readonly GuestMove[];
  readonly nodesDone: readonly FinishedTurn[];
  /** Of the look the plan was made on; before that, of the first look. */
  readonly findings: readonly Finding[];
  readonly warnings: readonly Warning[];
  readonly resumes: number;
  readonly resumedAtMs?: number;
  /** Kernel errors a person has accepted by resuming, with `#` for numbers. */
  readonly acceptedKernelErrors: readonly string[];
  /** Stopped guests a person has accepted by resuming, by vmid. */
  readonly acceptedDown: readonly number[];
  readonly baselines: readonly EventPayload<'guests.probed'>[];
  readonly after?: FinalGuestState;
  /** What the last health check found. */
  readonly unhealthy?: readonly HealthProblem[];
  /** Why the admission gate refused the plan, if that ended the run. */
  readonly refused?: string;
  /** Of this moment, and not from the journal: only shown. */
  readonly doing?: ProgressByStep;
  /** The same: somebody has asked to cancel it. */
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

export type PlannedWave = EventPayload<'steps.planned'>;

export type StepState =
  | ({ readonly status: 'waiting' } & StepStateBase)
  | ({ readonly status: 'in-flight'; readonly startedAtMs: number; readonly remembered: StepMemo } & StepStateBase)
  | ({
      readonly status: 'done';
      readonly startedAtMs: number;
      readonly endedAtMs: number;
      readonly remembered: StepMemo;
    } & Omit<EventPayload<'step.done'>, 'step'> &
      StepStateBase);

interface StepStateBase {
  readonly step: Step;
  /** When the step first began, if it was repeated or resumed since: `getTurnDurationMs` is not its whole time then. */
  readonly firstAtMs?: number;
}

export interface GuestMove extends EventPayload<'guest.leaving'>, Pick<EventPayload<'guest.stays'>, 'begun' | 'down' | 'mayStop'> {
  readonly startedAtMs: number;
  /** Counts what this run did to this guest, from 1; part of its unit's name. */
  readonly attempt: number;
  readonly end: 'under-way' | 'arrived' | 'stayed';
  /** Missing if the run was paused or interrupted meanwhile: the end was seen later than it happened. */
  readonly tookMs?: number;
  readonly endedAtMs?: number;
}

export interface FinishedTurn extends EventPayload<'node.done'> {
  readonly atMs: number;
}

/** @returns nothing for a journal without a beginning @throws when the entries contradict each other */
export function replayJournalEntries(entries: readonly JournalEntry[]): RunState | undefined {
  const add = createJournalReducer();
  let state: RunState | undefined;
  for (const entry of entries) state = add(entry);
  return state;
}

/** One more entry; the state before it stays as it is. */
export function applyJournalEntry(state: RunState | undefined, entry: JournalEntry): RunState {
  return createJournalReducer(state)(entry);
}

/** Lists and maps that `reduceEvent` changes in place. */
interface MutableCollections {
  readonly steps: Map<StepId, StepState>;
  readonly failedWith: Map<StepId, StepMemo>;
  readonly loanedAtMs: Record<string, number>;
  readonly returned: ReturnedGuest[];
  readonly guests: GuestMove[];
  readonly nodesDone: FinishedTurn[];
}

/** Adds many entries without copying all lists for each. A returned state is good until the next call. @param before stays as it is */
export function createJournalReducer(before?: RunState): (entry: JournalEntry) => RunState {
  const growing: MutableCollections = {
    steps: new Map(before?.steps),
    failedWith: new Map(before?.failedWith),
    loanedAtMs: { ...before?.loanedAtMs },
    returned: [...(before?.returned ?? [])],
    guests: [...(before?.guests ?? [])],
    nodesDone: [...(before?.nodesDone ?? [])],
  };
  let state: (RunState & MutableCollections) | undefined = before && { ...before, ...growing };
  return ({ event, at, seq }) => {
    if (event.type === 'run.began') {
      if (state !== undefined) throw new Error(`journal entry ${seq}: the run begins twice`);
      const { type, findings = [], ...began } = event;
      return (state = {
        ...began,
        ...growing,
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

/** The only place that says what an event means. */
function reduceEvent(
  state: RunState & MutableCollections,
  event: Exclude<RunEvent, { type: 'run.began' }>,
  at: number,
): Omit<Partial<RunState>, keyof MutableCollections> {
  const { steps, failedWith, guests, paused, pauses } = state;
  switch (event.type) {
    case 'run.resumed': {
      const { type, by, ...resumed } = event;
      for (const [id, known] of steps) if (known.status === 'in-flight') steps.set(id, withFirstStartTime(known));
      // Only a pause can be accepted by a person; an interrupted run resumes by itself.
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
      // The rest of a machine's turn is dropped when its changes are undone.
      const dropped = wave.wave.startsWith('undo:') ? removeUnfinishedSteps(steps, wave.wave.slice('undo:'.length)) : [];
      for (const known of dropped) if (known.status === 'in-flight') failedWith.set(known.step.id, known.remembered);
      for (const known of planned) steps.set(known.step.id, known);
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
      state.nodesDone.push({ ...done, atMs: at, ...(wasNodeGivenUp(event) ? { givenUp: true } : {}) });
      removeUnfinishedSteps(steps, event.node);
      return {};
    }
    case 'warned': {
      const { type, takesBack, ...said } = event;
      if (takesBack !== undefined)
        return { warnings: state.warnings.filter(({ subject, what }) => subject !== event.subject || what !== takesBack) };
      return { warnings: [...state.warnings, { ...said, atMs: at, ...omitUndefined({ stays: getGuestStayReason(event) }) }] };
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

/** Removes the steps planned for a machine that are not done. @returns them */
function removeUnfinishedSteps(steps: Map<StepId, StepState>, machine: string): readonly StepState[] {
  const due = [...steps.values()].filter(({ step, status }) => step.node === machine && status !== 'done');
  for (const { step } of due) steps.delete(step.id);
  return due;
}

/** @returns what a step has written down before it began, also if it has failed; nothing if it never began */
export function getStepMemo({ steps, failedWith }: Pick<RunState, 'steps' | 'failedWith'>, id: StepId): StepMemo | undefined {
  const known = steps.get(id);
  if (known === undefined) return failedWith.get(id);
  return known.status === 'waiting' ? undefined : known.remembered;
}

function closeOpenPauses({ pauses }: RunState, at: number): RunState['pauses'] {
  return pauses.map((pause) => (pause.endedAtMs === undefined ? { ...pause, endedAtMs: at } : pause));
}

function toWaitingStep(step: Step, old: StepState | undefined): StepState {
  return { ...(old === undefined ? {} : toStepStateBase(withFirstStartTime(old))), status: 'waiting', step };
}

function withFirstStartTime<S extends StepState>(known: S): S {
  return known.status === 'waiting' || known.firstAtMs !== undefined ? known : { ...known, firstAtMs: known.startedAtMs };
}

function toStepStateBase({ step, firstAtMs }: StepState): StepStateBase {
  return { step, ...omitUndefined({ firstAtMs }) };
}

/** @param tookMs as it was measured; by the journal unless given */
function endGuestMoves(
  vmid: number,
  { guests, resumedAtMs = 0 }: RunState & MutableCollections,
  at: number,
  end: Partial<GuestMove>,
  tookMs?: number,
) {
  let place = findPreviousMoveIndex(guests.length, vmid, guests);
  for (let trip = guests[place]; trip?.end === 'under-way'; trip = guests[place]) {
    const watched = resumedAtMs <= trip.startedAtMs ? { tookMs: tookMs ?? at - trip.startedAtMs } : {};
    guests[place] = { ...trip, ...end, endedAtMs: at, ...watched };
    place = findPreviousMoveIndex(place, vmid, guests);
  }
}

function findPreviousMoveIndex(end: number, vmid: number, guests: RunState['guests']): number {
  let place = end - 1;
  while (place >= 0 && guests[place]?.vmid !== vmid) place--;
  return place;
}

function getPlannedStep(steps: RunState['steps'], id: StepId): StepState {
  const step = steps.get(id);
  if (step === undefined) throw new Error(`the journal names step ${id}, which was never planned`);
  return step;
}

function withoutChange(loans: readonly TemporaryChange[], loan: TemporaryChange): readonly TemporaryChange[] {
  return loans.filter((other) => getTemporaryChangeId(other) !== getTemporaryChangeId(loan));
}

/** After waiting for the next window, a run without an approved plan takes the packages of that day. */
export function shouldReplanWithNewPackages({ paused, approved }: Pick<RunState, 'paused' | 'approved'>): boolean {
  return paused?.code === 'window.closed' && approved === undefined;
}

export function isRunOver(state: RunState): boolean {
  return state.phase === 'finished' || state.phase === 'abandoned';
}

export function listActiveGuestMoves({ guests }: Pick<RunState, 'guests'>): readonly GuestMove[] {
  return guests.filter(({ end }) => end === 'under-way');
}

/** Of one guest, the newest last. */
export function listMovesOfGuest({ guests }: Pick<RunState, 'guests'>, vmid: number): readonly GuestMove[] {
  return guests.filter((trip) => trip.vmid === vmid);
}
