/** Keeps a guest from being snapshotted or upgraded while a storage under it is nearly full. */
import { upgradeDownloadSizeQuery } from '../../clients/apt/simulation.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { thinPoolUsageQuery } from '../../clients/linux/thin-pool.ts';
import { clusterConfigQuery } from '../../clients/proxmox/cluster/cluster-config.ts';
import { getGuestCommandTarget } from '../../engine/machines/guest-host.ts';
import { getLocalShell, type RunContext } from '../../engine/run-context.ts';
import type { Runtime, StagePlan } from '../../engine/runtime.ts';
import type { MachineStepHandler } from '../../engine/steps/step-handler.ts';
import { getSiblingStepId } from '../../engine/steps/step-ids.ts';
import { UnreadableStateError, unwrapQueryResultOrThrow } from '../../engine/steps/transient-errors.ts';
import {
  allocatesOnWrite,
  assessPoolSpace,
  getSnapshotAllocationBytes,
  type PoolFacts,
  type PoolVerdict,
  mayReservationsExceedPool,
} from '../../gates/pool-space.ts';
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import { listGuestDiskStorages } from '../../model/cluster/mounts.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import type { PackageSet } from '../../model/packages/package-set.ts';
import { getStepKindWithoutStage, type MachineStep, type Step } from '../../model/plan/step.ts';
import { knownValue, mapQueryResult, unknownValue, valueOrDefault } from '../../model/query-result.ts';
import { PauseError } from '../../model/run/pause.ts';
import { gib, mib } from '../../model/text/format.ts';
import { readGuestAndHaState } from '../pve/discovery/observe-guests.ts';
import { readUsedReservationBytes } from './rollback/zfs-volumes.ts';
import type { SkipReason } from '../../model/plan/plan.ts';

const upgradeWords: readonly string[] = ['upgrade', 'dnf-upgrade', 'apk-upgrade'];
const writingWords: readonly string[] = ['fetch', 'snapshot', ...upgradeWords, 'update-app'];

/** Any upgrade is assumed to fit into this much space above the reserve. Asking apt for its size takes as long as simulating it. */
const ampleBytes = 16 * gib;

