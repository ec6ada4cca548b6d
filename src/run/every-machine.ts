/** The machines of a later stage, several at once. If one fails, the run goes on without it. */
import type { MachineTrack } from '../model/plan.ts';
import { stepWord, isStageStep, stageOfStep, type StageStep } from '../model/step.ts';
import { slots, type Slots } from '../ports/slots.ts';
import { chooseEarlyTurn, selectEarlyTracks, type EarlyTurn } from './before-nodes.ts';
import type { Context } from './context.ts';
import { pauseIfAsked } from './control.ts';
import { executeStep } from './execute.ts';
import { failureOf, orLeftOut } from './failures.ts';
import { listRemainingRestart, planLateRestart } from './late-restart.ts';
import { getTurnParts, isSplit, withPrecheck } from './machine-steps.ts';
import type { Stage, Undo } from './site.ts';
import { demandTimeFor } from './time-left.ts';
import type { Pause, PauseReason } from '../model/pause.ts';
import { putBackLoans } from './put-back.ts';
import type { PlannedWave } from './state.ts';

/** Guests that restart with their node begin their turn before the nodes; see `before-nodes.ts`. */
type When = 'before-nodes' | 'after-nodes';

/** @throws Pause if it concerns the whole run, StopAsked, StopWished; no turn is under way then */
export async function everyMachine(stage: Stage, context: Context, when: When): Promise<void> {
  const { plan, waves } = context.state();
  // A resumed run may be in the middle of a node's turn, with its guests stopped or moving.
  if (when === 'before-nodes' && waves.some(({ wave }) => wave.startsWith('before:'))) return;
  const ofStage = (plan?.machines ?? []).filter((track) => track.stage === stage.name);
  const tracks = when === 'before-nodes' ? selectEarlyTracks(ofStage) : ofStage;
  const restarts = slots(1);
  const most = stage.atOnce?.(context.site.config) ?? 4;
  const underWay = new Map<MachineTrack, Promise<void>>();
  const troubles: unknown[] = [];
  const begin = (track: MachineTrack) => {
    const over = turn(track, stage, getTurnKind(track, tracks, when, context), restarts, context)
      .catch((error: unknown) => void troubles.push(error))
      .finally(() => underWay.delete(track));
    underWay.set(track, over);
  };
  for (;;) {
    const found = troubles.length > 0 ? undefined : nextOf(tracks, when, [...underWay.keys()], most, context);
    const next = found !== undefined && (await mayBegin(found, underWay.size > 0, context)) ? found : undefined;
    const against = next === undefined || isBegun(next.node, context) ? undefined : await whyNot(next, stage, context);
    if (next !== undefined && against !== undefined) await leaveOut(next, against, context);
    else if (next !== undefined) begin(next);
    else if (underWay.size > 0) await Promise.race(underWay.values());
    else break;
  }
  if (troubles.length > 0) throw troubles[0];
  const why = `too many have failed: ${failedOf(tracks, context).join(', ')}; next: fix them, then: proxroll run`;
  if (when === 'after-nodes') for (const track of tracks) if (!isOver(track.node, context)) await leaveOut(track, why, context);
}

/** @throws Pause when a person asked for one between two machines, and no turn is under way */
async function mayBegin({ node }: MachineTrack, othersAreUnderWay: boolean, context: Context): Promise<boolean> {
  if (isBegun(node, context)) return true;
  if (!othersAreUnderWay) await pauseIfAsked(node, context);
  return (await context.wish()) !== 'pause-between';
}

async function whyNot(track: MachineTrack, stage: Stage, context: Context): Promise<string | undefined> {
  const against = await orLeftOut(track.node, context.site, () => stage.against?.(track, context));
  return typeof against === 'object' ? `${against.why}; next: ${against.lift}` : against;
}

