/**
 * Decides which guests are upgraded before the nodes, so that the restart by their node is their only one. Such a split turn is verified
 * only after the nodes, so an update that several guests get is first tried in one of them, which restarts at once. Pure.
 */
import type { MachinePlan, Plan } from '../../model/plan/plan.ts';
import { getShortStepKind } from '../../model/plan/step.ts';
import { needsTargetNode, methodRestartsGuest, type EvacuationMethod } from '../../model/guests/evacuation-method.ts';
import type { PlannedMachine } from '../runtime.ts';

/**
 * - `split`: upgraded now, restarted by its node, verified after the nodes.
 * - `whole`: upgraded, restarted and verified now.
 * - `postponed`: not changed before the nodes.
 */
export type EarlyTurnKind = 'split' | 'whole' | 'postponed';

/** The turns of this run that are over. */
export interface FinishedTurns {
  /** Guests that passed their verification after a restart. */
  readonly verified: readonly MachinePlan[];
  readonly failed: readonly MachinePlan[];
}

/** @param early all guests of its stage that are patched before the nodes, including this one. */
export function chooseEarlyTurn(track: MachinePlan, early: readonly MachinePlan[], { verified, failed }: FinishedTurns): EarlyTurnKind {
  // Plans of 0.3.0 and older have no precheck, and also split guests that can be rolled back.
  if (track.precheck === undefined) return 'whole';
  const untried = new Set(listUpdates(track));
  for (const update of verified.flatMap(listUpdates)) untried.delete(update);
  const sharesUntried = (other: MachinePlan) => other.node !== track.node && listUpdates(other).some((update) => untried.has(update));
  if (hasStep(track, 'restart')) return early.some(sharesUntried) ? 'whole' : 'split';
  // Only the HA manager restarts this container, so it cannot try an update for others.
  return failed.some(sharesUntried) ? 'postponed' : 'split';
}

/** Returns the guests that are patched before the nodes. Those that proxroll can restart come first, because they may try an update for the rest. */
export function selectGuestsPatchedBeforeNodes(tracks: readonly MachinePlan[]): readonly MachinePlan[] {
  const early = tracks.filter(({ beforeNodes }) => beforeNodes === true);
  return [...early.filter((track) => hasStep(track, 'restart')), ...early.filter((track) => !hasStep(track, 'restart'))];
}

/** Marks the guests that are patched before the nodes, and notes why any other guest restarts twice. */
export function scheduleGuestsAroundNodes(machines: readonly PlannedMachine[], { tracks }: Pick<Plan, 'tracks'>): readonly MachinePlan[] {
  const ways = new Map(tracks.flatMap(({ guests }) => guests.map(({ vmid, way }) => [vmid, way] as const)));
  const scheduled = machines.map((machine) => schedule(machine, ways));
  const notes = new Map<MachinePlan, string>();
  for (const stage of new Set(scheduled.map((track) => track.stage))) {
    const early = selectGuestsPatchedBeforeNodes(scheduled.filter((track) => track.stage === stage));
    const verified: MachinePlan[] = [];
    for (const track of early) {
      const isWhole = chooseEarlyTurn(track, early, { verified, failed: [] }) === 'whole';
      if (isWhole) verified.push(track);
      notes.set(track, isWhole ? notesByTurn.whole : hasStep(track, 'restart') ? notesByTurn.split : notesByTurn.splitUnderHa);
    }
  }
  return scheduled.map((track) => withNote(track, notes.get(track)));
}

const notesByTurn = {
  whole: 'restarts twice: before the nodes, to verify its update before other guests get it, and with its node',
  split: 'patched before the nodes, whose turn restarts it anyway',
  splitUnderHa: 'patched before the nodes; only the HA manager restarts it, so its restart is verified after the nodes',
} as const;

function schedule(planned: PlannedMachine, ways: ReadonlyMap<number, EvacuationMethod>): MachinePlan {
  const { restart, getsWithNode, mayRollBack: _, precheck, ...track } = planned;
  const guest = track.steps[0]?.guest;
  const way = guest === undefined ? undefined : ways.get(guest.vmid);
  if (restart === undefined || precheck === undefined || guest === undefined || way === undefined || !methodRestartsGuest(way, guest.kind))
    return track;
  const obstacle = findSplitObstacle(planned, way);
  if (obstacle === undefined) return { ...track, gets: getsWithNode ?? track.gets, beforeNodes: true, precheck };
  return hasStep(track, 'restart') ? withNote(track, `restarts twice, with its node and after its upgrade, because ${obstacle}`) : track;
}

function findSplitObstacle(planned: PlannedMachine, way: EvacuationMethod): string | undefined {
  if (planned.alone === true) return 'others need it';
  if (planned.mayRollBack === true) return 'a rollback has to follow its snapshot promptly';
  if (needsTargetNode(way) && hasStep(planned, 'snapshot')) return 'a snapshot may keep it from moving';
  if (hasStep(planned, 'close') && hasStep(planned, 'restart')) return 'it is offline for its clients until it has restarted';
  return undefined;
}

function withNote(track: MachinePlan, note: string | undefined): MachinePlan {
  return note === undefined ? track : { ...track, note: track.note === undefined ? note : `${track.note}; ${note}` };
}

function hasStep({ steps }: MachinePlan, word: string): boolean {
  return steps.some(({ kind }) => getShortStepKind(kind) === word);
}

function listUpdates({ set }: MachinePlan): readonly string[] {
  return set?.changes.map(({ name, to }) => `${name}=${to}`) ?? [];
}
