/** Finds out with which machine type VMs were started, where another node's QEMU may be too old for them. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { vmProcessesQuery } from '../../../../clients/linux/processes.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { getNodeOrThrow, type ClusterState, type RunningMachine } from '../../../../model/cluster/cluster-state.ts';
import { hasNewerMachineTypes, isDowngradePending, withPendingPackages } from '../../../../model/cluster/node-versions.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { runningMachinesQuery } from '../../clients/running-machines.ts';
import { getPveRelease } from '../../../../model/cluster/pve-release.ts';
import { refreshClusterState, type RefreshedClusterState } from '../refresh.ts';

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
 * Returns a function that adds the machine types of the VMs that have started since the whole cluster state was read. Steps that move guests
 * need them, because they only list the guests again. Nothing is read unless a VM may go to a node with an older QEMU.
 *
 * @param mayMoveTo - Returns whether the step may send the VM to that node.
 */
export function createStartedVmReader(
  mayMoveTo: (guest: GuestFacts, target: string) => boolean,
  context: RunContext,
): (listed: RefreshedClusterState) => Promise<RefreshedClusterState> {
  const machines = new Map<number, RunningMachine>();
  const readStartedVms = async (node: NodeFacts, { cluster, guests, booted }: RefreshedClusterState): Promise<void> => {
    const { name } = node;
    const older = cluster.nodes.filter((other) => isNewer(node, other));
    const vms = guests
      .filter((guest) => guest.kind === 'qemu' && guest.node === name)
      .filter((guest) => older.some((target) => mayMoveTo(guest, target.name)));
    if (!node.online || vms.length === 0) return;
    const shell = getHostShell(context, name);
    const pids = await tryQuery(shell, vmProcessesQuery);
    // The list of guests lags behind a start by some seconds.
    const running = vms.filter((guest) => mayGuestBeRunning(guest) || (pids.known && pids.value[guest.vmid] !== undefined));
    const started = running.flatMap(({ vmid }) => {
      // A process id says nothing after a boot.
      if (!pids.known || booted.has(name)) return [{ vmid, process: undefined }];
      const pid = pids.value[vmid];
      if (pid === undefined) return [];
      const process = identifyProcess(node, pid);
      const known = machines.get(vmid) ?? cluster.runningMachines?.[vmid];
      return known !== undefined && isMachineOfProcess(known, process) ? [] : [{ vmid, process }];
    });
    if (started.length === 0) return;
    const read = await tryQuery(shell, runningMachinesQuery(name));
    for (const { vmid, process } of started) machines.set(vmid, { machine: pickMachine(read, vmid), process });
  };
  return async (listed) => {
    const { cluster } = listed;
    await Promise.all(cluster.nodes.map((node) => readStartedVms(node, listed)));
    if (machines.size === 0) return listed;
    return { ...listed, cluster: { ...cluster, runningMachines: { ...cluster.runningMachines, ...Object.fromEntries(machines) } } };
  };
}

/** Returns the cluster state with the current machine types of the node's VMs. It is the cached state unless another node has an older QEMU. */
export async function readMachinesOfNode(name: string, context: RunContext): Promise<ClusterState> {
  const cached = context.getClusterState();
  if (!cached.nodes.some((other) => isNewer(getNodeOrThrow(cached, name), other))) return cached;
  const addStartedVms = createStartedVmReader(({ node }) => node === name, context);
  return (await addStartedVms(await refreshClusterState(context))).cluster;
}

function identifyProcess({ host }: NodeFacts, pid: number | undefined): string | undefined {
  return pid === undefined || !host.answered || !host.facts.bootId.known ? undefined : `${host.facts.bootId.value}/${pid}`;
}

function isMachineOfProcess({ machine, process }: RunningMachine, current: string | undefined): boolean {
  return current !== undefined && process === current && machine.known;
}

function pickMachine(read: QueryResult<Readonly<Record<number, string>>>, vmid: number): QueryResult<string> {
  const found = read.known ? read.value[vmid] : undefined;
  return found === undefined ? unknownValue(read.known ? 'its QEMU does not answer' : read.why) : knownValue(found);
}

/** No guest moves to an older major release anyway, so only nodes of the same one are compared. */
function isNewer(node: NodeFacts, other: NodeFacts): boolean {
  if (valueOrDefault(getPveRelease(node), 0) !== valueOrDefault(getPveRelease(other), 0)) return false;
  return hasNewerMachineTypes(node, other);
}

async function readNode(
  facts: NodeFacts,
  cluster: ClusterState,
  reachable: readonly HostShell[],
  earlier: NonNullable<ClusterState['runningMachines']>,
): Promise<readonly (readonly [vmid: number, RunningMachine])[]> {
  const { name: node, host } = facts;
  const shell = reachable.find((candidate) => candidate.host.name === node);
  if (shell === undefined || !host.answered) return [];
  const { vmProcesses } = host.facts;
  const vms = valueOrDefault(cluster.guests, []).flatMap(({ vmid, kind, node: location }) => {
    const pid = vmProcesses?.known === true ? vmProcesses.value[vmid] : undefined;
    if (kind !== 'qemu' || location !== node || (vmProcesses?.known === true && pid === undefined)) return [];
    const process = identifyProcess(facts, pid);
    const before = earlier[vmid];
    return [{ vmid, process, cached: before !== undefined && isMachineOfProcess(before, process) ? before : undefined }];
  });
  const read = vms.every(({ cached }) => cached !== undefined)
    ? knownValue<Readonly<Record<number, string>>>({})
    : await tryQuery(shell, runningMachinesQuery(node));
  return vms.map(({ vmid, process, cached }) => [vmid, cached ?? { machine: pickMachine(read, vmid), process }]);
}
