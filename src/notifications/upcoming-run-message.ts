/** The message a day before the timer starts a run: its plan in five lines, and how to approve or skip it. */
import { isBlockingFinding, type Finding } from '../model/run/finding.ts';
import type { NotificationMessage } from '../model/notifications/message.ts';
import { computePlanDigest } from '../model/plan/plan-facts.ts';
import { isUpToDate, type Plan } from '../model/plan/plan.ts';
import { getShortStepKind } from '../model/plan/step.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { formatDateTime, formatRoundedMinutes, formatWeekdayTime } from '../report/terminal/time-format.ts';
import { estimateGuestDowntimes } from '../report/estimates/estimates.ts';
import { toMessageFacts, type NameValuePair } from './message-facts.ts';
import { formatTruncatedList } from '../report/terminal/text-layout.ts';
import { formatMachineCounts, chooseMachineNoun } from '../report/status/results.ts';

/** Whether a plan is approved. */
export interface PlanApprovalStatus {
  /** Missing if nobody has approved any plan. */
  readonly approval?: { readonly digest: string; readonly by?: string | undefined; readonly atMs: number };
  /** From the plan that was approved, if the approval does not cover this one. */
  readonly difference?: string;
}

export interface UpcomingRun {
  readonly startsMs: number;
  readonly plan: Plan;
  /** What would keep it from starting. */
  readonly findings: readonly Finding[];
  /** Missing where it starts without one. */
  readonly approval?: PlanApprovalStatus;
  /** Runs to learn from how long guests are down. */
  readonly earlier: readonly RunState[];
}

export function buildUpcomingRunMessage(
  place: Pick<NotificationMessage, 'cluster' | 'host'>,
  atMs: number,
  { startsMs, plan, findings, approval, earlier }: UpcomingRun,
): NotificationMessage {
  const { tracks, machines = [] } = plan;
  const base = { ...place, atMs, kind: 'planned' as const };
  const when = formatWeekdayTime(startsMs);
  const what = `${when}: ${formatMachineCounts([...tracks, ...machines])}`;
  const wrong = findings.find(isBlockingFinding);
  const skip: NameValuePair = ['to skip it', `proxroll hold --cluster --until ${formatNextDay(startsMs)}`];
  const lines = [...listPlanFacts(plan, earlier), skip];
  if (wrong !== undefined) {
    const isAll = findings.every((finding) => !isBlockingFinding(finding) || finding.check === wrong.check);
    const way = [wrong.seen, wrong.next, ...(isAll ? [] : ['and more, see: proxroll check'])].filter((part) => part !== '').join('; ');
    return {
      ...base,
      severity: 'warning',
      outcome: `will not start on ${when}: ${wrong.what}`,
      text: '',
      code: wrong.check,
      facts: toMessageFacts(['in the way', way], ...lines),
    };
  }
  if (approval === undefined)
    return { ...base, severity: 'info', outcome: `planned for ${what}`, text: '', facts: toMessageFacts(...lines) };
  const { approval: given, difference } = approval;
  const approved = given === undefined ? '' : `approved${given.by === undefined ? '' : ` by ${given.by}`} on ${formatDateTime(given.atMs)}`;
  if (given !== undefined && difference === undefined)
    return { ...base, severity: 'info', outcome: `approved for ${what}`, text: `This plan was ${approved}.`, facts: toMessageFacts(skip) };
  return {
    ...base,
    severity: 'warning',
    outcome: `${given === undefined ? 'to approve' : 'changed, to approve again'} before ${what}`,
    text: difference === undefined ? '' : `Since a plan was ${approved}, the cluster has changed. ${difference}`,
    code: 'approval',
    facts: toMessageFacts(...listPlanFacts(plan, earlier), ['to approve it', `proxroll approve ${computePlanDigest(plan)}`], skip),
  };
}

function listPlanFacts(plan: Plan, earlier: readonly RunState[]): readonly NameValuePair[] {
  const { tracks, machines = [] } = plan;
  const skipped = plan.left.flatMap(({ subject, why }) => (isUpToDate(why) ? [] : [subject]));
  const restarted = machines.filter(({ steps }) =>
    steps.some(({ kind, guest }) => getShortStepKind(kind) === 'restart' && guest === undefined),
  );
  const reboots = [...tracks.filter(({ rebootReasons }) => rebootReasons.length > 0), ...restarted].map(({ node }) => node);
  const order = [...tracks, ...machines].map(({ node }) => node);
  return [
    [
      `${chooseMachineNoun([...tracks, ...machines])}s`,
      `${formatTruncatedList(order)}${skipped.length === 0 ? '' : `; not planned: ${formatTruncatedList(skipped)}`}`,
    ],
    ['reboots', reboots.length === 0 ? 'none expected' : formatTruncatedList(reboots)],
    ['guests down', formatExpectedDowntime(plan, earlier)],
  ];
}

/** Which guests a run of this plan interrupts, and for how long. */
export function formatExpectedDowntime(plan: Plan, earlier: readonly RunState[]): string {
  const titles = new Map<string, string[]>();
  for (const { title, for: time } of estimateGuestDowntimes(plan, earlier)) {
    const words = { restart: 'briefly', unknown: 'for some minutes' };
    const span = typeof time === 'string' ? words[time] : `for about ${formatRoundedMinutes(time)}`;
    titles.set(span, [...(titles.get(span) ?? []), title]);
  }
  // With `drain: when-rebooting` a plan has no guests.
  const open = plan.tracks.some(({ drained, rebootReasons }) => !drained && rebootReasons.length > 0)
    ? ['others are known once a node reboots']
    : [];
  return [...[...titles].map(([span, names]) => `${formatTruncatedList(names)} ${span}`), ...open].join('; ') || 'none';
}

/** The midnight after it ends a hold of the cluster. */
function formatNextDay(ms: number): string {
  const date = new Date(ms);
  return formatDateTime(new Date(date.getFullYear(), date.getMonth(), date.getDate() + 1).getTime()).slice(0, 10);
}
