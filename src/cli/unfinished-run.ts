/** An unfinished run keeps a new one from starting. */
import type { Finding } from '../model/run/finding.ts';
import { JournalDamagedError } from '../engine/journal/journal.ts';
import { recentRunCount } from '../engine/journal/stored-runs.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import type { CliActions, StoredRun } from './interfaces.ts';
import { Exit, type ExitCode } from './exit-codes.ts';

/**
 * @returns the newest run that is neither finished nor abandoned
 * @throws JournalDamagedError when a newer journal, or a recent one, cannot be read: then no run starts
 */
export async function findNewestUnfinishedRun(actions: CliActions): Promise<RunState | undefined> {
  const runs = await actions.readRuns();
  for (const run of runs.slice(-recentRunCount).reverse()) {
    const state = getStateOrThrow(run);
    if (state !== undefined && !isRunOver(state)) return state;
  }
  return findLastUnfinished(runs);
}

/**
 * @returns the run that people mean: the one that is not over, else the newest. Runs are told apart by the clock, and one that was set back since
 * would put an earlier run last.
 * @throws JournalDamagedError when the newest of all cannot be read
 */
export async function findCurrentOrLatestRun(actions: CliActions): Promise<RunState | undefined> {
  const runs = await actions.readRuns();
  const newest = getStateOrThrow(runs.at(-1));
  return findLastUnfinished(runs) ?? newest;
}

function findLastUnfinished(runs: readonly StoredRun[]): RunState | undefined {
  return runs.flatMap((run) => (run.kind === 'read' && !isRunOver(run.state) ? [run.state] : [])).at(-1);
}

function getStateOrThrow(run: StoredRun | undefined): RunState | undefined {
  if (run === undefined || run.kind === 'read') return run?.state;
  throw new JournalDamagedError(run.run, run.detail, run.before);
}

/** What keeps a new run from starting on this node, whatever the cluster looks like. */
export interface BlockingRun {
  readonly finding: Finding;
  readonly exit: ExitCode;
  /** Missing when its journal cannot be read. */
  readonly state?: RunState;
}

const resumeOrCancelHint = 'continue it: proxroll resume, or cancel it: proxroll cancel';

export async function findBlockingRun(actions: CliActions): Promise<BlockingRun | undefined> {
  let state: RunState | undefined;
  try {
    state = await findNewestUnfinishedRun(actions);
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    const what = `the journal of run ${error.run} cannot be used`;
    const next = 'see which temporary changes are left, and what to do: proxroll status';
    return { finding: { ...lockFindingFields, severity: 'unknown', what, seen: error.detail, next }, exit: Exit.blocked };
  }
  if (state === undefined) return undefined;
  const stands = (exit: ExitCode, what: string, seen: string, next: string): BlockingRun => {
    return { finding: { ...lockFindingFields, severity: 'blocker', what: `run ${state.run} ${what}`, seen, next }, exit, state };
  };
  if (await actions.isServiceActive()) return stands(Exit.busy, 'is going on', '', 'watch it with: proxroll status --follow');
  if (state.phase !== 'paused') return stands(Exit.paused, 'was interrupted', '', resumeOrCancelHint);
  const { what = 'no reason is known', next = resumeOrCancelHint } = state.paused ?? {};
  const orElse = /proxroll (cancel|abandon)/.test(next) ? '' : ', or cancel it: proxroll cancel';
  return stands(Exit.paused, 'is paused', what, `${next}${orElse}`);
}

const lockFindingFields = { check: 'lock', subject: 'cluster' } as const;
