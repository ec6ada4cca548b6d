/** Renders the plan page: what a run would do and in which order, how guests are affected, and what blocks the start. */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { pluralize } from '../../../model/text/format.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { diffPlans } from '../../../model/plan/plan-digest.ts';
import { isEmptyPlan, isSkippedAsUpToDate, type Plan } from '../../../model/plan/plan.ts';
import { formatDateTime, formatRoundedMinutes, formatScheduledStart } from '../../../report/terminal/time-format.ts';
import { estimateGuestDowntimes, estimateNodeUpdateDurationMs } from '../../../report/estimates/estimates.ts';
import { groupSimilarFindings, sortFindingsBySeverity, formatFindingTitle } from '../../../report/plan/findings.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { describeLaterHolds } from './later-holds.ts';
import { getRunAudit, listAuditLines } from '../../../report/run-report/audit-lines.ts';
import { toSentenceCase } from '../sentence-case.ts';
import {
  describeMachinePlan,
  describePlannedMigrations,
  describeNodePlan,
  formatPlanSummary,
  listSkipRemedies,
  type MachinePlanDescription,
} from '../../../report/plan/plan.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { findUnfinishedDisplayedRun, listDisplayedRuns, type WebUiViewData } from '../../page-data.ts';
import { selectTimerFacts } from '../../schedule-facts.ts';
import { checkForUpdatesButton, renderButtons, renderActionForm, type WebUiUser } from '../buttons.ts';
import { formatRoughDuration, renderNote, renderTiles } from '../components.ts';
import { createApprovalButton, createStartButton, createWithdrawButton, describeLatestPlan, isPlanOutdated } from './plan-buttons.ts';
import { renderPlannedPackages } from './plan-packages.ts';
import { isCheckRunning, isRunStarting, renderStartNotices } from '../start-notices.ts';
import { describePlannedHook } from '../../../model/hooks/hook.ts';
import { endedWorkloadsLabel, formatEndedWorkloads } from '../../../model/health/workload.ts';
import { backupJobsLabel, formatBackupJob } from '../../../model/guests/backup-job.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import { rich } from '../../../model/text/rich-text.ts';
import { formatSkipReason } from '../../../model/plan/skip-causes.ts';
import { describeDisplayedHold, listStartHolds } from '../holds.ts';

const maxListedGuests = 3;
const earlierApprovalNote = markup`<p class="note warn">An earlier plan is approved. The timer keeps to its versions, and adds no restart, shutdown or machine.</p>`;

/**
 * Renders the plan of the active run, or else the latest plan.
 *
 * @param baseline - The plan to compare with, which is the approved or the previous one.
 */
export function renderPlanView(data: WebUiViewData, viewer: WebUiUser, baseline?: Plan): SafeHtml {
  const { stored, rootFacts, nowMs } = data;
  const { planned, schedule } = stored;
  const run = findUnfinishedDisplayedRun(stored);
  if (run !== undefined && (schedule === undefined || schedule === run.state.schedule?.name)) {
    const { plan } = run.state;
    return markup`<h1>${plan === undefined ? 'The run is checking the machines' : toSentenceCase(formatPlanSummary(plan, run.earlierRuns))}</h1>
      <p>This is the plan of the current run. <a href="/">View the run</a></p>${listAuditLines(getRunAudit(run.state)).map((line) => markup`<p class="soft">${toSentenceCase(line)}</p>`)}
      ${plan === undefined ? emptyHtml : markup`${renderTurns(plan, run.earlierRuns)}${renderPlannedPackages(plan)}`}`;
  }
  const checkButton =
    isCheckRunning(data) || isRunStarting(data) ? undefined : { ...checkForUpdatesButton, fields: omitUndefined({ schedule }) };
  const timer = selectTimerFacts(rootFacts, schedule);
  if (planned === undefined)
    return markup`<h1>There is no current plan${schedule === undefined ? emptyHtml : markup` of schedule ${schedule}`}</h1>
      <p>Check for updates to see what a run would do. The check installs nothing.</p>
      <div>${renderStartNotices(data)}${timer.approved === undefined ? emptyHtml : earlierApprovalNote}</div>
      ${renderButtons(viewer, checkButton && { ...checkButton, isPrimary: true }, createWithdrawButton(data))}`;
  const { plan, digest, findings } = planned;
  const earlierRuns = listDisplayedRuns(stored);
  const { summary, downtime } = describeLatestPlan(planned, stored);
  const blockers = groupBlockingFindings(findings);
  const approved = timer.approved?.digest === digest ? timer.approved : undefined;
  const isOutdated = isPlanOutdated(plan, nowMs);
  const laterHolds = describeLaterHolds(plan, stored);
  const when = timer.nextRunAtMs === undefined ? 'the timer' : formatScheduledStart(timer.nextRunAtMs, nowMs);
  const guestsDown = estimateGuestDowntimes(plan, earlierRuns).length;
  const downtimeTile =
    guestsDown <= maxListedGuests ? { value: toSentenceCase(downtime) } : { value: pluralize(guestsDown, 'guest'), detail: downtime };
  return markup`<h1>${toSentenceCase(summary)}</h1>
    <p class="soft">Plan <code>${digest}</code>${schedule === undefined ? emptyHtml : markup` of schedule <b>${schedule}</b>`} from ${formatDateTime(plan.takenAtMs)}</p>
    <div>${renderStartNotices(data)}${laterHolds === undefined ? emptyHtml : markup`<p class="note warn">${laterHolds} Check for updates to plan again.</p>`}
    ${isOutdated ? markup`<p class="note warn">This plan is ${formatRoughDuration(nowMs - plan.takenAtMs)} old, so other updates may be pending by now.</p>` : emptyHtml}
    ${approved === undefined ? emptyHtml : markup`<p class="note good">Approved${approved.by === undefined ? emptyHtml : markup` by ${approved.by}`} for ${when}.${approved.reason === undefined ? emptyHtml : markup` Reason: ${approved.reason}`}</p>`}
    ${timer.approved === undefined || approved !== undefined ? emptyHtml : earlierApprovalNote}
    ${listStartHolds(data, schedule).map((hold) => markup`<p class="note warn">${describeDisplayedHold(hold)}</p>`)}
    ${baseline === undefined ? emptyHtml : renderDifferences(baseline, plan, timer.approved !== undefined)}
    ${renderBlockers(blockers)}${renderWarnings(findings)}${renderEndedWorkloads(plan)}${renderBackupJobs(plan)}</div>
    ${isEmptyPlan(plan) ? emptyHtml : renderTiles('phrases', [{ label: 'Guest downtime', ...downtimeTile }])}
    <div>${renderButtons(viewer, createStartButton(planned, data), createApprovalButton(planned, data), createWithdrawButton(data), checkButton && { ...checkButton, isPrimary: isOutdated })}
    ${rootFacts === undefined ? markup`<p class="soft">The schedule is not known yet.</p>` : emptyHtml}</div>
    ${renderTurns(plan, earlierRuns)}
    ${renderPlannedPackages(plan)}
    ${schedule === undefined ? renderRehearsalForm(data, plan, viewer) : emptyHtml}`;
}

