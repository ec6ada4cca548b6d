/** The plan in one view: what a run would do, in which order, what that means for guests, and what keeps it from starting. */
import { counted, durationText } from '../model/amounts.ts';
import { blocks, type Finding } from '../model/finding.ts';
import { planDifferences } from '../model/plan-facts.ts';
import { isIdle, isSettled, type Plan } from '../model/plan.ts';
import { dateTime, minutesText, timeOfDay, weekdayTime } from '../report/clock-time.ts';
import { downText } from '../report/coming-run.ts';
import { expectedDown, expectedTurnMs } from '../report/expected.ts';
import { alike, bySeverity, titleOf } from '../report/findings.ts';
import { markup, nothing, type Markup } from '../report/page/markup.ts';
import { capital } from '../report/paragraph.ts';
import { machineTurn, movesSentences, nodeTurn, readyText, type Turn } from '../report/plan.ts';
import { isOver, type RunState } from '../run/state.ts';
import { button, buttons, formWith, startButton, type Viewer } from './buttons.ts';
import type { Seen } from './facts.ts';

/** Packages of yesterday are not those of today. */
const oldMs = 24 * 3_600_000;
/** So many names are read at a glance. */
const fewGuests = 3;

/** @param before the approved plan, or the one that was made before this one */
export function planView(seen: Seen, viewer: Viewer, before?: Plan): Markup {
  const {
    facts: { planned, run },
    root,
    nowMs,
  } = seen;
  if (run !== undefined && !isOver(run.state)) {
    const { plan } = run.state;
    return markup`<h1>${plan === undefined ? 'The run looks at the cluster' : capital(readyText(plan, run.earlier))}</h1>
      <p>The plan of the run that is not over yet. <a href="/">To the run</a></p>
      ${plan === undefined ? nothing : turns(plan, run.earlier)}`;
  }
  if (planned === undefined)
    return markup`<h1>There is no plan</h1>
      <p>None has been made since the last run.</p>
      ${lookNote(seen)}
      ${buttons(viewer, button('look', 'Look for updates', {}, { isMain: true }))}`;
  const { plan, digest, findings } = planned;
  const earlier = run === undefined ? [] : [...run.earlier, run.state];
  const reasons = reasonsIn(findings);
  const approved = root?.approved?.digest === digest ? root.approved : undefined;
  const isOld = isOutdated(plan, nowMs);
  const when = root?.nextRunAtMs === undefined ? 'the timer' : weekdayTime(root.nextRunAtMs);
  const down = expectedDown(plan, earlier).length;
  const isReady = reasons.length === 0 && !isIdle(plan);
  return markup`<h1>${capital(readyText(plan, earlier))}</h1>
    <p class="soft">The plan of ${dateTime(plan.takenAtMs)}</p>
    ${lookNote(seen)}
    ${isOld ? markup`<p class="note warn">It is ${durationText(nowMs - plan.takenAtMs)} old: other packages may be pending now.</p>` : nothing}
    ${approved === undefined ? nothing : markup`<p class="note good">Approved${approved.by === undefined ? '' : ` by ${approved.by}`} for ${when}.</p>`}
    ${root?.approved === undefined || approved !== undefined ? nothing : markup`<p class="note warn">Another plan is approved, and not this one.</p>`}
    ${before === undefined ? nothing : differences(before, plan, root?.approved !== undefined)}
    ${findingList(reasons, `A run cannot start: ${counted(reasons.length, 'reason')}`)}
    ${isIdle(plan) ? nothing : markup`<dl class="answers"><div><dt>Guests down</dt><dd>${down <= fewGuests ? downText(plan, earlier) : markup`${counted(down, 'guest')} <small>${downText(plan, earlier)}</small>`}</dd></div></dl>`}
    ${buttons(
      viewer,
      ...(isReady && !isOld ? [startButton(digest)] : []),
      ...(isIdle(plan) || root === undefined
        ? []
        : [
            approved === undefined
              ? button('approve', `Approve for ${when}`, { plan: digest })
              : button('withdraw', 'Withdraw the approval', {}),
          ]),
      button('look', 'Look again', {}, isOld ? { isMain: true } : {}),
    )}
    ${root === undefined ? markup`<p class="soft" data-again>Whether it is approved will be here in a moment.</p>` : nothing}
    ${turns(plan, earlier)}
    ${remarks(findings)}
    ${whatIf(seen, plan, viewer)}`;
}

export function isOutdated(plan: Plan, nowMs: number): boolean {
  return nowMs - plan.takenAtMs > oldMs;
}

/** Of a new plan, or of a start, that somebody waits for. */
export function lookNote({ look }: Seen): Markup {
  if (look === undefined) return nothing;
  const { sinceMs, by, failed } = look;
  if (failed === undefined)
    return markup`<p class="note live" data-again>Looking at the cluster since ${timeOfDay(sinceMs)}, as ${by} has asked for.</p>`;
  const { refused, seen = '', next } = failed;
  return markup`<div class="note bad"><b>${capital(refused)}</b>${[seen, next].filter((text) => text !== '').map((text) => markup`<p>${capital(text)}</p>`)}</div>`;
}

/** What keeps a run from starting, once for all machines that it holds for. */
export function reasonsIn(findings: readonly Finding[]): ReturnType<typeof alike> {
  return alike(bySeverity(findings.filter(blocks)));
}

