/** Shows the service's run in the terminal. Ctrl-C stops watching but does not stop the run. */
import type { Clock } from '../../ports/clock.ts';
import { withAlternateScreen, createRunView, type RunView } from './live-view.ts';
import { buildRunStatusJson } from '../../report/status/status.ts';
import type { Terminal } from '../../report/terminal/terminal.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import type { CliActions, FollowRunResult } from '../interfaces.ts';
import { Exit, type ExitCode } from '../errors/exit-codes.ts';
import { getFinishedRunExitCode, getPostponedRunExitCode, formatLocalRebootNotice, isLocalNodeRebooting } from './run-outcome.ts';
import type { CliSession } from '../session.ts';
import { isPausedForMaintenance } from '../../engine/journal/drained-node.ts';
import { markIfInterrupted } from '../../engine/outcome/outcome.ts';
import { noRunOutput, runStatusOutput } from '../json/status.ts';
import { formatProgressLines } from '../../logging/progress-lines.ts';
import { describeRunningWork, describeSilentServiceWork, ProgressReporter } from './progress.ts';
import { describeEarlierPauses } from './pause-paragraphs.ts';
import { formatRunResult } from './run-result.ts';

const redrawIntervalMs = 1000;

/**
 * Shows the run's progress on `terminal` until it ends, then prints the result to stdout.
 *
 * @param isDrainExpected - If true, the command has succeeded once the run has drained its node for manual maintenance.
 */
export async function showRunProgressUntilEnd(
  session: CliSession,
  actions: CliActions,
  terminal: Terminal,
  json: boolean,
  isDrainExpected = false,
): Promise<ExitCode> {
  const view = withAlternateScreen(terminal, createRunView(terminal, session.globals.debug));
  const interrupted = new AbortController();
  const finished = new AbortController();
  const removeListener = session.environment.onInterrupt(() => interrupted.abort());
  const redrawing = redrawUntilAborted(view, session.environment.clock, finished.signal);
  let loadingEstimates: Promise<void> | undefined;
  let followed: FollowRunResult;
  let last: RunState | undefined;
  // Once the live view is drawn, any other output on its terminal would garble it.
  const progress = new ProgressReporter(session.environment, (text) =>
    last !== undefined && view.showNotice !== undefined ? view.showNotice(text) : session.printNotice(text),
  );
  try {
    progress.set(describeWait(undefined));
    followed = await actions.followRun(
      (entry, state) => {
        last = state;
        view.showEntry(entry, state);
        const wait = describeWait(state);
        // The live view counts the time of each step itself.
        if (wait !== undefined || terminal.isTerminal) progress.set(wait);
        else progress.remind(describeRunningWork(state), formatProgressLines(entry.event, state, session.globals.debug).length > 0);
        loadingEstimates ??= actions.readEarlierRuns(state.run).then((earlier) => view.setEarlierRuns?.(earlier));
      },
      interrupted.signal,
      (steps) => view.setStepProgress?.(steps),
    );
    await loadingEstimates;
  } finally {
    progress.set(undefined);
    removeListener();
    finished.abort();
    await redrawing;
    view.end();
  }
  const exit = await printFollowResult(session, actions, followed, last, json);
  const isDrained = followed.kind === 'ended' && isPausedForMaintenance(followed.state);
  return isDrainExpected && isDrained ? Exit.ok : exit;
}

function describeWait(state: RunState | undefined): string | undefined {
  // The journal does not show whether the service is completing the pause, or about to resume or cancel the run.
  if (state?.phase === 'paused') return 'Waiting for the service';
  // A scheduled run may also be waiting for failed checks to pass.
  if (state === undefined) return 'Waiting for the service to finish its checks';
  const work = describeSilentServiceWork(state);
  return work && `The service is ${work}`;
}

async function redrawUntilAborted(view: RunView, clock: Clock, signal: AbortSignal): Promise<void> {
  for (;;) {
    await clock.sleep(redrawIntervalMs, signal);
    if (signal.aborted) return;
    view.tick(clock.now());
  }
}

