/** Decides which of the buttons that start or approve a run would have an effect. */
import { describeLaterHolds } from './later-holds.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { isEmptyPlan, type Plan } from '../../../model/plan/plan.ts';
import { listPlannedInterruptions, type PlannedInterruption } from '../../../model/plan/planned-interruptions.ts';
import { isBlockingFinding } from '../../../model/run/finding.ts';
import { formatList, pluralize } from '../../../model/text/format.ts';
import { formatExpectedDowntime } from '../../../notifications/upcoming-run-message.ts';
import { formatPlanSummary } from '../../../report/plan/plan.ts';
import { formatWeekdayTime, formatScheduledStart } from '../../../report/terminal/time-format.ts';
import { listDisplayedRuns, type OfferedPlan, type WebUiStoredData, type WebUiViewData } from '../../page-data.ts';
import { selectTimerFacts } from '../../schedule-facts.ts';
import type { Button } from '../buttons.ts';
import { isRunStarting } from '../start-notices.ts';
import { describeDisplayedHold, listStartHolds } from '../holds.ts';
import { defaultScheduleName } from '../../../model/schedules/run-schedule.ts';

/** A plan older than this cannot be started from the web UI, because the pending packages have probably changed since it was made. */
const maxPlanAgeMs = 24 * 3_600_000;
/** A confirmation has longer lists among its details. */
const maxSummaryLength = 120;

export function isPlanOutdated(plan: Plan, nowMs: number): boolean {
  return nowMs - plan.takenAtMs > maxPlanAgeMs;
}

/** Describes the latest plan. An empty plan does not mean that nothing is pending, because machines may have been skipped. */
export function describeLatestPlan(
  { plan, digest }: OfferedPlan,
  stored: WebUiStoredData,
): { readonly summary: string; readonly downtime: string } {
  return stored.cache('plan', digest, () => ({
    summary: isEmptyPlan(plan) ? 'a run would install nothing' : formatPlanSummary(plan, listDisplayedRuns(stored)),
    downtime: formatExpectedDowntime(plan, listDisplayedRuns(stored)),
  }));
}

/**
 * Creates the button that starts the plan, or returns `undefined` if the plan cannot start now. The confirmation may name the affected
 * machines, because a user who may start the plan may also see all of them.
 */
export function createStartButton(planned: OfferedPlan, data: WebUiViewData): Button | undefined {
  const { plan, digest, findings } = planned;
  if (isEmptyPlan(plan) || findings.some(isBlockingFinding) || isPlanOutdated(plan, data.nowMs) || isRunStarting(data)) return undefined;
  if (describeLaterHolds(plan, data.stored) !== undefined) return undefined;
  const { summary, downtime } = describeLatestPlan(planned, data.stored);
  const schedule = plan.schedule?.name;
  const fields = { plan: digest, ...omitUndefined({ schedule }) };
  const run = schedule === undefined ? 'the run' : `schedule ${schedule}`;
  const nextWindowAtMs = findNextWindowOpening(data, schedule);
  const reboots = describeReboots(plan);
  const isDowntimeLong = downtime.length > maxSummaryLength;
  const consequences = [
    ...listStartHolds(data, schedule).map((hold) => `${describeDisplayedHold(hold)} A run that you start ignores that hold.`),
    ...reboots.map(({ brief }) => brief),
    downtime === 'none' ? 'No guest downtime is expected.' : `Guest downtime: ${isDowntimeLong ? 'see the details' : downtime}.`,
    `In total: ${summary}.`,
  ];
  const details = [
    ...reboots.flatMap(({ brief, full }) => (brief === full ? [] : full)),
    ...(isDowntimeLong ? [`Guest downtime: ${downtime}.`] : []),
  ];
  const button = { action: 'start', label: 'Start now', isPrimary: true } as const;
  if (nextWindowAtMs === undefined)
    return { ...button, fields, confirmation: { question: `Start ${run} now?`, consequences, details, label: 'Start the run' } };
  return {
    ...button,
    fields: { ...fields, ignoreWindows: 'yes' },
    confirmation: {
      question: `Start ${run} outside the maintenance window?`,
      consequences: [`The next window opens ${formatWeekdayTime(nextWindowAtMs)}.`, ...consequences],
      details,
      label: 'Start outside the window',
      isDestructive: true,
    },
  };
}

