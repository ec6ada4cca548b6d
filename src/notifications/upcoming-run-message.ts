/** Builds the notification that is sent a day before the timer starts a run. It summarizes the plan and says how to approve or skip it. */
import { isBlockingFinding, type Finding } from '../model/run/finding.ts';
import type { NotificationMessage } from '../model/notifications/message.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { adviseApproval } from '../gates/approval/approval-coverage.ts';
import { computePlanDigest } from '../model/plan/plan-digest.ts';
import {
  isEmptyPlan,
  isSkippedAsUpToDate,
  type MachinePlan,
  type Plan,
  listPlannedTurns,
  listPlannedMachines,
} from '../model/plan/plan.ts';
import { listPlannedInterruptions, type PlannedInterruption } from '../model/plan/planned-interruptions.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { formatDateTime, formatRoundedMinutes, formatWeekdayTime } from '../report/terminal/time-format.ts';
import {
  findSnapshotKeeping,
  findPlannedBackup,
  findPlannedRollbackLimits,
  findReasonForNoSnapshot,
  isRollbackUncertain,
} from '../model/plan/protection.ts';
import { estimateGuestDowntimes } from '../report/estimates/estimates.ts';
import { toNotificationFacts, type NameValuePair } from './message-facts.ts';
import { formatMachineCounts, chooseNodeOrMachineLabel } from '../report/status/results.ts';
import { formatTruncatedList } from '../model/text/truncated-list.ts';
import { describeKernelSeriesChange } from '../model/kernels/kernel-waits.ts';
import { formatScheduleOption } from '../model/schedules/run-schedule.ts';
import { formatReasonSuffix } from '../report/run-report/audit-lines.ts';
import { groupSimilarFindings } from '../report/plan/findings.ts';
import {
  isLimitedByApproval,
  isPartialPlan,
  listMachinesLackingApproval,
  listUpdatesLeftByApproval,
} from '../model/plan/left-by-approval.ts';
import { listUnavailableUpdates } from '../model/packages/approved-versions.ts';
import { isSecurityUpdate, type WithholdingCause } from '../model/packages/package-set.ts';
import { formatScheduleHoldCommand } from '../model/holds-and-freezes/schedule-hold.ts';
import { getScheduleName } from '../model/schedules/run-schedule.ts';
import { endedWorkloadsLabel, formatEndedWorkloads } from '../model/health/workload.ts';
import { backupJobsLabel, formatBackupJob } from '../model/guests/backup-job.ts';
import { cmd, joinText, rich } from '../model/text/rich-text.ts';
import { describeSuspectUpdates } from '../model/packages/suspect-update.ts';
import { restartRiskCheck } from '../model/restart-facts/restart-risks.ts';
import { capitalize } from '../model/text/sentences.ts';
import { buildParagraph, describeMachines, groupBy, describeAlike } from './plain/sentences.ts';
import { describeBlockers } from './plain/pause.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';
import { describeObstacles } from './plain/obstacles.ts';
import { toMachineRefs, toMachineRef } from '../model/guests/guest-identities.ts';

export interface PlanApprovalStatus {
  /** The stored approval. It is missing if no plan has been approved. */
  readonly approval?: { readonly digest: string; readonly by?: string | undefined; readonly atMs: number; readonly reason?: string };
  /** Describes how this plan differs from the approved one, if the approval does not cover it. */
  readonly difference?: string;
  /** If the approval covers this plan: the plan as the timer will execute it, without the restarts that the approved one lacks. */
  readonly admittedPlan?: Plan;
}

export interface UpcomingRun {
  readonly startsMs: number;
  /** True if a node or guest has the name of the run's schedule. */
  readonly isNameShared?: boolean;
  readonly plan: Plan;
  /** The current findings, some of which may block the run. */
  readonly findings: readonly Finding[];
  /** The plan's approval status. It is missing if scheduled runs do not require an approval. */
  readonly approval?: PlanApprovalStatus;
  /** Guest downtimes are estimated from these earlier runs. */
  readonly earlier: readonly RunState[];
}

