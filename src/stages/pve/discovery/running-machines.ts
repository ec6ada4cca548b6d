/** Finds out with which machine type VMs were started, where another node's QEMU may be too old for them. */
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { getNodeOrThrow, type ClusterState, type RunningMachine } from '../../../model/cluster/cluster-state.ts';
import { getNewestMachineVersion, isDowngradePending, withPendingPackages } from '../../../model/cluster/node-versions.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { runningMachinesQuery } from '../clients/running-machines.ts';
import { getPveRelease } from '../../../model/cluster/pve-release.ts';
import type { RefreshedClusterState } from './refresh.ts';

/**
 * The query costs a second and 137 MB, so a node is asked only about QEMU processes that are new. Nothing is read if the nodes had the same
 * QEMU when this process began, because a VM keeps its machine type through upgrades and live migrations.
 */
export async function addRunningMachines(
  cluster: ClusterState,
  reachable: readonly HostShell[],
  previous: ClusterState | undefined,
): Promise<ClusterState> {
  const wasUniform = previous !== undefined && previous.runningMachines === undefined && previous.nodes.every(({ host }) => host.answered);
  if (wasUniform && !cluster.nodes.some(isDowngradePending)) return cluster;
  const targets = cluster.nodes.flatMap((node) => [node, withPendingPackages(node)]);
  const newer = cluster.nodes.filter((node) => targets.some((target) => isNewer(node, target)));
  if (newer.length === 0) return cluster;
  const earlier = previous?.runningMachines ?? {};
  const entries = await Promise.all(newer.map((node) => readNode(node, cluster, reachable, earlier)));
  return { ...cluster, runningMachines: Object.fromEntries(entries.flat()) };
}

/**
 * Returns a function that adds the machine types of the VMs that have started on a node since the whole cluster state was read. A drain
 * needs them, because it only lists the guests again. The function remembers the answers until the node boots.
 */
export function createStartedVmReader(
  name: string,
  context: RunContext,
): (listed: RefreshedClusterState) => Promise<RefreshedClusterState> {
  const machines = new Map<number, RunningMachine>();
  return async (listed) => {
    const { cluster, guests, booted } = listed;
    const node = getNodeOrThrow(cluster, name);
    if (!node.online || !cluster.nodes.some((other) => isNewer(node, other))) return listed;
    if (booted.has(name)) machines.clear();
    const started = guests
      .filter((guest) => guest.kind === 'qemu' && guest.node === name && mayGuestBeRunning(guest))
      .filter((guest) => booted.has(name) || !isMachineAccountedFor(guest, node, cluster));
    if (started.length === 0) return listed;
    if (started.some(({ vmid }) => machines.get(vmid)?.machine.known !== true)) {
      const read = await tryQuery(getHostShell(context, name), runningMachinesQuery(name));
      for (const { vmid } of started) machines.set(vmid, { machine: pickMachine(read, vmid), process: undefined });
    }
    return { ...listed, cluster: { ...cluster, runningMachines: { ...cluster.runningMachines, ...Object.fromEntries(machines) } } };
  };
}

/** If the nodes began with the same QEMU, nothing was read. A VM whose QEMU has been replaced on disk was then started on that version. */
function isMachineAccountedFor({ vmid }: GuestFacts, { host }: NodeFacts, { runningMachines }: ClusterState): boolean {
  if (runningMachines !== undefined) return runningMachines[vmid] !== undefined;
  if (!host.answered) return false;
  const { vmProcesses, staleProcesses } = host.facts;
  return (
    vmProcesses?.known === true && staleProcesses?.known === true && staleProcesses.value.some(({ pid }) => pid === vmProcesses.value[vmid])
  );
}

function pickMachine(read: QueryResult<Readonly<Record<number, string>>>, vmid: number): QueryResult<string> {
  const found = read.known ? read.value[vmid] : undefined;
  return found === undefined ? unknownValue(read.known ? 'its QEMU does not answer' : read.why) : knownValue(found);
}

/** No guest moves to an older major release anyway, so only nodes of the same one are compared. */
function isNewer(node: NodeFacts, other: NodeFacts): boolean {
  if (valueOrDefault(getPveRelease(node), 0) !== valueOrDefault(getPveRelease(other), 0)) return false;
  const [version, otherVersion] = [getNewestMachineVersion(node), getNewestMachineVersion(other)];
  return version !== undefined && otherVersion !== undefined && compareVersions(version, otherVersion) > 0;
}

async function readNode(
  { name: node, host }: NodeFacts,
  cluster: ClusterState,
  reachable: readonly HostShell[],
  earlier: NonNullable<ClusterState['runningMachines']>,
): Promise<readonly (readonly [vmid: number, RunningMachine])[]> {
  const shell = reachable.find((candidate) => candidate.host.name === node);
  if (shell === undefined || !host.answered) return [];
  const { vmProcesses, bootId } = host.facts;
  const vms = valueOrDefault(cluster.guests, []).flatMap(({ vmid, kind, node: location }) => {
    const pid = vmProcesses?.known === true ? vmProcesses.value[vmid] : undefined;
    if (kind !== 'qemu' || location !== node || (vmProcesses?.known === true && pid === undefined)) return [];
    const process = pid === undefined || !bootId.known ? undefined : `${bootId.value}/${pid}`;
    const before = earlier[vmid];
    return [{ vmid, process, cached: process !== undefined && before?.process === process && before.machine.known ? before : undefined }];
  });
  const read = vms.every(({ cached }) => cached !== undefined)
    ? knownValue<Readonly<Record<number, string>>>({})
    : await tryQuery(shell, runningMachinesQuery(node));
  return vms.map(({ vmid, process, cached }) => [vmid, cached ?? { machine: pickMachine(read, vmid), process }]);
}
