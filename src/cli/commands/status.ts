import type { Command } from 'commander';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { buildRunStatusJson } from '../../report/status/status.ts';
import { buildInventorySummaryJson } from '../../report/updates/json.ts';
import { waitForServiceAfterReboot } from '../service/await-resume.ts';
import { Exit, type ExitCode } from '../errors/exit-codes.ts';
import { showRunProgressUntilEnd } from '../output/watch-run.ts';
import { describeNextScheduledRun } from '../schedule.ts';
import type { CliSession } from '../session.ts';
import { readServiceActivity, reportServiceActivity } from '../service/service-activity.ts';
import { findCurrentOrLatestRun, listUnfinished, recheckPause } from '../unfinished-run.ts';
import { reportOrphanedDrain } from '../orphaned-drain.ts';
import { getRunOutcome, markIfInterrupted, hasRunFailures, hasTurnFailed, isUnhealthyAtEnd } from '../../engine/outcome/outcome.ts';
import { noRunOutput, runStatusOutput } from '../json/status.ts';
import { isServiceStarting } from '../service/service-start.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { withCurrentResumeDate } from '../../engine/time-budget/time-left.ts';
import { buildTimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { isPlannedHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { markEndedDoubts } from '../../report/status/ended-doubts.ts';
import { printShortStatus, printVerboseStatus } from '../output/status-text.ts';
import { listSnapshotsLeftToOwner } from '../../model/copies/copy-text.ts';
import { summarizeRun } from '../../notifications/plain/result.ts';
import { summarizeSaves } from '../../model/copies/saves.ts';
import { buildAttentionJson, decideAttention, type SiteAttention } from '../../report/status/attention.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { addSilentTimer } from '../service/timer-outlook.ts';
import { identifyRecordedGuests } from '../../model/records/machine-record.ts';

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
      const timer = service.known
        ? addSilentTimer(buildTimerOutlook(schedules ?? [], problems, clock.now()), nextRun, isServiceActive)
        : undefined;
      const updates = buildInventorySummaryJson(inventory, clock.now(), problems, timer);
      const isStarting = isServiceActive && (await isServiceStarting(actions, newest));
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
      const runs = [state ?? [], listUnfinished(await actions.readRuns()).filter(({ run }) => run !== state?.run)].flat();
      const attention = decideAttention(
        { runs, inventory: valueOrDefault(inventory, undefined), problems, timer, hasOrphanedDrain: lostDrain !== undefined },
        clock.now(),
      );
      session.exit = chooseExitCode(attention, state);
      if (!json)
        (verbose ? printVerboseStatus : printShortStatus)(session, {
          attention,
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
          hasOnlyEndedFailures: newest !== undefined && hasRunFailures(newest) && !hasOpenFailure(problems, newest),
        });
      session.addGuestIdentities(identifyRecordedGuests(records), state);
      const site = { attention: buildAttentionJson(attention), holds, updates, ...optionalFields };
      if (state === undefined || (isStarting && isRunOver(state)))
        return json ? session.printJson(noRunOutput, { phase: 'none', ...site }) : undefined;
      const isInterrupted = getRunOutcome(state) === 'interrupted';
      if (json)
        session.printJson(runStatusOutput, {
          ...buildRunStatusJson(state, clock.now(), earlier),
          ...(service.known ? { serviceActive: service.value } : {}),
          ...site,
        });
      if (isInterrupted && service.known) session.printNotice('proxroll: this run was interrupted; continue it: proxroll resume');
    });
}

function chooseExitCode({ state, needsAttention }: SiteAttention, run: RunState | undefined): ExitCode {
  if (run?.phase === 'paused' || state === 'paused' || state === 'interrupted' || state === 'drained') return Exit.paused;
  return needsAttention ? Exit.incomplete : Exit.ok;
}

/** A failed rollback opens no problem of its own if an older one holds its snapshot. */
function hasOpenFailure(problems: readonly MachineProblem[], last: RunState): boolean {
  const hasFailed = ({ machine }: MachineProblem): boolean =>
    isUnhealthyAtEnd(machine, last) || last.nodesDone.some((turn) => turn.machine === machine && hasTurnFailed(turn));
  return !isRunOver(last) || problems.some((problem) => hasFailed(problem) || (problem.run === last.run && problem.kind === 'failure'));
}
