/** Simulates `apt-mark showhold` and `showmanual`. Every package counts as manually installed. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateAptMark(process: SimProcess): number {
  if (process.argv[1] === 'unhold') process.world.log.recordCommand({ action: 'unhold', machine: process.node.name });
  if (process.argv[1] === 'showmanual') {
    process.out(...process.node.apt.installed.keys());
    return 0;
  }
  if (process.argv[1] !== 'showhold') return process.fail(100, `E: Invalid operation ${process.argv[1] ?? ''}`);
  process.out(...[...process.node.apt.held].sort());
  return 0;
}
