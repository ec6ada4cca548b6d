/** Where a run is, or how it ended: what `proxroll status` prints, and `proxroll run` at its end. */
import { isIncomplete } from '../gates/recovery.ts';
import { formatHealthProblem } from '../model/health.ts';
import { counted, durationText } from '../model/amounts.ts';
import { oneLine } from '../model/foreign.ts';
import { isSettled } from '../model/plan.ts';
import { workedMs } from '../model/standstill.ts';
import { stepId } from '../model/step.ts';
import { isOver, type RunState } from '../run/state.ts';
import { dateTime } from './clock-time.ts';
import { downTexts } from './down-times.ts';
import type { TextOptions } from './findings.ts';
import { loanLines, loansJson } from './loans.ts';
import { nodeRows, tripsAway, type NodeRow } from './node-rows.ts';
import { cut, hanging, part } from './paragraph.ts';
import { endText, progressOf, progressText, waitText } from './progress.ts';
import {
  guestsDown,
  headlineText,
  linesOfPause,
  originText,
  outcomeText,
  pausedTitle,
  resultOf,
  resultText,
  settledText,
  stepText,
} from './result.ts';
import { painter, type Hue } from './terminal.ts';
import { displayWidth, padToWidth } from './text-width.ts';

/** @param earlier runs to learn from, or `lost` for a run that was interrupted @returns text that ends in a line break */
export function statusText(
  state: RunState,
  nowMs: number,
  { width, colour }: TextOptions,
  earlier: readonly RunState[] | 'lost' = [],
): string {
  const paint = painter(colour);
  const rows = nodeRows(state);
  const left = (state.plan?.left ?? []).filter(({ why }) => !isSettled(why));
  const name = Math.max(0, ...rows.map((row) => displayWidth(row.node)), ...left.map(({ subject }) => displayWidth(subject))) + 2;
  const headline = earlier === 'lost' ? lostText(state) : headlineText(state, nowMs);
  const again = state.resumes === 0 ? '' : `, resumed ${state.resumes === 1 ? 'once' : `${state.resumes} times`}`;
  return [
    ...hanging('', `run ${state.run} of ${state.cluster}: ${headline}`, width).map((line) => paint(getRunHue(state), line)),
    ...hanging('  ', `${originText(state)}${again}`, width),
    ...(earlier === 'lost' || state.phase !== 'running' || rows.length === 0 ? [] : progressLines(state, rows, nowMs, earlier, width)),
    ...(rows.length === 0 ? [] : ['']),
    ...rows.flatMap((row, index) => [
      ...hanging(`  ${padToWidth(row.node, name)}`, rowText(row, state, nowMs), width),
      ...(state.phase === 'running'
        ? []
        : detailTexts(row, rows[index - 1], state).flatMap((text) => hanging(' '.repeat(name + 2), text, width))),
    ]),
    ...part(
      'not planned',
      left.flatMap(({ subject, why }) => hanging(`  ${padToWidth(subject, name)}`, why, width)),
    ),
    ...settledLines(state, width),
    ...part(
      'warnings',
      state.warnings.flatMap(({ subject, what, next }) =>
        hanging('  ', `${subject}: ${what}${next === '' ? '' : `; next: ${next}`}`, width),
      ),
    ),
    ...pausedLines(state, width),
    ...loanLines(state, width),
    '',
  ].join('\n');
}

/** Of a run that should work, while nothing works on it. */
export function lostText({ lastAtMs }: RunState): string {
  return `interrupted after ${dateTime(lastAtMs)}`;
}

function progressLines(
  state: RunState,
  rows: readonly NodeRow[],
  nowMs: number,
  earlier: readonly RunState[],
  width: number,
): readonly string[] {
  const progress = progressOf(state, rows, nowMs, earlier);
  return [progressText(progress), waitText(state, nowMs), endText(progress)].flatMap((text) => hanging('  ', text, width));
}

/** Machines that needed nothing, and guests that did not run meanwhile, in a sentence each. */
function settledLines(state: RunState, width: number): readonly string[] {
  const settled = state.plan === undefined ? '' : settledText(state.plan);
  const texts = [
    ...(settled === '' ? [] : [settled]),
    ...(isOver(state) ? downTexts(state) : []),
    ...(state.unhealthy ?? []).map(formatHealthProblem),
  ];
  return texts.length === 0 ? [] : ['', ...texts.flatMap((text) => hanging('', text, width))];
}

