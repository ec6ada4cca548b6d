/** The plan in one view: what a run would do, in which order, what that means for guests, and what keeps it from starting. */
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { diffPlans } from '../../model/plan/plan-facts.ts';
import { isEmptyPlan, isUpToDate, type Plan } from '../../model/plan/plan.ts';
import { formatDateTime, formatRoundedMinutes, formatTimeOfDay, formatWeekdayTime } from '../../report/terminal/time-format.ts';
import { formatExpectedDowntime } from '../../notifications/upcoming-run-message.ts';
import { estimateGuestDowntimes, estimateTurnDurationMs } from '../../report/estimates/estimates.ts';
import { groupSimilarFindings, sortBySeverity, formatFindingTitle } from '../../report/plan/findings.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { capitalizeSentence } from '../../report/terminal/text-layout.ts';
import {
  describeMachineTurn,
  describePlannedMigrations,
  describeNodeTurn,
  formatPlanSummary,
  type TurnDescription,
} from '../../report/plan/plan.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { createButton, renderButtons, renderActionForm, createStartButton, type PageViewer } from './buttons.ts';
import type { PageViewData } from '../page-data.ts';

/** Packages of yesterday are not those of today. */
const maxPlanAgeMs = 24 * 3_600_000;
/** So many names are read at a glance. */
const maxListedGuests = 3;

/** @param before the approved plan, or the one that was made before this one */
export function renderPlanView(seen: PageViewData, viewer: PageViewer, before?: Plan): SafeHtml {
  const {
    facts: { planned, run },
    root,
    nowMs,
  } = seen;
  if (run !== undefined && !isRunOver(run.state)) {
    const { plan } = run.state;
    return markup`<h1>${plan === undefined ? 'The run looks at the cluster' : capitalizeSentence(formatPlanSummary(plan, run.earlier))}</h1>
      <p>The plan of the run that is not over yet. <a href="/">To the run</a></p>
      ${plan === undefined ? emptyHtml : renderTurns(plan, run.earlier)}`;
  }
  if (planned === undefined)
    return markup`<h1>There is no plan</h1>
      <p>None has been made since the last run.</p>
      ${renderPlanRequestNotice(seen)}
      ${renderButtons(viewer, createButton('look', 'Look for updates', {}, { isMain: true }))}`;
  const { plan, digest, findings } = planned;
  const earlier = run === undefined ? [] : [...run.earlier, run.state];
  const reasons = groupBlockingFindings(findings);
  const approved = root?.approved?.digest === digest ? root.approved : undefined;
  const isOld = isPlanOutdated(plan, nowMs);
  const when = root?.nextRunAtMs === undefined ? 'the timer' : formatWeekdayTime(root.nextRunAtMs);
  const down = estimateGuestDowntimes(plan, earlier).length;
  const isReady = reasons.length === 0 && !isEmptyPlan(plan);
  return markup`<h1>${capitalizeSentence(formatPlanSummary(plan, earlier))}</h1>
    <p class="soft">The plan of ${formatDateTime(plan.takenAtMs)}</p>
    ${renderPlanRequestNotice(seen)}
    ${isOld ? markup`<p class="note warn">It is ${formatDuration(nowMs - plan.takenAtMs)} old: other packages may be pending now.</p>` : emptyHtml}
    ${approved === undefined ? emptyHtml : markup`<p class="note good">Approved${approved.by === undefined ? '' : ` by ${approved.by}`} for ${when}.</p>`}
    ${root?.approved === undefined || approved !== undefined ? emptyHtml : markup`<p class="note warn">Another plan is approved, and not this one.</p>`}
    ${before === undefined ? emptyHtml : renderDifferences(before, plan, root?.approved !== undefined)}
    ${renderFindings(reasons, `A run cannot start: ${pluralize(reasons.length, 'reason')}`)}
    ${isEmptyPlan(plan) ? emptyHtml : markup`<dl class="answers"><div><dt>Guests down</dt><dd>${down <= maxListedGuests ? formatExpectedDowntime(plan, earlier) : markup`${pluralize(down, 'guest')} <small>${formatExpectedDowntime(plan, earlier)}</small>`}</dd></div></dl>`}
    ${renderButtons(
      viewer,
      ...(isReady && !isOld ? [createStartButton(digest)] : []),
      ...(isEmptyPlan(plan) || root === undefined
        ? []
        : [
            approved === undefined
              ? createButton('approve', `Approve for ${when}`, { plan: digest })
              : createButton('withdraw', 'Withdraw the approval', {}),
          ]),
      createButton('look', 'Look again', {}, isOld ? { isMain: true } : {}),
    )}
    ${root === undefined ? markup`<p class="soft" data-again>Whether it is approved will be here in a moment.</p>` : emptyHtml}
    ${renderTurns(plan, earlier)}
    ${renderWarnings(findings)}
    ${renderRehearsalForm(seen, plan, viewer)}`;
}

