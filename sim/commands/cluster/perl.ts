/** Simulates `perl -e` for the single program that proxroll uses to read a guest's state. */
import { guestStatePerlScript } from '../../../src/stages/pve/clients/guest-state.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { simulatePct } from '../guests/pct.ts';
import { simulateQm } from '../guests/qm.ts';

export function simulatePerl(process: SimProcess): number | Promise<number> {
  const [, flag, program, tool = '', ...args] = process.argv;
  if (flag !== '-e' || program !== guestStatePerlScript) return process.fail(2, 'perl: this world knows another program only');
  const inside = Object.assign(process, { argv: [tool, ...args] as const });
  return tool === 'pct' ? simulatePct(inside) : simulateQm(inside);
}
