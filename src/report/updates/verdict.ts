/** Answers "is all well?" for the machines and their schedules. `updates` begins with this verdict, and `decideAttention` adds the runs to it. */
import {
  coverageLabels,
  coverages,
  needsAttention,
  type AttentionLevel,
  type SummarizedRow,
  getCoverage,
} from '../../model/inventory/machine-summary.ts';
import { isProblemOfRow, type AssessedRow } from '../../model/inventory/status.ts';
import { needsNothing, needsOwner, worksAfterRollback, type MachineProblem } from '../../model/records/open-problems.ts';
import type { ComingStart, TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { formatList, pluralize } from '../../model/text/format.ts';
import { formatScheduledStart } from '../terminal/time-format.ts';

/** The texts are sentences without their full stop. They name no machine. */
export interface SiteVerdict {
  readonly level: Exclude<AttentionLevel, 'unchecked'>;
  readonly headline: string;
  /** The machines that need attention, including those without a row, such as a certificate. */
  readonly machineCount: number;
  /** Says whether the machines or their schedules need attention, if either does. */
  readonly fault: 'problems' | 'not-patching' | undefined;
  /** It is missing if the state of the timer is unknown. */
  readonly nextRun: string | undefined;
  /** Counts the machines that the headline does not cover, if there are any. */
  readonly unchecked: string | undefined;
}

/** A fact is `undefined` if it cannot be read. */
export interface SiteFacts {
  readonly rows: readonly SummarizedRow[] | undefined;
  readonly problems: readonly MachineProblem[] | undefined;
  readonly timer: TimerOutlook | undefined;
  readonly guestListError?: string | undefined;
  readonly areHoldsUnknown?: boolean;
  /** True if the rows are only those that an account may see. */
  readonly isRestricted?: boolean;
}

export function judgeSite(facts: SiteFacts, nowMs: number): SiteVerdict {
  const machineCount = countNeedingAttention(facts);
  const [problem, scheduleFault] = [findProblem(facts, machineCount), findScheduleFault(facts)];
  const [level, headline] = problem ?? scheduleFault ?? findGap(facts) ?? describeDismissals(facts) ?? describeSoundSite(facts);
  return {
    level,
    headline,
    machineCount,
    fault: problem === undefined ? scheduleFault && 'not-patching' : 'problems',
    nextRun: facts.timer && describeNextRun(facts.timer, nowMs),
    unchecked: describeUnchecked(selectRows(facts, 'unchecked')),
  };
}

/** Returns a line such as `All 7 running machines are up to date. Next run: Tue 03:00.` */
export function formatVerdict({ headline, nextRun }: SiteVerdict): string {
  return `${headline}.${nextRun === undefined ? '' : ` ${nextRun}.`}`;
}

type Judgement = readonly [SiteVerdict['level'], headline: string];

/** A certificate or a network device can have a problem, but has no row. */
function listProblemsWithoutRow({ rows = [], problems = [] }: SiteFacts): readonly MachineProblem[] {
  return problems.filter(
    (problem) =>
      problem.kind !== 'receiver' && needsOwner(problem) && !needsNothing(problem) && !rows.some(({ row }) => isProblemOfRow(problem, row)),
  );
}

function countNeedingAttention(facts: SiteFacts): number {
  const others = new Set(listProblemsWithoutRow(facts).map(({ machine }) => machine));
  return (facts.rows ?? []).filter(({ summary }) => needsAttention(summary.level)).length + others.size;
}

function findProblem(facts: SiteFacts, count: number): Judgement | undefined {
  const isBroken =
    selectRows(facts, 'broken').length > 0 || listProblemsWithoutRow(facts).some(({ kind }) => kind === 'damage' || kind === 'worse');
  const unknown = selectRows(facts, 'unknown').length;
  const gap = unknown === 0 ? '' : `, and ${pluralize(unknown, 'other has', 'others have')} no current data`;
  if (count > 0) return [isBroken ? 'broken' : 'attention', `${countMachines(facts, count, 'needs', 'need')} attention${gap}`];
  const isUndelivered = facts.problems?.some((problem) => problem.kind === 'receiver' && needsOwner(problem)) === true;
  return isUndelivered ? ['attention', 'Notifications are not being delivered'] : undefined;
}

function findScheduleFault({ timer }: SiteFacts): Judgement | undefined {
  if (timer === undefined) return undefined;
  if (timer.failingSchedules > 0) return ['attention', 'Scheduled patching has fallen behind'];
  return timer.starts.some(({ obstacle }) => obstacle === 'configuration') ? ['attention', 'A scheduled run cannot start'] : undefined;
}

function findGap(facts: SiteFacts): Judgement | undefined {
  const { rows, problems, guestListError } = facts;
  if (rows === undefined) return ['unknown', 'The update status is unknown'];
  const unknown = selectRows(facts, 'unknown').length;
  if (unknown > 0) return ['unknown', `${countMachines(facts, unknown, 'has', 'have')} no current data`];
  if (problems === undefined || guestListError !== undefined) return ['unknown', 'The update status is incomplete'];
  if (facts.areHoldsUnknown === true) return ['unknown', 'The holds and schedules have not been read yet'];
  const isNothingChecked = selectRows(facts, 'unchecked').length === rows.length;
  return isNothingChecked ? ['unknown', `No machine${describeScope(facts)} is checked for updates`] : undefined;
}

function describeDismissals({ problems = [] }: SiteFacts): Judgement | undefined {
  const hasDismissal = problems.some(({ dismissal }) => dismissal !== undefined);
  return hasDismissal ? ['dismissed', 'Nothing needs attention, apart from what has been dismissed'] : undefined;
}

function describeSoundSite(facts: SiteFacts): Judgement {
  const rolledBack =
    facts.problems?.filter((problem) => needsOwner(problem) && needsNothing(problem) && worksAfterRollback(problem)).length ?? 0;
  if (rolledBack > 0) return ['routine', `${countMachines(facts, rolledBack, 'was', 'were')} rolled back, and none needs attention`];
  const waiting = selectRows(facts, 'routine').length;
  if (waiting > 0) {
    const updates = `${countMachines(facts, waiting, 'has', 'have')} updates`;
    const isUnattended = facts.timer?.starts.every(({ obstacle }) => obstacle === undefined) === true;
    return ['routine', isUnattended ? `${updates}, and none needs attention` : `${updates} waiting`];
  }
  const unchecked = selectRows(facts, 'unchecked').map(({ summary }) => summary.coverage);
  // proxroll updates such a machine, but cannot tell whether it is up to date.
  if (unchecked.includes('command-only')) return ['routine', `No machine${describeScope(facts)} needs attention`];
  const kind = unchecked.length === 0 ? '' : unchecked.every((coverage) => coverage === 'stopped') ? 'running ' : 'checked ';
  const count = selectRows(facts, 'ok').length;
  const scope = describeScope(facts);
  const verdict = count === 1 ? `The only ${kind}machine${scope} is up to date` : `All ${count} ${kind}machines${scope} are up to date`;
  const outdated = selectRows(facts, 'ok')
    .flatMap(({ row }) => row.applications ?? [])
    .filter(({ available }) => available.state === 'outdated');
  return ['ok', outdated.length === 0 ? verdict : `${verdict}, apart from ${pluralize(outdated.length, 'application')}`];
}

function describeNextRun({ starts }: TimerOutlook, nowMs: number): string {
  const start = starts.find(({ obstacle }) => obstacle === undefined || obstacle === 'approval') ?? starts[0];
  if (start === undefined) return 'No run is scheduled';
  const when = formatScheduledStart(start.atMs, nowMs);
  const texts: Readonly<Record<NonNullable<ComingStart['obstacle']>, string>> = {
    approval: `Next run: ${when}, if its plan is approved`,
    hold: `The run of ${when} is on hold`,
    'unfinished-run': `Next run: ${when}, if the unfinished run has ended`,
    configuration: `The run of ${when} will not start`,
  };
  return start.obstacle === undefined ? `Next run: ${when}` : texts[start.obstacle];
}

export function describeUnchecked(rows: readonly AssessedRow[]): string | undefined {
  const counts = coverages.flatMap((coverage) => {
    const count = rows.filter(({ row }) => getCoverage(row) === coverage).length;
    return count === 0 ? [] : `${count} ${coverageLabels[coverage]}`;
  });
  return counts.length === 0 ? undefined : `Not checked: ${formatList(counts)}`;
}

function selectRows({ rows = [] }: SiteFacts, level: AttentionLevel): readonly SummarizedRow[] {
  return rows.filter(({ summary }) => summary.level === level);
}

function countMachines(facts: SiteFacts, count: number, singularVerb: string, pluralVerb: string): string {
  return `${pluralize(count, 'machine')}${describeScope(facts)} ${count === 1 ? singularVerb : pluralVerb}`;
}

function describeScope({ isRestricted }: SiteFacts): string {
  return isRestricted === true ? ' that you can see' : '';
}