function remarks(findings: readonly Finding[]): Markup {
  const others = alike(findings.filter(({ severity }) => severity === 'warning'));
  if (others.length === 0) return nothing;
  return markup`<details class="fold" id="remarks"><summary>${counted(others.length, 'warning')}</summary>${findingList(others, '')}</details>`;
}

function findingList(groups: ReturnType<typeof alike>, title: string): Markup {
  if (groups.length === 0) return nothing;
  return markup`${title === '' ? nothing : markup`<h2>${title}</h2>`}
    <ul class="machines">${groups.map(([finding, ...same]) => {
      const { seen, next, fixes, severity } = finding;
      const ways = fixes ?? (next === '' ? [] : [{ how: next }]);
      return markup`<li class="${severity === 'warning' ? 'waiting' : 'left'}"><b>${capital(titleOf(finding))}</b>
        ${seen === '' ? nothing : markup`<p>${seen}</p>`}
        ${ways.map(({ how, lines = [] }) => markup`<p class="do">${how}${lines.map((line) => markup`<br><code>${line}</code>`)}</p>`)}
        ${same.length === 0 ? nothing : markup`<p class="soft">The same: ${same.map(({ subject }) => subject).join(', ')}</p>`}</li>`;
    })}</ul>`;
}

function turns(plan: Plan, earlier: readonly RunState[]): Markup {
  const { tracks, machines = [] } = plan;
  const left = plan.left.filter(({ why }) => !isSettled(why));
  const stages = [...new Set(machines.map(({ stage }) => stage))];
  return markup`${turnList('Nodes, one at a time', tracks.map(nodeTurn), (node) => expectedTurnMs({ plan }, node, earlier))}
    ${stages.map((stage) => turnList(capital(stage), machines.filter((machine) => machine.stage === stage).map(machineTurn)))}
    ${turnList(
      'Not planned',
      left.map(({ subject, why }) => ({ node: subject, facts: [why] })),
    )}
    ${movesSentences(plan.moves).map((text) => markup`<p class="soft">${capital(text)}.</p>`)}`;
}

/** So many are read one by one; a large cluster has dozens that are alike. */
const mostTurns = 8;

function turnList(title: string, all: readonly Turn[], timeOf: (node: string) => number | undefined = () => undefined): Markup {
  if (all.length === 0) return nothing;
  const lines = all.map(({ node, facts }) => {
    const ms = timeOf(node);
    const time = ms === undefined ? nothing : markup`<span class="soft">about ${minutesText(ms)}</span>`;
    return markup`<li><b>${node}</b>${time}${facts.map((fact) => markup`<p>${capital(fact)}</p>`)}</li>`;
  });
  const [shown, more] = [lines.slice(0, mostTurns), lines.slice(mostTurns)];
  return markup`<h2>${title}</h2>
    <ol class="machines turns">${shown}</ol>
    ${more.length === 0 ? nothing : markup`<details class="fold" id="more-${all[0]?.node ?? ''}"><summary>${more.length} more</summary><ol class="machines turns" start="${mostTurns + 1}">${more}</ol></details>`}`;
}

const mostDifferences = 40;

function differences(before: Plan, plan: Plan, isApproved: boolean): Markup {
  const all = planDifferences(before, plan);
  const since = `${isApproved ? 'the approved plan' : 'the plan'} of ${dateTime(before.takenAtMs)}`;
  if (all.length === 0) return markup`<p class="soft">It does the same as ${since}.</p>`;
  return markup`<details class="fold" id="new"><summary>${counted(all.length, 'difference')} from ${since}</summary>
    <ul class="machines">${all.slice(0, mostDifferences).map(({ about, change, what }) => markup`<li><b>${about}</b>${change}: ${what}</li>`)}</ul>
    ${all.length > mostDifferences ? markup`<p class="soft">And ${all.length - mostDifferences} more.</p>` : nothing}</details>`;
}

/** What a run would do if a node did not come back from its reboot. */
function whatIf({ whatIf: last }: Seen, { tracks }: Plan, viewer: Viewer): Markup {
  const nodes = tracks.flatMap(({ node, rebootReasons }) => (rebootReasons.length === 0 ? [] : [node]));
  if (nodes.length === 0 || viewer.findMissing('what-if').length > 0) return nothing;
  const options = nodes.map((node) => markup`<option${node === last?.node ? markup` selected` : nothing}>${node}</option>`);
  return markup`<h2>What if a node does not come back?</h2>
    <p class="soft">A rehearsal on a copy of this cluster. It changes nothing.</p>
    ${formWith(viewer, 'what-if', 'Rehearse', markup`<label>Node <select name="node">${options}</select></label>`)}
    ${last === undefined ? nothing : outcome(last)}`;
}

function outcome({ node, answer }: NonNullable<Seen['whatIf']>): Markup {
  if (answer === undefined) return markup`<p class="note live" data-again>Rehearsing a run in which ${node} does not come back.</p>`;
  const texts = 'refused' in answer ? [answer.refused, answer.seen ?? '', answer.next] : 'said' in answer ? answer.said.split('\n') : [];
  return markup`<div class="note warn"><b>If ${node} does not come back</b>${texts.filter((text) => text !== '').map((text) => markup`<p>${capital(text)}</p>`)}</div>`;
}