/** A fact for webhooks, followed by the paragraphs that say it to people. */
type NoticeLine = readonly [...NameValuePair, ...Paragraph[]];

function toContent(lead: readonly Paragraph[], lines: readonly NoticeLine[]): Pick<NotificationMessage, 'facts' | 'plain'> {
  return {
    facts: toNotificationFacts(...lines.map(([name, value]): NameValuePair => [name, value])),
    plain: [...lead, ...lines.flatMap(([, , ...paragraphs]) => paragraphs)],
  };
}

export function buildUpcomingRunNotification(
  origin: Pick<NotificationMessage, 'cluster' | 'host'>,
  atMs: number,
  { startsMs, isNameShared, plan, findings, approval, earlier }: UpcomingRun,
): NotificationMessage {
  const { nodePlans } = plan;
  const reboots = listPlannedReboots(plan).flatMap(({ kind, title, certainty }) =>
    kind === 'node' && certainty === 'certain' ? title : [],
  );
  const base = { ...origin, ...omitUndefined({ schedule: plan.schedule?.name }), atMs, kind: 'planned' as const, reboots };
  const when = formatWeekdayTime(startsMs);
  const counts = formatMachineCounts(listPlannedTurns(plan));
  const what = `${when}: ${counts}`;
  const blocker = findings.find(isBlockingFinding);
  const skip: NameValuePair = ['to skip it', formatScheduleHoldCommand('hold', getScheduleName(plan), isNameShared)];
  const kernels = listKernelFacts(plan, findings);
  const limits = findings.filter(({ check }) => check === 'skipped-work');
  const missingDrivers = findings.filter(
    ({ key, severity, subject }) =>
      key?.kind === 'dkms' &&
      severity === 'warning' &&
      nodePlans.some(({ node, rebootReasons }) => node === subject && rebootReasons.length > 0),
  );
  const risks = [...missingDrivers, ...findings.filter((finding) => finding.check === restartRiskCheck && !isBlockingFinding(finding))];
  const leftOut = limits.map(({ headline, advice }): NoticeLine => ['left out', rich`${headline}; ${advice}`]);
  const obstacles = describeObstacles(plan, limits, when);
  const concerns = [obstacles, risks, kernels, listSuspectFacts(plan), listApprovalFacts(plan)];
  const start = `it starts by itself${concerns.every(({ length }) => length === 0) ? ', so you need to do nothing' : ''}`;
  const buildContent = (lead: readonly Paragraph[], before: readonly NoticeLine[], after: readonly NoticeLine[] = []) =>
    toContent(lead, [
      ...before,
      ...leftOut,
      ...risks.map(({ headline, evidence, advice }): NoticeLine => [
        'restart',
        rich`${headline} (${evidence}); ${advice}`,
        buildParagraph('important', capitalize(headline), [evidence], advice),
      ]),
      ...listSuspectFacts(plan),
      ...listInterruptionFacts(approval?.admittedPlan ?? plan, missingDrivers, earlier),
      ...listProtectionFacts(plan),
      ...listBackupJobFacts(plan),
      ...kernels,
      ...listApprovalFacts(plan),
      ...after,
      skip,
    ]);
  const announce = (note: string): readonly Paragraph[] => [
    ...obstacles,
    buildParagraph(
      'important',
      obstacles.length === 0 ? `${counts} will be patched on ${when}` : `The rest of the run goes ahead, on ${counts}`,
      [note],
      rich`${start}; to skip it, run: ${skip[1]}`,
    ),
  ];
  const askForApproval = (reason: string): readonly Paragraph[] => [
    buildParagraph('important', `Patching on ${when} needs your approval`, [reason], adviseApproval(plan)),
    ...obstacles,
  ];
  const order = describeOrder(plan, approval?.admittedPlan ?? plan, earlier);
  if (isEmptyPlan(plan) && isLimitedByApproval(plan))
    return {
      ...base,
      severity: 'warning',
      outcome: `new approval needed before ${when}: none of the pending updates is approved`,
      text: '',
      code: 'approval',
      ...toContent(askForApproval('none of the pending updates is approved'), [
        ...listApprovalFacts(plan),
        describeApprovalOfCurrentPlan(plan),
      ]),
    };
  if (isEmptyPlan(plan) && limits[0] !== undefined)
    return {
      ...base,
      severity: 'warning',
      outcome: `nothing can be done on ${when}: ${limits[0].headline}`,
      text: '',
      code: limits[0].check,
      ...toContent([buildParagraph('important', `Nothing can be patched on ${when}`), ...obstacles], leftOut),
    };
  if (isEmptyPlan(plan))
    return {
      ...base,
      severity: 'info',
      outcome: `nothing is planned for ${when}, but a new kernel series is available`,
      text: '',
      ...toContent([buildParagraph('important', 'A new kernel series is available', [`nothing is planned for ${when}`])], kernels),
    };
  if (blocker !== undefined) {
    const isOnlyBlocker = findings.every((finding) => !isBlockingFinding(finding) || finding.check === blocker.check);
    const advice = joinText(
      [
        blocker.evidence,
        blocker.advice,
        ...(isOnlyBlocker
          ? []
          : [rich`to see the other problems that block the run, use: ${cmd`proxroll check${formatScheduleOption(plan.schedule?.name)}`}`]),
      ].filter((part) => part !== ''),
      '; ',
    );
    return {
      ...base,
      severity: 'warning',
      outcome: `will not start on ${when}: ${blocker.headline}`,
      text: '',
      code: blocker.check,
      ...buildContent(
        [
          ...describeBlockers(`Patching will not start on ${when}`, findings.filter(isBlockingFinding), plan.schedule?.name),
          buildParagraph('important', 'If that is fixed in time, the run goes ahead'),
          ...obstacles,
        ],
        [['blocked by', advice], order],
      ),
    };
  }
  const severity = limits.length + missingDrivers.length === 0 ? 'info' : 'warning';
  if (approval === undefined)
    return { ...base, severity, outcome: `planned for ${what}`, text: '', ...buildContent(announce(''), [order]) };
  const { approval: approvedPlan, difference } = approval;
  const approved =
    approvedPlan === undefined
      ? ''
      : `approved${approvedPlan.by === undefined ? '' : ` by ${approvedPlan.by}`} on ${formatDateTime(approvedPlan.atMs)}${formatReasonSuffix(approvedPlan.reason)}`;
  if (approvedPlan !== undefined && difference === undefined)
    return {
      ...base,
      severity: losesSecurityUpdate(plan) ? 'warning' : severity,
      outcome: `approved for ${what}`,
      text: `This plan was ${approved}.`,
      ...buildContent(announce(`this plan was ${approved}`), []),
    };
  // A program behind a webhook answers at once, so it gets the digest of the plan that it has been shown.
  const approve: NameValuePair = isPartialPlan(plan)
    ? describeApprovalOfCurrentPlan(plan)
    : ['to approve it', cmd`proxroll approve ${computePlanDigest(plan)}`];
  const reason =
    difference === undefined ? 'without it, nothing is patched' : `the plan has changed since it was ${approved}; ${difference}`;
  return {
    ...base,
    severity: 'warning',
    outcome: `${approvedPlan === undefined ? 'approval needed' : 'plan changed, new approval needed'} before ${what}`,
    text: difference === undefined ? '' : `The cluster has changed since the plan was ${approved}. ${difference}`,
    code: 'approval',
    ...buildContent(askForApproval(reason), [order], [approve]),
  };
}

