/** Simulates `pacman -Qu` and `zypper -q lu` in a guest (recordings `pacman-updates*` and `zypper-updates*`). */
import type { SimProcess } from '../../hosts/process.ts';

export function simulatePacman(process: SimProcess): number {
  const { upgradable } = process.node.apt;
  for (const { name, from, to } of upgradable) process.out(`${name} ${from ?? ''} -> ${to}`);
  return upgradable.length === 0 ? 1 : 0;
}

const zypperColumns = ['S ', 'Repository', 'Name', 'Current Version', 'Available Version', 'Arch'];

export function simulateZypper(process: SimProcess): number {
  const { upgradable } = process.node.apt;
  if (upgradable.length === 0) return 0;
  const rows = [zypperColumns, ...upgradable.map(({ name, from, to }) => ['v ', 'update', name, from ?? '', to, 'noarch'])];
  const widths = zypperColumns.map((_, index) => Math.max(...rows.map((row) => (row[index] ?? '').length)));
  const [head = '', ...rest] = rows.map((row) =>
    row
      .map((cell, index) => cell.padEnd(widths[index] ?? 0))
      .join(' | ')
      .trimEnd(),
  );
  process.out(head, widths.map((width) => '-'.repeat(width)).join('-+-'), ...rest);
  return 0;
}
