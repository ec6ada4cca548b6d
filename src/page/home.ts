/** The first view. In this order: is anything down, can it wait, what happened, and what is there to do? */
import { isIncomplete } from '../gates/recovery.ts';
import { counted } from '../model/amounts.ts';
import { afterTexts } from '../model/guests-after.ts';
import { countSecurity } from '../model/packages.ts';
import { awaited } from '../model/pause.ts';
import { isIdle } from '../model/plan.ts';
import { stepId } from '../model/step.ts';
import { dateTime, timeOfDay, weekdayTime } from '../report/clock-time.ts';
import { downTexts } from '../report/down-times.ts';
import { loansBriefly } from '../report/message-facts.ts';
import { nodeRows, type NodeRow } from '../report/node-rows.ts';
import { markup, nothing, type Markup } from '../report/page/markup.ts';
import { capital, namesText } from '../report/paragraph.ts';
import { readyText } from '../report/plan.ts';
import { endText, movesText, progressOf, waitText, type Progress } from '../report/progress.ts';
import { guestsDown, headlineText, outcomeText, quorumText } from '../report/result.ts';
import { lostText } from '../report/status.ts';
import { transcriptLines } from '../report/transcript.ts';
import { isOver, type PausedAt, type RunState } from '../run/state.ts';
import { button, buttons, cancelButton, type Viewer } from './buttons.ts';
import type { Seen, ShownRun } from './facts.ts';
import { machineList } from './machines.ts';
import { lookNote, reasonsIn } from './plan-view.ts';

/** Each part is sent anew when it has changed. */
export type Parts = Readonly<Record<'now' | 'machines' | 'events', Markup>>;

export function homeParts(seen: Seen, person: Viewer): Parts {
  const { run, planned, damaged } = seen.facts;
  if (damaged !== undefined)
    return {
      now: markup`${chip('bad', 'damaged')}<h1>The journal of run ${damaged.run} cannot be used</h1>
        <p>${damaged.why}</p>
        <p class="do">See which temporary changes are left, and what to do: <code>proxroll status</code></p>`,
      machines: nothing,
      events: nothing,
    };
  const isNews = run !== undefined && (!isOver(run.state) || planned === undefined || planned.plan.takenAtMs < run.state.lastAtMs);
  if (!isNews) return { now: idle(seen, person), machines: nothing, events: nothing };
  const still = unchanged.get(run.newest) ?? { machines: machineList(run.state), events: events(run) };
  unchanged.set(run.newest, still);
  return { now: ofRun(run, seen, person), ...still };
}

/** What changes only with the journal, by its newest entries: the same for all who watch, each second. */
const unchanged = new WeakMap<ShownRun['newest'], Pick<Parts, 'machines' | 'events'>>();

type Tone = 'good' | 'live' | 'warn' | 'bad';

/** Told to those who hear the page when it changes, and not each second. */
function chip(tone: Tone, word: string, place = ''): Markup {
  return markup`<p class="eyebrow" role="status"><span class="outcome ${tone}">${word}</span>${place}</p>`;
}

type Answer = readonly [question: string, answer: string, why?: string];

function answers(...all: readonly Answer[]): Markup {
  return markup`<dl class="answers">
    ${all.map(([question, answer, why = '']) => markup`<div><dt>${question}</dt><dd>${answer}${why === '' ? nothing : markup` <small>${why}</small>`}</dd></div>`)}
  </dl>`;
}

function ofRun(shown: ShownRun, seen: Seen, person: Viewer): Markup {
  const { state } = shown;
  if (isOver(state)) return over(state, seen, person);
  if (state.phase === 'paused' && state.paused !== undefined) return paused(state, state.paused, person);
  return seen.isCarried ? running(shown, seen, person) : interrupted(state, seen, person);
}

/** So many names are read at a glance. */
const fewNames = 3;

function downNow(state: RunState): Answer {
  const nodes = [...state.steps.values()].flatMap(({ status, step }) => {
    if (status !== 'in-flight') return [];
    if (step.kind === 'rejoin' && state.phase === 'paused') return [`${step.node}, or not healthy yet`];
    return step.kind === 'reboot' ? [step.node] : [];
  });
  const guests = guestsDown(state);
  const all = [...nodes, ...guests];
  if (all.length === 0) return ['Down now', 'nothing'];
  if (all.length <= fewNames) return ['Down now', all.join(', ')];
  return ['Down now', [...nodes, counted(guests.length, 'guest')].join(', '), namesText(guests)];
}

function canWait({ code, votes }: PausedAt, down: readonly string[]): Answer {
  const question = 'Can it wait?';
  if (awaited(code) !== 'you') return [question, 'yes', `it waits for ${awaited(code)}`];
  const quorum = votes === undefined ? 'nothing happens until you decide' : `quorum: ${quorumText(votes)}`;
  const isLost = votes !== undefined && votes.present < votes.needed;
  return [question, isLost || down.length > 0 ? 'no' : 'yes', quorum];
}

