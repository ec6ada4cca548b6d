/** Finds the guests whose storage is full or unhealthy. They are not patched, and what goes wrong in them is not held against an update. */
import type { Config } from '../../../config/schema.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { findPoolFault, minPoolFreeBytes, type PoolFault } from '../../../gates/pool-fault.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listGuestDiskStorages } from '../../../model/cluster/mounts.ts';
import { indexStoragesByNode } from '../../../model/guests/disks.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../../model/query-result.ts';
import { mib } from '../../../model/text/format.ts';
import type { MachinePatchSelection } from '../machine.ts';
import { findGuest, getBroadcastCondition, listGuestStorages, readCurrentCluster, readPoolState } from './read-pools.ts';

/** An owner lowers `limits.pool_free_mib` for a pool that is always that full, such as one that a thick disk fills. That is no fault. */
function getMinFreeBytes({ limits }: Config): number {
  return Math.min(minPoolFreeBytes, limits.pool_free_mib * mib);
}

/** @throws UnreadableStateError */
export async function readPoolFaultOfStep(step: MachineStep, context: RunContext): Promise<PoolFault | undefined> {
  if (step.guest === undefined) return undefined;
  const cluster = await readCurrentCluster(context);
  const guest = findGuest(cluster, step.guest.vmid);
  // A node that is down reports all of its storages as offline, but they are not the cause.
  if (guest?.status.known !== true) return undefined;
  const pools = await Promise.all(listGuestStorages(guest, cluster, context.runtime.ports.shell).map(readPoolState));
  const fault = findPoolFault(pools, getMinFreeBytes(context.runtime.config));
  // QEMU pauses a VM whose write finds no space.
  return fault && guest.kind === 'qemu' ? { ...fault, remedy: `${fault.remedy}; if the VM is paused: qm resume ${guest.vmid}` } : fault;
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
