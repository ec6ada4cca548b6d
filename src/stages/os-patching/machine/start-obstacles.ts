/** Says why a stopped container must not be started. It is often an old copy of another guest, or a machine that has been replaced. */
import type { HostShell } from '../../../clients/core/command.ts';
import { guestConfigsQuery, type GuestConfigFile } from '../../../clients/proxmox/guests/guest-config.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { resolveGuestPatchSettings } from '../../../config/guest-patching.ts';
import type { Config } from '../../../config/schema.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { isPortAnswering } from '../../../clients/linux/service-check.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, formatUnlockCommand, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { answeringArpTableQuery, ipv6NeighboursQuery } from '../../pve/clients/neighbours.ts';
import { createWaitContext, waitForDuration } from '../../../engine/waiting/wait.ts';

export function startsIfStopped(guest: GuestFacts, config: Pick<Config, 'guests'>): boolean {
  return guest.kind === 'lxc' && !guest.template && resolveGuestPatchSettings(config, guest).start_if_stopped === true;
}

/** @param moment - A plan sends nothing to the container's addresses. */
export async function readStartObstacle(
  guest: GuestFacts,
  cluster: ClusterState,
  ports: Runtime['ports'],
  moment: 'plan' | 'start',
): Promise<SkipReason | undefined> {
  // For such a guest, `pct start` would change the requested HA state to `started`.
  if (guest.ha !== undefined)
    return {
      blocker: 'state',
      why: 'it is stopped, and only HA may start it',
      remedy: 'start the guest, or set start_if_stopped: false for it',
    };
  const local = { shell: ports.shell, host: { name: cluster.ownNode, own: true } };
  const configs = valueOrDefault(await tryQuery(local, guestConfigsQuery), new Map<number, GuestConfigFile>());
  const own = configs.get(guest.vmid);
  if (own?.config.known !== true || !cluster.guests.known)
    return { blocker: 'unreadable', why: 'it is stopped, and its configuration cannot be read', remedy: cmd`proxroll check` };
  const { lock } = own.marks;
  // Proxmox VE itself starts a container despite the lock of `pct mount`.
  if (lock !== undefined)
    return {
      blocker: 'state',
      why: `it is stopped and locked (${lock})`,
      remedy: rich`once nothing works on it, on ${guest.node}: ${formatUnlockCommand({ ...guest, lock })}`,
    };
  for (const other of cluster.guests.value.filter((one) => one.vmid !== guest.vmid && mayGuestBeRunning(one))) {
    const shared = findSharedResource(own, configs.get(other.vmid));
    if (shared !== undefined) return explainConflict(`${formatGuestTitle(other)} uses its ${shared}`);
  }
  if (moment === 'start')
    for (const address of own.staticAddresses)
      if (await isAddressTaken(address, own.macs, local, ports))
        return explainConflict(`another machine answers at its address ${address}`);
  return undefined;
}

function explainConflict(conflict: string): SkipReason {
  return {
    blocker: 'state',
    why: `it is stopped, and must not be started while ${conflict}`,
    remedy: 'give it one of its own, or set start_if_stopped: false for it',
  };
}

function findSharedResource(own: GuestConfigFile, other: GuestConfigFile | undefined): string | undefined {
  const listResources = ({ macs, staticAddresses, config }: GuestConfigFile): readonly string[] => [
    ...macs.map((mac) => `MAC address ${mac}`),
    ...staticAddresses.map((address) => `address ${address}`),
    // A file system on a block device is damaged if two guests mount it.
    ...(config.known ? config.value.volumes : []).flatMap(({ key, use, volume }) =>
      use === 'disk' && !key.startsWith('unused') && !volume.includes('subvol-') ? `volume ${volume}` : [],
    ),
  ];
  const taken = other === undefined ? [] : listResources(other);
  return listResources(own).find((resource) => taken.includes(resource));
}

/** Linux confirms or gives up an old entry of its neighbour table within eight seconds of its next use (`man 7 arp`). */
const neighbourProbeMs = 10_000;

/** A machine in the node's own network must answer its search for the address, even if a firewall drops the connection. */
async function isAddressTaken(address: string, ownMacs: readonly string[], local: HostShell, ports: Runtime['ports']): Promise<boolean> {
  if (await isPortAnswering({ host: address, port: 22 }, ports)) return true;
  const hasOtherMac = async (): Promise<boolean> => {
    const table = await tryQuery(local, address.includes(':') ? ipv6NeighboursQuery : answeringArpTableQuery);
    const mac = valueOrDefault(table, undefined)?.get(address);
    return mac !== undefined && !ownMacs.includes(mac);
  };
  if (!(await hasOtherMac())) return false;
  await waitForDuration(neighbourProbeMs, createWaitContext(ports.clock));
  return hasOtherMac();
}
