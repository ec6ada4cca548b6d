/** Where each node of a run is: the one reading of a state that `status`, the live view and the service's status line share. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isUpToDate, listGuestsLeavingBeforeUpgrade, type MachinePlan } from '../../model/plan/plan.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import { buildNodeStepId, type Step } from '../../model/plan/step.ts';
import {
  isRunOver,
  type GuestMove,
  type FinishedTurn,
  type PlannedWave,
  type RunState,
  type StepState,
} from '../../engine/journal/run-state.ts';

export interface MachineStatusRow {
  readonly node: string;
  /** Of a machine that is no node. */
  readonly stage?: string;
  /** What such a machine gets, in words. */
  readonly gets?: readonly string[];
  /** `left`: its turn is over, or the run is, and nothing was done to it or not all. */
  readonly status: 'waiting' | 'working' | 'paused' | 'left' | 'done';
  /** The step in flight, or the one that comes next while the node's turn goes on. */
  readonly step?: Step;
  readonly stepStartedAtMs?: number;
  /** Steps of the node's turn, as far as they are known: whether it reboots is decided after its upgrade. */
  readonly stepsDone: number;
  readonly steps: readonly Step[];
  /** When its turn began; missing before. */
  readonly beganAtMs?: number;
  /** How long its turn took, without the time in which the run was paused; missing until it is over. */
  readonly tookMs?: number;
  readonly done?: FinishedTurn;
  readonly guestsMoved: number;
  readonly guests: number;
}

/** @returns the nodes and the machines after them in the order of the plan; before there is one, in the order of what has been done */
export function buildMachineStatusRows(state: RunState): readonly MachineStatusRow[] {
  const planned = [...(state.plan?.tracks ?? []), ...(state.plan?.machines ?? [])].map((track) => track.node);
  const others = [...state.steps.values()].map(({ step }) => step).filter((step) => state.plan === undefined || isTurnStep(state, step));
  return [...new Set([...planned, ...others.map((step) => step.node)])].map((node) => buildRow(state, node));
}

function buildRow(state: RunState, node: string): MachineStatusRow {
  const steps = listTurnSteps(state, node);
  const known = steps.flatMap((step) => state.steps.get(step.id) ?? []);
  const inFlight = [...state.steps.values()].find((step): step is InFlight => step.step.node === node && step.status === 'in-flight');
  const began = known.flatMap((step) => step.firstAtMs ?? (step.status === 'waiting' ? [] : [step.startedAtMs]));
  const beganAtMs = began.length === 0 ? undefined : Math.min(...began);
  const next = steps.find((step) => state.steps.get(step.id)?.status !== 'done');
  const done = state.nodesDone.find((other) => other.node === node);
  const current = inFlight?.step ?? (began.length > 0 ? next : undefined);
  const status = getRowStatus(state, node, done, current);
  const machine = findMachinePlan(state, node);
  return {
    node,
    ...omitUndefined({ stage: machine?.stage, gets: machine?.gets }),
    status,
    ...omitUndefined({ step: status === 'done' ? undefined : current, stepStartedAtMs: inFlight?.startedAtMs }),
    stepsDone: known.filter((step) => step.status === 'done').length,
    steps,
    ...omitUndefined({ beganAtMs, tookMs: done && getTurnDurationMs(machine, known, beganAtMs, done, state), done }),
    ...countEvacuatedGuests(state, node),
  };
}

/** A guest that its node restarts is patched before that, and proven long afterwards: what lies between is the time of others. */
function getTurnDurationMs(
  machine: MachinePlan | undefined,
  known: readonly StepState[],
  beganAtMs: number | undefined,
  { atMs }: FinishedTurn,
  { pauses }: RunState,
): number | undefined {
  if (beganAtMs === undefined) return undefined;
  const isInTwo = machine?.beforeNodes === true && known.every(({ status }) => status === 'done');
  if (!isInTwo) return getActiveDurationMs(beganAtMs, atMs, pauses);
  return known.reduce(
    (sum, step) => sum + (step.status === 'done' ? getActiveDurationMs(step.firstAtMs ?? step.startedAtMs, step.endedAtMs, pauses) : 0),
    0,
  );
}

type InFlight = Extract<StepState, { status: 'in-flight' }>;

