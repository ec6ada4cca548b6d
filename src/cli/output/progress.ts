/** Says what a command or the service is doing, if that takes long enough for somebody to wonder. */
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import { formatHookTitle } from '../../model/hooks/hook.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import type { CliEnvironment } from '../interfaces.ts';

const repeatIntervalMs = 30_000;
const detailIntervalMs = 5000;

interface ReportedWork {
  /** An `activity` has no lines of its own. A `reminder` fills the gaps between the lines of work that has some. */
  readonly kind: 'activity' | 'reminder';
  text: string;
  /** How far the work has got. */
  detail?: string;
  readonly ended: AbortController;
}

/** Reports one activity at a time: once it has lasted for the environment's delay, and then every 30 seconds, or every five as it advances. */
export class ProgressReporter {
  #current: ReportedWork | undefined;

  constructor(
    private readonly environment: Pick<CliEnvironment, 'clock' | 'progressDelayMs'>,
    private readonly print: (text: string) => void,
  ) {}

  /** @param activity - `undefined` means that there is nothing to report, because the work has ended or has its own output. */
  set(activity: string | undefined): void {
    if (activity !== this.#current?.text) this.#begin('activity', activity);
  }

  /**
   * Reports work that prints its own lines, but only after 30 seconds without one.
   *
   * @param hasPrinted - True if the work has just printed a line.
   */
  remind(reminder: string | undefined, hasPrinted: boolean): void {
    if (reminder !== undefined && !hasPrinted && this.#current?.kind === 'reminder') this.#current.text = reminder;
    else this.#begin('reminder', reminder);
  }

  setDetail(detail: string): void {
    if (this.#current?.kind === 'activity') this.#current.detail = detail;
  }

  async during<T>(activity: string, work: () => Promise<T>): Promise<T> {
    this.set(activity);
    try {
      return await work();
    } finally {
      this.set(undefined);
    }
  }

  #begin(kind: ReportedWork['kind'], text: string | undefined): void {
    const { progressDelayMs } = this.environment;
    if (progressDelayMs === undefined) return;
    this.#current?.ended.abort();
    this.#current = text === undefined ? undefined : { kind, text, ended: new AbortController() };
    if (this.#current !== undefined) void this.#report(this.#current, kind === 'reminder' ? repeatIntervalMs : progressDelayMs);
  }

  async #report(work: ReportedWork, delayMs: number): Promise<void> {
    const { clock } = this.environment;
    const ended = work.ended.signal;
    const beganMs = clock.elapsed();
    await clock.sleep(delayMs, ended);
    for (let count = 0; !ended.aborted; count++) {
      // A reminder does not know when its work began.
      const showsDuration = count > 0 && work.kind === 'activity';
      const { text, detail } = work;
      const notes = [detail ?? [], showsDuration ? `${Math.round((clock.elapsed() - beganMs) / 1000)} s so far` : []].flat();
      this.print(notes.length === 0 ? `${text} …` : `${text} (${notes.join(', ')}) …`);
      for (let waitedMs = 0; waitedMs < repeatIntervalMs && !ended.aborted && work.detail === detail; waitedMs += detailIntervalMs)
        await clock.sleep(detailIntervalMs, ended);
    }
  }
}

/** Names what the active service does at the times when the run's own lines do not say it. */
export function describeSilentServiceWork(state: RunState | undefined): string | undefined {
  if (state === undefined) return 'inspecting Proxmox VE';
  if (state.phase === 'finished') return 'updating the inventory and sending the result';
  if (isRunOver(state)) return 'sending the result';
  if (state.plan !== undefined || state.phase !== 'running') return undefined;
  return listRunningWork(state).length > 0 ? undefined : 'inspecting the machines and planning the run';
}

/** Names the hooks and steps that a run is executing, for the times when its log is silent. */
export function describeRunningWork(state: RunState): string | undefined {
  if (state.phase !== 'running') return undefined;
  const work = listRunningWork(state);
  return toSingleLine(`in progress: ${work.length === 0 ? 'checking and waiting between two steps' : work.join('; ')}`);
}

function listRunningWork({ hooks, steps }: RunState): readonly string[] {
  return [
    ...hooks.filter(({ end }) => end === undefined).map(formatHookTitle),
    ...[...steps.values()].filter(({ status }) => status === 'in-flight').map(({ step }) => formatStepTitle(step.id)),
  ];
}
