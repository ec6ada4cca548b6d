/** Renders the home page. It shows, in this order, what is down, whether action is needed, what happened and what to do. */
import { hasRunFailuresOrHealthProblems } from '../../gates/recovery.ts';
import { pluralize } from '../../model/text/format.ts';
import { listPostRunGuestProblems } from '../../model/guests/final-guest-state.ts';
import { countSecurityUpdates } from '../../model/packages/package-set.ts';
import { describePauseWaitCondition } from '../../model/run/pause.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import { formatDateTime, formatTimeOfDay, formatWeekdayTime } from '../../report/terminal/time-format.ts';
import { formatGuestDowntimes } from '../../report/run-report/guest-downtime.ts';
import { summarizeTemporaryChangeNotificationFacts } from '../../notifications/message-facts.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../../report/status/machine-rows.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { capitalizeSentence } from '../../report/terminal/text-layout.ts';
import { formatPlanSummary } from '../../report/plan/plan.ts';
import {
  formatEstimatedRunEndTime,
  formatMigrationProgress,
  computeRunProgress,
  formatCurrentRunActivity,
  type RunProgress,
} from '../../report/status/progress.ts';
import { listGuestsStoppedByRun, formatRunHeadline, formatRunOutcome, formatQuorumStatus } from '../../report/status/results.ts';
import { formatInterruptedRunHeadline } from '../../report/status/status.ts';
import { formatRunLogLines } from '../../logging/run-log.ts';
import { isRunOver, type RecordedPause, type RunState } from '../../engine/journal/run-state.ts';
import { createButton, renderButtons, createCancelButton, type WebUiUser } from './buttons.ts';
import type { WebUiViewData, WebUiLatestRunWithHistory } from '../page-data.ts';
import { renderMachineList } from './machine-list.ts';
import { renderPlanRequestNotice, groupBlockingFindings } from './plan.ts';
import { formatTruncatedList } from '../../model/text/truncated-list.ts';

/** The live stream sends each section separately, and only when it has changed. */
export type HomePageSections = Readonly<Record<'now' | 'machines' | 'events', SafeHtml>>;

export function renderHomeSections(data: WebUiViewData, viewer: WebUiUser): HomePageSections {
  const { run, planned, damaged } = data.facts;
  if (damaged !== undefined)
    return {
      now: markup`${renderBadge('bad', 'damaged')}<h1>The journal of run ${damaged.run} cannot be used</h1>
        <p>${damaged.why}</p>
        <p class="do">To see the remaining temporary changes and how to recover, run <code>proxroll status</code></p>`,
      machines: emptyHtml,
      events: emptyHtml,
    };
  const showsRun = run !== undefined && (!isRunOver(run.state) || planned === undefined || planned.plan.takenAtMs < run.state.lastAtMs);
  if (!showsRun) return { now: renderIdleState(data, viewer), machines: emptyHtml, events: emptyHtml };
  const cached = renderedSectionsCache.get(run.recentEntries) ?? { machines: renderMachineList(run.state), events: renderEvents(run) };
  renderedSectionsCache.set(run.recentEntries, cached);
  return { now: renderRun(run, data, viewer), ...cached };
}

/** These sections change only when the journal does, so they are rendered once and shared by all connected browsers. */
const renderedSectionsCache = new WeakMap<WebUiLatestRunWithHistory['recentEntries'], Pick<HomePageSections, 'machines' | 'events'>>();

type Tone = 'good' | 'live' | 'warn' | 'bad';

/** The badge is a live region, so screen readers announce a change of status but not the timers that tick every second. */
function renderBadge(tone: Tone, word: string, place = ''): SafeHtml {
  return markup`<p class="eyebrow" role="status"><span class="outcome ${tone}">${word}</span>${place}</p>`;
}

type SummaryItem = readonly [question: string, answer: string, why?: string];

function renderSummary(...all: readonly SummaryItem[]): SafeHtml {
  return markup`<dl class="answers">
    ${all.map(([question, answer, pause = '']) => markup`<div><dt>${question}</dt><dd>${answer}${pause === '' ? emptyHtml : markup` <small>${pause}</small>`}</dd></div>`)}
  </dl>`;
}

function renderRun(displayedRun: WebUiLatestRunWithHistory, data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { state } = displayedRun;
  if (isRunOver(state)) return renderEndedRun(state, data, viewer);
  if (state.phase === 'paused' && state.paused !== undefined) return renderPausedRun(state, state.paused, viewer);
  return data.isServiceActive ? renderActiveRun(displayedRun, data, viewer) : renderInterruptedRun(state, data, viewer);
}