function getRowStatus(
  state: RunState,
  node: string,
  done: FinishedTurn | undefined,
  current: Step | undefined,
): MachineStatusRow['status'] {
  if (done !== undefined) return wasSkippedOrFailed(done) ? 'left' : 'done';
  if (state.phase === 'paused' && state.paused?.step !== undefined && state.steps.get(state.paused.step)?.step.node === node)
    return 'paused';
  if (current === undefined) return 'waiting';
  if (isRunOver(state)) return 'left';
  return state.phase === 'running' ? 'working' : 'paused';
}

/** Somebody held it, it would not be emptied, or nothing could be done to it: its turn is over, and it is as it was. */
export function wasSkippedOrFailed({ packages, rebooted, left, failed }: Omit<FinishedTurn, 'atMs'>): boolean {
  if (failed) return true;
  return packages === 0 && !rebooted && left.some((why) => !isUpToDate(why));
}

function findMachinePlan({ plan }: RunState, node: string): MachinePlan | undefined {
  return plan?.machines?.find((track) => track.node === node);
}

/** What was planned for the node's turn so far, then what the plan foresees beyond that. */
function listTurnSteps(state: RunState, node: string): readonly Step[] {
  const undo = state.waves.find(({ wave }) => wave === `undo:${node}`);
  if (undo !== undefined) return [...listStepsBeforeRollback(undo, state), ...undo.steps];
  const waves = state.waves.filter(({ wave }) => wave === `before:${node}` || wave === `after:${node}` || wave === `turn:${node}`);
  const decided = waves.flatMap((wave) => wave.steps).map((step) => state.steps.get(step.id)?.step ?? step);
  // The wave after the upgrade of a guest or machine replaces the rest of its turn.
  if (waves.some(({ wave }) => wave === `after:${node}`))
    return decided.filter((step, index) => !decided.slice(index + 1).some(({ id }) => id === step.id));
  const ids = new Set(decided.map((step) => step.id));
  const foreseen = (state.plan?.tracks.find((track) => track.node === node) ?? findMachinePlan(state, node))?.steps ?? [];
  // Once its first half is decided, what the plan foresaw for that half no longer holds.
  const open = waves.length === 0 ? foreseen : foreseen.slice(foreseen.findIndex((step) => step.kind === 'upgrade') + 1);
  return [...decided, ...open.filter((step) => !ids.has(step.id))];
}

/** Of a machine that is taken back: what was done to it until then. */
function listStepsBeforeRollback({ wave, steps }: PlannedWave, { waves, steps: done }: RunState): readonly Step[] {
  const turn = waves.find((planned) => planned.wave === wave.replace('undo:', 'turn:'))?.steps ?? [];
  return turn.filter(({ id }) => done.get(id)?.status === 'done' && !steps.some((step) => step.id === id));
}

function isTurnStep(state: RunState, step: Step): boolean {
  return state.waves.some(({ wave, steps }) => /^(before|after|turn|undo):/.test(wave) && steps.some((other) => other.id === step.id));
}

/** Counts only what left during the node's own drain: guests that come home later are on another journey. */
function countEvacuatedGuests(state: RunState, node: string): { readonly guests: number; readonly guestsMoved: number } {
  const track = state.plan?.tracks.find((other) => other.node === node);
  const planned = track === undefined ? 0 : listGuestsLeavingBeforeUpgrade(track).length;
  const trips = listEvacuationMoves(state, node);
  const away = new Set(trips.filter((trip) => trip.end === 'arrived').map((trip) => trip.vmid));
  const all = Math.max(planned, new Set(trips.map((trip) => trip.vmid)).size);
  // Guests of the HA manager leave without an errand of ours: they are counted once the node is empty.
  return { guests: all, guestsMoved: state.steps.get(buildNodeStepId(node, 'drain'))?.status === 'done' ? all : away.size };
}

/** Trips that left the node so that it could be patched. */
export function listEvacuationMoves(state: RunState, node: string): readonly GuestMove[] {
  const drain = state.steps.get(buildNodeStepId(node, 'drain'));
  const fromMs = drain?.firstAtMs ?? (drain === undefined || drain.status === 'waiting' ? Infinity : drain.startedAtMs);
  const untilMs = drain?.status === 'done' ? drain.endedAtMs : Infinity;
  return state.guests.filter((trip) => trip.from === node && trip.startedAtMs >= fromMs && trip.startedAtMs <= untilMs);
}
