/** The lab's timeouts only detect hangs. They are written for an idle machine, and are stretched while it is overloaded. */
import { availableParallelism, loadavg } from 'node:os';

/** Returns the timeout multiplied by the number of processes that currently compete for each core. It is never shortened. */
export function stretchTimeoutMs(timeoutMs: number): number {
  const [load = 0] = loadavg();
  return Math.round(timeoutMs * Math.max(1, load / availableParallelism()));
}
