/** Files that take effect only at the next boot, possibly long after they were changed: the network configuration, fstab and /etc/hosts. */
import { findModuleLostByReboot } from '../packages/dkms.ts';
import type { SimNode } from './node.ts';

/** The UUID of the single disk that every simulated host has. */
export const simulatedDiskUuid = '5b1f0a52-3d0e-4d5e-9a55-0b6f3a0f7c11';

/** The boot continues without the disk of a mount that has one of these options. */
const optionalMountPattern = /(^|,)(noauto|nofail|_netdev|x-systemd\.automount)(,|$)/;

/** Returns the first required mount whose disk is missing. The next boot would then stop in emergency mode, without SSH. */
export function findMountWithoutDisk({ files }: SimNode): string | undefined {
  const rows = parseSimFstab(files.get('/etc/fstab') ?? '');
  return rows.find(({ source, target, options }) => {
    if (optionalMountPattern.test(options)) return false;
    if (source.startsWith('UUID=')) return source !== `UUID=${simulatedDiskUuid}`;
    const device = source.replace(/^(LABEL|PARTLABEL|PARTUUID)=/, (_, tag: string) => `/dev/disk/by-${tag.toLowerCase()}/`);
    return target !== '/' && target.startsWith('/') && device.startsWith('/dev/') && !files.has(device);
  })?.target;
}

export function parseSimFstab(
  text: string,
): readonly { readonly source: string; readonly target: string; readonly type: string; readonly options: string }[] {
  return text.split('\n').flatMap((line) => {
    const [source = '', target, type = '', options = ''] = line.replace(/#.*/, '').trim().split(/\s+/);
    return target === undefined ? [] : [{ source, target, type, options }];
  });
}

/** Returns why the node would not come back if it were rebooted now. */
export function findBootBlocker(node: SimNode, isSoft: boolean): string | undefined {
  const [device] = [...Object.keys(node.spec.blockDevices ?? {}), ...node.osds.map((id) => `osd.${id}`)];
  if (isSoft && device !== undefined) return `a soft reboot does not activate ${device} again`;
  const module = isSoft ? undefined : findModuleLostByReboot(node);
  if (module !== undefined) return `its next kernel had no module ${module}`;
  const mountPoint = findMountWithoutDisk(node);
  if (mountPoint !== undefined) return `the disk of ${mountPoint} was gone`;
  return isHostnameUnresolvable(node) ? 'its host name resolved only to a loopback address' : undefined;
}

/** Returns whether the host name resolves only to loopback addresses, which prevents pmxcfs from starting. */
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

/** VPNs and container engines create these interfaces, so the node's network configuration does not list them. */
export const unmanagedInterfacePattern = /^(tailscale|wg|zt|tun|docker|cni|cali)/;

/** Applies network changes that were staged in the web interface or by interface name pinning, as pvenetcommit.service does. */
export function applyPendingNetworkConfig(node: SimNode): void {
  const { files } = node;
  const staged = files.get('/etc/network/interfaces.new');
  if (staged === undefined) return;
  files.set('/etc/network/interfaces', staged);
  files.delete('/etc/network/interfaces.new');
  const configured = [...staged.matchAll(/^iface (\S+)/gm)].flatMap(([, name = '']) => (name === 'lo' ? [] : [name]));
  node.links = [...configured, ...node.links.filter((name) => unmanagedInterfacePattern.test(name))];
}
