/** Renders an unfinished run. It shows, in this order, what is happening, what is down, and whether the user has to act. */
import type { RecordedPause, RunState } from '../../../engine/journal/run-state.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import { describePauseWaitCondition } from '../../../model/run/pause.ts';
import { pluralize } from '../../../model/text/format.ts';
import { formatTruncatedList } from '../../../model/text/truncated-list.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { computeRunProgress, formatCurrentRunActivity, formatMigrationProgress } from '../../../report/status/progress.ts';
import { formatInterruptedRunHeadline, chooseNodeOrMachineLabel, formatQuorumStatus } from '../../../report/status/results.ts';
import { formatReasonSuffix } from '../../../report/run-report/audit-lines.ts';
import { toSentenceCase } from '../sentence-case.ts';
import { formatWeekdayDateTime, formatDateTime, formatTimeOfDay, formatWeekdayTime } from '../../../report/terminal/time-format.ts';
import { buildClusterMap, type ClusterMap } from '../node-cards/cluster-map-data.ts';
import type { DisplayedRun, WebUiViewData } from '../../page-data.ts';
import { createCancelButton, renderButtons, type Button, type WebUiUser } from '../buttons.ts';
import { renderClusterMap } from '../node-cards/node-cards.ts';
import { renderHeading, renderManualLink, renderSmall, renderTiles, type Tile } from '../components.ts';
import type { HomePageSections } from '../live-sections.ts';
import { renderMachineList } from './machine-list.ts';
import { findNextWindowOpening } from '../plan/plan-buttons.ts';
import { getDrainStatus } from '../../../report/status/drain-status.ts';
import { renderWaitingSchedules } from '../schedules.ts';
import { renderDrainedNode } from './drained-node.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import type { RichText } from '../../../model/text/rich-text.ts';
import { describePauseCause, renderChangesInPlace } from './run-leftovers.ts';

/**
 * When the node that runs proxroll reboots, the proxroll service stops. The run still counts as active for this long, which gives
 * `proxroll-resume.service` time to start the service again.
 */
const ownRebootGraceMs = 15 * 60_000;
/** Estimating the end time is the slowest part of rendering, and the estimate barely changes between two events. */
const estimateTtlMs = 10_000;
const maxListedNames = 3;

export function renderRunSections(run: DisplayedRun, data: WebUiViewData, viewer: WebUiUser): HomePageSections {
  const { state, rows, layout } = run;
  const { cache } = data.stored;
  const isLive = isRunActive(state, data);
  const isBack = isOwnNodeBack(state, data);
  const map = cache('map', String(isBack), () => buildClusterMap(state, layout, isBack));
  const pause = state.phase === 'paused' ? state.paused : undefined;
  const drain = getDrainStatus(state);
  return {
    now: isLive
      ? renderActiveRun(run, map, data, viewer)
      : isBeingCancelled(state, data)
        ? renderCancellation(run, data)
        : pause === undefined
          ? renderInterruptedRun(run, map, viewer)
          : drain === undefined
            ? renderPausedRun(run, pause, map, data, viewer)
            : renderDrainedNode(state, drain, data.nowMs),
    cluster: cache('cluster', `${isLive} ${isBack}`, () => renderClusterMap(map, state, rows, isLive)),
    machines: cache('machines', '', () => renderMachineList(state, rows)),
    events: cache('events', '', () => renderEvents(run)),
    outlook: emptyHtml,
  };
}

/** Returns false if the run is paused or was interrupted. */
export function isRunActive(state: RunState, { isServiceActive, nowMs }: WebUiViewData): boolean {
  return state.phase === 'running' && (isServiceActive || nowMs - (findOwnRebootStart(state) ?? -Infinity) < ownRebootGraceMs);
}

/** A paused run stays paused in its journal until it has undone its changes, which takes long if a node does not answer. */
export function isBeingCancelled({ phase }: RunState, { isServiceActive, rootFacts, summary }: WebUiViewData): boolean {
  return (
    phase === 'paused' && isServiceActive && (rootFacts === undefined ? summary?.isCancelling === true : rootFacts.asked?.wish === 'cancel')
  );
}

