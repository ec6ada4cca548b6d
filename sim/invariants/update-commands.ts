import type { RunHistory } from './history.ts';

/** Checks that an `update` command runs only as a journaled step of its machine, and at most once in a run. */
export function checkUpdateCommandsRunOnce({ facts, journal }: RunHistory): string | undefined {
  const started = new Set<string>();
  for (const { index, event } of facts) {
    if (event.type !== 'update-command') continue;
    const { machine, job } = event;
    const step = `/${machine}/update-app`;
    if (!journal.some((entry) => entry.at <= index && entry.event.type === 'step.started' && entry.event.step.endsWith(step)))
      return `an update command ran on ${machine} without a step in the journal`;
    if (started.has(`${machine} ${job}`)) return `the update command of ${machine} ran twice in one run`;
    started.add(`${machine} ${job}`);
  }
  return undefined;
}