export function isPlanOutdated(plan: Plan, nowMs: number): boolean {
  return nowMs - plan.takenAtMs > maxPlanAgeMs;
}

/** Of a new plan, or of a start, that somebody waits for. */
export function renderPlanRequestNotice({ look }: PageViewData): SafeHtml {
  if (look === undefined) return emptyHtml;
  const { sinceMs, by, failed } = look;
  if (failed === undefined)
    return markup`<p class="note live" data-again>Looking at the cluster since ${formatTimeOfDay(sinceMs)}, as ${by} has asked for.</p>`;
  const { refused, seen = '', next } = failed;
  return markup`<div class="note bad"><b>${capitalizeSentence(refused)}</b>${[seen, next].filter((text) => text !== '').map((text) => markup`<p>${capitalizeSentence(text)}</p>`)}</div>`;
}

/** What keeps a run from starting, once for all machines that it holds for. */
export function groupBlockingFindings(findings: readonly Finding[]): ReturnType<typeof groupSimilarFindings> {
  return groupSimilarFindings(sortBySeverity(findings.filter(isBlockingFinding)));
}

function renderWarnings(findings: readonly Finding[]): SafeHtml {
  const others = groupSimilarFindings(findings.filter(({ severity }) => severity === 'warning'));
  if (others.length === 0) return emptyHtml;
  return markup`<details class="fold" id="remarks"><summary>${pluralize(others.length, 'warning')}</summary>${renderFindings(others, '')}</details>`;
}

function renderFindings(groups: ReturnType<typeof groupSimilarFindings>, title: string): SafeHtml {
  if (groups.length === 0) return emptyHtml;
  return markup`${title === '' ? emptyHtml : markup`<h2>${title}</h2>`}
    <ul class="machines">${groups.map(([finding, ...same]) => {
      const { seen, next, fixes, severity } = finding;
      const ways = fixes ?? (next === '' ? [] : [{ how: next }]);
      return markup`<li class="${severity === 'warning' ? 'waiting' : 'left'}"><b>${capitalizeSentence(formatFindingTitle(finding))}</b>
        ${seen === '' ? emptyHtml : markup`<p>${seen}</p>`}
        ${ways.map(({ how, lines = [] }) => markup`<p class="do">${how}${lines.map((line) => markup`<br><code>${line}</code>`)}</p>`)}
        ${same.length === 0 ? emptyHtml : markup`<p class="soft">The same: ${same.map(({ subject }) => subject).join(', ')}</p>`}</li>`;
    })}</ul>`;
}

function renderTurns(plan: Plan, earlier: readonly RunState[]): SafeHtml {
  const { tracks, machines = [] } = plan;
  const left = plan.left.filter(({ why }) => !isUpToDate(why));
  const stages = [...new Set(machines.map(({ stage }) => stage))];
  return markup`${renderTurnList('Nodes, one at a time', tracks.map(describeNodeTurn), (node) => estimateTurnDurationMs({ plan }, node, earlier))}
    ${stages.map((stage) => renderTurnList(capitalizeSentence(stage), machines.filter((machine) => machine.stage === stage).map(describeMachineTurn)))}
    ${renderTurnList(
      'Not planned',
      left.map(({ subject, why }) => ({ node: subject, facts: [why] })),
    )}
    ${describePlannedMigrations(plan.moves).map((text) => markup`<p class="soft">${capitalizeSentence(text)}.</p>`)}`;
}