const maxListedNames = 3;

function summarizeDowntime(state: RunState): SummaryItem {
  const nodes = [...state.steps.values()].flatMap(({ status, step }) => {
    if (status !== 'in-flight') return [];
    if (step.kind === 'rejoin' && state.phase === 'paused') return [`${step.node} (down or not healthy yet)`];
    return step.kind === 'reboot' ? [step.node] : [];
  });
  const guests = listGuestsStoppedByRun(state);
  const all = [...nodes, ...guests];
  if (all.length === 0) return ['Down now', 'nothing'];
  if (all.length <= maxListedNames) return ['Down now', all.join(', ')];
  return ['Down now', [...nodes, pluralize(guests.length, 'guest')].join(', '), formatTruncatedList(guests)];
}

function summarizeUrgency({ code, votes }: RecordedPause, down: readonly string[]): SummaryItem {
  const question = 'Action needed';
  if (describePauseWaitCondition(code) !== 'you') return [question, 'none', `the run is waiting for ${describePauseWaitCondition(code)}`];
  const quorum = votes === undefined ? 'the run stays paused until you resume it' : `quorum: ${formatQuorumStatus(votes)}`;
  const isLost = votes !== undefined && votes.present < votes.needed;
  return [question, isLost || down.length > 0 ? 'now' : 'yes, but not urgent', quorum];
}

function renderPausedRun(state: RunState, pause: RecordedPause, viewer: WebUiUser): SafeHtml {
  const { run, cluster } = state;
  const { what, seen: data, next, atMs, by, code } = pause;
  const needsUser = describePauseWaitCondition(code) === 'you';
  return markup`${needsUser ? renderBadge('bad', 'action needed', cluster) : renderBadge('warn', 'paused', cluster)}
    ${renderSummary(summarizeDowntime(state), summarizeUrgency(pause, listGuestsStoppedByRun(state)))}
    <h1>${toSentence(what, state)}</h1>
    <p>${toSentence(data, state)}</p>
    <p class="do">${toSentence(next, state)}</p>
    ${renderButtons(viewer, createButton('resume', 'Resume', { run, pausedAtMs: String(atMs) }, needsUser ? { isPrimary: true } : {}), createCancelButton(state))}
    <p class="soft">Paused since ${formatDateTime(atMs)}${by === undefined ? emptyHtml : markup` by ${by}`}. ${capitalizeSentence(formatMachinesDone(state))}.</p>`;
}

/** Formats how many machines are done, even if the run is paused or interrupted. */
function formatMachinesDone(state: RunState): string {
  return formatRunOutcome({ ...state, phase: 'running' });
}

function renderInterruptedRun(state: RunState, { nowMs }: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { run, cluster, node, lastAtMs } = state;
  const reboot = state.steps.get(buildNodeStepId(node, 'reboot'));
  // After this node reboots, the web page is up shortly before `proxroll-resume.service` continues the run.
  if (reboot?.status === 'in-flight' && nowMs - reboot.startedAtMs < rebootGraceMs)
    return markup`${renderBadge('live', 'running', cluster)}
      ${renderSummary(['Down now', 'nothing'], ['Action needed', 'none'])}
      <h1>${node} is back from its reboot</h1>
      <p>The run continues in a moment.</p>`;
  return markup`${renderBadge('bad', 'interrupted', cluster)}
    ${renderSummary(summarizeDowntime(state), ['Action needed', listGuestsStoppedByRun(state).length === 0 ? 'yes, but not urgent' : 'now', 'the proxroll service is not running'])}
    <h1>The run was ${formatInterruptedRunHeadline(state)}</h1>
    <p>${capitalizeSentence(formatMachinesDone(state))}. Resume the run to continue where it stopped.</p>
    ${renderButtons(viewer, createButton('resume', 'Resume', { run, pausedAtMs: String(lastAtMs) }, { isPrimary: true }), createCancelButton(state))}`;
}

const rebootGraceMs = 15 * 60_000;

