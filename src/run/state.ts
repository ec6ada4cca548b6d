/** The state of a run: all that its journal says, added up. Nothing else is known about a run. */
import { defined } from '../model/defined.ts';
import type { DoingNow } from '../model/doing.ts';
import { kernelOf, staysBecause, wasGivenUp, type Entry, type EventOf, type Remembered, type RunEvent } from '../model/event.ts';
import type { Finding } from '../model/finding.ts';
import type { GuestsAfter } from '../model/guests-after.ts';
import type { HealthProblem } from '../model/health.ts';
import { loanId, type GuestLoan, type Loan } from '../model/loan.ts';
import type { Plan } from '../model/plan.ts';
import type { Stretch } from '../model/standstill.ts';
import type { Step, StepId } from '../model/step.ts';

/** `node` and `bootId` are those of the last resume. */
export interface RunState extends Omit<EventOf<'run.began'>, 'findings'> {
  readonly beganAtMs: number;
  readonly lastAtMs: number;
  readonly phase: 'running' | 'paused' | 'finished' | 'abandoned';
  /** The last pause, also after it is over. */
  readonly paused?: PausedAt;
  /** The run has waited for a later maintenance window: packages may have changed since its plan. */
  readonly waitedForWindow?: true;
  readonly pauses: readonly Stretch[];
  readonly plan?: Plan;
  readonly waves: readonly PlannedWave[];
  readonly steps: ReadonlyMap<StepId, StepState>;
  /** What failed steps of machines had remembered: undoing them needs it. */
  readonly failedWith: ReadonlyMap<StepId, Remembered>;
  /** Temporary changes still in place, oldest first. */
  readonly loans: readonly Loan[];
  /** When each of them was made, by `loanId`. */
  readonly loanedAtMs: Readonly<Record<string, number>>;
  /** Those of guests that were undone, and when. */
  readonly returned: readonly ReturnedGuest[];
  readonly guests: readonly GuestTrip[];
  readonly nodesDone: readonly NodeDone[];
  /** Of the look the plan was made on; before that, of the first look. */
  readonly findings: readonly Finding[];
  readonly warnings: readonly Warning[];
  readonly resumes: number;
  readonly resumedAtMs?: number;
  /** Kernel errors a person has accepted by resuming, with `#` for numbers. */
  readonly acceptedKernelErrors: readonly string[];
  /** Stopped guests a person has accepted by resuming, by vmid. */
  readonly acceptedDown: readonly number[];
  readonly baselines: readonly EventOf<'guests.probed'>[];
  readonly after?: GuestsAfter;
  /** What the last health check found. */
  readonly unhealthy?: readonly HealthProblem[];
  /** Why the admission gate refused the plan, if that ended the run. */
  readonly refused?: string;
  /** Of this moment, and not from the journal: only shown. */
  readonly doing?: DoingNow;
  /** The same: somebody has asked to cancel it. */
  readonly cancelling?: { readonly by?: string } | undefined;
}

interface ReturnedGuest {
  readonly loan: GuestLoan;
  readonly atMs: number;
}

interface Warning extends Omit<EventOf<'warned'>, 'takesBack'> {
  readonly atMs: number;
}

export interface PausedAt extends EventOf<'run.paused'> {
  readonly atMs: number;
}

export type PlannedWave = EventOf<'steps.planned'>;

export type StepState =
  | ({ readonly status: 'waiting' } & StepBegun)
  | ({ readonly status: 'in-flight'; readonly startedAtMs: number; readonly remembered: Remembered } & StepBegun)
  | ({
      readonly status: 'done';
      readonly startedAtMs: number;
      readonly endedAtMs: number;
      readonly remembered: Remembered;
    } & Omit<EventOf<'step.done'>, 'step'> &
      StepBegun);

interface StepBegun {
  readonly step: Step;
  /** When the step first began, if it was repeated or resumed since: `tookMs` is not its whole time then. */
  readonly firstAtMs?: number;
}

export interface GuestTrip extends EventOf<'guest.leaving'>, Pick<EventOf<'guest.stays'>, 'begun' | 'down' | 'mayStop'> {
  readonly startedAtMs: number;
  /** Counts what this run did to this guest, from 1; part of its unit's name. */
  readonly attempt: number;
  readonly end: 'under-way' | 'arrived' | 'stayed';
  /** Missing if the run was paused or interrupted meanwhile: the end was seen later than it happened. */
  readonly tookMs?: number;
  readonly endedAtMs?: number;
}

export interface NodeDone extends EventOf<'node.done'> {
  readonly atMs: number;
}

