/** Simulates `dpkg --audit`, which prints nothing on a healthy system, and `dpkg --configure -a` (seen with dpkg 1.21). */
import { configureUnpackedPackages, printDpkgFailure } from '../../packages/apt.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDpkg(process: SimProcess): number {
  const { apt } = process.node;
  if (process.argv.includes('--configure')) {
    const failed = configureUnpackedPackages(apt, (name) => printDpkgFailure(process, name));
    return failed.length > 0 ? 1 : 0;
  }
  if (process.argv[1] !== '--audit') return process.fail(2, `dpkg: error: unknown option ${process.argv[1] ?? ''}`);
  // Packages that another process is installing are listed as broken too, below a warning (seen in the lab).
  process.write(`${apt.lockedBy === undefined || apt.states.size === 0 ? '' : lockedMessage}${apt.audit}`);
  return 0;
}

const lockedMessage =
  'Another process has locked the database for writing, and might currently be\nmodifying it, some of the following problems might just be due to that.\n';
