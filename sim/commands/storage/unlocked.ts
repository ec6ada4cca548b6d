/** Simulates the queries for what a person has unlocked. The simulated owner unlocks everything again right after a boot. */
import type { SimProcess } from '../../hosts/process.ts';
import { listPrograms } from '../system/programs.ts';

export function printUnlockedItems(process: SimProcess): number {
  const { spec } = process.node;
  process.out(...(spec.unlocked ?? []).filter((item) => !item.startsWith('zfs ')));
  process.out(...listPrograms(process.node).flatMap((program) => (/^(vault|bao)$/.test(program) ? `secret-store ${program}` : [])));
  return 0;
}

export function printDatasetKeys(process: SimProcess): number {
  const { spec, zfs } = process.node;
  if (zfs !== 'absent') process.out('rpool\tnone\t-');
  for (const item of spec.unlocked ?? []) if (item.startsWith('zfs ')) process.out(`${item.slice('zfs '.length)}\tprompt\tavailable`);
  return 0;
}

export function printEncryptionRoot(process: SimProcess, dataset: string): number {
  const roots = (process.node.spec.unlocked ?? []).filter((item) => `zfs ${dataset}/`.startsWith(`${item}/`));
  process.out(roots.sort().at(-1)?.slice('zfs '.length) ?? '-');
  return 0;
}