/** @returns nothing for a journal without a beginning @throws when the entries contradict each other */
export function fold(entries: readonly Entry[]): RunState | undefined {
  const add = adding();
  let state: RunState | undefined;
  for (const entry of entries) state = add(entry);
  return state;
}

/** One more entry; the state before it stays as it is. */
export function apply(state: RunState | undefined, entry: Entry): RunState {
  return adding(state)(entry);
}

/** Lists and maps that `changeOf` changes in place. */
interface Growing {
  readonly steps: Map<StepId, StepState>;
  readonly failedWith: Map<StepId, Remembered>;
  readonly loanedAtMs: Record<string, number>;
  readonly returned: ReturnedGuest[];
  readonly guests: GuestTrip[];
  readonly nodesDone: NodeDone[];
}

/** Adds many entries without copying all lists for each. A returned state is good until the next call. @param before stays as it is */
export function adding(before?: RunState): (entry: Entry) => RunState {
  const growing: Growing = {
    steps: new Map(before?.steps),
    failedWith: new Map(before?.failedWith),
    loanedAtMs: { ...before?.loanedAtMs },
    returned: [...(before?.returned ?? [])],
    guests: [...(before?.guests ?? [])],
    nodesDone: [...(before?.nodesDone ?? [])],
  };
  let state: (RunState & Growing) | undefined = before && { ...before, ...growing };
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
    return (state = { ...state, lastAtMs: at, ...changeOf(state, event, at) });
  };
}

