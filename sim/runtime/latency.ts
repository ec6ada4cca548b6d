/** The fixed cost of each command, mostly the start of its interpreter. The values were measured on Proxmox VE 9.2. */
import type { Argv } from '../../src/ports/shell.ts';
import type { World } from '../world/world.ts';
import { restartingUnitsScript } from '../../src/stages/pve/clients/restarting-units.ts';
import { findWrappedCommand } from './sandbox.ts';

/** Returns the nominal duration of a command, excluding anything that it waits for. */
export function getCommandLatencyMs(world: World, argv: Argv): number {
  const { latencies } = world;
  switch (argv[0]) {
    case 'systemd-run':
      return getCommandLatencyMs(world, findWrappedCommand(argv) ?? ['true']);
    case 'pvesh':
      return latencies.pveshMs;
    case 'qm':
    case 'pct':
      return isHandledByHa(world, argv) ? latencies.haRequestMs : latencies.qmMs;
    case 'ha-manager':
    case 'pvesm':
    case 'pveversion':
    case 'ceph':
      return latencies.qmMs;
    case 'proxmox-boot-tool':
      return /^(refresh|pin|unpin)$/.test(argv[1] === 'kernel' ? (argv[2] ?? '') : (argv[1] ?? '')) ? 5_000 : latencies.localMs;
    // The script that reads a guest's state is slow only if the guest is not running.
    case 'perl':
      return world.guests.find(Number(argv[5]))?.up === true ? latencies.localMs : latencies.qmMs;
    case 'sh':
      // Reading the restart counts takes about a tenth of a second, which is ignored like those below.
      if (argv[2] === restartingUnitsScript) return 0;
      // This takes a fraction of a second in a round trip that is made anyway, and is ignored.
      if (argv[3] === 'service-files' || argv[3] === 'boot-partitions' || argv[3] === 'unlocked') return 0;
      if (argv[3] === 'encrypted-volumes' || argv[3] === 'archive-hook' || argv[3] === 'ephemeral') return 0;
      return argv[3] === 'apt-pins' && argv.includes('-s') ? latencies.aptSimulateMs : latencies.localMs;
    case 'pvecm':
      return 300;
    case 'apt-get':
      // This takes a tenth of a second (apt 2.6) in a discovery that takes at least one second, so the model ignores it.
      if (argv.includes('--no-release-info')) return 0;
      return argv.includes('-s') ? latencies.aptSimulateMs : 100;
    case 'dpkg-query':
      // Searching the file lists of packages also takes about a tenth of a second and is ignored.
      return argv[1] === '--search' ? 0 : latencies.localMs;
    // These commands only read kernel memory or a small file.
    case 'awk':
    case 'dmesg':
    case 'findmnt':
    case 'getent':
    case 'od':
    case 'grub-editenv':
      return 0;
    case 'journalctl':
      return argv[1] === '--priority=warning..warning' ? 0 : latencies.localMs;
    case 'timeout':
      return argv[2] === 'getent' ? 0 : latencies.localMs;
    case 'ip':
      return argv[2] === 'route' ? 0 : latencies.localMs;
    case 'ls':
      return argv[2]?.startsWith('/dev/') === true ? 0 : latencies.localMs;
    case 'cat':
      return argv[1] === '/boot/grub/grub.cfg' || argv[1] === '/proc/mounts' || argv[1] === '/proc/mdstat' ? 0 : latencies.localMs;
    case 'grep':
      if (argv.includes('/etc/yum.repos.d') || argv.includes('--include=*.postinst')) return 0;
      return argv[2] === '.' || argv.includes('/etc/network/interfaces') || isBackupQuery(argv) ? 0 : latencies.localMs;
    case 'find':
      return isBackupQuery(argv) || argv[1] === '/proc/drbd' ? 0 : latencies.localMs;
    case 'zfs':
      return argv.includes('name,keylocation,keystatus') ? 0 : latencies.localMs;
    case 'zpool':
      return argv[1] === 'list' ? 0 : latencies.localMs;
    case 'stat':
      return argv[3]?.startsWith('/sys/') === true ? 0 : latencies.localMs;
    default:
      return latencies.localMs;
  }
}

/** Returns whether the command reads backup logs or the task index, both of which are small. */
function isBackupQuery(argv: Argv): boolean {
  return argv.some((word) => word === '/var/log/vzdump' || word === '/var/log/pve/tasks/index');
}

function isHandledByHa(world: World, argv: Argv): boolean {
  if (!['migrate', 'start', 'stop', 'shutdown'].includes(argv[1] ?? '')) return false;
  const guest = world.guests.find(Number(argv[2]));
  return guest !== undefined && world.ha.manages(guest);
}
