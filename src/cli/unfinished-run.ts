/** Finds the unfinished run on this node that a command is about, or that is in its way. */
import type { Finding } from '../model/run/finding.ts';
import { JournalDamagedError } from '../engine/journal/journal.ts';
import { findCompletedHandover, isRunOver, sortByUrgency, type RunState } from '../engine/journal/run-state.ts';
import type { CliActions, StoredRun } from './interfaces.ts';
import { Exit, type ExitCode } from './errors/exit-codes.ts';
import { findDrainedNode, type DrainedNode } from '../engine/journal/drained-node.ts';
import { CommandRefusedError } from './errors/errors.ts';
import type { CliSession } from './session.ts';
import { notStartedOutput } from './json/status.ts';
import { maxRecentRunsToInspect } from '../engine/stored-runs/run-index.ts';
import { canBePassed, holdsUpGuestRollback } from '../engine/paused-runs/reservations.ts';
import { withCurrentResumeDate } from '../engine/time-budget/time-left.ts';
import { matchRunId } from '../engine/stored-runs/stored-runs.ts';
import type { RunTrigger } from '../gates/admission/admission.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import { cmd, listCommands, rich, type RichText } from '../model/text/rich-text.ts';
import { findSilentHost, type NodeProbe } from '../engine/paused-runs/returned-node.ts';

/**
 * Returns the most urgent run that has neither finished nor been cancelled.
 *
 * @throws if a recent journal is damaged, because no run may start in that case.
 */
export async function findCurrentRun(actions: CliActions): Promise<RunState | undefined> {
  const runs = await actions.readRuns();
  // A process may have died between ending a run and beginning the rollback that takes over from it.
  const newest = getStateOrThrow(runs.at(-1));
  if (newest !== undefined && findCompletedHandover(newest) !== undefined) return newest;
  for (const run of runs.slice(-maxRecentRunsToInspect)) getStateOrThrow(run);
  return listUnfinished(runs)[0];
}

/**
 * Returns the unfinished run with this id or part of an id, or the most urgent one if none is named.
 *
 * @throws CommandRefusedError if the name does not match exactly one of them.
 */
export async function findRequestedRun(actions: CliActions, name: string | undefined): Promise<RunState | undefined> {
  if (name === undefined) return findCurrentRun(actions);
  const unfinished = listUnfinished(await actions.readRuns());
  const ids = unfinished.map(({ run }) => run);
  const match = matchRunId([...ids].sort(), name);
  if (match.kind === 'one') return unfinished.find(({ run }) => run === match.run);
  const advice = ids.length === 0 ? rich`to see how the last run ended: ${cmd`proxroll status`}` : `give one of: ${ids.join(', ')}`;
  throw new CommandRefusedError(`${toSingleLine(name, 100)} does not name one unfinished run`, '', advice);
}

const pauseCompletionTimeoutMs = 20_000;

/**
 * Reads the run that a user wants to resume. The journal records a pause before the service has undone its temporary changes and exited,
 * and the run cannot be resumed until then, so this waits for that moment.
 *
 * @param readState Returns the run's state. It may throw if the run is not the expected one.
 * @throws CommandRefusedError if the service is still active after the timeout.
 */
export async function readRunToResume<State extends RunState | undefined>(
  session: CliSession,
  actions: CliActions,
  readState: () => Promise<State>,
): Promise<{ readonly isServiceActive: boolean; readonly state: State }> {
  const { clock } = session.environment;
  const deadlineMs = clock.elapsed() + pauseCompletionTimeoutMs;
  for (;;) {
    // The service's state is read before the journal. In the other order, a run that ends between the two reads would look interrupted,
    // and a new run would be started.
    const isServiceActive = await actions.isServiceActive();
    const state = await readState();
    if (!isServiceActive || state?.phase !== 'paused') return { isServiceActive, state };
    if (clock.elapsed() >= deadlineMs)
      throw new CommandRefusedError('proxroll.service is busy, so the run was not resumed', '', 'try again in a moment', Exit.busy);
    await clock.sleep(500);
  }
}

/**
 * Returns the unfinished run if there is one, and otherwise the newest run. An unfinished run is not always the newest by timestamp,
 * because the clock may have been set back.
 *
 * @throws if the newest journal is damaged.
 */
export async function findCurrentOrLatestRun(actions: CliActions): Promise<RunState | undefined> {
  const runs = await actions.readRuns();
  const newest = getStateOrThrow(runs.at(-1));
  return listUnfinished(runs)[0] ?? newest;
}

export async function recheckPause(actions: CliActions, state: RunState, probe: NodeProbe): Promise<RunState> {
  return findSilentHost(state) === undefined ? state : actions.recheckSilentNode(state, probe);
}

export function listUnfinished(runs: readonly StoredRun[]): readonly RunState[] {
  return sortByUrgency(runs.flatMap((run) => (run.kind === 'read' && !isRunOver(run.state) ? [run.state] : [])).reverse());
}

