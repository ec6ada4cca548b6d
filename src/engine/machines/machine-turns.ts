/** The machines of a later stage, several at once. If one fails, the run goes on without it. */
import type { MachinePlan } from '../../model/plan/plan.ts';
import { getShortStepKind, isMachineStep, getStepStageName, type MachineStep } from '../../model/plan/step.ts';
import { createSemaphore, type Semaphore } from '../../ports/semaphore.ts';
import { chooseEarlyTurn, selectGuestsPatchedBeforeNodes, type EarlyTurnKind } from './before-nodes.ts';
import type { RunContext } from '../run-context.ts';
import { pauseBetweenTurnsIfRequested } from '../lifecycle/control-requests.ts';
import { executeStep } from '../steps/execute-step.ts';
import { toMachineFailure, catchAsSkipReason } from '../steps/failures.ts';
import { listPendingRestartNotes, planRestartAfterUpgrade } from './late-restart.ts';
import { getMachineTurnSteps, isSplitTurn, insertPrecheckStep } from './turn-steps.ts';
import type { MachineStage, UndoPlan } from '../runtime.ts';
import { assertEnoughTimeForTurn } from '../safety/time-left.ts';
import type { PauseError, PauseReason } from '../../model/run/pause.ts';
import { revertTemporaryChanges } from '../lifecycle/revert-changes.ts';
import type { PlannedWave } from '../journal/run-state.ts';

/** Guests that restart with their node begin their turn before the nodes; see `before-nodes.ts`. */
type StagePhase = 'before-nodes' | 'after-nodes';

/** @throws PauseError if it concerns the whole run, ProcessStoppedError, CancelRequestedError; no turn is under way then */
export async function runMachineTurns(stage: MachineStage, context: RunContext, when: StagePhase): Promise<void> {
  const { plan, waves } = context.state();
  // A resumed run may be in the middle of a node's turn, with its guests stopped or moving.
  if (when === 'before-nodes' && waves.some(({ wave }) => wave.startsWith('before:'))) return;
  const ofStage = (plan?.machines ?? []).filter((track) => track.stage === stage.name);
  const tracks = when === 'before-nodes' ? selectGuestsPatchedBeforeNodes(ofStage) : ofStage;
  const restarts = createSemaphore(1);
  const most = stage.getMaxConcurrency?.(context.runtime.config) ?? 4;
  const underWay = new Map<MachinePlan, Promise<void>>();
  const troubles: unknown[] = [];
  const begin = (track: MachinePlan) => {
    const over = runTurn(track, stage, getTurnKind(track, tracks, when, context), restarts, context)
      .catch((error: unknown) => void troubles.push(error))
      .finally(() => underWay.delete(track));
    underWay.set(track, over);
  };
  for (;;) {
    const found = troubles.length > 0 ? undefined : pickNextMachine(tracks, when, [...underWay.keys()], most, context);
    const next = found !== undefined && (await mayBegin(found, underWay.size > 0, context)) ? found : undefined;
    const against = next === undefined || hasTurnBegun(next.node, context) ? undefined : await findSkipReason(next, stage, context);
    if (next !== undefined && against !== undefined) await skipMachine(next, against, context);
    else if (next !== undefined) begin(next);
    else if (underWay.size > 0) await Promise.race(underWay.values());
    else break;
  }
  if (troubles.length > 0) throw troubles[0];
  const why = `too many have failed: ${listFailedMachines(tracks, context).join(', ')}; next: fix them, then: proxroll run`;
  if (when === 'after-nodes')
    for (const track of tracks) if (!isMachineTurnOver(track.node, context)) await skipMachine(track, why, context);
}

/** @throws PauseError when a person asked for one between two machines, and no turn is under way */
async function mayBegin({ node }: MachinePlan, othersAreUnderWay: boolean, context: RunContext): Promise<boolean> {
  if (hasTurnBegun(node, context)) return true;
  if (!othersAreUnderWay) await pauseBetweenTurnsIfRequested(node, context);
  return (await context.readControlRequest()) !== 'pause-between';
}

async function findSkipReason(track: MachinePlan, stage: MachineStage, context: RunContext): Promise<string | undefined> {
  const against = await catchAsSkipReason(track.node, context.runtime, () => stage.findSkipReason?.(track, context));
  return typeof against === 'object' ? `${against.why}; next: ${against.lift}` : against;
}

