/** Lets several processes take turns at changing a file in the state folder. */
import type { Ports } from '../../ports/ports.ts';
import type { StoreLock } from '../../ports/store.ts';
import { createWaitContext, waitUntil } from '../waiting/wait.ts';

/** A lock is held only while its file is read and written, never while machines are inspected. */
const lockTimeoutMs = 60_000;

/** @param onBusy - Is called instead of `work` if another process keeps the lock for a minute. */
export async function withStoreLock<T>(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  name: string,
  work: () => Promise<T>,
  onBusy: () => T,
): Promise<T> {
  const poll = async () => {
    const value = await store.lock(name);
    return value === 'busy' ? { waitingFor: `the lock of the ${name}`, onTimeout: () => undefined } : { value };
  };
  const lock = await waitUntil<StoreLock | undefined>(
    { purpose: 'completion', timeoutMs: lockTimeoutMs, pollMs: 250, poll },
    createWaitContext(clock),
  );
  if (lock === undefined) return onBusy();
  try {
    return await work();
  } finally {
    await lock.release();
  }
}
