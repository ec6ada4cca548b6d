/** Reads a guest's turns from the journals of this run and earlier ones. */
import { getStepRecoveryData, type RunState } from '../../engine/journal/run-state.ts';
import { listRuns, readEarlierRuns, readRun } from '../../engine/journal/stored-runs.ts';
import { listRemainingWorkNotes } from '../../engine/machines/remaining-work.ts';
import { getStepStatus, hasMachineChanged, isRestartStep, isStepOfKind, listTurnSteps } from '../../engine/machines/turn-progress.ts';
import type { RunContext } from '../../engine/run-context.ts';
import { getSiblingStepId } from '../../engine/steps/step-ids.ts';
import type { GuestTurn, TurnBackup } from '../../gates/guest-history.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { findJournaledBackup, getPlannedBackup } from './backup/backup-facts.ts';
import type { MachineHealthBaseline } from './verification/recorded-baseline.ts';

export interface RecordedTurn extends GuestTurn {
  readonly guest: Pick<MachineStep, 'node' | 'guestUid'>;
  /** What worked before the turn. */
  readonly baseline: MachineHealthBaseline;
}

declare module '../../engine/per-run-state.ts' {
  interface PerRunState {
    guestTurnsByRun?: Map<string, Promise<readonly RecordedTurn[] | undefined>>;
    recentGuestTurns?: Promise<readonly RecordedTurn[]>;
  }
}

/** Returns the guest's turns from that run on, without the current one. Returns `undefined` if a journal is damaged or the first is gone. */
export async function readTurnsSince(first: string, step: MachineStep, context: RunContext): Promise<readonly RecordedTurn[] | undefined> {
  const { store } = context.runtime.ports;
  const cache = (context.perRun.guestTurnsByRun ??= new Map());
  const runs = (await listRuns(store)).filter((run) => run !== context.state().run);
  if (!runs.includes(first)) return undefined;
  const turns: RecordedTurn[] = [];
  for (const run of runs.slice(runs.indexOf(first))) {
    if (!cache.has(run))
      cache.set(
        run,
        readRun(store, run).then((stored) => (stored.readable ? listEndedTurns(stored.state) : undefined)),
      );
    const ofRun: readonly RecordedTurn[] | undefined = await cache.get(run);
    if (ofRun === undefined) return undefined;
    turns.push(...ofRun.filter((turn) => isTurnOf(step, turn)));
  }
  return turns;
}

/** Returns the turns that have changed the guest in the last few runs of each schedule, oldest first. */
export async function readRecentTurns(step: MachineStep, context: RunContext): Promise<readonly RecordedTurn[]> {
  const read = async () => (await readEarlierRuns(context.runtime.ports.store, context.state().run)).flatMap(listEndedTurns);
  return (await (context.perRun.recentGuestTurns ??= read())).filter((turn) => isTurnOf(step, turn) && turn.outcome !== 'unchanged');
}

/** Describes the current turn once it is verified. Only a restart of its own proves that none is left. */
export function describeVerifiedTurn(step: MachineStep, state: RunState): RecordedTurn {
  const hasRestarted = listTurnSteps(step.node, state).some((other) => isRestartStep(other) && getStepStatus(other, state) === 'done');
  return describeTurn(step, hasRestarted && listRemainingWorkNotes(step.node, state).length === 0 ? 'verified' : 'work-left', state);
}

export function describeTurn(step: MachineStep, outcome: GuestTurn['outcome'], state: RunState): RecordedTurn {
  const baseline = (getStepRecoveryData(state, getSiblingStepId(step, 'look')) ?? {}) as MachineHealthBaseline;
  const guest = { node: step.node, ...omitUndefined({ guestUid: step.guestUid }) };
  return { run: state.run, guest, outcome, baseline, ...omitUndefined({ backup: findTurnBackup(step.node, state) }) };
}

/** Another guest may have got the VMID since, so the name must match too. */
function isTurnOf({ node, guestUid }: MachineStep, { guest: other }: RecordedTurn): boolean {
  return other.node === node && (guestUid === undefined || other.guestUid === undefined || guestUid === other.guestUid);
}

function listEndedTurns(state: RunState): readonly RecordedTurn[] {
  return (state.plan?.machines ?? []).flatMap(({ steps: [step] }) =>
    step?.guest === undefined ? [] : [describeTurn(step, judgeEndedTurn(step.node, state), state)],
  );
}

/** The step at which a turn was given up is no longer among the run's steps, but may have changed the guest. */
export function hasTurnChangedGuest(machine: string, state: RunState): boolean {
  const dropped = state.droppedSteps
    .filter(({ step }) => step.node === machine)
    .map((stepState) => [stepState.step.id, stepState] as const);
  return hasMachineChanged(machine, { waves: state.waves, steps: new Map([...state.steps, ...dropped]) });
}

function judgeEndedTurn(machine: string, state: RunState): GuestTurn['outcome'] {
  if (!hasTurnChangedGuest(machine, state)) return 'unchanged';
  const done = state.nodesDone.find(({ node }) => node === machine);
  const isProven = listTurnSteps(machine, state).some((step) => isStepOfKind(step, 'prove') && getStepStatus(step, state) === 'done');
  if (done === undefined || done.failed === true || !isProven || state.unhealthy?.some(({ subject }) => subject === machine) === true)
    return 'failed';
  return done.left.length === 0 ? 'verified' : 'work-left';
}

function findTurnBackup(machine: string, state: RunState): TurnBackup | undefined {
  const { step, volume } = findJournaledBackup(machine, state) ?? {};
  if (step === undefined) return undefined;
  const { storage, leftOut } = getPlannedBackup(step);
  return { storage, leftOut, node: String(getStepRecoveryData(state, step.id)?.['node']), ...omitUndefined({ volume }) };
}
