/** Prints the short and the verbose text of `proxroll status`. */
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import { isRunOver } from '../../engine/journal/run-state.ts';
import type { HoldStatus } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import type { ScheduleStatus } from '../../model/schedules/schedule-status.ts';
import { formatGuestHolds, formatHoldBlock, formatScheduleHolds } from '../../report/status/hold-status.ts';
import type { LastStartAttempt } from '../../report/status/last-start.ts';
import { formatOpenProblems } from '../../report/status/open-problems.ts';
import { formatScheduleNotes } from '../../report/status/schedule-notes.ts';
import { formatScheduleStatus } from '../../report/status/schedules.ts';
import { formatSiteStatus, noRunHint, watchHint, type SiteStatus } from '../../report/status/site-status.ts';
import { formatRunStatus } from '../../report/status/status.ts';
import { wrapText } from '../../report/terminal/text-layout.ts';
import { formatInventorySummary } from '../../report/updates/overview.ts';
import { printNextScheduledRun, describeTimerOff, type NextScheduledRun } from '../schedule.ts';
import type { CliSession } from '../session.ts';
import { describeLeftSnapshot, leftSnapshotAdvice, type LeftSnapshot } from '../../model/copies/copy-text.ts';
import { rich } from '../../model/text/rich-text.ts';
import { enableTimerCommand } from '../../config/schedule-checks.ts';
import { formatParagraphs } from '../../report/terminal/paragraphs.ts';
import { describeLastStart } from './last-start-paragraphs.ts';
import { describePauseInStatus, isWaiting } from './pause-paragraphs.ts';
import { adviseOnSaves, describeSaves, type SaveSummary } from '../../model/copies/saves.ts';

export interface StatusFacts extends Omit<SiteStatus, 'notes' | 'pause'> {
  readonly service: QueryResult<boolean>;
  readonly holds: readonly HoldStatus[];
  readonly lastStart: LastStartAttempt | undefined;
  readonly schedules: readonly ScheduleStatus[];
  readonly nextRun: NextScheduledRun | undefined;
  readonly leftSnapshots: readonly LeftSnapshot[];
  readonly saves: readonly SaveSummary[];
  readonly hasOnlyEndedFailures: boolean;
}

export function printShortStatus(session: CliSession, facts: StatusFacts): void {
  const { problems, timer, run, nextRun } = facts;
  const [nowMs, options] = [session.environment.clock.now(), session.textOptions()];
  const warnings = nextRun?.warnings ?? (timer?.starts.length === 0 ? [describeTimerOff(enableTimerCommand)] : []);
  const notes = [
    ...listCommonNotes(session, facts),
    ...listShownSchedules(facts).flatMap((one) => formatScheduleNotes(one, hasNamedSchedule(facts), problems, nowMs, options.width)),
    ...warnings.flatMap((warning) => wrapText(warning, options.width)),
  ];
  const pause = run !== undefined && isWaiting(run) ? describePauseInStatus(run, nowMs) : [];
  session.print(formatSiteStatus({ ...facts, notes, pause }, nowMs, options));
}

export function printVerboseStatus(session: CliSession, facts: StatusFacts): void {
  const { inventory, problems, run, earlierRuns, isStarting, drainedNode, service, nextRun } = facts;
  const [nowMs, options] = [session.environment.clock.now(), session.textOptions()];
  if (problems.length > 0) session.print(formatOpenProblems(problems, nowMs, options));
  if (isStarting && (run === undefined || isRunOver(run))) session.print(`A run is starting. ${watchHint}`);
  else if (run !== undefined) {
    if (isStarting) session.print(`The service has been started for this run, and is making its checks. ${watchHint}\n\n`);
    session.print(formatRunStatus(run, nowMs, options, earlierRuns, problems));
  } else if (drainedNode === undefined) session.print(noRunHint);
  for (const note of listCommonNotes(session, facts)) session.print(note);
  // The inventory is out of date during a run.
  if (!service.known || !service.value) session.print(formatInventorySummary(inventory, nowMs, options, problems));
  const showsNextRun = hasNamedSchedule(facts) || nextRun === undefined;
  for (const one of listShownSchedules(facts))
    session.print(formatScheduleStatus(one, nowMs, options, service.known, showsNextRun, problems));
  // The status of a drained node already says what scheduled runs do meanwhile.
  if ((run && findDrainedNode(run)) === undefined && drainedNode === undefined) printNextScheduledRun(session, nextRun);
}

function listCommonNotes(session: CliSession, facts: StatusFacts): readonly string[] {
  const { hasOnlyEndedFailures, lastStart, schedules, holds, inventory } = facts;
  const options = session.textOptions();
  // A schedule says itself why the timer did not start it. A start that matched none is stored as the default schedule's.
  const isStartOfSchedule =
    hasNamedSchedule(facts) && schedules.some(({ name }) => name === defaultScheduleName) && lastStart?.trigger === 'timer';
  return [
    ...(hasOnlyEndedFailures ? ['The failures of this run are no longer open.'] : []),
    ...(lastStart === undefined || isStartOfSchedule ? [] : [formatParagraphs(describeLastStart(lastStart), options)]),
    ...holds.map((hold) => formatHoldBlock(hold, options)),
    ...schedules.flatMap((schedule) => formatScheduleHolds(schedule, session.environment.clock.now(), options)),
    ...(inventory.known ? formatGuestHolds(inventory.value.rows, session.environment.clock.now(), options) : []),
    ...facts.leftSnapshots.flatMap((left) =>
      wrapText(rich`${describeLeftSnapshot(left)}. ${leftSnapshotAdvice}: ${left.removal}`, options.width),
    ),
    ...facts.saves.flatMap((saves) => wrapText(rich`${describeSaves(saves)}. ${adviseOnSaves(saves)}`, options.width)),
  ];
}

function hasNamedSchedule({ schedules }: StatusFacts): boolean {
  return schedules.some(({ name }) => name !== defaultScheduleName);
}

/** With only one schedule, the unfinished run, the refused start and the timer have their own, longer paragraphs. */
function listShownSchedules(facts: StatusFacts): readonly ScheduleStatus[] {
  if (hasNamedSchedule(facts)) return facts.schedules;
  return facts.schedules.map(({ heldUpBy: _run, notStarted: _start, missesWindow: _window, ...rest }) => rest);
}
