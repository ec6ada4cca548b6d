/** Simulates `head -v -c N -- PATH...`, which prints each file under a header. A missing file prints an error and sets exit code 1. */
import type { SimProcess } from '../../hosts/process.ts';
import { readSimHostFile } from './host-files.ts';

export function simulateHead(process: SimProcess): number {
  const paths = process.argv.slice(process.argv.indexOf('--') + 1);
  let exitCode = 0;
  let written = 0;
  for (const path of paths) {
    const file = readSimHostFile(process, path);
    if (file.found) process.write(`${written++ === 0 ? '' : '\n'}==> ${path} <==\n${file.text}`);
    else {
      process.err(`head: cannot open '${path}' for reading: No such file or directory`);
      exitCode = 1;
    }
  }
  return exitCode;
}