export function getRunHue(state: RunState): Hue {
  if (state.phase === 'finished') return isIncomplete(state) ? 'red' : 'green';
  return state.phase === 'paused' ? 'red' : 'bold';
}

function rowText(row: NodeRow, state: RunState, nowMs: number): string {
  const { status, step, stepStartedAtMs } = row;
  if (status !== 'working' || step === undefined) return resultText(resultOf(row, state), row.tookMs);
  const guests = row.guests === 0 ? '' : `; ${row.guestsMoved} of ${counted(row.guests, 'guest')} moved`;
  const since = stepStartedAtMs === undefined ? '' : ` for ${durationText(workedMs(stepStartedAtMs, nowMs, state.pauses))}`;
  return `${stepText(step.kind)}${since} (${step.why}); ${row.stepsDone} of ${counted(row.steps.length, 'step')} done${guests}`;
}

/** What else is worth a line once the run is over or paused. */
function detailTexts({ node, guests, guestsMoved }: NodeRow, before: NodeRow | undefined, state: RunState): readonly string[] {
  const reboot = state.steps.get(stepId(node, 'reboot'));
  const last = before && state.steps.get(stepId(before.node, 'reboot'));
  const slowest = Math.max(0, ...tripsAway(state, node).flatMap((trip) => (trip.end === 'arrived' ? [trip.tookMs ?? 0] : [])));
  return [
    ...(reboot?.status === 'done' ? [`rebooted because: ${last?.step.why === reboot.step.why ? 'the same reason' : reboot.step.why}`] : []),
    ...(guestsMoved === 0
      ? []
      : [`${guestsMoved} of ${counted(guests, 'guest')} moved${slowest === 0 ? '' : `, the slowest in ${durationText(slowest)}`}`]),
  ];
}

function pausedLines(state: RunState, width: number): readonly string[] {
  const { phase, paused, cancelling } = state;
  if (phase !== 'paused' || paused === undefined || cancelling !== undefined) return [];
  return part(pausedTitle(paused), linesOfPause(paused, guestsDown(state), width));
}

/** systemctl cuts nothing, but a terminal is 80 wide and the label takes ten. */
const longestLine = 160;

/** A run in one short line, for `systemctl status` (STATUS= of sd_notify). */
export function statusLine(state: RunState): string {
  const { phase, paused, steps } = state;
  const [first, ...others] = [...steps.values()].filter(({ status }) => status === 'in-flight').map(({ step }) => step);
  const more =
    phase === 'paused'
      ? `; next: ${paused?.next ?? 'proxroll status'}`
      : phase !== 'running' || first === undefined
        ? ''
        : others.length === 0
          ? `; ${first.node}: ${stepText(first.kind)} (${first.why})`
          : `; ${stepText(first.kind)} on ${[first, ...others].map(({ node }) => node).join(', ')}`;
  return cut(oneLine(`${outcomeText(state)}${more}`), longestLine);
}

/** The same as plain data. */
export function statusJson(state: RunState, nowMs?: number, earlier: readonly RunState[] = []): object {
  return {
    ...(nowMs === undefined || state.phase !== 'running' ? {} : { progress: progressOf(state, nodeRows(state), nowMs, earlier) }),
    run: state.run,
    cluster: state.cluster,
    node: state.node,
    version: state.version,
    phase: state.phase,
    ...(state.cancelling === undefined || isOver(state) ? {} : { cancelling: state.cancelling }),
    beganAtMs: state.beganAtMs,
    lastAtMs: state.lastAtMs,
    resumes: state.resumes,
    ...(state.phase === 'paused' && state.paused !== undefined ? { paused: state.paused } : {}),
    nodes: nodeRows(state).map(({ step, steps, ...row }) => ({
      ...row,
      ...(step === undefined ? {} : { step: step.id }),
      steps: steps.map(({ id }) => ({ id, status: state.steps.get(id)?.status ?? 'foreseen' })),
    })),
    loans: loansJson(state),
    warnings: state.warnings,
    ...(state.unhealthy === undefined ? {} : { unhealthy: state.unhealthy }),
  };
}