function pickNextMachine(
  tracks: readonly MachinePlan[],
  when: StagePhase,
  underWay: readonly MachinePlan[],
  most: number,
  context: RunContext,
): MachinePlan | undefined {
  const over = new Set(tracks.filter((track) => isDoneInPhase(track, when, context)));
  const places = getAllowedConcurrency({ over: over.size, failed: listFailedMachines(tracks, context).length }, most);
  const waiting = tracks.filter((track) => !over.has(track) && !underWay.includes(track));
  const kindOf = (track: MachinePlan) => getTurnKind(track, tracks, when, context);
  // A machine that may have been changed comes first, and gets the rest of its turn however many others have failed.
  const begun = waiting.find(({ node }) => hasTurnBegun(node, context));
  const next = begun ?? waiting.find((track) => kindOf(track) !== 'postponed');
  if (next === undefined || underWay.length >= (begun === undefined ? places : Math.max(1, places))) return undefined;
  if (underWay.length === 0) return next;
  // Guests that got their update before the nodes are verified before another one gets it.
  if (when === 'after-nodes' && begun === undefined && underWay.some(({ beforeNodes }) => beforeNodes === true)) return undefined;
  const needsToBeAlone = (track: MachinePlan) => track.alone === true || (when === 'before-nodes' && kindOf(track) === 'whole');
  return [next, ...underWay].some(needsToBeAlone) || underWay.some(({ wave }) => wave !== next.wave) ? undefined : next;
}

/** Returns how much of its turn a machine has in this phase. Once the turn has begun, the journal decides. */
function getTurnKind(track: MachinePlan, tracks: readonly MachinePlan[], when: StagePhase, context: RunContext): EarlyTurnKind {
  if (when === 'after-nodes') return 'whole';
  const state = context.state();
  if (hasTurnBegun(track.node, context)) return isSplitTurn(track.node, state) ? 'split' : 'whole';
  const verified = new Set(state.nodesDone.flatMap(({ node, rebooted }) => (rebooted ? [node] : [])));
  const broken = new Set(listFailedMachines(tracks, context));
  return chooseEarlyTurn(track, tracks, {
    verified: tracks.filter(({ node }) => verified.has(node)),
    failed: tracks.filter(({ node }) => broken.has(node)),
  });
}

/**
 * How many machines may have their turn at once: first one, then two, then four, up to `most`. Each failed machine takes a place for good, so what
 * fails everywhere fails on two machines and not on forty, while a single broken one stops no other.
 */
export function getAllowedConcurrency({ over, failed }: { readonly over: number; readonly failed: number }, most: number): number {
  if (failed >= (over < 3 ? 2 : 4)) return 0;
  const grown = 2 ** Math.floor(Math.log2(over + 1));
  return Math.max(1, Math.min(grown, most) - failed);
}

function isDoneInPhase({ node }: MachinePlan, when: StagePhase, context: RunContext): boolean {
  if (isMachineTurnOver(node, context)) return true;
  const state = context.state();
  if (when === 'after-nodes' || !isSplitTurn(node, state)) return false;
  return getMachineTurnSteps(node, state).upgrade.every(({ id }) => state.steps.get(id)?.status === 'done');
}

/** Machines that were left out before their turn do not count. */
function listFailedMachines(tracks: readonly MachinePlan[], context: RunContext): readonly string[] {
  const names = new Set(tracks.map(({ node }) => node).filter((name) => hasTurnBegun(name, context)));
  return context.state().nodesDone.flatMap(({ node, failed: isFailed }) => (isFailed === true && names.has(node) ? [node] : []));
}

async function skipMachine({ stage, node }: MachinePlan, why: string, context: RunContext): Promise<void> {
  const left = [`not started, because ${why}`];
  await context.record({ type: 'node.done', node, stage, packages: 0, rebooted: false, failed: true, left });
}

function hasTurnBegun(machine: string, context: RunContext): boolean {
  return context.state().waves.some(({ wave }) => wave === `turn:${machine}`);
}

async function runTurn(
  track: MachinePlan,
  stage: MachineStage,
  kind: EarlyTurnKind,
  restarts: Semaphore,
  context: RunContext,
): Promise<void> {
  const { node, set } = track;
  if (hasUndoStarted(node, context)) return executeUndoSteps(node, context);
  if (!hasTurnBegun(node, context)) {
    const steps = kind === 'split' ? insertPrecheckStep(track) : track.steps;
    // 19 of 20 turns take no more than twice the usual time.
    const ms = steps.reduce((sum, { usuallyS = 0 }) => sum + 2 * usuallyS * 1000, 0);
    assertEnoughTimeForTurn(node, [{ what: 'by what its steps usually take', ms }], context);
    await context.record({ type: 'steps.planned', wave: `turn:${node}`, steps });
  }
  await runSteps(getMachineTurnSteps(node, context.state()).upgrade, restarts, context);
  if (isMachineTurnOver(node, context) || (kind === 'split' && isSplitTurn(node, context.state()))) return;
  const needsNoRestart = await planRestartAfterUpgrade(track, stage, context);
  const { rest } = getMachineTurnSteps(node, context.state());
  await runSteps(rest, restarts, context);
  if (isMachineTurnOver(node, context)) return;
  const rebooted = rest.some(isRestart);
  const left = rebooted || needsNoRestart ? [] : await listPendingRestartNotes(track, stage, context);
  await context.record({ type: 'node.done', node, stage: stage.name, packages: set?.changes.length ?? 0, rebooted, left });
}