function renderActiveRun(displayedRun: WebUiLatestRunWithHistory, data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { state } = displayedRun;
  const { nowMs } = data;
  const rows = buildMachineStatusRows(state);
  const progress = getCachedProgress(displayedRun, rows, nowMs);
  const { run, cluster } = state;
  const working = rows.find(({ status }) => status === 'working');
  const request = findPendingControlRequest(data, state);
  const after = working?.node ?? 'this step';
  return markup`${renderBadge('live', 'running', cluster)}
    ${renderSummary(summarizeDowntime(state), ['Action needed', 'none'])}
    <h1>${capitalizeSentence(formatRunOutcome(state))}</h1>
    <progress max="${Math.max(1, progress.steps)}" value="${progress.stepsDone}" aria-label="Steps done"></progress>
    <p>${toSentence(formatCurrentRunActivity(state, nowMs), state)}</p>
    <p class="soft">${rows.length === 0 ? emptyHtml : [formatEstimatedRunEndTime(progress), ...formatMigrationProgress(progress)].map((text) => markup`${capitalizeSentence(text)}. `)}</p>
    ${request === undefined ? emptyHtml : markup`<p class="note warn">${request.wish === 'pause' ? `The run pauses after ${after}` : 'The run is being cancelled'}${request.by === undefined ? emptyHtml : markup` (requested by ${request.by})`}.</p>`}
    ${renderOwnRebootNotice(state, rows)}${renderOtherNodeLinks(data)}
    ${request?.wish === 'cancel' ? emptyHtml : renderButtons(viewer, ...(request === undefined ? [createButton('pause', `Pause after ${after}`, { run })] : []), createCancelButton(state))}`;
}

/** Returns the pending request to pause or cancel, unless the run has been resumed since it was made. */
function findPendingControlRequest({ rootFacts }: WebUiViewData, { beganAtMs, resumedAtMs = beganAtMs }: RunState) {
  return rootFacts?.asked !== undefined && rootFacts.asked.atMs >= resumedAtMs ? rootFacts.asked : undefined;
}

/** Estimating the end time is the slowest part of rendering, and the estimate barely changes between two events. */
const progressTtlMs = 10_000;
const progressCache = new WeakMap<WebUiLatestRunWithHistory['recentEntries'], { readonly atMs: number; readonly progress: RunProgress }>();

function getCachedProgress(
  { state, earlierRuns, recentEntries }: WebUiLatestRunWithHistory,
  rows: readonly MachineStatusRow[],
  nowMs: number,
): RunProgress {
  const last = progressCache.get(recentEntries);
  if (last !== undefined && nowMs - last.atMs < progressTtlMs) return last.progress;
  const progress = computeRunProgress(state, rows, nowMs, earlierRuns);
  progressCache.set(recentEntries, { atMs: nowMs, progress });
  return progress;
}

/** Warns that the page will be unavailable, once the node that serves it is the next to reboot. */
function renderOwnRebootNotice({ node, steps }: RunState, rows: readonly MachineStatusRow[]): SafeHtml {
  const next = rows.find(({ done }) => done === undefined);
  const reboot = next?.node === node ? next.steps.find(({ kind }) => kind === 'reboot') : undefined;
  if (reboot === undefined || steps.get(reboot.id)?.status === 'done') return emptyHtml;
  return markup`<p class="note warn" data-leaves="${node}">This page runs on ${node}. It will be unavailable while ${node} reboots, and will reconnect automatically.</p>`;
}

/** The browser script reveals these links while this node is unreachable. */
function renderOtherNodeLinks({ rootFacts }: WebUiViewData): SafeHtml {
  const others = rootFacts?.others ?? [];
  if (others.length === 0) return emptyHtml;
  const links = others
    .slice(0, 4)
    .map(({ name, address }) => markup` <a href="https://${address.includes(':') ? `[${address}]` : address}:8006/">${name}</a>`);
  return markup`<p class="elsewhere">Proxmox VE is still available on:${links}</p>`;
}

function renderEndedRun(state: RunState, data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { run, phase, cluster, lastAtMs, warnings, after, loans } = state;
  const hasFailed = hasRunFailuresOrHealthProblems(state);
  const todo = [
    ...warnings.map(({ subject, what, next }) => `${subject}: ${what}${next === '' ? '' : `; next: ${next}`}`),
    ...(after === undefined ? [] : listPostRunGuestProblems(after, loans)),
    ...summarizeTemporaryChangeNotificationFacts(state).map(([, text]) => text),
  ];
  return markup`${phase === 'finished' && !hasFailed ? renderBadge('good', 'finished', cluster) : renderBadge('bad', phase === 'finished' ? 'finished' : 'cancelled', cluster)}
    ${renderSummary(summarizeDowntime(state), ['To do', todo.length === 0 ? 'nothing' : `${todo.length}, see below`])}
    <h1>${toSentence(formatRunHeadline(state), state)}</h1>
    ${todo.length === 0 ? emptyHtml : markup`<ul class="do">${todo.map((text) => markup`<li>${text}</li>`)}</ul>`}
    ${formatGuestDowntimes(state).map((text) => markup`<p>${capitalizeSentence(text)}.</p>`)}
    <p class="soft">Ended ${formatDateTime(lastAtMs)}. <a href="/runs/${run}">View the report</a></p>
    ${renderSchedule(data)}
    ${renderButtons(viewer, createButton('look', 'Check for updates', {}), createHoldButton(data))}`;
}

