/** What a command costs before it says anything: getting there, and starting an interpreter (measured-on-pve-9.2). */
import type { Argv } from '../../src/ports/shell.ts';
import type { World } from '../world/world.ts';

/** Nominal milliseconds that `argv` takes besides what it waits for; `own` on the agent's own node. */
export function getCommandLatencyMs(world: World, argv: Argv): number {
  const { latencies } = world;
  switch (argv[0]) {
    case 'pvesh':
      return latencies.pveshMs;
    case 'qm':
    case 'pct':
      return isHandledByHa(world, argv) ? latencies.haRequestMs : latencies.qmMs;
    case 'ha-manager':
    case 'pveversion':
    case 'ceph':
      return latencies.qmMs;
    case 'proxmox-boot-tool':
      return /^(refresh|pin|unpin)$/.test(argv[1] === 'kernel' ? (argv[2] ?? '') : (argv[1] ?? '')) ? 5_000 : latencies.localMs;
    // The state of a guest, which only costs where it is not up.
    case 'perl':
      return world.guests.find(Number(argv[5]))?.up === true ? latencies.localMs : latencies.qmMs;
    case 'pvecm':
      return 300;
    case 'apt-get':
      // A tenth of a second (apt 2.6), in a look that takes one or more: left out of the model.
      if (argv.includes('--no-release-info')) return 0;
      return argv.includes('-s') ? latencies.aptSimulateMs : 100;
    case 'dpkg-query':
      // It reads which files packages have, in a tenth of a second: the same.
      return argv[1] === '--search' ? 0 : latencies.localMs;
    // They ask the kernel for what it has in memory, or read a page of text.
    case 'awk':
    case 'dmesg':
    case 'findmnt':
    case 'getent':
    case 'od':
    case 'grub-editenv':
      return 0;
    case 'ls':
      return argv[2]?.startsWith('/dev/') === true ? 0 : latencies.localMs;
    case 'cat':
      return argv[1] === '/boot/grub/grub.cfg' ? 0 : latencies.localMs;
    case 'grep':
      return argv[2] === '.' || argv.includes('/etc/network/interfaces') || isBackupQuery(argv) ? 0 : latencies.localMs;
    case 'find':
      return isBackupQuery(argv) ? 0 : latencies.localMs;
    case 'stat':
      return argv[3]?.startsWith('/sys/') === true ? 0 : latencies.localMs;
    default:
      return latencies.localMs;
  }
}

/** Short logs, and a list of some tasks. */
function isBackupQuery(argv: Argv): boolean {
  return argv.some((word) => word === '/var/log/vzdump' || word === '/var/log/pve/tasks/index');
}

function isHandledByHa(world: World, argv: Argv): boolean {
  if (!['migrate', 'start', 'stop', 'shutdown'].includes(argv[1] ?? '')) return false;
  const guest = world.guests.find(Number(argv[2]));
  return guest !== undefined && world.ha.manages(guest);
}
