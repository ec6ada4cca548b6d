/**
 * Decides how many turns go on at once. Every machine may go at the ordinary pace: first one, then two, then four. Once three have passed
 * and none has failed, a container with an automatic rollback may join beyond that, if it can restart beside the others.
 * A guest that is only being watched leaves room for another one, while a broken guest keeps its place.
 *
 * A turn takes its snapshot first, and loses its rollback if it then queues for too long. So no more turns ever wait for a restart than
 * at the ordinary pace.
 */
import { getFailureLimit } from '../../gates/failure-limits/failure-limit.ts';
import { relateMachines, type MachineRole } from '../../gates/machine-health/machine-roles.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { hasAutomaticRollback, type MachinePlan } from '../../model/plan/plan.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { mib } from '../../model/text/format.ts';
import type { RunContext } from '../context/run-context.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import { hasMachineUndoStarted } from './turn-outcome.ts';
import { isRestartStep, getStepStatus } from '../turns/turn-progress.ts';

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    rolesByMachine?: Map<string, Promise<MachineRole | undefined>>;
  }
}

/** The ended turns that say something about the update, and how many of them have failed. */
export interface TurnTally {
  readonly over: number;
  readonly failed: number;
}

const turnsToProve = 3;
const ordinaryTurnsAtOnce = 4;
const workingTurnsAtOnce = 8;
/** apt, and the tool of Proxmox VE that takes the snapshot or restarts the guest, need about this much. */
const memoryPerTurnBytes = 256 * mib;

/**
 * Returns how many machines may be patched at the ordinary pace. Each failure permanently lowers the number. An update that breaks
 * everywhere therefore hits only two machines, while a single broken machine stops no others.
 */
export function getMachinePatchConcurrency({ over, failed }: TurnTally, max = ordinaryTurnsAtOnce): number {
  if (failed >= getFailureLimit(over >= turnsToProve)) return 0;
  const rampedUp = 2 ** Math.floor(Math.log2(over + 1));
  return Math.max(1, Math.min(rampedUp, max) - failed);
}

export function mayGoQuickly(turn: MachinePlan, { over, failed }: TurnTally): boolean {
  return over >= turnsToProve && failed === 0 && turn.steps[0]?.guest?.kind === 'lxc' && hasAutomaticRollback(turn);
}

/** Returns whether the turn may begin beside these, before its partners are considered. */
export function hasRoomForTurn(
  next: MachinePlan,
  running: readonly MachinePlan[],
  { tally, max }: { readonly tally: TurnTally; readonly max: number | undefined },
  context: RunContext,
): boolean {
  const ordinary = getMachinePatchConcurrency(tally, max);
  if (running.length < ordinary) return true;
  const working = running.filter((turn) => isWorking(turn, context));
  if (running.length >= (max ?? Infinity) || working.length >= workingTurnsAtOnce) return false;
  if (isAnyRollingBack(running, context)) return false;
  if (!hasMemoryForTurn(next, working, context.getClusterState())) return false;
  const isSlow = (turn: MachinePlan): boolean => !mayGoQuickly(turn, tally);
  if (![next, ...working].some(isSlow)) return true;
  return running.filter((turn) => isSlow(turn) || working.includes(turn)).length < ordinary;
}

function isWorking({ machine }: MachinePlan, context: RunContext): boolean {
  return context.perRun.restartQueue?.isWatched(machine) !== true;
}

/** A guest counts as failed only once its rollback has been verified, which takes minutes. */
export function isAnyRollingBack(running: readonly MachinePlan[], context: RunContext): boolean {
  return running.some(({ machine }) => hasMachineUndoStarted(machine, context));
}

export function isRestarting({ steps, lateRestart }: MachinePlan, context: RunContext): boolean {
  const restart = steps.find(isRestartStep) ?? lateRestart;
  return restart !== undefined && getStepStatus(restart, context.state()) === 'in-flight';
}

function hasMemoryForTurn(next: MachinePlan, running: readonly MachinePlan[], { guests, nodes }: ClusterState): boolean {
  const findNode = ({ steps }: MachinePlan): string | undefined =>
    valueOrDefault(guests, []).find(({ vmid }) => vmid === steps[0]?.guest?.vmid)?.node;
  const node = findNode(next);
  const host = nodes.find(({ name }) => name === node)?.host;
  const turns = 1 + running.filter((turn) => findNode(turn) === node).length;
  return host?.answered === true && host.facts.memory.known && host.facts.memory.value.availableBytes >= turns * memoryPerTurnBytes;
}

/** Returns true if the machine's restart would have to wait for one of these turns. */
export async function wouldQueueBehind(
  next: MachinePlan,
  running: readonly MachinePlan[],
  stage: MachinePatchStage,
  context: RunContext,
): Promise<boolean> {
  const [own, ...others] = await Promise.all([next, ...running].map((turn) => readRoleOnce(turn, stage, context)));
  return running.some((turn, index) => {
    const relation = relateMachines(own, others[index]);
    return relation === 'partners' || (relation === 'related' && isWorking(turn, context));
  });
}

/** A machine is asked before its turn, because it cannot answer while it restarts. */
export function readRoleOnce(turn: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<MachineRole | undefined> {
  const roles = (context.perRun.rolesByMachine ??= new Map<string, Promise<MachineRole | undefined>>());
  const hasOthers = context.state().plan?.machines?.some((other) => other.stage === turn.stage && other.machine !== turn.machine);
  const role = roles.get(turn.machine) ?? (hasOthers === true ? stage.readRole?.(turn, context) : undefined) ?? Promise.resolve(undefined);
  roles.set(turn.machine, role);
  return role;
}