function nextOf(
  tracks: readonly MachineTrack[],
  when: When,
  underWay: readonly MachineTrack[],
  most: number,
  context: Context,
): MachineTrack | undefined {
  const over = new Set(tracks.filter((track) => isThrough(track, when, context)));
  const places = placesFor({ over: over.size, failed: failedOf(tracks, context).length }, most);
  const waiting = tracks.filter((track) => !over.has(track) && !underWay.includes(track));
  const kindOf = (track: MachineTrack) => getTurnKind(track, tracks, when, context);
  // A machine that may have been changed comes first, and gets the rest of its turn however many others have failed.
  const begun = waiting.find(({ node }) => isBegun(node, context));
  const next = begun ?? waiting.find((track) => kindOf(track) !== 'postponed');
  if (next === undefined || underWay.length >= (begun === undefined ? places : Math.max(1, places))) return undefined;
  if (underWay.length === 0) return next;
  // Guests that got their update before the nodes are verified before another one gets it.
  if (when === 'after-nodes' && begun === undefined && underWay.some(({ beforeNodes }) => beforeNodes === true)) return undefined;
  const needsToBeAlone = (track: MachineTrack) => track.alone === true || (when === 'before-nodes' && kindOf(track) === 'whole');
  return [next, ...underWay].some(needsToBeAlone) || underWay.some(({ wave }) => wave !== next.wave) ? undefined : next;
}

/** Returns how much of its turn a machine has in this phase. Once the turn has begun, the journal decides. */
function getTurnKind(track: MachineTrack, tracks: readonly MachineTrack[], when: When, context: Context): EarlyTurn {
  if (when === 'after-nodes') return 'whole';
  const state = context.state();
  if (isBegun(track.node, context)) return isSplit(track.node, state) ? 'split' : 'whole';
  const verified = new Set(state.nodesDone.flatMap(({ node, rebooted }) => (rebooted ? [node] : [])));
  const broken = new Set(failedOf(tracks, context));
  return chooseEarlyTurn(track, tracks, {
    verified: tracks.filter(({ node }) => verified.has(node)),
    failed: tracks.filter(({ node }) => broken.has(node)),
  });
}

/**
 * How many machines may have their turn at once: first one, then two, then four, up to `most`. Each failed machine takes a place for good, so what
 * fails everywhere fails on two machines and not on forty, while a single broken one stops no other.
 */
export function placesFor({ over, failed }: { readonly over: number; readonly failed: number }, most: number): number {
  if (failed >= (over < 3 ? 2 : 4)) return 0;
  const grown = 2 ** Math.floor(Math.log2(over + 1));
  return Math.max(1, Math.min(grown, most) - failed);
}

function isThrough({ node }: MachineTrack, when: When, context: Context): boolean {
  if (isOver(node, context)) return true;
  const state = context.state();
  if (when === 'after-nodes' || !isSplit(node, state)) return false;
  return getTurnParts(node, state).upgrade.every(({ id }) => state.steps.get(id)?.status === 'done');
}

/** Machines that were left out before their turn do not count. */
function failedOf(tracks: readonly MachineTrack[], context: Context): readonly string[] {
  const names = new Set(tracks.map(({ node }) => node).filter((name) => isBegun(name, context)));
  return context.state().nodesDone.flatMap(({ node, failed: isFailed }) => (isFailed === true && names.has(node) ? [node] : []));
}

async function leaveOut({ stage, node }: MachineTrack, why: string, context: Context): Promise<void> {
  const left = [`not started, because ${why}`];
  await context.record({ type: 'node.done', node, stage, packages: 0, rebooted: false, failed: true, left });
}

function isBegun(machine: string, context: Context): boolean {
  return context.state().waves.some(({ wave }) => wave === `turn:${machine}`);
}

async function turn(track: MachineTrack, stage: Stage, kind: EarlyTurn, restarts: Slots, context: Context): Promise<void> {
  const { node, set } = track;
  if (isUndone(node, context)) return finishUndo(node, context);
  if (!isBegun(node, context)) {
    const steps = kind === 'split' ? withPrecheck(track) : track.steps;
    // 19 of 20 turns take no more than twice the usual time.
    const ms = steps.reduce((sum, { usuallyS = 0 }) => sum + 2 * usuallyS * 1000, 0);
    demandTimeFor(node, [{ what: 'by what its steps usually take', ms }], context);
    await context.record({ type: 'steps.planned', wave: `turn:${node}`, steps });
  }
  await runSteps(getTurnParts(node, context.state()).upgrade, restarts, context);
  if (isOver(node, context) || (kind === 'split' && isSplit(node, context.state()))) return;
  const needsNoRestart = await planLateRestart(track, stage, context);
  const { rest } = getTurnParts(node, context.state());
  await runSteps(rest, restarts, context);
  if (isOver(node, context)) return;
  const rebooted = rest.some(isRestart);
  const left = rebooted || needsNoRestart ? [] : await listRemainingRestart(track, stage, context);
  await context.record({ type: 'node.done', node, stage: stage.name, packages: set?.changes.length ?? 0, rebooted, left });
}

