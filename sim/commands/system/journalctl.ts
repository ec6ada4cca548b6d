/**
 * Simulates `journalctl --unit=UNIT --output=cat`, which prints a unit's output and systemd's messages about it,
 * `journalctl --dmesg`, which prints kernel errors, and the queries for a node's boots, which print JSON.
 */
import type { BootMarker } from '../../hosts/boot-journal.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { printKernelJournal } from './dmesg.ts';

export function simulateJournalctl(process: SimProcess): number {
  if (process.argv.includes('--output=json')) return printBootEntries(process);
  const getOption = (name: string): string | undefined => process.argv.find((arg) => arg.startsWith(`${name}=`))?.slice(name.length + 1);
  if (process.argv.includes('--dmesg')) return printKernelJournal(process, getOption);
  const name = getOption('--unit') ?? '';
  const sinceMs = Number(getOption('--since')?.replace('@', '') ?? 0) * 1000;
  const lines =
    name === 'pve-ha-lrm'
      ? process.node.lrmJournal.flatMap(({ wallMs, text }) => (wallMs >= sinceMs ? [text] : []))
      : (process.node.unitJournals.get(name.endsWith('.service') ? name : `${name}.service`) ?? []);
  if (lines.length === 0) process.out('-- No entries --');
  else process.out(...lines.slice(-Number(getOption('--lines') ?? lines.length)));
  return 0;
}

/** Each marker has a message id, and the match that selects it. */
const markerEntries: Readonly<Record<BootMarker, { readonly id: string; readonly match?: string }>> = {
  'journal-started': { id: 'f77379a8490b408bbe5f6940505a777b' },
  'shutdown-requested': { id: '98268866d1d54a499c4e98921d93bc40' },
  'shutdown-reached': { id: '39f53479d3a045ac8e11786248231fbf', match: 'UNIT=shutdown.target' },
  'journal-stopped': { id: 'd93fb3c9c24d451a97cea615ce59c00b' },
};

function printBootEntries(process: SimProcess): number {
  const { argv, node, world } = process;
  const boots = world.bootJournals.list(node.name).map((boot) => ({ ...boot, id: boot.bootId.replaceAll('-', '') }));
  if (argv.includes('--list-boots')) {
    const rows = boots.map(({ id, firstEntryMs, endedAtMs = node.getWallTimeMs(world.timers.now()) }, index) => ({
      index: index + 1 - boots.length,
      boot_id: id,
      first_entry: Math.round(firstEntryMs * 1000),
      last_entry: Math.round(endedAtMs * 1000),
    }));
    process.out(JSON.stringify(rows));
    return 0;
  }
  if (argv.includes('_TRANSPORT=kernel')) {
    for (const { id, kernel } of [...boots].reverse())
      if (kernel !== undefined) process.out(JSON.stringify({ _BOOT_ID: id, MESSAGE: `Linux version ${kernel} (build@proxmox) #1 SMP` }));
    return process.stdout === '' ? 1 : 0;
  }
  for (const boot of boots)
    for (const marker of boot.markers) {
      const { id, match = `MESSAGE_ID=${id}` } = markerEntries[marker];
      const uptimeUs = Math.round((marker === 'journal-started' ? 1000 : (boot.shutdownUptimeMs ?? 0)) * 1000);
      if (argv.includes(match)) process.out(JSON.stringify({ _BOOT_ID: boot.id, MESSAGE_ID: id, __MONOTONIC_TIMESTAMP: String(uptimeUs) }));
    }
  return 0;
}
