/** What machines are doing within a step, in a file beside the journal: other processes show it. */
import type { AptProgress, ProgressByStep } from '../../model/run/progress.ts';
import type { StepId } from '../../model/plan/step.ts';
import { ignoreDiskFull, type StateStore } from '../../ports/store.ts';
import type { RunContext } from '../run-context.ts';

function getProgressPath(run: string): string {
  return `runs/${run}/doing.json`;
}

/** By run, because machines that work side by side share the file. */
const progressByRun = new WeakMap<RunContext, Promise<{ now: ProgressByStep }>>();

/** Writes it if it is new. */
export async function saveStepProgress(id: StepId, doing: AptProgress, context: RunContext): Promise<void> {
  const { clock, store } = context.runtime.ports;
  const { run, steps } = context.state();
  const reading = progressByRun.get(context) ?? readStepProgress(store, run).then((now) => ({ now }));
  progressByRun.set(context, reading);
  const kept = await reading;
  const before = kept.now[id];
  if (before !== undefined && getProgressKey(before) === getProgressKey(doing)) return;
  const others = Object.entries(kept.now).filter(([other]) => steps.get(other)?.status === 'in-flight');
  kept.now = { ...Object.fromEntries(others), [id]: { ...doing, sinceMs: clock.now() } };
  await ignoreDiskFull(store.write(getProgressPath(run), `${JSON.stringify(kept.now)}\n`, 'passing'));
}

function getProgressKey({ action, name, count, of }: AptProgress): string {
  return [action, name, count, of].join(' ');
}

/** Empty if nothing was told, or if another release wrote it in another form. */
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