/** Stops at the first step that fails, which ends the machine's turn. */
async function runSteps(steps: readonly MachineStep[], restarts: Semaphore, context: RunContext): Promise<void> {
  let release: (() => void) | undefined;
  try {
    for (const step of steps) {
      // One restart at a time, up to the check after it: of two machines with the same service, one is up.
      if (isRestart(step)) release = await restarts.acquire();
      await executeMachineStep(step, context);
      if (isMachineTurnOver(step.node, context)) return;
    }
  } finally {
    release?.();
  }
}

function isRestart({ kind }: MachineStep): boolean {
  return getShortStepKind(kind) === 'restart';
}

/** After any error the run goes on without the machine. @throws PauseError if it concerns the whole run, ProcessStoppedError, CancelRequestedError */
export async function executeMachineStep(step: MachineStep, context: RunContext): Promise<void> {
  try {
    await executeStep(step, context);
  } catch (error) {
    await handleMachineFailure(step, toMachineFailure(step.node, error, context), context);
  }
}

/** Whether its turn in this run is over, or it was left out. */
export function isMachineTurnOver(machine: string, context: RunContext): boolean {
  return context.state().nodesDone.some(({ node }) => node === machine);
}

/** What happens to a machine whose turn failed: its stage undoes the changes or leaves them, and the run goes on without it. */
export async function handleMachineFailure(step: MachineStep, { code, reason }: PauseError, context: RunContext): Promise<void> {
  // There is nothing to resume: this run goes on, and the next one tries the machine again.
  const failure = { code, reason: { ...reason, next: reason.next.replace('proxroll resume', 'proxroll run') } };
  const undo = await catchAsSkipReason<UndoPlan | undefined>(step.node, context.runtime, () =>
    findStage(step, context)?.undo?.(step, failure, context),
  );
  if (undo === undefined || 'why' in undo) {
    const but = undo === undefined ? [] : [`its changes could not be undone: ${undo.why}`];
    return endFailedTurn(step, [formatCauseAndAdvice(failure.reason), ...but, ...(await listFailureNotes(step, context))], context);
  }
  const { steps, undone } = undo;
  await context.record({ type: 'steps.planned', wave: `undo:${step.node}`, steps, failed: { why: formatCause(reason), undone } });
  await executeUndoSteps(step.node, context);
}

/** Whether the changes to the machine are being undone, or were when the run was interrupted. */
export function hasUndoStarted(machine: string, context: RunContext): boolean {
  return findUndoWave(machine, context) !== undefined;
}

/** @throws PauseError if it concerns the whole run, ProcessStoppedError, CancelRequestedError */
export async function executeUndoSteps(machine: string, context: RunContext): Promise<void> {
  const { steps = [], failed: told } = findUndoWave(machine, context) ?? {};
  for (const step of steps.filter(isMachineStep)) {
    try {
      await executeStep(step, context);
    } catch (error) {
      const but = `its changes could not be undone: ${formatCauseAndAdvice(toMachineFailure(machine, error, context).reason)}`;
      return endFailedTurn(step, [told?.why ?? '', but, ...(await listFailureNotes(step, context))], context);
    }
  }
  const [last] = steps.filter(isMachineStep);
  if (last !== undefined) await endFailedTurn(last, [told?.why ?? '', told?.undone ?? ''], context);
}

function findUndoWave(machine: string, context: RunContext): PlannedWave | undefined {
  return context.state().waves.find(({ wave }) => wave === `undo:${machine}`);
}

/** Undoes the temporary changes made for the machine, and ends its turn. */
async function endFailedTurn(step: MachineStep, told: readonly string[], context: RunContext): Promise<void> {
  const { node } = step;
  const loans = context
    .state()
    .loans.filter((loan) => ['title' in loan ? loan.title : loan.node, 'sake' in loan ? loan.sake : undefined].includes(node));
  await revertTemporaryChanges(loans, context);
  const left = told.filter((text) => text !== '');
  await context.record({ type: 'node.done', node, stage: getStepStageName(step), packages: 0, rebooted: false, failed: true, left });
}

function formatCause({ what, seen }: PauseReason): string {
  return `${what} (${seen})`;
}

function formatCauseAndAdvice(reason: PauseReason): string {
  return `${formatCause(reason)}; next: ${reason.next}`;
}

async function listFailureNotes(step: MachineStep, context: RunContext): Promise<readonly string[]> {
  const told = await catchAsSkipReason(step.node, context.runtime, () => findStage(step, context)?.afterFailure?.(step, context) ?? []);
  return 'why' in told ? [told.why] : told;
}

function findStage(step: MachineStep, context: RunContext): MachineStage | undefined {
  return context.runtime.stages.later.find(({ name }) => name === getStepStageName(step));
}