function paused(state: RunState, why: PausedAt, person: Viewer): Markup {
  const { run, cluster } = state;
  const { what, seen, next, atMs, by, code } = why;
  const isYours = awaited(code) === 'you';
  return markup`${isYours ? chip('bad', 'needs you', cluster) : chip('warn', 'paused', cluster)}
    ${answers(downNow(state), canWait(why, guestsDown(state)))}
    <h1>${sentence(what, state)}</h1>
    <p>${sentence(seen, state)}</p>
    <p class="do">${sentence(next, state)}</p>
    ${buttons(person, button('resume', 'Resume', { run, pausedAtMs: String(atMs) }, isYours ? { isMain: true } : {}), cancelButton(state))}
    <p class="soft">Paused since ${dateTime(atMs)}${by === undefined ? '' : ` by ${by}`}. ${capital(outcomeOfNodes(state))}.</p>`;
}

/** How far it has come, whatever it does now. */
function outcomeOfNodes(state: RunState): string {
  return outcomeText({ ...state, phase: 'running' });
}

function interrupted(state: RunState, { nowMs }: Seen, person: Viewer): Markup {
  const { run, cluster, node, lastAtMs } = state;
  const reboot = state.steps.get(stepId(node, 'reboot'));
  // It is continued by a unit of its own, a moment after the page is there again.
  if (reboot?.status === 'in-flight' && nowMs - reboot.startedAtMs < rebootMs)
    return markup`${chip('live', 'running', cluster)}
      ${answers(['Down now', 'nothing'], ['Can it wait?', 'yes', 'it continues by itself'])}
      <h1>${node} is back from its reboot</h1>
      <p>The run continues in a moment.</p>`;
  return markup`${chip('bad', 'interrupted', cluster)}
    ${answers(downNow(state), ['Can it wait?', guestsDown(state).length === 0 ? 'yes' : 'no', 'nothing works on the run now'])}
    <h1>The run was ${lostText(state)}</h1>
    <p>${capital(outcomeOfNodes(state))}. It continues where it stopped.</p>
    ${buttons(person, button('resume', 'Resume', { run, pausedAtMs: String(lastAtMs) }, { isMain: true }), cancelButton(state))}`;
}

const rebootMs = 15 * 60_000;

function running(shown: ShownRun, seen: Seen, person: Viewer): Markup {
  const { state } = shown;
  const { nowMs } = seen;
  const rows = nodeRows(state);
  const progress = progressNow(shown, rows, nowMs);
  const { run, cluster } = state;
  const working = rows.find(({ status }) => status === 'working');
  const asked = askedOf(seen, state);
  const after = working?.node ?? 'this step';
  return markup`${chip('live', 'running', cluster)}
    ${answers(downNow(state), ['Can it wait?', 'yes', 'it works by itself'])}
    <h1>${capital(outcomeText(state))}</h1>
    <progress max="${Math.max(1, progress.steps)}" value="${progress.stepsDone}" aria-label="Steps done"></progress>
    <p>${sentence(waitText(state, nowMs), state)}</p>
    <p class="soft">${rows.length === 0 ? nothing : [endText(progress), ...movesText(progress)].map((text) => markup`${capital(text)}. `)}</p>
    ${asked === undefined ? nothing : markup`<p class="note warn">${asked.wish === 'pause' ? `The run pauses after ${after}` : 'The run is being cancelled'}${asked.by === undefined ? '' : `, as ${asked.by} has asked`}.</p>`}
    ${leaving(state, rows)}${elsewhere(seen)}
    ${asked?.wish === 'cancel' ? nothing : buttons(person, ...(asked === undefined ? [button('pause', `Pause after ${after}`, { run })] : []), cancelButton(state))}`;
}

/** Nothing if the run has been resumed since. */
function askedOf({ root }: Seen, { beganAtMs, resumedAtMs = beganAtMs }: RunState) {
  return root?.asked !== undefined && root.asked.atMs >= resumedAtMs ? root.asked : undefined;
}

/** Between two events the expected end hardly moves, and to work it out takes longer than all the rest. */
const progressMs = 10_000;
const lastProgress = new WeakMap<ShownRun['newest'], { readonly atMs: number; readonly progress: Progress }>();

function progressNow({ state, earlier, newest }: ShownRun, rows: readonly NodeRow[], nowMs: number): Progress {
  const last = lastProgress.get(newest);
  if (last !== undefined && nowMs - last.atMs < progressMs) return last.progress;
  const progress = progressOf(state, rows, nowMs, earlier);
  lastProgress.set(newest, { atMs: nowMs, progress });
  return progress;
}

/** Said once its own node is next. */
function leaving({ node, steps }: RunState, rows: readonly NodeRow[]): Markup {
  const next = rows.find(({ done }) => done === undefined);
  const reboot = next?.node === node ? next.steps.find(({ kind }) => kind === 'reboot') : undefined;
  if (reboot === undefined || steps.get(reboot.id)?.status === 'done') return nothing;
  return markup`<p class="note warn" data-leaves="${node}">This page runs on ${node}. It goes away while ${node} reboots, and comes back by itself.</p>`;
}

