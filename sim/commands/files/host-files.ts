/** The file contents of a simulated host, shared by `cat`, `stat` and `grep`. */
import { findRoute, listGatewayNeighbours } from '../../cluster/routes.ts';
import { listShares } from '../../hosts/mounts.ts';
import { getNodeMacAddress } from '../../services/unifi-controller.ts';
import { formatTaskIndex } from '../../cluster/backup-logs.ts';
import { formatGrubConfig } from '../../hosts/boot-loader.ts';
import { formatProcModules } from '../../packages/dkms.ts';
import { getArcSizeBytes, getMinArcBytes, getUsedMemoryBytes } from '../../hosts/memory.ts';
import { routerAddress } from '../../runtime/net.ts';
import { unmanagedInterfacePattern } from '../../hosts/boot-blockers.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { KiB, MiB } from '../../world/spec.ts';
import type { SimTask } from '../../cluster/tasks.ts';
import type { SimCluster } from '../../cluster/cluster.ts';
import { formatMountTable } from './mount-table.ts';

export type HostFileResult = { readonly found: true; readonly text: string } | { readonly found: false; readonly why: string };

export function readSimHostFile({ world, node }: SimProcess, path: string): HostFileResult {
  if (path.startsWith('/etc/pve/')) {
    if (!world.pmxcfs.mounted(node)) return { found: false, why: 'Transport endpoint is not connected' };
    return foundFile(world.pmxcfs.read(node, path.slice('/etc/pve/'.length)));
  }
  const target = path === '/proc/mounts' ? '/proc/self/mounts' : path;
  return foundFile(node.files.get(target) ?? generatedFiles[target]?.(node, world) ?? readTaskLog(target, node, world));
}

/** A task's log is in the folder that is named after the last hexadecimal digit of its start time. */
function readTaskLog(path: string, { name }: SimNode, { tasks }: SimCluster): string | undefined {
  if (!path.startsWith('/var/log/pve/tasks/')) return undefined;
  const getPath = ({ startedAtS, upid }: SimTask): string => `/var/log/pve/tasks/${(startedAtS % 16).toString(16).toUpperCase()}/${upid}`;
  return tasks.all
    .find((task) => task.node === name && getPath(task) === path)
    ?.log.map((line) => `${line}\n`)
    .join('');
}

function foundFile(text: string | undefined): HostFileResult {
  return text === undefined ? { found: false, why: 'No such file or directory' } : { found: true, text };
}

const generatedFiles: Readonly<Record<string, ((node: SimNode, world: SimCluster) => string | undefined) | undefined>> = {
  '/proc/sys/kernel/random/boot_id': (node) => `${node.bootId.split('+')[0] ?? ''}\n`,
  // Field 22 is the start time, in clock ticks since the kernel booted (proc_pid_stat(5)).
  '/proc/1/stat': (node, world) =>
    `1 (systemd) S ${'0 '.repeat(18)}${Math.round((node.bootedAtMs - world.beganMs) / 10) + 1e9} ${'0 '.repeat(30)}\n`,
  // This is softdog, which watchdog-mux feeds on every node.
  '/sys/class/watchdog/watchdog0/dev': ({ isPlain }) => (isPlain ? undefined : '247:0\n'),
  '/sys/class/watchdog/watchdog0/nowayout': ({ isPlain }) => (isPlain ? undefined : '0\n'),
  // These values were seen with kexec and with GRUB under EFI.
  '/proc/sys/kernel/bootloader_type': ({ cameByKexec }) => (cameByKexec ? '208\n' : '33\n'),
  '/proc/sys/kernel/panic': () => '0\n',
  '/proc/sys/kernel/kexec_load_disabled': () => '0\n',
  '/sys/kernel/kexec_loaded': ({ loadedKernel }) => (loadedKernel === undefined ? '0\n' : '1\n'),
  '/sys/kernel/security/lockdown': () => '[none] integrity confidentiality\n',
  '/proc/self/mounts': formatMountTable,
  '/etc/fstab': () => '# <file system> <mount point> <type> <options> <dump> <pass>\n/dev/sda1 / ext4 errors=remount-ro 0 1\n',
  '/var/log/pve/tasks/active': formatActiveTasksFile,
  '/var/log/pve/tasks/index': formatTaskIndex,
  '/proc/uptime': (node, world) => {
    const seconds = (world.timers.now() - (node.kernelAtMs ?? node.bootedAtMs)) / 1000;
    return `${seconds.toFixed(2)} ${(seconds * node.cpus * 0.9).toFixed(2)}\n`;
  },
  '/proc/net/arp': formatArpTable,
  '/proc/modules': formatProcModules,
  '/proc/meminfo': formatMeminfo,
  '/proc/spl/kstat/zfs/arcstats': formatArcStats,
  '/proc/cpuinfo': formatCpuinfo,
  '/etc/os-release': ({ system, pve }) => (system === 'debian' ? (pve === 8 ? bookwormOsRelease : trixieOsRelease) : osReleases[system]),
  '/boot/grub/grub.cfg': formatGrubConfig,
  '/etc/kernel/cmdline': ({ loader }) => (loader === 'systemd-boot' ? 'root=ZFS=rpool/ROOT/pve-1 boot=zfs\n' : undefined),
  '/etc/corosync/corosync.conf': (_node, world) => world.pmxcfs.corosyncConf(),
  '/etc/network/interfaces': (node) => formatInterfaces(node.links),
  '/etc/network/interfaces.d/sdn': (node, world) => formatSdnInterfaces(node, world),
  '/etc/hosts': ({ name, address }) => `127.0.0.1 localhost\n${address} ${name}.example.com ${name}\n`,
  '/etc/resolv.conf': () => `nameserver ${routerAddress}\n`,
  '/etc/hostname': (node) => `${node.name}\n`,
  '/etc/subscription': (node) => (node.subscribed ? 'pve2c-0123456789\n'.padEnd(600, 'x') : undefined),
  '/var/lib/openmediavault/dirtymodules.json': ({ serving }) =>
    serving.product === 'omv' ? `${JSON.stringify(serving.settings, undefined, 4)}\n` : undefined,
  '/run/reboot-required': (node) => (node.rebootRequired.length === 0 ? undefined : '*** System restart required ***\n'),
  '/run/reboot-required.pkgs': (node) =>
    node.rebootRequired.length === 0 ? undefined : node.rebootRequired.map((name) => `${name}\n`).join(''),
};

