/** Stores the live progress of running steps in a file next to the journal, so that other processes can display it. */
import type { AptProgress, ProgressByStep } from '../../model/run/progress.ts';
import type { StepId } from '../../model/plan/step.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import type { RunContext } from '../context/run-context.ts';

function getProgressPath(run: string): string {
  return `runs/${run}/doing.json`;
}

/** Saves a step's apt progress to the run's progress file, unless the progress is unchanged. */
export async function saveStepProgress(id: StepId, progress: AptProgress, context: RunContext): Promise<void> {
  const { clock, store } = context.runtime.ports;
  const { run, steps } = context.state();
  context.perRun.stepProgress ??= readStepProgress(store, run).then((now) => ({ now }));
  const cache = await context.perRun.stepProgress;
  const before = cache.now[id];
  if (before !== undefined && getProgressKey(before) === getProgressKey(progress)) return;
  const others = Object.entries(cache.now).filter(([other]) => steps.get(other)?.status === 'in-flight');
  cache.now = { ...Object.fromEntries(others), [id]: { ...progress, sinceMs: clock.now() } };
  await ignoreDiskFullError(store.write(getProgressPath(run), `${JSON.stringify(cache.now)}\n`, 'passing'));
}

function getProgressKey({ action, name, count, of }: AptProgress): string {
  return [action, name, count, of].join(' ');
}

/** Returns an empty object if the file is missing or is not valid JSON. */
export async function readStepProgress(store: StateStore, run: string): Promise<ProgressByStep> {
  const text = await store.read(getProgressPath(run));
  if (text === undefined) return {};
  try {
    return (JSON.parse(text) ?? {}) as ProgressByStep;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return {};
  }
}