function renderCancellation({ state }: DisplayedRun, { rootFacts }: WebUiViewData): SafeHtml {
  const by = rootFacts?.asked?.by;
  const subtitle = `${by === undefined ? '' : `Requested by ${by}. `}It is undoing its temporary changes, which can take long if a node does not answer.`;
  return markup`${renderHeading({ tone: 'live', status: 'cancelling', context: describeOrigin(state), title: 'The run is being cancelled', subtitle })}
    ${renderChangesInPlace(state)}`;
}

function findOwnRebootStart({ steps, node }: RunState): number | undefined {
  const reboot = steps.get(buildNodeStepId(node, 'reboot'));
  return reboot?.status === 'in-flight' ? reboot.startedAtMs : undefined;
}

/**
 * Returns true if the node that runs proxroll has come back from its reboot. The web server runs on that node, so the node is back if the
 * server has started, or the run has resumed, since the reboot was requested.
 */
function isOwnNodeBack(state: RunState, { serverStartedAtMs }: WebUiViewData): boolean {
  return Math.max(serverStartedAtMs, state.resumedAtMs ?? 0) > (findOwnRebootStart(state) ?? Infinity);
}

function renderActiveRun(run: DisplayedRun, map: ClusterMap, data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { state, rows, earlierRuns } = run;
  const { nowMs, stored } = data;
  const progress = stored.cache('progress', Math.floor(nowMs / estimateTtlMs), () => computeRunProgress(state, rows, nowMs, earlierRuns));
  const request = findPendingControlRequest(data, state);
  const pauseButton: Button = { action: 'pause', label: 'Pause between machines', fields: { run: state.run } };
  const buttons =
    request?.wish === 'cancel'
      ? emptyHtml
      : renderButtons(viewer, request === undefined && state.manualNode === undefined ? pauseButton : undefined, createCancelButton(state));
  const activity = isOwnNodeBack(state, data)
    ? `${state.node} is back from its reboot, and the run continues in a moment`
    : toSentence(formatCurrentRunActivity(state, nowMs), run);
  const moving = map.guests.filter((guest) => guest.state === 'moving' || guest.target !== undefined).map(({ title }) => title);
  const [end, latestEnd] = progress.end === undefined ? [] : [formatTimeOfDay(progress.end.p50), formatTimeOfDay(progress.end.p95)];
  const tiles: readonly Tile[] = [
    summarizeOutages('Down now', map, state),
    {
      label: 'Moving now',
      value: moving.length > maxListedNames ? pluralize(moving.length, 'guest') : moving.join(', ') || 'Nothing',
      detail: formatMigrationProgress(progress).join(''),
      tone: moving.length > 0 ? 'live' : undefined,
    },
    { label: 'Expected end', value: end ?? 'No estimate yet', detail: end === latestEnd ? '' : `${latestEnd} at the latest` },
    { label: 'Action needed', value: 'None' },
  ];
  return markup`${renderHeading({ tone: 'live', status: 'running', context: describeOrigin(state), title: formatProgress(run), buttons })}
    <progress max="${Math.max(1, progress.steps)}" value="${progress.stepsDone}" aria-label="Steps done"></progress>
    <p class="activity">${activity}</p>
    ${renderTiles('phrases', tiles)}
    ${request === undefined ? emptyHtml : markup`<p class="note warn">${request.wish === 'pause' ? 'The run will pause at its next safe point' : 'The run is being cancelled'}${request.by === undefined ? emptyHtml : markup` (requested by ${request.by})`}.</p>`}
    ${isOwnNodeBack(state, data) ? emptyHtml : renderOwnRebootNotice(run)}${renderOtherNodeLinks(data)}${renderWaitingSchedules(data, false)}`;
}

export function isPausedByProblem({ code }: RecordedPause): boolean {
  return code !== 'asked' && describePauseWaitCondition(code) === 'you';
}

