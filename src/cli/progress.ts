/** Says what a command or the service is doing, if that takes long enough for somebody to wonder. */
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import type { CliEnvironment } from './interfaces.ts';

const repeatIntervalMs = 30_000;

/** Reports one activity at a time: once it has lasted for the environment's delay, and then every 30 seconds. */
export class ProgressReporter {
  #current: { readonly activity: string; readonly ended: AbortController } | undefined;

  constructor(
    private readonly environment: Pick<CliEnvironment, 'clock' | 'progressDelayMs'>,
    private readonly print: (text: string) => void,
  ) {}

  /** @param activity - `undefined` means that there is nothing to report, because the work has ended or has its own output. */
  set(activity: string | undefined): void {
    const { progressDelayMs } = this.environment;
    if (progressDelayMs === undefined || activity === this.#current?.activity) return;
    this.#current?.ended.abort();
    this.#current = activity === undefined ? undefined : { activity, ended: new AbortController() };
    if (this.#current !== undefined) void this.#report(this.#current.activity, progressDelayMs, this.#current.ended.signal);
  }

  async during<T>(activity: string, work: () => Promise<T>): Promise<T> {
    this.set(activity);
    try {
      return await work();
    } finally {
      this.set(undefined);
    }
  }

  async #report(activity: string, delayMs: number, ended: AbortSignal): Promise<void> {
    const { clock } = this.environment;
    const beganMs = clock.elapsed();
    await clock.sleep(delayMs, ended);
    for (let count = 0; !ended.aborted; count++) {
      this.print(count === 0 ? `${activity} …` : `${activity} (${Math.round((clock.elapsed() - beganMs) / 1000)} s so far) …`);
      await clock.sleep(repeatIntervalMs, ended);
    }
  }
}

/** Names what the active service does at the times when the run's own lines do not say it. */
export function describeSilentServiceWork(state: RunState | undefined): string | undefined {
  if (state === undefined) return 'inspecting the cluster';
  if (state.phase === 'finished') return 'updating the inventory and sending the result';
  if (isRunOver(state)) return 'sending the result';
  if (state.plan !== undefined || state.phase !== 'running') return undefined;
  const hasOwnLine =
    [...state.steps.values()].some(({ status }) => status === 'in-flight') || state.hooks.some(({ end }) => end === undefined);
  return hasOwnLine ? undefined : 'inspecting the machines and planning the run';
}