/** Formats `/proc/net/arp` as the kernel does (arp_format_neigh_entry in net/ipv4/arp.c). */
function formatArpTable(node: SimNode, world: SimCluster): string {
  const { corosync, guests, nodes, spec, storages } = world;
  const deviceMac = guests.all.find(({ vmid }) => vmid === spec.quorum?.qdevice?.on)?.macAddress ?? '52:54:00:00:00:fa';
  const device = corosync.qdeviceVotes === 0 ? [] : [[corosync.qdeviceAddress, deviceMac]];
  // The ARP entry of a server that is down expires.
  const servers = storages.allowedOn(node).flatMap(({ id, server, servedBy }) => {
    if (server === undefined || !storages.availableOn(id, node)) return [];
    const guest = guests.all.find(({ vmid, up, inside }) =>
      servedBy === undefined ? up && inside?.address === server : vmid === servedBy,
    );
    return guest === undefined ? [] : [[server, guest.macAddress]];
  });
  const nameServers = guests.all.flatMap((guest) =>
    guest.up && guest.wasQueried && guest.inside !== undefined ? [[guest.inside.address, guest.macAddress]] : [],
  );
  const shareServers = listShares(node, spec).flatMap(({ server }) =>
    guests.all.flatMap((guest) => (guest.up && guest.addresses.includes(server) ? [[server, guest.macAddress]] : [])),
  );
  const otherHosts = (spec.otherHosts ?? []).map((address, index) => [address, `52:54:00:00:01:${index.toString(16).padStart(2, '0')}`]);
  const peers = nodes
    .filter((peer) => peer !== node && !node.isPlain)
    .flatMap((peer) =>
      [peer.address, peer.spec.secondAddress].flatMap((ip, link) => (ip === undefined ? [] : [[ip, getNodeMacAddress(peer, link)]])),
    );
  const neighbour = [
    ...[...device, ...servers, ...nameServers, ...shareServers, ...otherHosts, ...peers].filter(
      ([ip = '']) => findRoute(world, node.name, ip) === undefined,
    ),
    ...listGatewayNeighbours(spec, node, storages.isUp),
  ];
  return ['IP address       HW type     Flags       HW address            Mask     Device\n']
    .concat(
      neighbour.map(([ip = '', mac = '']) => `${ip.padEnd(16)} 0x${'1'.padEnd(10)}0x${'2'.padEnd(10)}${mac}     ${'*'.padEnd(8)} vmbr0\n`),
    )
    .join('');
}

/** Proxmox VE creates these interfaces for the VLANs of guests. */
const vlanInterfacePattern = /v\d+$/;

function formatInterfaces(links: readonly string[]): string {
  const own = links.filter((name) => !unmanagedInterfacePattern.test(name) && !vlanInterfacePattern.test(name));
  const ports = own.filter((name) => !name.startsWith('vmbr')).join(' ');
  const stanza = (name: string): string =>
    name.startsWith('vmbr')
      ? `auto ${name}\niface ${name} inet static\n\tbridge-ports ${ports}\n\tbridge-stp off\n`
      : `iface ${name} inet manual\n`;
  return ['auto lo\niface lo inet loopback\n', ...own.map(stanza), 'source /etc/network/interfaces.d/*\n'].join('\n');
}

