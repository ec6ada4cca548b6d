/**
 * Simulates `journalctl --unit=UNIT --output=cat`, which prints a unit's output and systemd's messages about it, and
 * `journalctl --dmesg`, which prints kernel errors.
 */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateJournalctl(process: SimProcess): number {
  if (process.argv.includes('--dmesg')) {
    process.out(...process.node.kernelErrors);
    return 0;
  }
  const getOption = (name: string): string | undefined => process.argv.find((arg) => arg.startsWith(`${name}=`))?.slice(name.length + 1);
  const name = getOption('--unit') ?? '';
  const lines = process.node.unitJournals.get(name.endsWith('.service') ? name : `${name}.service`) ?? [];
  if (lines.length === 0) process.out('-- No entries --');
  else process.out(...lines.slice(-Number(getOption('--lines') ?? lines.length)));
  return 0;
}