function renderBackupJobs({ backupJobs }: Plan): SafeHtml {
  if (backupJobs === undefined) return emptyHtml;
  return markup`<p class="soft">${toSentenceCase(backupJobsLabel)}: ${backupJobs.map(formatBackupJob).join(', ')}</p>`;
}

function renderEndedWorkloads({ endedByRestart }: Plan): SafeHtml {
  if (endedByRestart === undefined) return emptyHtml;
  return markup`<div class="note"><b>${toSentenceCase(endedWorkloadsLabel)}</b>${endedByRestart.map((ended) => markup`<p>${formatEndedWorkloads(ended)}</p>`)}</div>`;
}

/** Returns the findings that block a run. Those that differ only in the machine's name are grouped. */
export function groupBlockingFindings(findings: readonly Finding[]): ReturnType<typeof groupSimilarFindings> {
  return groupSimilarFindings(sortFindingsBySeverity(findings.filter(isBlockingFinding)));
}

export function groupWarnings(findings: readonly Finding[]): ReturnType<typeof groupSimilarFindings> {
  return groupSimilarFindings(findings.filter(({ severity }) => severity === 'warning'));
}

/** Shows each warning's headline. The details are collapsed, so that the buttons below stay within reach. */
export function renderWarnings(findings: readonly Finding[]): SafeHtml {
  const groups = groupWarnings(findings);
  if (groups.length === 0) return emptyHtml;
  return markup`<div class="note warn" id="warnings"><b>${pluralize(groups.length, 'warning')}</b>${groups.map(
    (group, index) =>
      markup`<details class="fold" id="warning-${index}"><summary>${toSentenceCase(formatFindingTitle(group[0]), [group[0].subject])}${group.length === 1 ? emptyHtml : markup` (and ${group.length - 1} more)`}</summary>${renderFindingDetails(group)}</details>`,
  )}</div>`;
}

function renderBlockers(groups: ReturnType<typeof groupSimilarFindings>): SafeHtml {
  if (groups.length === 0) return emptyHtml;
  return markup`<h2>A run cannot start: ${pluralize(groups.length, 'check')} failed</h2>
    <ul class="machines">${groups.map((group) => markup`<li class="left"><b>${toSentenceCase(formatFindingTitle(group[0]))}</b> ${renderFindingDetails(group)}</li>`)}</ul>`;
}

function renderFindingDetails([{ evidence, advice, fixes }, ...similar]: readonly [Finding, ...Finding[]]): SafeHtml {
  const suggestions = fixes ?? (advice === '' ? [] : [{ how: advice }]);
  return markup`${evidence === '' ? emptyHtml : markup`<p>${evidence}</p>`}
    ${suggestions.map(({ how, lines = [] }) => markup`<p class="advice">${renderAdvice(how)}${lines.map((line) => markup`<br><code>${line}</code>`)}</p>`)}
    ${similar.length === 0 ? emptyHtml : markup`<p class="soft">Also affects: ${similar.map(({ subject }) => subject).join(', ')}</p>`}`;
}