/**
 * Prints why watching a run ended, and returns the exit code.
 *
 * @param last The last state that was seen while following the run.
 */
async function printFollowResult(
  session: CliSession,
  actions: CliActions,
  followed: FollowRunResult,
  last: RunState | undefined,
  json: boolean,
): Promise<ExitCode> {
  switch (followed.kind) {
    case 'ended':
      return printRunEnd(session, actions, followed.state, json);
    case 'no-run':
      if (json) session.printJson(noRunOutput, { phase: 'none', exit: followed.exit, log: followed.log });
      session.printNotice(followed.log.join('\n'));
      // If the service's exit code is not one that proxroll defines, for example after a signal, the result is the exit code for a bug.
      return Object.values(Exit).find((code) => code === followed.exit) ?? Exit.bug;
    case 'idle':
      if (json) session.printJson(noRunOutput, { phase: 'none' });
      session.printNotice('No run is in progress. Show the last run with: proxroll status');
      return Exit.ok;
    case 'interrupted':
      if (json && last === undefined) session.printJson(noRunOutput, { phase: 'none' });
      if (json && last !== undefined) session.printJson(runStatusOutput, buildRunStatusJson(last), last);
      session.printNotice(
        last !== undefined && isLocalNodeRebooting(last)
          ? `\n${formatLocalRebootNotice(last)}`
          : `\nNo longer watching; ${last?.cancelling === undefined ? 'the run continues' : 'it is still being cancelled'}. Watch it again: proxroll status --follow`,
      );
      return Exit.ok;
    default:
      return followed satisfies never;
  }
}

async function printRunEnd(session: CliSession, actions: CliActions, state: RunState, json: boolean): Promise<ExitCode> {
  const isRebootingLocally = state.phase === 'running' && isLocalNodeRebooting(state);
  const shown = markIfInterrupted(state, isRebootingLocally);
  if (json) session.printJson(runStatusOutput, buildRunStatusJson(shown), shown);
  else if (!isRebootingLocally) session.print(`\n${await readRunResult(session, actions, shown)}`);
  if (state.phase === 'abandoned' && state.pausedRuns !== undefined)
    session.printNotice(`This has not ended run ${state.pausedRuns.join(', ')}, which had paused before; see: proxroll status`);
  if (state.phase === 'abandoned' && state.postponed !== undefined) return getPostponedRunExitCode(state);
  if (state.phase === 'paused' || (state.phase === 'abandoned' && state.temporaryChanges.length > 0)) return Exit.paused;
  if (state.refused !== undefined) {
    session.printNotice(`proxroll: the run was refused: ${state.refused}; for the next steps, run: proxroll status`);
    return Exit.blocked;
  }
  if (state.phase !== 'running') return getFinishedRunExitCode(state);
  if (isRebootingLocally) {
    session.printNotice(`\n${formatLocalRebootNotice(state)}`);
    return Exit.ok;
  }
  session.printNotice(
    'proxroll: the service exited during the run; find the cause with journalctl -u proxroll, then continue with proxroll resume',
  );
  return Exit.bug;
}

/** The end of a run is no all-clear while an earlier problem is open, or an earlier run is paused. */
async function readRunResult(session: CliSession, actions: CliActions, state: RunState): Promise<string> {
  if (!isRunOver(state)) return formatRunResult(state, session.textOptions());
  try {
    // Another run can be paused only if it was when this one began, or if it began while this one was interrupted.
    const stored = state.pausedRuns === undefined && state.resumes === 0 ? [] : await actions.readRuns();
    const runs = stored.flatMap((one) => (one.kind === 'read' ? one.state : []));
    return formatRunResult(state, session.textOptions(), await actions.readOpenProblems(), describeEarlierPauses(runs, state));
  } catch (error) {
    // The run's own result and its exit code do not depend on the records.
    const headline = `The earlier problems could not be read (${String(error)})`;
    return formatRunResult(state, session.textOptions(), undefined, [{ level: 'minor', headline }]);
  }
}