function getStateOrThrow(run: StoredRun | undefined): RunState | undefined {
  if (run === undefined || run.kind === 'read') return run?.state;
  throw new JournalDamagedError(run.run, run.detail, run.before);
}

/** Describes a run on this node that keeps a new run from starting, whatever state the cluster is in. */
export interface BlockingRun {
  readonly finding: Finding;
  readonly exit: ExitCode;
  /** The state is missing if the run's journal is damaged. */
  readonly state?: RunState;
}

const resumeOrCancelHint = rich`continue it: ${cmd`proxroll resume`}, or cancel it: ${cmd`proxroll cancel`}`;

/** @param schedule - The schedule of the new run, which may begin beside the paused runs of others. */
export async function findBlockingRun(
  actions: CliActions,
  schedule?: string,
  by: RunTrigger['kind'] | 'drain' | 'guest-rollback' = 'operator',
): Promise<BlockingRun | undefined> {
  let state: RunState | undefined;
  try {
    state = await findCurrentRun(actions);
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    const headline = `the journal of run ${error.run} cannot be read`;
    const advice = rich`to see which temporary changes remain and how to undo them, run: ${cmd`proxroll status`}`;
    return { finding: { ...lockFindingFields, severity: 'unknown', headline, evidence: error.detail, advice }, exit: Exit.blocked };
  }
  if (
    state !== undefined &&
    (schedule !== undefined || by === 'drain' || by === 'guest-rollback') &&
    canBePassed(state) &&
    !(await actions.isServiceActive())
  )
    state = listUnfinished(await actions.readRuns()).find((run) =>
      by === 'guest-rollback' ? holdsUpGuestRollback(run) : actions.isHeldUpBy(run, schedule, by === 'timer' ? by : 'operator'),
    );
  if (state === undefined) return undefined;
  const toBlockingRun = (exit: ExitCode, headline: string, evidence: string, advice: RichText): BlockingRun => {
    return {
      finding: { ...lockFindingFields, severity: 'blocker', headline: `run ${state.run} ${headline}`, evidence, advice },
      exit,
      state,
    };
  };
  const drained = findDrainedNode(state);
  if (drained !== undefined)
    return { finding: { ...lockFindingFields, severity: 'blocker', ...describeDrainedBlocker(drained) }, exit: Exit.paused, state };
  if (await actions.isServiceActive())
    return toBlockingRun(Exit.busy, 'is in progress', '', rich`watch it with: ${cmd`proxroll status --follow`}`);
  if (state.phase !== 'paused') return toBlockingRun(Exit.paused, 'was interrupted', '', resumeOrCancelHint);
  const schedules = state.paused?.code === 'window.closed' ? await actions.readSchedules({ includesOnlySchedule: true }) : undefined;
  const current = withCurrentResumeDate(await recheckPause(actions, state, 'if-online'), schedules);
  const { headline = 'reason unknown', advice = resumeOrCancelHint } = current.paused ?? {};
  const cancelHint = mentionsCancelCommand(advice) ? '' : rich`, or cancel it: ${cmd`proxroll cancel`}`;
  return { ...toBlockingRun(Exit.paused, 'is paused', headline, rich`${advice}${cancelHint}`), state: current };
}

/** @throws CommandRefusedError if there is a blocking run. */
export function refuseIfBlocked(session: CliSession, blockingRun: BlockingRun | undefined, json: boolean): void {
  if (blockingRun === undefined) return;
  const { finding, exit } = blockingRun;
  if (json) session.printJson(notStartedOutput, { outcome: 'blocked', findings: [finding] });
  throw new CommandRefusedError(`${finding.headline}, so nothing was started`, finding.evidence, finding.advice, exit);
}

function describeDrainedBlocker({ node }: DrainedNode): Pick<Finding, 'headline' | 'evidence' | 'advice'> {
  return {
    headline: `${node} is drained for manual maintenance`,
    evidence: '',
    advice: rich`when the work on ${node} is done: ${cmd`proxroll undrain ${node}`}`,
  };
}

/**
 * Refuses to resume a run that is waiting for `proxroll undrain`, unless that command names its node.
 *
 * @throws CommandRefusedError
 */
export function assertNoOtherNodeIsDrained(state: RunState | undefined, undrain: string | undefined): void {
  const drained = state && findDrainedNode(state);
  if (drained === undefined || drained.node === undrain) return;
  const { headline, evidence, advice } = describeDrainedBlocker(drained);
  throw new CommandRefusedError(`${headline}, so the run was not resumed`, evidence, advice, Exit.paused);
}

function mentionsCancelCommand(storedAdvice: RichText): boolean {
  return listCommands(storedAdvice).some((command) => command.startsWith('proxroll cancel'));
}

const lockFindingFields = { check: 'lock', subject: 'cluster' } as const;