/** Shown by the script while this node does not answer. */
function elsewhere({ root }: Seen): Markup {
  const others = root?.others ?? [];
  if (others.length === 0) return nothing;
  const links = others
    .slice(0, 4)
    .map(({ name, address }) => markup` <a href="https://${address.includes(':') ? `[${address}]` : address}:8006/">${name}</a>`);
  return markup`<p class="elsewhere">Meanwhile, Proxmox VE on the other nodes:${links}</p>`;
}

function over(state: RunState, seen: Seen, person: Viewer): Markup {
  const { run, phase, cluster, lastAtMs, warnings, after, loans } = state;
  const hasFailed = isIncomplete(state);
  const todo = [
    ...warnings.map(({ subject, what, next }) => `${subject}: ${what}${next === '' ? '' : `; next: ${next}`}`),
    ...(after === undefined ? [] : afterTexts(after, loans)),
    ...loansBriefly(state).map(([, text]) => text),
  ];
  return markup`${phase === 'finished' && !hasFailed ? chip('good', 'finished', cluster) : chip('bad', phase === 'finished' ? 'finished' : 'cancelled', cluster)}
    ${answers(downNow(state), ['To do', todo.length === 0 ? 'nothing' : `${todo.length}, see below`])}
    <h1>${sentence(headlineText(state), state)}</h1>
    ${todo.length === 0 ? nothing : markup`<ul class="do">${todo.map((text) => markup`<li>${text}</li>`)}</ul>`}
    ${downTexts(state).map((text) => markup`<p>${capital(text)}.</p>`)}
    <p class="soft">Ended ${dateTime(lastAtMs)}. <a href="/runs/${run}">Its report</a></p>
    ${next(seen)}
    ${buttons(person, button('look', 'Look for updates', {}), hold(seen))}`;
}

/** Between runs. */
function idle(seen: Seen, person: Viewer): Markup {
  const {
    facts: { planned, run },
  } = seen;
  const last = run?.state;
  const before = run === undefined ? [] : [...run.earlier, run.state];
  const story =
    last === undefined
      ? nothing
      : markup`<p class="soft">Last run: <a href="/runs/${last.run}">${dateTime(last.lastAtMs)}, ${headlineText(last)}</a></p>`;
  if (planned === undefined)
    return markup`${chip('good', 'no run yet')}
      <h1>Nothing has been patched from here yet</h1>
      <p>proxroll looks at the cluster and shows what a run would do. That changes nothing.</p>
      ${next(seen)}${buttons(person, button('look', 'Look for updates', {}, { isMain: true }), hold(seen))}`;
  const reasons = reasonsIn(planned.findings);
  const { plan } = planned;
  const isReady = reasons.length === 0;
  const [tone, word] = isIdle(plan)
    ? (['good', 'up to date'] as const)
    : isReady
      ? (['good', 'ready'] as const)
      : (['warn', 'not ready'] as const);
  const security = [...plan.tracks, ...(plan.machines ?? [])].reduce(
    (sum, { set }) => sum + (set === undefined ? 0 : countSecurity(set)),
    0,
  );
  return markup`${chip(tone, word, last?.cluster)}
    ${answers(
      ['Security updates', security === 0 ? 'none' : String(security)],
      ['Can a run start?', ...(isReady ? (['yes'] as const) : (['no', counted(reasons.length, 'reason')] as const))],
    )}
    <h1>${capital(readyText(plan, before))}</h1>
    ${next(seen)}
    <p class="buttons"><a class="button main" href="/plan">See the plan</a></p>
    ${buttons(person, button('look', 'Look again', {}), hold(seen))}
    <p class="soft">Seen ${dateTime(plan.takenAtMs)}.</p>${story}`;
}

function hold({ root }: Seen) {
  if ((root?.holds ?? []).length > 0) return button('unhold', 'End the hold', {});
  return button('hold', 'Put on hold', {}, { asks: 'The timer starts no run until you end the hold. A run that works already goes on.' });
}

function next(seen: Seen): Markup {
  const { holds = [], nextRunAtMs } = seen.root ?? {};
  return markup`${lookNote(seen)}${holds.map((text) => markup`<p class="note warn">${capital(text)}</p>`)}${
    nextRunAtMs === undefined ? nothing : markup`<p>Next run: ${weekdayTime(nextRunAtMs)}</p>`
  }`;
}

/** Names of machines keep their letters. */
function sentence(text: string, { plan }: RunState): string {
  return capital(
    text,
    [...(plan?.tracks ?? []), ...(plan?.machines ?? [])].map(({ node }) => node),
  );
}

function events({ newest, state }: ShownRun): Markup {
  const lines = newest.flatMap(({ event, at }) => transcriptLines(event, state).map(({ level, text }) => ({ level, text, at }))).reverse();
  return markup`<h2>Events</h2>
    <ol class="events">
      ${lines.map(({ level, text, at }) => markup`<li class="${level}"><time>${timeOfDay(at)}</time>${text}</li>`)}
    </ol>`;
}
