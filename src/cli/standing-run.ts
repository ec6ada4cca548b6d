/** An unfinished run keeps a new one from starting. */
import type { Finding } from '../model/finding.ts';
import { JournalDamaged } from '../run/journal.ts';
import { recentRuns } from '../run/runs.ts';
import { isOver, type RunState } from '../run/state.ts';
import type { Actions, StoredRun } from './actions.ts';
import { Exit, type ExitCode } from './exit-codes.ts';

/**
 * @returns the newest run that is neither finished nor abandoned
 * @throws JournalDamaged when a newer journal, or a recent one, cannot be read: then no run starts
 */
export async function unfinishedRun(actions: Actions): Promise<RunState | undefined> {
  const runs = await actions.readRuns();
  for (const run of runs.slice(-recentRuns).reverse()) {
    const state = readable(run);
    if (state !== undefined && !isOver(state)) return state;
  }
  return notOver(runs);
}

/**
 * @returns the run that people mean: the one that is not over, else the newest. Runs are told apart by the clock, and one that was set back since
 * would put an earlier run last.
 * @throws JournalDamaged when the newest of all cannot be read
 */
export async function newestRun(actions: Actions): Promise<RunState | undefined> {
  const runs = await actions.readRuns();
  const newest = readable(runs.at(-1));
  return notOver(runs) ?? newest;
}

function notOver(runs: readonly StoredRun[]): RunState | undefined {
  return runs.flatMap((run) => (run.kind === 'read' && !isOver(run.state) ? [run.state] : [])).at(-1);
}

function readable(run: StoredRun | undefined): RunState | undefined {
  if (run === undefined || run.kind === 'read') return run?.state;
  throw new JournalDamaged(run.run, run.detail, run.before);
}

/** What keeps a new run from starting on this node, whatever the cluster looks like. */
export interface Standing {
  readonly finding: Finding;
  readonly exit: ExitCode;
  /** Missing when its journal cannot be read. */
  readonly state?: RunState;
}

const ways = 'continue it: proxroll resume, or cancel it: proxroll cancel';

export async function standingRun(actions: Actions): Promise<Standing | undefined> {
  let state: RunState | undefined;
  try {
    state = await unfinishedRun(actions);
  } catch (error) {
    if (!(error instanceof JournalDamaged)) throw error;
    const what = `the journal of run ${error.run} cannot be used`;
    const next = 'see which temporary changes are left, and what to do: proxroll status';
    return { finding: { ...about, severity: 'unknown', what, seen: error.detail, next }, exit: Exit.blocked };
  }
  if (state === undefined) return undefined;
  const stands = (exit: ExitCode, what: string, seen: string, next: string): Standing => {
    return { finding: { ...about, severity: 'blocker', what: `run ${state.run} ${what}`, seen, next }, exit, state };
  };
  if (await actions.isCarried()) return stands(Exit.busy, 'is going on', '', 'watch it with: proxroll status --follow');
  if (state.phase !== 'paused') return stands(Exit.paused, 'was interrupted', '', ways);
  const { what = 'no reason is known', next = ways } = state.paused ?? {};
  const orElse = /proxroll (cancel|abandon)/.test(next) ? '' : ', or cancel it: proxroll cancel';
  return stands(Exit.paused, 'is paused', what, `${next}${orElse}`);
}

const about = { check: 'lock', subject: 'cluster' } as const;