function describeReboots(plan: Plan): readonly { readonly brief: string; readonly full: string }[] {
  const listTitles = (kind: PlannedInterruption['kind'], certainty: PlannedInterruption['certainty']) =>
    listPlannedInterruptions(plan).flatMap((other) => (other.kind === kind && other.certainty === certainty ? other.title : []));
  const [nodes, others, possible] = [listTitles('node', 'certain'), listTitles('machine', 'certain'), listTitles('machine', 'possible')];
  const describe = (titles: readonly string[], noun: string, predicate: string) => {
    const full = `${formatList(titles)} ${predicate}.`;
    return titles.length === 0
      ? []
      : [{ brief: full.length > maxSummaryLength ? `${pluralize(titles.length, noun)} ${predicate}.` : full, full }];
  };
  const none = 'No node is expected to reboot, unless its upgrade turns out to require it.';
  return [
    ...(nodes.length === 0
      ? [{ brief: none, full: none }]
      : describe(nodes, 'node', `will reboot${nodes.length > 1 ? ', one at a time' : ''}`)),
    ...describe(others, 'machine', 'will restart'),
    ...describe(possible, 'machine', 'may restart'),
  ];
}

/** Returns when the next maintenance window opens, or `undefined` if a run may start now. */
export function findNextWindowOpening({ rootFacts, nowMs }: WebUiViewData, schedule?: string): number | undefined {
  const opensAtMs = (rootFacts?.schedules?.find(({ name }) => name === schedule) ?? rootFacts)?.nextWindowAtMs;
  return opensAtMs !== undefined && opensAtMs > nowMs ? opensAtMs : undefined;
}

/** Approving is offered only if the systemd timer is on, scheduled runs require an approval, and this plan has none. */
export function createApprovalButton(planned: OfferedPlan, data: WebUiViewData): Button | undefined {
  const { approved, requiresApproval, nextRunAtMs } = selectTimerFacts(data.rootFacts, data.stored.schedule);
  if (approved?.digest === planned.digest || isEmptyPlan(planned.plan) || requiresApproval !== true || nextRunAtMs === undefined)
    return undefined;
  return createApproveButton(planned, formatScheduledStart(nextRunAtMs, data.nowMs), data);
}

/** An approval stays in force after the plan has changed. */
export function createWithdrawButton({ rootFacts, stored: { schedule } }: WebUiViewData): Button | undefined {
  if (selectTimerFacts(rootFacts, schedule).approved === undefined) return undefined;
  return { action: 'withdraw', label: 'Withdraw the approval', fields: omitUndefined({ schedule }) };
}

/** @param start - Names the scheduled run, such as `Sun 04:00`. */
export function createApproveButton(
  { plan, digest, findings }: OfferedPlan,
  start: string,
  { stored, summary, rootFacts }: WebUiViewData,
): Button {
  const { schedule } = stored;
  const next = (rootFacts?.timer ?? summary)?.starts.find((one) => one.schedule === (schedule ?? defaultScheduleName));
  return {
    action: 'approve',
    label: `Approve for ${start}`,
    fields: { plan: digest, ...omitUndefined({ schedule }) },
    confirmation: {
      question: `Approve this plan for ${start}?`,
      consequences: [
        ...(next?.obstacle === 'hold' ? ['A hold skips that run, so the plan waits for the first one after the hold.'] : []),
        ...[describeLaterHolds(plan, stored) ?? []].flat(),
        ...(findings.some(isBlockingFinding) ? ['A failed check blocks this plan. The timer runs it only if that has been fixed.'] : []),
        "The run's report will name you.",
      ],
      label: 'Approve the plan',
    },
  };
}