/** Renders the home page for the time between runs. */
function renderIdleState(data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const {
    facts: { planned, run },
  } = data;
  const last = run?.state;
  const earlierRuns = run === undefined ? [] : [...run.earlierRuns, run.state];
  const lastRunLink =
    last === undefined
      ? emptyHtml
      : markup`<p class="soft">Last run: <a href="/runs/${last.run}">${formatDateTime(last.lastAtMs)}, ${formatRunHeadline(last)}</a></p>`;
  if (planned === undefined)
    return markup`${renderBadge('good', 'no run yet')}
      <h1>No run has been started on this node yet</h1>
      <p>Check for updates to see what a run would do. The check does not change anything.</p>
      ${renderSchedule(data)}${renderButtons(viewer, createButton('look', 'Check for updates', {}, { isPrimary: true }), createHoldButton(data))}`;
  const reasons = groupBlockingFindings(planned.findings);
  const { plan } = planned;
  const isReady = reasons.length === 0;
  const [tone, word] = isEmptyPlan(plan)
    ? (['good', 'up to date'] as const)
    : isReady
      ? (['good', 'ready'] as const)
      : (['warn', 'not ready'] as const);
  const security = [...plan.tracks, ...(plan.machines ?? [])].reduce(
    (sum, { set }) => sum + (set === undefined ? 0 : countSecurityUpdates(set)),
    0,
  );
  return markup`${renderBadge(tone, word, last?.cluster)}
    ${renderSummary(
      ['Security updates', security === 0 ? 'none' : String(security)],
      ['Can a run start?', ...(isReady ? (['yes'] as const) : (['no', pluralize(reasons.length, 'reason')] as const))],
    )}
    <h1>${capitalizeSentence(formatPlanSummary(plan, earlierRuns))}</h1>
    ${renderSchedule(data)}
    <p class="buttons"><a class="button main" href="/plan">See the plan</a></p>
    ${renderButtons(viewer, createButton('look', 'Check again', {}), createHoldButton(data))}
    <p class="soft">Last checked ${formatDateTime(plan.takenAtMs)}.</p>${lastRunLink}`;
}

function createHoldButton({ rootFacts }: WebUiViewData) {
  if ((rootFacts?.holds ?? []).length > 0) return createButton('unhold', 'Release the hold', {});
  return createButton(
    'hold',
    'Put on hold',
    {},
    { confirmation: 'The timer will not start a run until you release the hold. A run in progress continues.' },
  );
}

function renderSchedule(data: WebUiViewData): SafeHtml {
  const { holds = [], nextRunAtMs } = data.rootFacts ?? {};
  return markup`${renderPlanRequestNotice(data)}${holds.map((text) => markup`<p class="note warn">${capitalizeSentence(text)}</p>`)}${
    nextRunAtMs === undefined ? emptyHtml : markup`<p>Next run: ${formatWeekdayTime(nextRunAtMs)}</p>`
  }`;
}

/** Capitalizes a text unless it starts with the name of a machine. */
function toSentence(text: string, { plan }: RunState): string {
  return capitalizeSentence(
    text,
    [...(plan?.tracks ?? []), ...(plan?.machines ?? [])].map(({ node }) => node),
  );
}

function renderEvents({ recentEntries, state }: WebUiLatestRunWithHistory): SafeHtml {
  const lines = recentEntries
    .flatMap(({ event, at }) => formatRunLogLines(event, state).map(({ level, text }) => ({ level, text, at })))
    .reverse();
  return markup`<h2>Events</h2>
    <ol class="events">
      ${lines.map(({ level, text, at }) => markup`<li class="${level}"><time>${formatTimeOfDay(at)}</time>${text}</li>`)}
    </ol>`;
}