function formatSdnInterfaces(node: SimNode, { spec }: SimCluster): string | undefined {
  const networks = Object.entries(spec.networks ?? {}).filter(([, nodes]) => nodes.includes(node.name));
  if (networks.length === 0) return undefined;
  return networks.map(([name]) => `auto ${name}\niface ${name}\n\tbridge_stp off\n`).join('\n');
}

function formatMeminfo(node: SimNode, world: SimCluster): string {
  const line = (key: string, bytes: number): string => `${`${key}:`.padEnd(16)}${`${Math.round(bytes / KiB)}`.padStart(8)} kB\n`;
  const free = node.memoryBytes - getUsedMemoryBytes(world, node) - getArcSizeBytes(world, node);
  return (
    line('MemTotal', node.memoryBytes) +
    line('MemFree', free * 0.8) +
    line('MemAvailable', free) +
    line('Buffers', 64 * MiB) +
    line('SwapTotal', 0)
  );
}

/** Formats arcstats as OpenZFS 2.2 does: a header, the column names and one value per line. The file exists only if ZFS is loaded. */
function formatArcStats(node: SimNode, world: SimCluster): string | undefined {
  const { arcBytes } = node.spec;
  if (arcBytes === undefined) return undefined;
  const size = getArcSizeBytes(world, node);
  const stats = {
    hits: 8_500_000,
    iohits: 37_116,
    misses: 1_462_884,
    c: Math.max(arcBytes, size),
    c_min: getMinArcBytes(node),
    c_max: arcBytes,
    size,
  };
  const row = ([name, value]: readonly [string, number]): string => `${name.padEnd(31)} 4    ${value}\n`;
  return `13 1 0x01 ${Object.keys(stats).length} ${Object.keys(stats).length * 272} 4155734327 9293912832147\n${'name'.padEnd(31)} type data\n${Object.entries(stats).map(row).join('')}`;
}

const cpuinfoCache = new WeakMap<SimNode, string>();

function formatCpuinfo(node: SimNode): string {
  let text = cpuinfoCache.get(node);
  if (text === undefined) {
    const vendor = /AMD/.test(node.cpuModel) ? 'AuthenticAMD' : 'GenuineIntel';
    const one = (index: number): string =>
      `processor\t: ${index}\nvendor_id\t: ${vendor}\ncpu family\t: 6\nmodel\t\t: 106\nmodel name\t: ${node.cpuModel}\ncpu cores\t: ${node.cpus}\nflags\t\t: fpu vme de pse tsc msr pae\n\n`;
    text = Array.from({ length: node.cpus }, (_, index) => one(index)).join('');
    cpuinfoCache.set(node, text);
  }
  return text;
}

const osReleases = {
  fedora: `NAME="Fedora Linux"
VERSION="43 (Server Edition)"
ID=fedora
VERSION_ID=43
PRETTY_NAME="Fedora Linux 43 (Server Edition)"
`,
  alpine: `NAME="Alpine Linux"
ID=alpine
VERSION_ID=3.23.2
PRETTY_NAME="Alpine Linux v3.23"
`,
  arch: `NAME="Arch Linux"
PRETTY_NAME="Arch Linux"
ID=arch
BUILD_ID=rolling
`,
  haos: `NAME="Home Assistant OS"
ID=haos
VERSION_ID=16.3
PRETTY_NAME="Home Assistant OS 16.3"
`,
  suse: `NAME="openSUSE Leap"
VERSION="15.6"
ID="opensuse-leap"
ID_LIKE="suse opensuse"
VERSION_ID="15.6"
PRETTY_NAME="openSUSE Leap 15.6"
`,
};

const trixieOsRelease = `PRETTY_NAME="Debian GNU/Linux 13 (trixie)"
NAME="Debian GNU/Linux"
VERSION_ID="13"
VERSION="13 (trixie)"
VERSION_CODENAME=trixie
ID=debian
HOME_URL="https://www.debian.org/"
`;

const bookwormOsRelease = `PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"
NAME="Debian GNU/Linux"
VERSION_ID="12"
VERSION="12 (bookworm)"
VERSION_CODENAME=bookworm
ID=debian
HOME_URL="https://www.debian.org/"
`;

/** Returns `/var/log/pve/tasks/active`. Its last line is the `startall` task of the current boot. */
export function formatActiveTasksFile(node: SimNode, world: SimCluster): string | undefined {
  if (node.isPlain) return undefined;
  const lines = world.tasks.listBroadcast([node.name]).map(({ upid, endedAtS, status }) => {
    return endedAtS === undefined ? `${upid} 0\n` : `${upid} 1 ${endedAtS.toString(16).toUpperCase().padStart(8, '0')} ${status ?? ''}\n`;
  });
  const bootedAt = Math.floor(node.bootedAtMs / 1000)
    .toString(16)
    .toUpperCase()
    .padStart(8, '0');
  return `${lines.join('')}UPID:${node.name}:000003E8:00000BB8:${bootedAt}:startall::root@pam: 1 ${bootedAt} OK\n`;
}
