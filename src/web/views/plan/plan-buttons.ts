/** Decides which of the buttons that start, approve or hold a run would have an effect. */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { isEmptyPlan, type Plan } from '../../../model/plan/plan.ts';
import { listPlannedInterruptions, type PlannedInterruption } from '../../../model/plan/planned-interruptions.ts';
import { isBlockingFinding } from '../../../model/run/finding.ts';
import { formatList } from '../../../model/text/format.ts';
import { formatExpectedDowntime } from '../../../notifications/upcoming-run-message.ts';
import { formatPlanSummary } from '../../../report/plan/plan.ts';
import { formatWeekdayTime, formatScheduledStart } from '../../../report/terminal/time-format.ts';
import { listDisplayedRuns, type OfferedPlan, type WebUiStoredData, type WebUiViewData } from '../../page-data.ts';
import { selectTimerFacts } from '../../schedule-facts.ts';
import type { Button } from '../buttons.ts';
import { isRunStarting } from '../start-notices.ts';

/** A plan older than this cannot be started from the web UI, because the pending packages have probably changed since it was made. */
const maxPlanAgeMs = 24 * 3_600_000;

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
  const { summary, downtime } = describeLatestPlan(planned, data.stored);
  const schedule = plan.schedule?.name;
  const fields = { plan: digest, ...omitUndefined({ schedule }) };
  const run = schedule === undefined ? 'the run' : `schedule ${schedule}`;
  const nextWindowAtMs = findNextWindowOpening(data, schedule);
  const consequences = [
    ...describeReboots(plan),
    downtime === 'none' ? 'No guest downtime is expected.' : `Guest downtime: ${downtime}.`,
    `In total: ${summary}.`,
  ];
  const button = { action: 'start', label: 'Start now', isPrimary: true } as const;
  if (nextWindowAtMs === undefined)
    return { ...button, fields, confirmation: { question: `Start ${run} now?`, consequences, label: 'Start the run' } };
  return {
    ...button,
    fields: { ...fields, ignoreWindows: 'yes' },
    confirmation: {
      question: `Start ${run} outside the maintenance window?`,
      consequences: [`The next window opens ${formatWeekdayTime(nextWindowAtMs)}.`, ...consequences],
      label: 'Start outside the window',
      isDestructive: true,
    },
  };
}

function describeReboots(plan: Plan): readonly string[] {
  const listTitles = (kind: PlannedInterruption['kind'], certainty: PlannedInterruption['certainty']) =>
    listPlannedInterruptions(plan).flatMap((other) => (other.kind === kind && other.certainty === certainty ? other.title : []));
  const [nodes, others, possible] = [listTitles('node', 'certain'), listTitles('machine', 'certain'), listTitles('machine', 'possible')];
  return [
    nodes.length === 0
      ? 'No node is expected to reboot, unless its upgrade turns out to require it.'
      : `${formatList(nodes)} will reboot${nodes.length > 1 ? ', one at a time' : ''}.`,
    ...(others.length === 0 ? [] : [`${formatList(others)} will restart.`]),
    ...(possible.length === 0 ? [] : [`${formatList(possible)} may restart.`]),
  ];
}

/** Returns when the next maintenance window opens, or `undefined` if a run may start now. */
export function findNextWindowOpening({ rootFacts, nowMs }: WebUiViewData, schedule?: string): number | undefined {
  const opensAtMs = (rootFacts?.schedules?.find(({ name }) => name === schedule) ?? rootFacts)?.nextWindowAtMs;
  return opensAtMs !== undefined && opensAtMs > nowMs ? opensAtMs : undefined;
}

/**
 * Creates the button that approves the plan or withdraws its approval. Approving is offered only if the systemd timer is on and scheduled
 * runs require an approval.
 */
export function createApprovalButton({ plan, digest }: OfferedPlan, { rootFacts, stored, nowMs }: WebUiViewData): Button | undefined {
  const { schedule } = stored;
  const { approved, requiresApproval, nextRunAtMs } = selectTimerFacts(rootFacts, schedule);
  if (approved?.digest === digest) return { action: 'withdraw', label: 'Withdraw the approval', fields: omitUndefined({ schedule }) };
  if (isEmptyPlan(plan) || requiresApproval !== true || nextRunAtMs === undefined) return undefined;
  return createApproveButton(digest, formatScheduledStart(nextRunAtMs, nowMs), schedule);
}

/** @param start - Names the scheduled run, such as `Sun 04:00`. */
export function createApproveButton(digest: string, start: string, schedule: string | undefined): Button {
  return {
    action: 'approve',
    label: `Approve for ${start}`,
    fields: { plan: digest, ...omitUndefined({ schedule }) },
    confirmation: {
      question: `Approve this plan for ${start}?`,
      consequences: ["The run's report will name you."],
      label: 'Approve the plan',
    },
  };
}

/**
 * Creates the button that sets or releases the cluster-wide hold, which suspends scheduled runs. Holds on single nodes are released with
 * the CLI.
 */
export function createHoldButton({ rootFacts }: WebUiViewData): Button | undefined {
  if (rootFacts?.isClusterOnHold === true) return { action: 'unhold', label: 'Release the hold' };
  return rootFacts?.nextRunAtMs === undefined ? undefined : { action: 'hold', label: 'Hold scheduled runs' };
}
