/** Simulates `awk` for the single script that proxroll uses to read apt's progress file. */
import { aptStatusAwkScript } from '../../../src/stages/debian/clients/apt-status.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateAwk(process: SimProcess): number {
  const [, script, path = ''] = process.argv;
  if (script !== aptStatusAwkScript) return process.fail(2, 'awk: this world knows another script only');
  const text = process.node.files.get(path);
  if (text === undefined) return process.fail(2, `awk: cannot open "${path}" (No such file or directory)`);
  const lines = text.split('\n').filter((line) => /^(pm|dl)status:/.test(line) && !line.startsWith('pmstatus:dpkg-exec:'));
  const countLines = (form: RegExp): number => lines.filter((line) => form.test(line)).length;
  process.out(`${countLines(/:Preparing \S+( \(|$)/)} ${countLines(/:Preparing to configure /)} ${lines.at(-1) ?? ''}`);
  return 0;
}
