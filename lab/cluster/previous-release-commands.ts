/** Answers `listsnapshot`, which only the previous release runs. The simulator ships in the package, so it does not know that command. */
import type { World } from '../../sim/world/world.ts';
import type { CommandReply } from './command-socket.ts';

/** Returns `undefined` for any other command. */
export function answerPreviousRelease(world: World, [program, action, vmid]: readonly string[]): CommandReply | undefined {
  const guest = (program === 'pct' || program === 'qm') && action === 'listsnapshot' ? world.guests.find(Number(vmid)) : undefined;
  if (guest === undefined) return undefined;
  const lines = [...guest.snapshots, 'current'].map((name, depth) => `${' '.repeat(depth)}\`-> ${name} no-description\n`);
  return { exitCode: 0, stdout: lines.join(''), stderr: '' };
}
