/** Finds out with which machine type VMs were started, where another node's QEMU may be too old for them. */
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { ClusterState, RunningMachine } from '../../../model/cluster/cluster-state.ts';
import { getNewestMachineVersion, isDowngradePending, withPendingPackages } from '../../../model/cluster/node-versions.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../../model/query-result.ts';
import { runningMachinesQuery } from '../clients/running-machines.ts';
import { getPveRelease } from '../../../model/cluster/pve-release.ts';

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
  return vms.map(({ vmid, process, cached }) => {
    const found = read.known ? read.value[vmid] : undefined;
    const machine = found === undefined ? unknownValue(read.known ? 'its QEMU does not answer' : read.why) : knownValue(found);
    return [vmid, cached ?? { machine, process }];
  });
}