/** So many are read one by one; a large cluster has dozens that are alike. */
const maxUnfoldedTurns = 8;

function renderTurnList(
  title: string,
  all: readonly TurnDescription[],
  timeOf: (node: string) => number | undefined = () => undefined,
): SafeHtml {
  if (all.length === 0) return emptyHtml;
  const lines = all.map(({ node, facts }) => {
    const ms = timeOf(node);
    const time = ms === undefined ? emptyHtml : markup`<span class="soft">about ${formatRoundedMinutes(ms)}</span>`;
    return markup`<li><b>${node}</b>${time}${facts.map((fact) => markup`<p>${capitalizeSentence(fact)}</p>`)}</li>`;
  });
  const [shown, more] = [lines.slice(0, maxUnfoldedTurns), lines.slice(maxUnfoldedTurns)];
  return markup`<h2>${title}</h2>
    <ol class="machines turns">${shown}</ol>
    ${more.length === 0 ? emptyHtml : markup`<details class="fold" id="more-${all[0]?.node ?? ''}"><summary>${more.length} more</summary><ol class="machines turns" start="${maxUnfoldedTurns + 1}">${more}</ol></details>`}`;
}

const maxListedDifferences = 40;

function renderDifferences(before: Plan, plan: Plan, isApproved: boolean): SafeHtml {
  const all = diffPlans(before, plan);
  const since = `${isApproved ? 'the approved plan' : 'the plan'} of ${formatDateTime(before.takenAtMs)}`;
  if (all.length === 0) return markup`<p class="soft">It does the same as ${since}.</p>`;
  return markup`<details class="fold" id="new"><summary>${pluralize(all.length, 'difference')} from ${since}</summary>
    <ul class="machines">${all.slice(0, maxListedDifferences).map(({ about, change, what }) => markup`<li><b>${about}</b>${change}: ${what}</li>`)}</ul>
    ${all.length > maxListedDifferences ? markup`<p class="soft">And ${all.length - maxListedDifferences} more.</p>` : emptyHtml}</details>`;
}

/** What a run would do if a node did not come back from its reboot. */
function renderRehearsalForm({ whatIf: last }: PageViewData, { tracks }: Plan, viewer: PageViewer): SafeHtml {
  const nodes = tracks.flatMap(({ node, rebootReasons }) => (rebootReasons.length === 0 ? [] : [node]));
  if (nodes.length === 0 || viewer.findMissing('what-if').length > 0) return emptyHtml;
  const options = nodes.map((node) => markup`<option${node === last?.node ? markup` selected` : emptyHtml}>${node}</option>`);
  return markup`<h2>What if a node does not come back?</h2>
    <p class="soft">A rehearsal on a copy of this cluster. It changes nothing.</p>
    ${renderActionForm(viewer, 'what-if', 'Rehearse', markup`<label>Node <select name="node">${options}</select></label>`)}
    ${last === undefined ? emptyHtml : renderRehearsalResult(last)}`;
}

function renderRehearsalResult({ node, answer }: NonNullable<PageViewData['whatIf']>): SafeHtml {
  if (answer === undefined) return markup`<p class="note live" data-again>Rehearsing a run in which ${node} does not come back.</p>`;
  const texts = 'refused' in answer ? [answer.refused, answer.seen ?? '', answer.next] : 'said' in answer ? answer.said.split('\n') : [];
  return markup`<div class="note warn"><b>If ${node} does not come back</b>${texts.filter((text) => text !== '').map((text) => markup`<p>${capitalizeSentence(text)}</p>`)}</div>`;
}
