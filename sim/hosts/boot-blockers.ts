/** What a boot reads from files of the node that may have been changed long before: its network, the disks that it waits for, its own name. */
import { findModuleLostByReboot } from '../packages/dkms.ts';
import type { SimNode } from './node.ts';

/** The one disk with a UUID that every simulated host has. */
export const simulatedDiskUuid = '5b1f0a52-3d0e-4d5e-9a55-0b6f3a0f7c11';

/** Without the disk of one of these a boot goes on. */
const optionalMountPattern = /(^|,)(noauto|nofail|_netdev|x-systemd\.automount)(,|$)/;

/** The first file system that the next boot waits for in vain; then it ends in emergency mode, and nobody gets in. */
export function findMountWithoutDisk({ files }: SimNode): string | undefined {
  const rows = parseSimFstab(files.get('/etc/fstab') ?? '');
  return rows.find(
    ({ source, options }) => source.startsWith('UUID=') && source !== `UUID=${simulatedDiskUuid}` && !optionalMountPattern.test(options),
  )?.target;
}

export function parseSimFstab(text: string): readonly { readonly source: string; readonly target: string; readonly options: string }[] {
  return text.split('\n').flatMap((line) => {
    const [source = '', target, , options = ''] = line.replace(/#.*/, '').trim().split(/\s+/);
    return target === undefined ? [] : [{ source, target, options }];
  });
}

/** Why a node would not come back if it were rebooted now. */
export function findBootBlocker(node: SimNode, isSoft: boolean): string | undefined {
  const [device] = [...Object.keys(node.spec.blockDevices ?? {}), ...node.osds.map((id) => `osd.${id}`)];
  if (isSoft && device !== undefined) return `a soft reboot does not activate ${device} again`;
  const module = isSoft ? undefined : findModuleLostByReboot(node);
  if (module !== undefined) return `its next kernel had no module ${module}`;
  const place = findMountWithoutDisk(node);
  if (place !== undefined) return `the disk of ${place} was gone`;
  return isHostnameUnresolvable(node) ? 'its name led to its loopback' : undefined;
}

/** Whether its own name leads to no address but that of its loopback: then pmxcfs does not start. */
export function isHostnameUnresolvable({ files, name }: SimNode): boolean {
  const hosts = files.get('/etc/hosts');
  return hosts !== undefined && lookUpHostsFile(hosts, name).every((address) => /^(127\.|::1$)/.test(address));
}

export function lookUpHostsFile(hosts: string, name: string): readonly string[] {
  return hosts.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
    return names.includes(name) ? [address] : [];
  });
}

/** Interfaces that a VPN or a container engine makes: the node's own configuration does not name them. */
export const unmanagedInterfacePattern = /^(tailscale|wg|zt|tun|docker|cni|cali)/;

/** What was set in the web interface and never applied, or comes with pinned names (pvenetcommit.service). */
export function applyPendingNetworkConfig(node: SimNode): void {
  const { files } = node;
  const coming = files.get('/etc/network/interfaces.new');
  if (coming === undefined) return;
  files.set('/etc/network/interfaces', coming);
  files.delete('/etc/network/interfaces.new');
  const configured = [...coming.matchAll(/^iface (\S+)/gm)].flatMap(([, name = '']) => (name === 'lo' ? [] : [name]));
  node.links = [...configured, ...node.links.filter((name) => unmanagedInterfacePattern.test(name))];
}
