/** Keeps a guest from being snapshotted or upgraded while a storage under it is nearly full. */
import { GuestSkippedError } from '../../../engine/machines/skipped-turns.ts';
import { getStepStatus, hasInstalledPackages, isStepOfKind, isUpgradeStep, listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { Runtime, StagePlan } from '../../../engine/context/runtime.ts';
import type { MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { allocatesOnWrite, assessPoolSpace, type PoolFacts, type PoolVerdict } from '../../../gates/storage/pool-space.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listGuestDiskStorages } from '../../../model/storage/mounts.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { takesSnapshot } from '../../../model/plan/protection.ts';
import type { MachineStep, Step } from '../../../model/plan/step.ts';
import { knownValue, mapQueryResult, unknownValue } from '../../../model/query-result.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { mib } from '../../../model/text/format.ts';
import type { Shell } from '../../../ports/shell.ts';
import { readPoolFaultOfStep } from './host-fault.ts';
import { findGuest, listGuestStorages, readCurrentCluster, readThinPoolUsage, type GuestStorage } from './read-pools.ts';
import { findThinSnapshotRefusal, readSnapshotNeeds } from './snapshot-space.ts';
import { ampleBytes, findPlannedUpgrade, readUpgradeWriteBytes, findUpgradeSizeCommand } from './upgrade-writes.ts';
import { rich } from '../../../model/text/rich-text.ts';

type Turn = Pick<MachinePlan, 'steps' | 'set'>;

export function writesToPool(step: Step): boolean {
  return isUpgradeStep(step) || isStepOfKind(step, 'fetch', 'snapshot');
}

/** Skips the planned guests whose storage is too full, or cannot be read. */
export async function skipGuestsLackingPoolSpace(
  plan: StagePlan,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<StagePlan> {
  const assess = (turn: Turn): Promise<PoolVerdict> | PoolVerdict =>
    turn.steps.some(writesToPool) ? assessPoolsForTurn(turn, cluster, runtime) : { kind: 'enough' };
  const assessed = await Promise.all(plan.machines.map(async (machine) => ({ machine, verdict: await assess(machine) })));
  const skipped = assessed.flatMap(({ machine, verdict }) =>
    verdict.kind === 'enough'
      ? []
      : [{ subject: machine.machine, blocker: 'pool-space' as const, why: verdict.why, remedy: verdict.remedy }],
  );
  return {
    ...plan,
    machines: assessed.flatMap(({ machine, verdict }) => (verdict.kind === 'enough' ? [machine] : [])),
    skippedMachines: [...plan.skippedMachines, ...skipped],
  };
}

/** Checks the pools again before the step starts, because the plan may be days old and the guest may have moved. */
export function withPoolCheck(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    remember: async (step, context) => {
      const [remembered] = await Promise.all([handler.remember?.(step, context), assertPoolsHaveRoom(step, context)]);
      return remembered ?? {};
    },
  };
}

/** Returns the part of a turn that is not done yet. */
export function getRemainingTurn(machinePlan: MachinePlan, context: RunContext): Turn {
  return { ...machinePlan, steps: machinePlan.steps.filter((step) => getStepStatus(step, context.state()) !== 'done') };
}

/** @throws PauseError, UnreadableStateError */
async function assertPoolsHaveRoom(step: MachineStep, context: RunContext): Promise<void> {
  const state = context.state();
  const machinePlan = findMachinePlan(step.machine, state);
  // A guest whose packages have changed must still be restarted and verified.
  if (step.guest === undefined || machinePlan === undefined || hasInstalledPackages(step.machine, state)) return;
  // Once a pool has failed a guest, no further one starts on it, even if the check of the free space is turned off.
  const fault = state.nodesDone.some(({ faultyPool }) => faultyPool !== undefined) ? await readPoolFaultOfStep(step, context) : undefined;
  const verdict: PoolVerdict = fault === undefined ? await makeRoomForStep(step, machinePlan, context) : { kind: 'short', ...fault };
  if (verdict.kind === 'enough') return;
  if (verdict.kind === 'unknown') throw new UnreadableStateError(verdict.why);
  // A snapshot that has been taken must be deleted again, which only the undo of a failed turn does.
  const hasSnapshot = listTurnSteps(step.machine, state).some(
    (one) => isStepOfKind(one, 'snapshot') && getStepStatus(one, state) !== 'waiting',
  );
  throw new (hasSnapshot ? PauseError : GuestSkippedError)('check.blocked', {
    headline: `${step.machine} was not patched, because its storage ${fault === undefined ? 'is nearly full' : 'has a fault'}`,
    evidence: verdict.why,
    advice: (retry) => rich`${verdict.remedy}; then: ${retry}`,
  });
}

async function makeRoomForStep(step: MachineStep, machinePlan: MachinePlan, context: RunContext): Promise<PoolVerdict> {
  const verdict = await assessPoolsBeforeStep(step, machinePlan, context);
  const hasReleased =
    verdict.kind === 'short' &&
    step.guest !== undefined &&
    (await context.runtime.stages.nodes.releaseKeptSnapshots?.beforeSkip(step.machine, step.guest.vmid, context)) === true;
  return hasReleased ? assessPoolsBeforeStep(step, machinePlan, context) : verdict;
}

/** The next plan gives a guest its backup if the pool has passed LVM's threshold since this one. */
async function assessPoolsBeforeStep(step: MachineStep, machinePlan: MachinePlan, context: RunContext): Promise<PoolVerdict> {
  const cluster = await readCurrentCluster(context);
  const verdict = await assessPoolsForTurn(getRemainingTurn(machinePlan, context), cluster, context.runtime);
  const guest = findGuest(cluster, step.guest?.vmid);
  if (verdict.kind !== 'enough' || guest === undefined || !isStepOfKind(step, 'snapshot')) return verdict;
  const { why, remedy = '' } = (await findThinSnapshotRefusal(guest, cluster, context.runtime.ports.shell)) ?? {};
  return why === undefined ? verdict : { kind: 'short', why, remedy };
}

async function assessPoolsForTurn(turn: Turn, cluster: ClusterState, runtime: Pick<Runtime, 'ports' | 'config'>): Promise<PoolVerdict> {
  const reserveBytes = runtime.config.limits.pool_free_mib * mib;
  const guest = findGuest(cluster, turn.steps[0]?.guest?.vmid);
  if (guest === undefined || reserveBytes === 0) return { kind: 'enough' };
  const pools = await readPoolSpace(guest, takesSnapshot(turn), reserveBytes + ampleBytes, cluster, runtime.ports.shell);
  const verdict = assessPoolSpace(pools, reserveBytes, 0);
  if (verdict.kind !== 'enough' || assessPoolSpace(pools, reserveBytes, ampleBytes).kind === 'enough') return verdict;
  const writeBytes = await readUpgradeWriteBytes(findPlannedUpgrade(turn), guest, cluster, runtime);
  if (writeBytes.known) return assessPoolSpace(pools, reserveBytes, writeBytes.value);
  return {
    kind: 'unknown',
    why: `cannot tell whether the upgrade fits into the guest's storage: ${writeBytes.why}`,
    remedy: rich`in the guest: ${findUpgradeSizeCommand(turn) ?? ''}`,
  };
}

/**
 * Reads the pools from which the guest's turn takes space.
 *
 * @param otherBytes - What must fit beside the snapshot.
 */
export async function readPoolSpace(
  guest: GuestFacts,
  isSnapshotDue: boolean,
  otherBytes: number,
  cluster: ClusterState,
  shell: Shell,
): Promise<readonly PoolFacts[]> {
  if (!guest.config.known) return [{ node: guest.node, storage: 'of this guest', usage: guest.config }];
  const pools: PoolFacts[] = [];
  for (const one of listGuestStorages(guest, cluster, shell).filter(({ storage }) => listGuestDiskStorages(guest).includes(storage))) {
    const needs = isSnapshotDue ? await readSnapshotNeeds(guest, one, otherBytes) : undefined;
    if (one.row !== undefined && !allocatesOnWrite(one.row) && needs === undefined) continue;
    pools.push({ node: one.node, storage: one.storage, ...needs, usage: cluster.storages.known ? await readUsage(one) : cluster.storages });
  }
  return pools;
}

async function readUsage(storage: GuestStorage): Promise<PoolFacts['usage']> {
  const { row } = storage;
  if (row?.capacity === undefined) return unknownValue('the node does not report its size');
  if (row.plugin !== 'lvmthin') return knownValue({ freeBytes: row.capacity.freeBytes });
  return mapQueryResult(await readThinPoolUsage(storage), (thinPool) => ({ freeBytes: thinPool.freeBytes, thinPool }));
}
