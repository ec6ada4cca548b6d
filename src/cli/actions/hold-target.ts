/** Finds the machine that `hold` and `unhold` mean by a name. */
import type { HostShell } from '../../clients/core/command.ts';
import { readClusterMembers } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { getGuestCommandTarget } from '../../engine/context/guest-host.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { listDiscoveredMachines, listMeanings, nameNode, type NamedMachine } from '../../engine/targets/machine-names.ts';
import { listInventoryTargets } from '../../inventory/targets.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { requireMachine } from '../options/machine-argument.ts';
import { runQuery } from '../../clients/core/query.ts';
import { holdFilesQuery } from '../../clients/linux/host.ts';
import { nodeHoldPath } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { ShellError } from '../../ports/shell.ts';
import { suggestGuestAccessFix } from '../../stages/os-patching/inspection/guest-access-advice.ts';
import { startsIfStopped } from '../../stages/os-patching/machine/start-obstacles.ts';

export interface HoldMachine extends HostShell {
  /** The hold files that runs look for on this machine. */
  readonly paths: readonly string[];
  readonly vmid?: number;
}

/** @throws CommandRefusedError unless the name means a node, or one running guest. */
export async function findHoldMachine(name: string, localShell: HostShell, runtime: Runtime): Promise<HoldMachine> {
  const members = await readClusterMembers(localShell);
  const nodes = members.kind === 'lone' ? [{ name: members.ownNode, address: undefined }] : members.nodes;
  const toHoldMachine = ({ name: node }: NamedMachine): HoldMachine => {
    const address = nodes.find((one) => one.name === node)?.address;
    const host = { name: node, own: node === members.ownNode, ...omitUndefined({ address }) };
    return { shell: runtime.ports.shell, host, paths: runtime.config.hold_paths };
  };
  // A node can be held while the rest of the cluster cannot be read.
  if (nodes.some((one) => one.name === name)) return toHoldMachine(nameNode(name));
  const cluster = await discoverCluster(runtime);
  const list = listDiscoveredMachines(runtime.config, cluster);
  const holdable = { ...list, machines: list.machines.filter(({ kind }) => kind !== 'machine') };
  const named = requireMachine(name, listMeanings(name, holdable.machines).length > 0 ? holdable : list, 'unknown-node');
  if (named.kind === 'node') return toHoldMachine(named);
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === named.vmid);
  if (guest === undefined)
    throw new CommandRefusedError(
      `nothing was changed: ${named.title} is outside the cluster`,
      '',
      `its hold is the file ${nodeHoldPath}: create or delete that on the machine itself`,
    );
  return enterGuest(guest, cluster, runtime);
}

async function enterGuest(guest: GuestFacts, cluster: ClusterState, { config, ports }: Runtime): Promise<HoldMachine> {
  if (valueOrDefault(guest.status, undefined)?.kind === 'stopped')
    throw new CommandRefusedError(
      `nothing was changed: ${formatGuestTitle(guest)} is not running`,
      "a guest's hold is a file inside it",
      startsIfStopped(guest, config)
        ? 'runs start it for its updates; to prevent that, set start_if_stopped: false in its entry under guests.patch'
        : 'repeat the command once it runs; until then, runs skip it anyway',
    );
  const hostShell = { shell: ports.shell, host: getGuestCommandTarget(guest, cluster, config) };
  await assertGuestAnswers(guest, hostShell);
  const target = listInventoryTargets(cluster, config).find(({ row }) => row.vmid === guest.vmid);
  const ownPaths = target?.kind === 'machine' ? target.machine.settings.hold_paths : undefined;
  return { ...hostShell, vmid: guest.vmid, paths: ownPaths ?? config.hold_paths };
}

async function assertGuestAnswers(guest: GuestFacts, hostShell: HostShell): Promise<void> {
  try {
    await runQuery(hostShell, holdFilesQuery([nodeHoldPath]));
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    const advice = suggestGuestAccessFix(guest, error) ?? 'repeat the command once it answers';
    throw new CommandRefusedError(`nothing was changed: ${formatGuestTitle(guest)} cannot be reached`, error.detail, advice);
  }
}
