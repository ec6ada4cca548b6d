/** Finds the machine that `hold` and `unhold` mean by a name. A node wins over a guest of the same name, which still has its VMID. */
import type { HostShell } from '../../clients/core/command.ts';
import { readClusterMembers } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { getGuestCommandTarget } from '../../engine/context/guest-host.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { listVmidsOfName } from '../../engine/targets/resolve-targets.ts';
import { listInventoryTargets } from '../../inventory/targets.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import { runQuery } from '../../clients/core/query.ts';
import { holdFilesQuery } from '../../clients/linux/host.ts';
import { nodeHoldPath } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { ShellError } from '../../ports/shell.ts';
import { suggestGuestAccessFix } from '../../stages/os-patching/inspection/guest-access-advice.ts';

export interface HoldMachine extends HostShell {
  /** The hold files that runs look for on this machine. */
  readonly paths: readonly string[];
  readonly vmid?: number;
}

/** @throws CommandRefusedError unless the name means a node, or one running guest. */
export async function findHoldMachine(name: string, localShell: HostShell, runtime: Runtime): Promise<HoldMachine> {
  const members = await readClusterMembers(localShell);
  const nodes = members.kind === 'lone' ? [{ name: members.ownNode, address: undefined }] : members.nodes;
  const node = nodes.find((candidate) => candidate.name === name);
  if (node === undefined) return findGuest(name, runtime);
  const host = { name, own: name === members.ownNode, ...omitUndefined({ address: node.address }) };
  return { shell: runtime.ports.shell, host, paths: runtime.config.hold_paths };
}

/** @throws CommandRefusedError unless the name means one guest. */
export function findNamedGuest(name: string, cluster: ClusterState, config: Runtime['config']): GuestFacts {
  const { guests } = cluster;
  const nodes = cluster.nodes.map((node) => node.name);
  const vmids = listVmidsOfName(name, { config, nodes, guests, stages: [] });
  if (vmids.length > 1)
    throw new CommandRefusedError(`several guests are named ${name}`, '', `give one of these VMIDs: ${vmids.join(', ')}`);
  const guest = valueOrDefault(guests, []).find(({ vmid }) => vmid === vmids[0]);
  if (guest === undefined)
    throw new CommandRefusedError(
      `there is no node ${toSingleLine(name, 100)}, and ${guests.known ? 'no such guest' : 'the guests cannot be listed'}`,
      guests.known ? `nodes of this cluster: ${nodes.join(', ')}` : guests.why,
      rich`use a node's short name, or look the guest up: ${cmd`proxroll guests`}`,
      Exit.usage,
      'unknown-node',
    );
  return guest;
}

async function findGuest(name: string, runtime: Runtime): Promise<HoldMachine> {
  const { config, ports } = runtime;
  const cluster = await discoverCluster(runtime);
  const guest = findNamedGuest(name, cluster, config);
  if (valueOrDefault(guest.status, undefined)?.kind === 'stopped')
    throw new CommandRefusedError(
      `nothing was changed: ${formatGuestTitle(guest)} is not running`,
      "a guest's hold is a file inside it",
      'repeat the command once it runs; until then, runs skip it anyway',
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