export function renderTurns(plan: Plan, earlierRuns: readonly RunState[]): SafeHtml {
  const { nodePlans, machines = [] } = plan;
  const skippedMachines = plan.skippedMachines.filter((skipped) => !isSkippedAsUpToDate(skipped));
  const migrations = describePlannedMigrations(plan.moves).map((text) => markup`<p>${toSentenceCase(text)}.</p>`);
  const stages = [...new Set(machines.map(({ stage }) => stage))];
  return markup`${renderTurnList('Nodes, one at a time', nodePlans.map(describeNodePlan), (node) => estimateNodeUpdateDurationMs({ plan }, node, earlierRuns))}
    ${stages.map((stage) => renderTurnList(stage === 'machines' ? 'External machines' : toSentenceCase(stage), machines.filter((machine) => machine.stage === stage).map(describeMachinePlan)))}
    ${renderTurnList(
      'Hooks',
      (plan.hooks ?? []).map((hook) => ({ machine: hook.name, facts: [describePlannedHook(hook)] })),
    )}
    ${renderTurnList(
      'Skipped',
      skippedMachines.map((skipped) => ({
        machine: skipped.subject,
        facts: [formatSkipReason(skipped), ...listSkipRemedies(skipped, plan).map((remedy) => rich`next: ${remedy}`)],
      })),
    )}
    ${migrations.length === 0 ? emptyHtml : markup`<h2>Migrations</h2>${migrations}`}`;
}

/** Only this many machines are shown at first. The rest are collapsed, because a large cluster has dozens of similar entries. */
const maxUnfoldedTurns = 8;

function renderTurnList(
  title: string,
  all: readonly MachinePlanDescription[],
  getDurationMs: (node: string) => number | undefined = () => undefined,
): SafeHtml {
  if (all.length === 0) return emptyHtml;
  const lines = all.map(({ machine, facts }) => {
    const ms = getDurationMs(machine);
    const time = ms === undefined ? emptyHtml : markup`<span class="soft">about ${formatRoundedMinutes(ms)}</span>`;
    return markup`<li><b>${machine}</b>${time}${facts.map((fact) => markup`<p>${renderAdvice(toSentenceCase(fact))}</p>`)}</li>`;
  });
  const [shown, more] = [lines.slice(0, maxUnfoldedTurns), lines.slice(maxUnfoldedTurns)];
  return markup`<h2>${title}</h2>
    <ol class="machines turns">${shown}</ol>
    ${more.length === 0 ? emptyHtml : markup`<details class="fold" id="more-${all[0]?.machine ?? ''}"><summary>${more.length} more</summary><ol class="machines turns" start="${maxUnfoldedTurns + 1}">${more}</ol></details>`}`;
}

const maxListedDifferences = 40;

function renderDifferences(baseline: Plan, plan: Plan, isApproved: boolean): SafeHtml {
  const all = diffPlans(baseline, plan);
  const since = `${isApproved ? 'the approved plan' : 'the plan'} of ${formatDateTime(baseline.takenAtMs)}`;
  if (all.length === 0) return markup`<p class="soft">No changes since ${since}.</p>`;
  return markup`<details class="fold" id="differences"><summary>${pluralize(all.length, 'difference')} from ${since}</summary>
    <ul class="machines">${all.slice(0, maxListedDifferences).map(({ about, change, what }) => markup`<li><b>${about}</b>${change}: ${what}</li>`)}</ul>
    ${all.length > maxListedDifferences ? markup`<p class="soft">And ${all.length - maxListedDifferences} more.</p>` : emptyHtml}</details>`;
}

/** Renders the form that simulates a run in which a node does not come back from its reboot. */
function renderRehearsalForm({ rehearsal: last }: WebUiViewData, { nodePlans }: Plan, viewer: WebUiUser): SafeHtml {
  const nodes = nodePlans.flatMap(({ node, rebootReasons }) => (rebootReasons.length === 0 ? [] : [node]));
  if (nodes.length === 0 || viewer.findMissing('what-if').length > 0) return emptyHtml;
  const options = nodes.map((node) => markup`<option${node === last?.node ? markup` selected` : emptyHtml}>${node}</option>`);
  return markup`<h2>What if a node does not come back?</h2>
    <p class="soft">Rehearse it on a simulated copy. No real machine is touched.</p>
    ${renderActionForm(viewer, 'what-if', 'Rehearse', markup`<label>Node <select name="node">${options}</select></label>`)}
    ${last === undefined ? emptyHtml : renderRehearsalResult(last)}`;
}

function renderRehearsalResult({ node, result }: NonNullable<WebUiViewData['rehearsal']>): SafeHtml {
  if (result === undefined) return markup`<p class="note live">Rehearsing a run in which ${node} does not come back.</p>`;
  const texts =
    'refused' in result ? [result.refused, result.evidence ?? '', String(result.advice)] : 'said' in result ? result.said.split('\n') : [];
  return renderNote('warn', `If ${node} does not come back`, ...texts);
}
