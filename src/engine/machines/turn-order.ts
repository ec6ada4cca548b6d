/** Chooses the machine whose turn begins next, and how much of that turn belongs to the present phase. */
import type { MachinePlan } from '../../model/plan/plan.ts';
import { chooseEarlyGuestPatchMode, type EarlyGuestPatchMode } from '../planning/before-nodes.ts';
import type { RunContext } from '../context/run-context.ts';
import { isMachineFinishedOrSkipped } from './turn-outcome.ts';
import { getMachinePatchSteps, isGuestRestartDeferredToNodeReboot } from '../turns/turn-steps.ts';
import { hasRoomForTurn, isRestarting, type TurnTally } from './turn-pace.ts';
import { listFailedMachines } from './counted-failures.ts';
import { hasTurnBegun } from './run-turn.ts';

/**
 * Each stage has two phases, one before and one after the nodes are patched. The first phase upgrades only those guests that their node's
 * reboot will restart anyway.
 */
export type StagePhase = 'before-nodes' | 'after-nodes';

export function tallyTurns(
  machinePlans: readonly MachinePlan[],
  phase: StagePhase,
  counted: readonly string[],
  context: RunContext,
): TurnTally {
  const over = machinePlans.filter((machinePlan) => isDoneInPhase(machinePlan, phase, context));
  // A skip or a failure that does not count says nothing about the update, so it does not speed the run up either.
  const uncounted = listFailedMachines(machinePlans, context).filter((node) => !counted.includes(node));
  const tried = over.filter(
    ({ machine }) =>
      !uncounted.includes(machine) &&
      !context.state().nodesDone.some((turn) => turn.machine === machine && turn.isSkippedForFault === true),
  );
  return { over: tried.length, failed: counted.length };
}

interface Pace {
  readonly tally: TurnTally;
  readonly max: number | undefined;
  /** The machines that have to wait for a turn in progress. Others may pass them. */
  readonly deferred: ReadonlySet<MachinePlan>;
}

export function pickNextMachine(
  machinePlans: readonly MachinePlan[],
  phase: StagePhase,
  running: readonly MachinePlan[],
  { tally, max, deferred }: Pace,
  context: RunContext,
): MachinePlan | undefined {
  const waiting = machinePlans.filter((machinePlan) => !running.includes(machinePlan) && !isDoneInPhase(machinePlan, phase, context));
  const getKind = (machinePlan: MachinePlan) => getTurnKind(machinePlan, machinePlans, phase, context);
  // After a crash, several machines may be down.
  const restarting = waiting.find((machinePlan) => isRestarting(machinePlan, context));
  if (restarting !== undefined) return restarting;
  // A machine whose patching has already begun goes first, and is completed no matter how many other machines have failed.
  const begun = waiting.find(({ machine }) => hasTurnBegun(machine, context));
  const first = begun ?? waiting.find((machinePlan) => getKind(machinePlan) !== 'postponed');
  const hasRoom = (machinePlan: MachinePlan): boolean =>
    !deferred.has(machinePlan) && hasRoomForTurn(machinePlan, running, { tally, max }, context);
  if (first === undefined || running.length === 0) return first && (begun !== undefined || hasRoom(first)) ? first : undefined;
  // No new machine starts while a guest that was upgraded before the nodes is still being verified, in case its update is bad.
  if (phase === 'after-nodes' && begun === undefined && running.some(({ beforeNodes }) => beforeNodes === true)) return undefined;
  const needsToBeAlone = (machinePlan: MachinePlan) =>
    machinePlan.alone === true || (phase === 'before-nodes' && getKind(machinePlan) === 'whole');
  const fitsIn = (next: MachinePlan): boolean => !needsToBeAlone(next) && running.every(({ wave }) => wave === next.wave);
  if (running.some(needsToBeAlone) || !fitsIn(first)) return undefined;
  const candidates = begun === undefined && phase === 'after-nodes' ? waiting : [first];
  return candidates.find((machinePlan) => fitsIn(machinePlan) && hasRoom(machinePlan));
}

/**
 * Returns whether a machine is patched fully, partly or not at all in this phase. If patching has already begun, the answer is derived from
 * the steps in the journal.
 */
export function getTurnKind(
  machinePlan: MachinePlan,
  machinePlans: readonly MachinePlan[],
  phase: StagePhase,
  context: RunContext,
): EarlyGuestPatchMode {
  if (phase === 'after-nodes') return 'whole';
  const state = context.state();
  if (hasTurnBegun(machinePlan.machine, context)) return isGuestRestartDeferredToNodeReboot(machinePlan.machine, state) ? 'split' : 'whole';
  const verified = new Set(
    state.nodesDone.flatMap(({ machine, rebooted, isCutShort }) => (rebooted && isCutShort !== true ? [machine] : [])),
  );
  const broken = new Set(listFailedMachines(machinePlans, context));
  return chooseEarlyGuestPatchMode(machinePlan, machinePlans, {
    verified: machinePlans.filter(({ machine }) => verified.has(machine)),
    failed: machinePlans.filter(({ machine }) => broken.has(machine)),
  });
}

function isDoneInPhase({ machine }: MachinePlan, phase: StagePhase, context: RunContext): boolean {
  if (isMachineFinishedOrSkipped(machine, context)) return true;
  const state = context.state();
  if (phase === 'after-nodes' || !isGuestRestartDeferredToNodeReboot(machine, state)) return false;
  return getMachinePatchSteps(machine, state).upgrade.every(({ id }) => state.steps.get(id)?.status === 'done');
}