function renderPausedRun(run: DisplayedRun, pause: RecordedPause, map: ClusterMap, data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { state } = run;
  const { atMs, by, code } = pause;
  const current = data.rootFacts?.windowWait ?? data.rootFacts?.silentNode;
  const shown = current?.atMs === atMs ? { ...pause, ...current } : pause;
  const { headline, advice } = shown;
  const wasRequested = code === 'asked';
  const isProblem = isPausedByProblem(pause);
  const outages = summarizeOutages(`Down as of ${formatTimeOfDay(atMs)}`, map, state);
  return markup`${renderHeading({
    tone: isProblem ? 'bad' : 'warn',
    status: isProblem ? 'action needed' : 'paused',
    context: `${state.cluster}, paused since ${formatDateTime(atMs)}${by === undefined ? '' : ` by ${by}`}`,
    title: String(wasRequested ? 'The run is paused' : toSentence(headline, run)),
    explanation: wasRequested
      ? emptyHtml
      : markup`<p>${describePauseCause(state, shown)}</p><p class="advice">${renderAdvice(toSentence(advice, run))}</p><p>${renderManualLink(code)}</p>`,
    buttons: renderButtons(viewer, createAcceptButton(state, pause), createResumeButton(state, pause, data), createCancelButton(state)),
  })}
    ${renderTiles('phrases', [outages, summarizeUrgency(pause, outages.tone !== undefined), { label: 'Progress', value: formatProgress(run) }])}${renderChangesInPlace(state)}${renderWaitingSchedules(data, true)}`;
}

function createAcceptButton({ run }: RunState, { atMs, acceptable = [] }: RecordedPause): Button | undefined {
  if (acceptable.length === 0) return undefined;
  return {
    action: 'resume',
    label: 'Accept and resume',
    fields: { run, pausedAtMs: String(atMs), accept: 'yes' },
    confirmation: {
      question: 'Accept this for the rest of the run?',
      consequences: [...acceptable.map(({ id, headline }) => `${id}: ${headline}`), "The run's report will name you."],
      label: 'Accept and resume the run',
      isDestructive: true,
    },
  };
}

function createResumeButton({ run }: RunState, { code, atMs, acceptable = [] }: RecordedPause, data: WebUiViewData): Button {
  const fields = { run, pausedAtMs: String(atMs) };
  // Without the acceptance, the run pauses again unless the cause has gone.
  if (acceptable.length > 0) return { action: 'resume', label: 'Check again', fields };
  const nextWindowAtMs = code === 'window.closed' ? findNextWindowOpening(data) : undefined;
  if (nextWindowAtMs === undefined) return { action: 'resume', label: 'Resume', fields, isPrimary: code !== 'window.closed' };
  return {
    action: 'resume',
    label: 'Resume now',
    fields: { ...fields, ignoreWindows: 'yes' },
    confirmation: {
      question: 'Resume the run outside the maintenance window?',
      consequences: [
        `The next window opens ${formatWeekdayDateTime(nextWindowAtMs)}.`,
        'The remaining machines are patched, and may reboot, right away.',
      ],
      label: 'Resume outside the window',
      isDestructive: true,
    },
  };
}

function renderInterruptedRun(run: DisplayedRun, map: ClusterMap, viewer: WebUiUser): SafeHtml {
  const { state } = run;
  const resume: Button = {
    action: 'resume',
    label: 'Resume',
    fields: { run: state.run, pausedAtMs: String(state.lastAtMs) },
    isPrimary: true,
  };
  const outages = summarizeOutages(`Down as of ${formatTimeOfDay(state.lastAtMs)}`, map, state);
  return markup`${renderHeading({
    tone: 'bad',
    status: 'interrupted',
    context: describeOrigin(state),
    title: `The run was ${formatInterruptedRunHeadline(state)}`,
    subtitle: 'Resume the run to continue where it stopped.',
    buttons: renderButtons(viewer, resume, createCancelButton(state)),
  })}
    ${renderTiles('phrases', [outages, buildActionTile(outages.tone !== undefined, 'the proxroll service is not running'), { label: 'Progress', value: formatProgress(run) }])}${renderChangesInPlace(state)}`;
}

function summarizeOutages(label: string, { rebootingNodes, restartingMachines, guests }: ClusterMap, { steps, phase }: RunState): Tile {
  const notRejoined = [...steps.values()].flatMap(({ status, step }) =>
    phase === 'paused' && status === 'in-flight' && step.kind === 'rejoin' ? `${step.machine} (down or not healthy yet)` : [],
  );
  const machines = [...rebootingNodes, ...notRejoined, ...restartingMachines];
  const titles = guests.filter(({ state }) => state === 'down').map(({ title }) => title);
  if (machines.length + titles.length === 0) return { label, value: 'Nothing' };
  if (titles.length <= 1 || machines.length + titles.length <= maxListedNames)
    return { label, value: [...machines, ...titles].join(', '), tone: 'bad' };
  return { label, value: [...machines, pluralize(titles.length, 'guest')].join(', '), detail: formatTruncatedList(titles), tone: 'bad' };
}