function describeApprovalOfCurrentPlan({ schedule }: Plan): NameValuePair {
  return ['to approve the current plan', cmd`proxroll approve${formatScheduleOption(schedule?.name)}`];
}

/** Names the machines on which the run leaves work out, because it keeps to the approved plan. */
function listApprovalFacts(plan: Plan): readonly NoticeLine[] {
  const advice = [{ text: 'To include what is pending now, approve again', command: String(describeApprovalOfCurrentPlan(plan)[1]) }];
  // The notice of an empty plan begins with that advice.
  const advise = (paragraph: Paragraph): Paragraph => (isEmptyPlan(plan) ? paragraph : { ...paragraph, advice });
  const describe = (name: string, what: string, titles: readonly string[], predicate: string): readonly NoticeLine[] =>
    titles.length === 0
      ? []
      : [[name, `${what} ${formatAllNames(titles)}`, ...describeMachines('important', toMachineRefs(titles, plan), predicate).map(advise)]];
  const listAffected = (wanted: WithholdingCause): readonly string[] =>
    listUpdatesLeftByApproval(plan).flatMap(({ subject, withheld }) => (withheld.some(({ cause }) => cause === wanted) ? subject : []));
  return [
    ...describe('not approved', 'updates on', listAffected('not-approved'), 'will not get the updates that are newer than the approval'),
    ...describe(
      'needs a new approval',
      'the update or restart of',
      listMachinesLackingApproval(plan),
      'will need a new approval for an update or restart',
    ),
    ...describe(
      'no longer available',
      'approved updates on',
      listAffected('unavailable'),
      'will miss approved updates that are no longer available',
    ),
  ];
}