/** The only place that says what an event means. */
function changeOf(
  state: RunState & Growing,
  event: Exclude<RunEvent, { type: 'run.began' }>,
  at: number,
): Omit<Partial<RunState>, keyof Growing> {
  const { steps, failedWith, guests, paused, pauses } = state;
  switch (event.type) {
    case 'run.resumed': {
      const { type, by, ...resumed } = event;
      for (const [id, known] of steps) if (known.status === 'in-flight') steps.set(id, begunBefore(known));
      // Only a pause can be accepted by a person; an interrupted run resumes by itself.
      const accepted = state.phase === 'paused' ? paused : undefined;
      return {
        ...resumed,
        phase: 'running',
        resumes: state.resumes + 1,
        resumedAtMs: at,
        pauses: pausesUntil(state, at),
        ...(accepted?.code === 'window.closed' ? { waitedForWindow: true } : {}),
        acceptedKernelErrors: [...state.acceptedKernelErrors, ...(accepted?.kernelErrors ?? [])],
        acceptedDown: [...state.acceptedDown, ...(accepted?.guestsDown ?? [])],
      };
    }
    case 'steps.planned': {
      const { type, ...wave } = event;
      const planned = wave.steps.map((step) => plannedStep(step, steps.get(step.id)));
      // The rest of a machine's turn is dropped when its changes are undone.
      const dropped = wave.wave.startsWith('undo:') ? dropDue(steps, wave.wave.slice('undo:'.length)) : [];
      for (const known of dropped) if (known.status === 'in-flight') failedWith.set(known.step.id, known.remembered);
      for (const known of planned) steps.set(known.step.id, known);
      return { waves: [...state.waves.filter((other) => other.wave !== wave.wave), wave] };
    }
    case 'plan.made':
      return { plan: event.plan, ...defined({ findings: event.findings }) };
    case 'step.started': {
      const old = stepOf(steps, event.step);
      steps.set(event.step, { status: 'in-flight', ...begun(old), startedAtMs: at, remembered: event.remembered });
      return {};
    }
    case 'step.done': {
      const { type, step, ...done } = event;
      const old = stepOf(steps, step);
      const { startedAtMs, remembered } = old.status === 'in-flight' ? old : { startedAtMs: at, remembered: {} };
      const kernel = defined({ kernel: kernelOf(event) });
      steps.set(step, { status: 'done', ...begun(old), startedAtMs, endedAtMs: at, remembered, ...done, ...kernel });
      return {};
    }
    case 'step.retried':
      return {};
    case 'guest.stays': {
      const { begun, down, mayStop } = event;
      endTrips(event.vmid, state, at, { end: 'stayed', ...defined({ begun, down, mayStop }) });
      return {};
    }
    case 'loan.taken':
      state.loanedAtMs[loanId(event.loan)] = at;
      return { loans: [...without(state.loans, event.loan), event.loan] };
    case 'loan.returned':
      if ('vmid' in event.loan) state.returned.push({ loan: event.loan, atMs: at });
      return { loans: without(state.loans, event.loan) };
    case 'guests.probed':
      return { baselines: [...state.baselines, { turn: event.turn, guests: event.guests }] };
    case 'guest.leaving': {
      const { type, ...leaving } = event;
      const attempt = (guests[tripBefore(guests.length, leaving.vmid, guests)]?.attempt ?? 0) + 1;
      guests.push({ ...leaving, startedAtMs: at, attempt, end: 'under-way' });
      return {};
    }
    case 'guest.arrived':
      endTrips(event.vmid, state, at, { end: 'arrived', to: event.on }, event.tookMs);
      return {};
    case 'node.done': {
      const { type, ...done } = event;
      state.nodesDone.push({ ...done, atMs: at, ...(wasGivenUp(event) ? { givenUp: true } : {}) });
      dropDue(steps, event.node);
      return {};
    }
    case 'warned': {
      const { type, takesBack, ...said } = event;
      if (takesBack !== undefined)
        return { warnings: state.warnings.filter(({ subject, what }) => subject !== event.subject || what !== takesBack) };
      return { warnings: [...state.warnings, { ...said, atMs: at, ...defined({ stays: staysBecause(event) }) }] };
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
      return { phase: 'finished', pauses: pausesUntil(state, at), ...defined({ after: event.after, unhealthy: event.unhealthy }) };
    case 'run.abandoned':
      return { phase: 'abandoned', pauses: pausesUntil(state, at), ...defined({ refused: event.refused }) };
    default:
      throw new Error(`unknown event ${(event satisfies never as RunEvent).type}; a later release may have written it`);
  }
}

/** Removes the steps planned for a machine that are not done. @returns them */
function dropDue(steps: Map<StepId, StepState>, machine: string): readonly StepState[] {
  const due = [...steps.values()].filter(({ step, status }) => step.node === machine && status !== 'done');
  for (const { step } of due) steps.delete(step.id);
  return due;
}

/** @returns what a step has written down before it began, also if it has failed; nothing if it never began */
export function rememberedBy({ steps, failedWith }: Pick<RunState, 'steps' | 'failedWith'>, id: StepId): Remembered | undefined {
  const known = steps.get(id);
  if (known === undefined) return failedWith.get(id);
  return known.status === 'waiting' ? undefined : known.remembered;
}

function pausesUntil({ pauses }: RunState, at: number): RunState['pauses'] {
  return pauses.map((pause) => (pause.endedAtMs === undefined ? { ...pause, endedAtMs: at } : pause));
}

function plannedStep(step: Step, old: StepState | undefined): StepState {
  return { ...(old === undefined ? {} : begun(begunBefore(old))), status: 'waiting', step };
}

function begunBefore<S extends StepState>(known: S): S {
  return known.status === 'waiting' || known.firstAtMs !== undefined ? known : { ...known, firstAtMs: known.startedAtMs };
}

function begun({ step, firstAtMs }: StepState): StepBegun {
  return { step, ...defined({ firstAtMs }) };
}

/** @param tookMs as it was measured; by the journal unless given */
function endTrips(vmid: number, { guests, resumedAtMs = 0 }: RunState & Growing, at: number, end: Partial<GuestTrip>, tookMs?: number) {
  let place = tripBefore(guests.length, vmid, guests);
  for (let trip = guests[place]; trip?.end === 'under-way'; trip = guests[place]) {
    const watched = resumedAtMs <= trip.startedAtMs ? { tookMs: tookMs ?? at - trip.startedAtMs } : {};
    guests[place] = { ...trip, ...end, endedAtMs: at, ...watched };
    place = tripBefore(place, vmid, guests);
  }
}

function tripBefore(end: number, vmid: number, guests: RunState['guests']): number {
  let place = end - 1;
  while (place >= 0 && guests[place]?.vmid !== vmid) place--;
  return place;
}

function stepOf(steps: RunState['steps'], id: StepId): StepState {
  const step = steps.get(id);
  if (step === undefined) throw new Error(`the journal names step ${id}, which was never planned`);
  return step;
}

function without(loans: readonly Loan[], loan: Loan): readonly Loan[] {
  return loans.filter((other) => loanId(other) !== loanId(loan));
}

/** After waiting for the next window, a run without an approved plan takes the packages of that day. */
export function takesNewPackages({ paused, approved }: Pick<RunState, 'paused' | 'approved'>): boolean {
  return paused?.code === 'window.closed' && approved === undefined;
}

export function isOver(state: RunState): boolean {
  return state.phase === 'finished' || state.phase === 'abandoned';
}

export function tripsUnderWay({ guests }: Pick<RunState, 'guests'>): readonly GuestTrip[] {
  return guests.filter(({ end }) => end === 'under-way');
}

/** Of one guest, the newest last. */
export function tripsOf({ guests }: Pick<RunState, 'guests'>, vmid: number): readonly GuestTrip[] {
  return guests.filter((trip) => trip.vmid === vmid);
}