function summarizeUrgency({ code, votes }: RecordedPause, isAnythingDown: boolean): Tile {
  const condition = describePauseWaitCondition(code);
  if (condition !== 'you') return { label: 'Action needed', value: 'None', detail: `the run is waiting for ${condition}` };
  const isUrgent = isAnythingDown || (votes !== undefined && votes.present < votes.needed);
  if (code === 'asked' && !isUrgent) return { label: 'Action needed', value: 'Resume when you are ready' };
  return buildActionTile(
    isUrgent,
    votes === undefined ? 'the run stays paused until you resume it' : `quorum: ${formatQuorumStatus(votes, code)}`,
  );
}

function buildActionTile(isUrgent: boolean, detail: string): Tile {
  return { label: 'Action needed', value: isUrgent ? 'Now' : 'Yes', detail, tone: isUrgent ? 'bad' : 'warn' };
}

export function describeOrigin(
  { cluster, beganAtMs, by, reason, schedule }: RunState,
  formatTime: (atMs: number) => string = formatWeekdayTime,
): string {
  return `${cluster}, ${schedule === undefined ? '' : `schedule ${schedule.name}, `}started ${formatTime(beganAtMs)}${by === undefined ? '' : ` by ${by}`}${formatReasonSuffix(reason)}`;
}

function formatProgress({ state, rows }: DisplayedRun): string {
  if (state.plan === undefined || rows.length === 0) return 'Checking the machines';
  if (state.manualNode !== undefined)
    return state.drainedAtMs === undefined ? `Draining ${state.manualNode}` : `Returning ${state.manualNode} to service`;
  return `${rows.filter(({ status }) => status === 'done').length} of ${pluralize(rows.length, chooseNodeOrMachineLabel(rows))} done`;
}

/** Returns the pending request to pause or cancel, unless the run has been resumed since it was made. */
function findPendingControlRequest({ rootFacts }: WebUiViewData, { beganAtMs, resumedAtMs = beganAtMs }: RunState) {
  return rootFacts?.asked !== undefined && rootFacts.asked.atMs >= resumedAtMs ? rootFacts.asked : undefined;
}

/** Warns that the page will be unavailable, once the node that serves it is the next to reboot. */
function renderOwnRebootNotice({ state: { node, steps }, rows }: DisplayedRun): SafeHtml {
  const next = rows.find(({ done, stage }) => done === undefined && stage === undefined);
  const reboot = next?.machine === node ? next.steps.find(({ kind }) => kind === 'reboot') : undefined;
  if (reboot === undefined || steps.get(reboot.id)?.status === 'done') return emptyHtml;
  return markup`<p class="note warn" data-rebooting-node="${node}">This page runs on ${node}. It will be unavailable while ${node} reboots, and will reconnect automatically.</p>`;
}

/** The browser script reveals these links while this node is unreachable. */
function renderOtherNodeLinks({ rootFacts }: WebUiViewData): SafeHtml {
  const others = rootFacts?.others ?? [];
  if (others.length === 0) return emptyHtml;
  const links = others
    .slice(0, 4)
    .map(({ name, address }) => markup` <a href="https://${address.includes(':') ? `[${address}]` : address}:8006/">${name}</a>`);
  return markup`<p class="other-nodes">Proxmox VE is still available on:${links}</p>`;
}

/** Capitalizes a text unless it starts with the name of a machine or of the timer. */
function toSentence(text: RichText, { rows }: DisplayedRun): RichText {
  return toSentenceCase(text, ['proxroll.timer', ...rows.map(({ machine }) => machine)]);
}

function renderEvents({ recentLog }: DisplayedRun): SafeHtml {
  const lines = recentLog.map(
    ({ level, text, details = [], atMs }) =>
      markup`<li class="${level}"><time>${formatTimeOfDay(atMs)}</time>${text} ${details.map(renderSmall)}</li>`,
  );
  return markup`<h2>Events</h2><ol class="events">${lines.reverse()}</ol>`;
}