function listBackupJobFacts({ backupJobs }: Plan): readonly NoticeLine[] {
  if (backupJobs === undefined) return [];
  const jobs = formatAllNames(backupJobs.map(formatBackupJob));
  const headline =
    backupJobs.length === 1
      ? `Your backup job ${jobs} goes first if it is running or due`
      : `Your backup jobs ${jobs} go first if they are running or due`;
  return [[backupJobsLabel, jobs, buildParagraph('minor', headline)]];
}

function losesSecurityUpdate(plan: Plan): boolean {
  return listUpdatesLeftByApproval(plan).flatMap(listUnavailableUpdates).some(isSecurityUpdate);
}

/** The paragraph leaves out the machines that the lines about reboots and downtime name. */
function describeOrder(plan: Plan, admittedPlan: Plan, earlierRuns: readonly RunState[]): NoticeLine {
  const { skippedMachines } = plan;
  const skipped = skippedMachines.flatMap((skipped) => (isSkippedAsUpToDate(skipped) ? [] : [skipped.subject]));
  const order = listPlannedMachines(plan);
  const named = [...listPlannedReboots(admittedPlan), ...estimateGuestDowntimes(admittedPlan, earlierRuns)].map(({ title }) => title);
  const others = order.filter((title) => !named.includes(title));
  const predicate = `${others.length < order.length ? 'also ' : ''}part of this run`;
  return [
    `${chooseNodeOrMachineLabel(listPlannedTurns(plan))}s`,
    `${formatTruncatedList(order)}${skipped.length === 0 ? '' : `; not planned: ${formatTruncatedList(skipped)}`}`,
    ...describeMachines('minor', toMachineRefs(others, plan), `is ${predicate}`, `are ${predicate}`),
  ];
}

function formatAllNames(names: readonly string[]): string {
  return names.join(', ');
}

function listPlannedReboots(plan: Plan): readonly PlannedInterruption[] {
  return listPlannedInterruptions(plan).filter(({ kind }) => kind !== 'guest');
}

function listInterruptionFacts(plan: Plan, missingDrivers: readonly Finding[], earlierRuns: readonly RunState[]): readonly NoticeLine[] {
  const reboots = listPlannedReboots(plan);
  const getCertainty = ({ title, certainty }: PlannedInterruption): PlannedInterruption['certainty'] =>
    missingDrivers.some(({ subject }) => subject === title) ? 'possible' : certainty;
  const listTitles = (wanted: PlannedInterruption['certainty']) =>
    reboots.filter((reboot) => getCertainty(reboot) === wanted).map(({ title }) => title);
  const describe = (wanted: PlannedInterruption['certainty'], suffix: string) => {
    const titles = listTitles(wanted);
    return titles.length === 0 ? [] : [`${formatAllNames(titles)}${suffix}`];
  };
  return [
    [
      'reboots',
      [...describe('certain', ''), ...describe('possible', ' may restart')].join('; ') || 'none expected',
      ...describeMachines('important', toMachineRefs(listTitles('certain'), plan), 'will reboot'),
      ...describeMachines('important', toMachineRefs(listTitles('possible'), plan), 'may restart'),
    ],
    ['guests down', formatExpectedDowntime(plan, earlierRuns), ...describeDowntime(plan, earlierRuns)],
    ...(plan.endedByRestart === undefined
      ? []
      : [[endedWorkloadsLabel, formatAllNames(plan.endedByRestart.map(formatEndedWorkloads))] as const]),
  ];
}

