/** Finds the guests whose storage is full or unhealthy. They are not patched, and what goes wrong in them is not held against an update. */
import { tryQuery } from '../../../clients/core/query.ts';
import { overflowedThinPoolsQuery, thinPoolOfDeviceQuery } from '../../../clients/linux/thin-pool.ts';
import type { Config } from '../../../config/schema.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { isUpgradeStep, listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { describeEarlierOverflow, findPoolFault, minPoolFreeBytes, type PoolFault } from '../../../gates/storage/pool-fault.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listGuestDiskStorages } from '../../../model/storage/mounts.ts';
import { indexStoragesByNode } from '../../../model/migration/local-disks.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../../model/query-result.ts';
import { mib } from '../../../model/text/format.ts';
import { measureAge } from '../../../model/time/age.ts';
import type { MachinePatchSelection } from '../machine/machine.ts';
import {
  findGuest,
  getBroadcastCondition,
  listGuestStorages,
  readCurrentCluster,
  readPoolName,
  readPoolState,
  type GuestStorage,
} from './read-pools.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** An owner lowers `limits.pool_free_mib` for a pool that is always that full, such as one that a thick disk fills. That is no fault. */
function getMinFreeBytes({ limits }: Config): number {
  return Math.min(minPoolFreeBytes, limits.pool_free_mib * mib);
}

/**
 * Reads what may explain a guest's failure: a present fault, or a thin pool that has refused writes since the upgrade began.
 *
 * @throws UnreadableStateError
 */
export function readPoolFaultOfStep(step: MachineStep, context: RunContext): Promise<PoolFault | undefined> {
  const state = context.state();
  const first = listTurnSteps(step.machine, state).find(isUpgradeStep);
  const upgrade = first && state.steps.get(first.id);
  const hasBegun = upgrade !== undefined && upgrade.status !== 'waiting';
  return readGuestPoolFault(step, context, hasBegun ? (upgrade.firstAtMs ?? upgrade.startedAtMs) : undefined);
}

/** Only LVM-thin logs that it was full. A log that cannot be read excuses nothing. */
async function readEarlierOverflow(storages: readonly GuestStorage[], lastMs: number): Promise<PoolFault | undefined> {
  for (const storage of storages.filter(({ row }) => row?.plugin === 'lvmthin')) {
    const devices = await tryQuery(storage.hostShell, overflowedThinPoolsQuery(Math.max(0, lastMs) / 1000));
    for (const device of valueOrDefault(devices, [])) {
      const [logged, own] = [await tryQuery(storage.hostShell, thinPoolOfDeviceQuery(device)), await readPoolName(storage, 'thinPools')];
      if (logged.known && own.known && logged.value === own.value) return describeEarlierOverflow(storage);
    }
  }
  return undefined;
}

/**
 * @param sinceMs - An overflow after this time counts even if it has ended.
 * @throws UnreadableStateError
 */
export async function readGuestPoolFault(step: MachineStep, context: RunContext, sinceMs?: number): Promise<PoolFault | undefined> {
  if (step.guest === undefined) return undefined;
  const cluster = await readCurrentCluster(context);
  const guest = findGuest(cluster, step.guest.vmid);
  // A node that is down reports all of its storages as offline, but they are not the cause.
  if (guest?.status.known !== true) return undefined;
  const { ports, config } = context.runtime;
  const storages = listGuestStorages(guest, cluster, ports.shell);
  const fault =
    findPoolFault(await Promise.all(storages.map(readPoolState)), getMinFreeBytes(config)) ??
    (sinceMs === undefined ? undefined : await readEarlierOverflow(storages, measureAge(readTimeline(context), sinceMs).ms));
  // QEMU pauses a VM whose write finds no space.
  return fault && guest.kind === 'qemu'
    ? { ...fault, remedy: rich`${fault.remedy}; if the VM is paused: ${cmd`qm resume ${guest.vmid}`}` }
    : fault;
}

/** Judges by what the guest's node has last reported. */
export function findFullPool(guest: GuestFacts | undefined, config: Config, cluster: ClusterState): PoolFault | undefined {
  if (guest === undefined) return undefined;
  const rows = indexStoragesByNode(valueOrDefault(cluster.storages, []));
  const pools = listGuestDiskStorages(guest).flatMap((storage) => {
    const row = rows.get(`${guest.node}/${storage}`);
    return row?.available === true ? { node: guest.node, storage, condition: knownValue(getBroadcastCondition(row)) } : [];
  });
  return findPoolFault(pools, getMinFreeBytes(config));
}

/** Such a guest is skipped before its package lists are refreshed, because even that write can turn its file system read-only. */
export function skipGuestsOnFullPools(selection: MachinePatchSelection, config: Config, cluster: ClusterState): MachinePatchSelection {
  const judged = selection.machines.map((machine) => ({ machine, fault: findFullPool(machine.guest, config, cluster) }));
  return {
    machines: judged.flatMap(({ machine, fault }) => (fault === undefined ? machine : [])),
    skippedMachines: [
      ...selection.skippedMachines,
      ...judged.flatMap(({ machine, fault }) => (fault === undefined ? [] : { subject: machine.title, ...fault })),
    ],
  };
}
