import type { Command } from 'commander';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { buildRunStatusJson } from '../../report/status/status.ts';
import { buildInventorySummaryJson } from '../../report/updates/json.ts';
import { waitForServiceAfterReboot } from '../service/await-resume.ts';
import { Exit, type ExitCode } from '../errors/exit-codes.ts';
import { showRunProgressUntilEnd } from '../output/watch-run.ts';
import { getFinishedRunExitCode } from '../output/run-outcome.ts';
import { describeNextScheduledRun } from '../schedule.ts';
import type { CliSession } from '../session.ts';
import { readServiceActivity, reportServiceActivity } from '../service/service-activity.ts';
import { findCurrentOrLatestRun, recheckPause } from '../unfinished-run.ts';
import { reportOrphanedDrain } from '../orphaned-drain.ts';
import { getRunOutcome, markIfInterrupted, hasRunFailures, hasTurnFailed } from '../../engine/outcome/outcome.ts';
import { noRunOutput, runStatusOutput } from '../json/status.ts';
import { isServiceStarting } from '../service/service-start.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { needsOwner, type MachineProblem } from '../../model/records/open-problems.ts';
import { withCurrentResumeDate } from '../../engine/time-budget/time-left.ts';
import { buildTimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { isScheduleFailing } from '../../model/schedules/failing-schedule.ts';
import { isPlannedHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { markEndedDoubts } from '../../report/status/ended-doubts.ts';
import { printShortStatus, printVerboseStatus } from '../output/status-text.ts';
import { listSnapshotsLeftToOwner } from '../../model/copies/copy-text.ts';
import { summarizeRun } from '../../notifications/plain/result.ts';
import { summarizeSaves } from '../../model/copies/saves.ts';

export function addStatusCommand(program: Command, session: CliSession): void {
  program
    .command('status')
    .description('show whether all is well, and the current or last run')
    .option('-f, --follow', 'watch the run until it ends; Ctrl-C stops watching, and the run continues')
    .option('--verbose', 'show every problem, the run and the schedules in full')
    .option('--json', 'print the result as JSON')
    .action(async ({ follow: shouldFollow, verbose, json }: { follow?: true; verbose?: true; json?: true }) => {
      const { out, clock } = session.environment;
      const actions = await session.connectForRecords();
      const service = await (shouldFollow ? waitForServiceAfterReboot(session, actions) : readServiceActivity(actions));
      const isServiceActive = reportServiceActivity(session, service);
      if (shouldFollow && isServiceActive) {
        session.exit = await showRunProgressUntilEnd(session, actions, json ? session.environment.err : out, json === true);
        return;
      }
      const lostDrain = await reportOrphanedDrain(session, actions);
      if (lostDrain !== undefined) session.exit = Exit.paused;
      const [newest, allHolds] = await Promise.all([findCurrentOrLatestRun(actions), actions.holds()]);
      const holds = allHolds.filter((hold) => !isPlannedHold(hold));
      const stored = await actions.readLastStart();
      const lastStart = stored?.state === 'waiting' && !isServiceActive ? { ...stored, state: 'interrupted' as const } : stored;
      const schedules = await actions.readSchedules({ includesOnlySchedule: true });
      const nextRun = await describeNextScheduledRun(session, () => Promise.resolve(schedules), false);
      const inventory = await actions.readInventory();
      const problems = await actions.readOpenProblems();
      const timer = service.known ? buildTimerOutlook(schedules ?? [], problems, clock.now()) : undefined;
      const updates = buildInventorySummaryJson(inventory, clock.now(), problems, timer);
      const isStarting = isServiceActive && (await isServiceStarting(actions, newest));
      const watched = problems.filter(needsOwner);
      const isFailing =
        (nextRun?.neverFires === true && !isServiceActive) ||
        schedules?.some((schedule) => isScheduleFailing(schedule, watched, clock.now())) === true;
      const getExitCode = (last?: RunState): ExitCode => (isFailing ? Exit.incomplete : getProblemExitCode(watched, last));
      if (lostDrain === undefined) session.exit = getExitCode();
      const records = await actions.readMachineRecords();
      const saves = summarizeSaves(records);
      const optionalFields = omitUndefined({
        saves: saves.length === 0 ? undefined : saves,
        problems: problems.length === 0 ? undefined : problems,
        starting: isStarting || undefined,
        plannedHolds: allHolds.some(isPlannedHold) ? allHolds.filter(isPlannedHold) : undefined,
        lastStart,
        lostDrain,
        nextRunAtMs: nextRun?.startsMs,
        schedules,
      });
      const current = newest && withCurrentResumeDate(await recheckPause(actions, newest, 'always'), schedules);
      // A pending cancel request is not shown while the service is inactive, because nothing is acting on it.
      const state = current === undefined || isServiceActive ? current : markIfInterrupted({ ...current, cancelling: undefined }, false);
      const earlier = state?.phase === 'running' ? await actions.readEarlierRuns(state.run) : [];
      if (!json)
        (verbose ? printVerboseStatus : printShortStatus)(session, {
          inventory,
          problems,
          run: state && markEndedDoubts(state, problems),
          runSummary: state !== undefined && isRunOver(state) ? summarizeRun(state) : [],
          earlierRuns: earlier,
          isStarting,
          drainedNode: lostDrain?.node,
          service,
          timer,
          holds: allHolds,
          lastStart,
          schedules: schedules ?? [],
          nextRun,
          leftSnapshots: listSnapshotsLeftToOwner(records),
          saves,
          hasOnlyEndedFailures: newest !== undefined && hasRunFailures(newest) && getProblemExitCode(problems, newest) === Exit.ok,
        });
      if (state === undefined || (isStarting && isRunOver(state)))
        return json ? session.printJson(noRunOutput, { phase: 'none', holds, updates, ...optionalFields }) : undefined;
      const isInterrupted = getRunOutcome(state) === 'interrupted';
      if (json)
        session.printJson(runStatusOutput, {
          ...buildRunStatusJson(state, clock.now(), earlier),
          ...(service.known ? { serviceActive: service.value } : {}),
          holds,
          updates,
          ...optionalFields,
        });
      if (isInterrupted && service.known) session.printNotice('proxroll: this run was interrupted; continue it: proxroll resume');
      session.exit = state.phase === 'paused' || isInterrupted || lostDrain !== undefined ? Exit.paused : getExitCode(state);
    });
}

/** Damage, overdue fixes and failing receivers always count. Any other failure counts while it is open and its run is the last one. */
function getProblemExitCode(problems: readonly MachineProblem[], last: RunState | undefined): ExitCode {
  if (problems.some(({ kind }) => ['damage', 'worse', 'overdue', 'receiver'].includes(kind))) return Exit.incomplete;
  if (last === undefined) return Exit.ok;
  const own = problems.filter(({ run }) => run === last.run);
  if (own.some(({ kind }) => kind === 'failure')) return Exit.incomplete;
  // A failed rollback opens no problem of its own if an older one holds its snapshot.
  const isOpen = (last.guestRollback === undefined ? own : problems).some(({ machine }) =>
    last.nodesDone.some((turn) => turn.machine === machine && hasTurnFailed(turn)),
  );
  return isOpen || !isRunOver(last) ? getFinishedRunExitCode(last) : Exit.ok;
}