/** Names the versions that have broken another machine or were taken back from one, whether the run installs them or leaves them out. */
function listSuspectFacts({ machines = [], skippedMachines }: Plan): readonly NoticeLine[] {
  const suspects = machines.flatMap((turn) => turn.suspects ?? []);
  const withheld = [
    ...machines.flatMap(({ set }) => set?.withheld ?? []),
    ...skippedMachines.flatMap(({ failedElsewhere = [] }) => failedElsewhere),
  ].filter(({ indirect }) => indirect !== true);
  const describePlanned = (name: string, hasFailed: boolean): readonly NoticeLine[] => {
    const texts = describeSuspectUpdates(suspects.filter(({ brokenMachines }) => brokenMachines.length > 0 === hasFailed));
    const paragraphs = texts.map((text) => buildParagraph('important', `${capitalize(text)}, but is in this plan`));
    return texts.length === 0 ? [] : [[name, formatAllNames(texts), ...paragraphs]];
  };
  const describeWithheld = (name: string, wanted: WithholdingCause, hasReason: boolean): readonly NoticeLine[] => {
    const updates = withheld.filter(({ cause }) => cause === wanted);
    const listVersions = (some: typeof updates): readonly string[] => [...new Set(some.map((update) => `${update.name} ${update.to}`))];
    const paragraphs = hasReason
      ? [...new Set(updates.map(({ reason }) => reason))].flatMap((why) =>
          describeAlike('minor', listVersions(updates.filter(({ reason }) => reason === why)), `will be ${name} (${why})`),
        )
      : describeAlike('minor', listVersions(updates), `will be ${name}`);
    return updates.length === 0 ? [] : [[name, formatAllNames(listVersions(updates)), ...paragraphs]];
  };
  return [
    ...describePlanned('planned despite a failure', true),
    ...describePlanned('planned despite your rollback', false),
    ...describeWithheld('held back after a failure elsewhere', 'failed-elsewhere', false),
    ...describeWithheld('held back after your rollback', 'rolled-back-elsewhere', true),
  ];
}

/** Names the guests that get a backup, and those that get nothing although their settings ask for a snapshot. */
function listProtectionFacts({ machines = [], identities }: Plan): readonly NoticeLine[] {
  const describe = (name: string, predicate: string, isAffected: (turn: MachinePlan) => boolean): readonly NoticeLine[] => {
    const titles = machines.filter(isAffected).map(({ machine }) => machine);
    return titles.length === 0
      ? []
      : [[name, formatAllNames(titles), ...describeMachines('minor', toMachineRefs(titles, { identities }), predicate)]];
  };
  return [
    ...describe('backup first', 'will be backed up first', (turn) => findPlannedBackup(turn) !== undefined),
    ...describe('frozen for the backup', 'will be frozen for the backup', (turn) => findPlannedBackup(turn)?.freeze === 'copy'),
    ...describe('other ZFS snapshots may prevent a rollback', 'may get no rollback, because of other ZFS snapshots', isRollbackUncertain),
    ...describe(
      'data server, so no automatic rollback',
      'will not be rolled back automatically if the update fails, because that would lose what other machines have stored there meanwhile',
      (turn) => findPlannedRollbackLimits(turn).dataServer !== undefined,
    ),
    ...describe(
      'shared volume, so no automatic rollback',
      'will not be rolled back automatically if the update fails, because another guest may use the same volume',
      (turn) => findPlannedRollbackLimits(turn).volumeSharers !== undefined,
    ),
    ...describe(
      'writable share or host folder, so no automatic rollback',
      'will not be rolled back automatically if the update fails, because the data on a share or host folder would not go back too',
      (turn) => findPlannedRollbackLimits(turn).outsideData !== undefined && findPlannedRollbackLimits(turn).dataServer === undefined,
    ),
    ...describe(
      'cannot be saved, so no automatic rollback',
      'will not be rolled back automatically if the update fails, because the latest data cannot be saved first',
      (turn) => findPlannedRollbackLimits(turn).withoutSave !== undefined,
    ),
    ...describe('snapshot not kept afterwards', 'will keep no snapshot afterwards', (turn) => findSnapshotKeeping(turn)?.days === 0),
    ...describe(
      'no snapshot or backup',
      'will get neither a snapshot nor a backup',
      (turn) => findPlannedBackup(turn) === undefined && findReasonForNoSnapshot(turn) !== undefined,
    ),
  ];
}