/** Skips the planned guests whose storage is too full, or cannot be read. */
export async function skipGuestsOnFullPools(
  plan: StagePlan,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<StagePlan> {
  const assess = async (steps: readonly Step[]): Promise<PoolVerdict> => {
    const first = steps.find(({ kind }) => writingWords.includes(getStepKindWithoutStage(kind))) as MachineStep | undefined;
    return first === undefined ? { kind: 'enough' } : assessPoolsBeforeStep(first, steps.some(isSnapshotStep), cluster, runtime);
  };
  const assessed = await Promise.all(plan.machines.map(async (machine) => ({ machine, verdict: await assess(machine.steps) })));
  const skipped = assessed.flatMap(({ machine, verdict }) =>
    verdict.kind === 'enough' ? [] : [{ subject: machine.node, why: verdict.why, remedy: verdict.remedy }],
  );
  return {
    ...plan,
    machines: assessed.flatMap(({ machine, verdict }) => (verdict.kind === 'enough' ? [machine] : [])),
    skippedMachines: [...plan.skippedMachines, ...skipped],
  };
}

/** Says why the guest's snapshot does not fit. */
export async function findSnapshotSpaceShortage(
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<SkipReason | undefined> {
  const reserveBytes = runtime.config.limits.pool_free_mib * mib;
  for (const row of valueOrDefault(cluster.storages, [])) {
    const { node, storage, capacity } = row;
    if (node !== guest.node || capacity === undefined) continue;
    const needs = await readSnapshotNeeds(guest, row, cluster, runtime);
    if (needs === undefined) continue;
    const verdict = assessPoolSpace([{ node, storage, ...needs, usage: knownValue(capacity) }], reserveBytes, 0);
    if (verdict.kind === 'short') return { why: verdict.why, remedy: verdict.remedy };
  }
  return undefined;
}

/** Returns `undefined` if the space that a snapshot takes at once is none, or certainly fits. */
async function readSnapshotNeeds(
  guest: GuestFacts,
  row: StorageFacts,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<Pick<PoolFacts, 'snapshotBytes' | 'usedReservationBytes'> | undefined> {
  const volumes = guest.config.known ? guest.config.value.volumes : [];
  const snapshotBytes = getSnapshotAllocationBytes(row, volumes);
  if (snapshotBytes > 0) return { snapshotBytes };
  if (!mayReservationsExceedPool(row, volumes, config.limits.pool_free_mib * mib)) return undefined;
  const usedReservationBytes = await readUsedReservationBytes(guest, cluster, ports.shell, row.storage);
  return usedReservationBytes === 0 ? undefined : { usedReservationBytes };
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

/** @throws PauseError, UnreadableStateError */
async function assertPoolsHaveRoom(step: MachineStep, context: RunContext): Promise<void> {
  // A guest whose packages have changed must still be restarted and verified.
  const isUpgraded = upgradeWords.some((word) => context.state().steps.get(getSiblingStepId(step, word))?.status === 'done');
  if (step.guest === undefined || isUpgraded) return;
  const { guests, storages } = await readGuestAndHaState(getLocalShell(context), context.runtime.ports.clock.now());
  const cluster = { ...context.getClusterState(), guests: knownValue(unwrapQueryResultOrThrow(guests)), storages };
  const verdict = await assessPoolsBeforeStep(step, isSnapshotStep(step), cluster, context.runtime);
  if (verdict.kind === 'enough') return;
  if (verdict.kind === 'unknown') throw new UnreadableStateError(verdict.why);
  throw new PauseError('check.blocked', {
    headline: `${step.node} was not patched, because its storage is nearly full`,
    evidence: verdict.why,
    advice: (retry) => `${verdict.remedy}; then: ${retry}`,
  });
}

function isSnapshotStep({ kind }: Step): boolean {
  return getStepKindWithoutStage(kind) === 'snapshot';
}

async function assessPoolsBeforeStep(
  step: MachineStep,
  takesSnapshot: boolean,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<PoolVerdict> {
  const [{ shell }, { config }] = [runtime.ports, runtime];
  const reserveBytes = config.limits.pool_free_mib * mib;
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === step.guest?.vmid);
  if (guest === undefined || reserveBytes === 0) return { kind: 'enough' };
  const inside = getGuestCommandTarget(guest, cluster, config);
  const local: HostShell = { shell, host: { name: cluster.ownNode, own: true } };
  const pools = await readPools(
    guest,
    takesSnapshot ? (row) => readSnapshotNeeds(guest, row, cluster, runtime) : undefined,
    cluster,
    inside.through === undefined ? local : { shell, host: inside.through.node },
    local,
  );
  const verdict = assessPoolSpace(pools, reserveBytes, 0);
  const download = getStepKindWithoutStage(step.kind) === 'fetch' ? step.set : undefined;
  if (verdict.kind !== 'enough' || download === undefined || assessPoolSpace(pools, reserveBytes + ampleBytes, 0).kind === 'enough')
    return verdict;
  return assessPoolsWithDownload(pools, reserveBytes, download, { shell, host: inside });
}

async function assessPoolsWithDownload(
  pools: readonly PoolFacts[],
  reserveBytes: number,
  set: PackageSet,
  guest: HostShell,
): Promise<PoolVerdict> {
  const bytes = await tryQuery(guest, upgradeDownloadSizeQuery(set));
  if (bytes.known) return assessPoolSpace(pools, reserveBytes, bytes.value);
  return {
    kind: 'unknown',
    why: `cannot tell whether the upgrade fits into the guest's storage: ${bytes.why}`,
    remedy: 'in the guest: apt-get --print-uris dist-upgrade',
  };
}

async function readPools(
  guest: GuestFacts,
  readNeeds: ((row: StorageFacts) => ReturnType<typeof readSnapshotNeeds>) | undefined,
  { storages }: ClusterState,
  node: HostShell,
  local: HostShell,
): Promise<readonly PoolFacts[]> {
  if (!guest.config.known) return [{ node: guest.node, storage: 'of this guest', usage: guest.config }];
  const pools: PoolFacts[] = [];
  for (const storage of listGuestDiskStorages(guest)) {
    const row = valueOrDefault(storages, []).find((candidate) => candidate.node === guest.node && candidate.storage === storage);
    const needs = row && (await readNeeds?.(row));
    if (row !== undefined && !allocatesOnWrite(row) && needs === undefined) continue;
    pools.push({
      node: guest.node,
      storage,
      ...needs,
      usage: storages.known ? await readUsage(row, node, local) : storages,
    });
  }
  return pools;
}

async function readUsage(row: StorageFacts | undefined, node: HostShell, local: HostShell): Promise<PoolFacts['usage']> {
  if (row?.capacity === undefined) return unknownValue('the node does not report its size');
  if (row.plugin !== 'lvmthin') return knownValue({ freeBytes: row.capacity.freeBytes });
  const config = await tryQuery(local, clusterConfigQuery);
  if (!config.known) return config;
  const name = config.value.thinPools.find(({ storage }) => storage === row.storage)?.name;
  if (name === undefined) return unknownValue('storage.cfg does not name its thin pool');
  return mapQueryResult(await tryQuery(node, thinPoolUsageQuery(name)), (thinPool) => ({ freeBytes: thinPool.freeBytes, thinPool }));
}
