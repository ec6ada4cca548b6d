/** `perl -e`, for the program that tells the state of a guest (`stages/pve/tools/guest-state.ts`). */
import { guestStatePerlScript } from '../../../src/stages/pve/clients/guest-state.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { simulatePct } from '../guests/pct.ts';
import { simulateQm } from '../guests/qm.ts';

export function simulatePerl(process: SimProcess): number | Promise<number> {
  const [, flag, program, tool = '', ...words] = process.argv;
  if (flag !== '-e' || program !== guestStatePerlScript) return process.fail(2, 'perl: this world knows another program only');
  const inside = Object.assign(process, { argv: [tool, ...words] as const });
  return tool === 'pct' ? simulatePct(inside) : simulateQm(inside);
}