/** Names a new kernel series with what it endangers on each machine, and the kernels that wait for the lead node. */
function listKernelFacts({ machines = [] }: Plan, findings: readonly Finding[]): readonly NoticeLine[] {
  const describe = (check: string) =>
    groupSimilarFindings(findings.filter((finding) => finding.check === check)).map(([first, ...similar]) => {
      const others = similar.length === 0 ? '' : `; the same for ${formatTruncatedList(similar.map(({ subject }) => subject))}`;
      return `${first.headline} (${first.evidence})${others}`;
    });
  const onMachines = machines.flatMap(({ machine, set }) =>
    set?.kernelSeries === undefined ? [] : `${machine} ${describeKernelSeriesChange(set)}`,
  );
  return [
    ...[...describe('kernel-series'), ...onMachines]
      .slice(0, maxSeriesFacts)
      .map((text): NoticeLine => ['kernel series', text, buildParagraph('important', capitalize(text))]),
    ...describe('lead-node').map((text): NoticeLine => ['lead node', text, buildParagraph('minor', capitalize(text))]),
  ];
}

/** Chat services limit the number of fields in a message. */
const maxSeriesFacts = 8;

/** Describes which guests the plan interrupts, and for how long. */
export function formatExpectedDowntime(plan: Plan, earlierRuns: readonly RunState[]): string {
  const titles = new Map<string, string[]>();
  for (const { title, for: time } of estimateGuestDowntimes(plan, earlierRuns)) {
    const labels = { restart: 'briefly', possible: 'may restart', freeze: 'may be frozen for a backup', unknown: 'for several minutes' };
    const duration = typeof time === 'string' ? labels[time] : `for about ${formatRoundedMinutes(time)}`;
    titles.set(duration, [...(titles.get(duration) ?? []), title]);
  }
  return (
    [...[...titles].map(([duration, names]) => `${formatAllNames(names)} ${duration}`), ...listUndecidedDowntime(plan)].join('; ') || 'none'
  );
}

function describeDowntime(plan: Plan, earlierRuns: readonly RunState[]): readonly Paragraph[] {
  const predicates = {
    restart: 'will be down briefly',
    possible: 'may restart',
    freeze: 'may be frozen for a backup',
    unknown: 'will be down for several minutes',
  };
  const guests = estimateGuestDowntimes(plan, earlierRuns).map(({ title, for: time }) => ({
    title,
    predicate: typeof time === 'string' ? predicates[time] : `will be down for about ${formatRoundedMinutes(time)}`,
  }));
  return [
    ...groupBy(guests, ({ predicate }) => predicate).flatMap((group) =>
      describeMachines(
        'important',
        group.map(({ title }) => toMachineRef(title, plan)),
        group[0].predicate,
      ),
    ),
    ...listUndecidedDowntime(plan).map((text) => buildParagraph('important', capitalize(text))),
  ];
}

/** With `drain: when-rebooting`, the plan does not list the guests of a node. */
function listUndecidedDowntime({ nodePlans }: Plan): readonly string[] {
  return nodePlans.some(({ drained, rebootReasons }) => !drained && rebootReasons.length > 0)
    ? ['other guests may also have downtime, which is decided just before their node reboots']
    : [];
}