/** Stops at the first step that fails, which ends the machine's turn. */
async function runSteps(steps: readonly StageStep[], restarts: Slots, context: Context): Promise<void> {
  let release: (() => void) | undefined;
  try {
    for (const step of steps) {
      // One restart at a time, up to the check after it: of two machines with the same service, one is up.
      if (isRestart(step)) release = await restarts.take();
      await machineStep(step, context);
      if (isOver(step.node, context)) return;
    }
  } finally {
    release?.();
  }
}

function isRestart({ kind }: StageStep): boolean {
  return stepWord(kind) === 'restart';
}

/** After any error the run goes on without the machine. @throws Pause if it concerns the whole run, StopAsked, StopWished */
export async function machineStep(step: StageStep, context: Context): Promise<void> {
  try {
    await executeStep(step, context);
  } catch (error) {
    await failed(step, failureOf(step.node, error, context), context);
  }
}

/** Whether its turn in this run is over, or it was left out. */
export function isOver(machine: string, context: Context): boolean {
  return context.state().nodesDone.some(({ node }) => node === machine);
}

/** What happens to a machine whose turn failed: its stage undoes the changes or leaves them, and the run goes on without it. */
export async function failed(step: StageStep, { code, reason }: Pause, context: Context): Promise<void> {
  // There is nothing to resume: this run goes on, and the next one tries the machine again.
  const failure = { code, reason: { ...reason, next: reason.next.replace('proxroll resume', 'proxroll run') } };
  const undo = await orLeftOut<Undo | undefined>(step.node, context.site, () => stageOf(step, context)?.undo?.(step, failure, context));
  if (undo === undefined || 'why' in undo) {
    const but = undo === undefined ? [] : [`its changes could not be undone: ${undo.why}`];
    return leave(step, [wholeText(failure.reason), ...but, ...(await alsoTold(step, context))], context);
  }
  const { steps, undone } = undo;
  await context.record({ type: 'steps.planned', wave: `undo:${step.node}`, steps, failed: { why: whyText(reason), undone } });
  await finishUndo(step.node, context);
}

/** Whether the changes to the machine are being undone, or were when the run was interrupted. */
export function isUndone(machine: string, context: Context): boolean {
  return undoOf(machine, context) !== undefined;
}

/** @throws Pause if it concerns the whole run, StopAsked, StopWished */
export async function finishUndo(machine: string, context: Context): Promise<void> {
  const { steps = [], failed: told } = undoOf(machine, context) ?? {};
  for (const step of steps.filter(isStageStep)) {
    try {
      await executeStep(step, context);
    } catch (error) {
      const but = `its changes could not be undone: ${wholeText(failureOf(machine, error, context).reason)}`;
      return leave(step, [told?.why ?? '', but, ...(await alsoTold(step, context))], context);
    }
  }
  const [last] = steps.filter(isStageStep);
  if (last !== undefined) await leave(last, [told?.why ?? '', told?.undone ?? ''], context);
}

function undoOf(machine: string, context: Context): PlannedWave | undefined {
  return context.state().waves.find(({ wave }) => wave === `undo:${machine}`);
}

/** Undoes the temporary changes made for the machine, and ends its turn. */
async function leave(step: StageStep, told: readonly string[], context: Context): Promise<void> {
  const { node } = step;
  const loans = context
    .state()
    .loans.filter((loan) => ['title' in loan ? loan.title : loan.node, 'sake' in loan ? loan.sake : undefined].includes(node));
  await putBackLoans(loans, context);
  const left = told.filter((text) => text !== '');
  await context.record({ type: 'node.done', node, stage: stageOfStep(step), packages: 0, rebooted: false, failed: true, left });
}

function whyText({ what, seen }: PauseReason): string {
  return `${what} (${seen})`;
}

function wholeText(reason: PauseReason): string {
  return `${whyText(reason)}; next: ${reason.next}`;
}

async function alsoTold(step: StageStep, context: Context): Promise<readonly string[]> {
  const told = await orLeftOut(step.node, context.site, () => stageOf(step, context)?.afterFailure?.(step, context) ?? []);
  return 'why' in told ? [told.why] : told;
}

function stageOf(step: StageStep, context: Context): Stage | undefined {
  return context.site.stages.later.find(({ name }) => name === stageOfStep(step));
}
