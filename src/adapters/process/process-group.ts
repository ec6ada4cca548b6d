/** Ends a local process together with everything it started. */
import type { Clock } from '../../ports/clock.ts';

/** How long a process gets between SIGTERM and SIGKILL. */
export const KILL_DELAY_MS = 2000;

/** Resolves when the group is empty or SIGKILL has been sent. It does not wait longer, because a process may be stuck in the kernel. */
export async function killProcessGroup(clock: Clock, leader: number | undefined): Promise<void> {
  if (leader === undefined || !signalProcessGroup(leader, 'SIGTERM')) return;
  const until = clock.elapsed() + KILL_DELAY_MS;
  while (clock.elapsed() < until) {
    await clock.sleep(20);
    if (!signalProcessGroup(leader, 0)) return;
  }
  signalProcessGroup(leader, 'SIGKILL');
}

/** @returns `false` if the group has no process left. */
export function signalProcessGroup(leader: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-leader, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}
