/** Simulates the commands that read the kernel's log. */
import type { SimProcess } from '../../hosts/process.ts';
import { readKernelLog, selectByPriority } from '../../hosts/kernel-noise.ts';

function readLogOfBoot({ node, world }: SimProcess, boot = '0'): readonly string[] {
  if (boot === '0') return readKernelLog(node, world.spec.kernelNoise, world.timers.now());
  return world.bootJournals.list(node.name).find(({ bootId }) => bootId.replaceAll('-', '') === boot)?.kernelLog ?? [];
}

export function simulateDmesg(process: SimProcess): number {
  const log = readLogOfBoot(process);
  process.out(...(process.argv.includes('--level=warn') ? selectByPriority(log, 4, 4) : selectByPriority(log, 0, 3)));
  return 0;
}

/** Simulates `journalctl --dmesg`, for errors or for the warnings that match `--grep`. */
export function printKernelJournal(process: SimProcess, getOption: (name: string) => string | undefined): number {
  const log = readLogOfBoot(process, getOption('--boot'));
  const lines = getOption('--priority') === 'err' ? selectByPriority(log, 0, 3) : selectByPriority(log, 4, 4);
  const pattern = getOption('--grep');
  const matches = pattern === undefined ? lines : lines.filter((line) => new RegExp(pattern).test(line));
  process.out(...(process.argv.includes('--reverse') ? matches.reverse() : matches));
  return pattern !== undefined && process.stdout === '' ? 1 : 0;
}

/** Simulates `deviceRolesScript`. Every node has the same PCI devices and volumes, and the USB disks that its log names. */
export function printDeviceRoles(process: SimProcess): number {
  const classes = { '00:02.0': '030000', '00:14.3': '028000', '00:1f.6': '020000' };
  process.out(
    ...Object.entries(classes).map(([address, code]) => `/sys/bus/pci/devices/0000:${address}/class:0x${code}`),
    ...['pve-swap', 'pve-root'].map((name, index) => `/sys/block/dm-${index}/dm/name:${name}`),
    ...selectByPriority(readLogOfBoot(process, process.argv[4]), 0, 7).filter((line) => /^scsi host|Attached SCSI/.test(line)),
    'end',
  );
  return 0;
}
