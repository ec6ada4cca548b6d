/** Simulates `cat` for the files that proxroll reads from `/etc/pve`, `/proc`, `/etc` and `/run`. */
import type { SimProcess } from '../../hosts/process.ts';
import { readSimHostFile } from './host-files.ts';

export function simulateCat(process: SimProcess): number {
  let exitCode = 0;
  for (const path of process.argv.slice(1)) {
    const file = readSimHostFile(process, path);
    if (file.found) process.write(file.text);
    else exitCode = process.fail(1, `cat: ${path}: ${file.why}`);
  }
  return exitCode;
}
