/** Ends a local process together with everything it started. */
import type { Clock } from '../../ports/clock.ts';

/** How long a process gets between SIGTERM and SIGKILL. */
export const SIGTERM_TO_SIGKILL_DELAY_MS = 2000;

/**
 * Sends SIGTERM to a process group, followed by SIGKILL if it does not exit in time. The function does not wait after SIGKILL, because a
 * process may be stuck in the kernel.
 */
export async function killProcessGroup(clock: Clock, leader: number | undefined): Promise<void> {
  if (leader === undefined || !signalProcessGroup(leader, 'SIGTERM')) return;
  const until = clock.elapsed() + SIGTERM_TO_SIGKILL_DELAY_MS;
  while (clock.elapsed() < until) {
    await clock.sleep(20);
    if (!signalProcessGroup(leader, 0)) return;
  }
  signalProcessGroup(leader, 'SIGKILL');
}

/** Sends a signal to a process group, and returns `false` if the group has no processes left. */
export function signalProcessGroup(leader: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-leader, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}
