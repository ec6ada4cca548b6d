/** Where a run is, or how it ended: what `proxroll status` prints, and `proxroll run` at its end. */
import { isIncomplete } from '../../gates/recovery.ts';
import { formatHealthProblem } from '../../model/run/health.ts';
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { isUpToDate } from '../../model/plan/plan.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { formatGuestDowntimes } from '../run-report/guest-downtime.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { formatTemporaryChanges, buildTemporaryChangesJson } from './temporary-changes.ts';
import { buildMachineStatusRows, listEvacuationMoves, type MachineStatusRow } from './machine-rows.ts';
import { truncateToWidth, wrapWithIndent, formatTitledBlock } from '../terminal/text-layout.ts';
import { formatExpectedEnd, computeRunProgress, formatRunProgress, formatCurrentActivity } from './progress.ts';
import {
  listGuestsDown,
  formatRunHeadline,
  formatPauseDetails,
  formatRunMetadata,
  formatRunOutcome,
  formatPauseTitle,
  getMachineResult,
  formatMachineResult,
  formatUpToDateMachines,
  formatStepName,
} from './results.ts';
import { createColourizer, type TerminalColour } from '../terminal/terminal.ts';
import { getDisplayWidth, padToWidth } from '../terminal/text-width.ts';

/** @param earlier runs to learn from, or `lost` for a run that was interrupted @returns text that ends in a line break */
export function formatRunStatus(
  state: RunState,
  nowMs: number,
  { width, colour }: TextOutputOptions,
  earlier: readonly RunState[] | 'lost' = [],
): string {
  const paint = createColourizer(colour);
  const rows = buildMachineStatusRows(state);
  const left = (state.plan?.left ?? []).filter(({ why }) => !isUpToDate(why));
  const name = Math.max(0, ...rows.map((row) => getDisplayWidth(row.node)), ...left.map(({ subject }) => getDisplayWidth(subject))) + 2;
  const headline = earlier === 'lost' ? formatInterruptedHeadline(state) : formatRunHeadline(state, nowMs);
  const again = state.resumes === 0 ? '' : `, resumed ${state.resumes === 1 ? 'once' : `${state.resumes} times`}`;
  return [
    ...wrapWithIndent('', `run ${state.run} of ${state.cluster}: ${headline}`, width).map((line) => paint(getRunColour(state), line)),
    ...wrapWithIndent('  ', `${formatRunMetadata(state)}${again}`, width),
    ...(earlier === 'lost' || state.phase !== 'running' || rows.length === 0
      ? []
      : formatProgressLines(state, rows, nowMs, earlier, width)),
    ...(rows.length === 0 ? [] : ['']),
    ...rows.flatMap((row, index) => [
      ...wrapWithIndent(`  ${padToWidth(row.node, name)}`, formatMachineRow(row, state, nowMs), width),
      ...(state.phase === 'running'
        ? []
        : listMachineDetails(row, rows[index - 1], state).flatMap((text) => wrapWithIndent(' '.repeat(name + 2), text, width))),
    ]),
    ...formatTitledBlock(
      'not planned',
      left.flatMap(({ subject, why }) => wrapWithIndent(`  ${padToWidth(subject, name)}`, why, width)),
    ),
    ...formatClosingNotes(state, width),
    ...formatTitledBlock(
      'warnings',
      state.warnings.flatMap(({ subject, what, next }) =>
        wrapWithIndent('  ', `${subject}: ${what}${next === '' ? '' : `; next: ${next}`}`, width),
      ),
    ),
    ...formatPauseBlock(state, width),
    ...formatTemporaryChanges(state, width),
    '',
  ].join('\n');
}

/** Of a run that should work, while nothing works on it. */
export function formatInterruptedHeadline({ lastAtMs }: RunState): string {
  return `interrupted after ${formatDateTime(lastAtMs)}`;
}

function formatProgressLines(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  earlier: readonly RunState[],
  width: number,
): readonly string[] {
  const progress = computeRunProgress(state, rows, nowMs, earlier);
  return [formatRunProgress(progress), formatCurrentActivity(state, nowMs), formatExpectedEnd(progress)].flatMap((text) =>
    wrapWithIndent('  ', text, width),
  );
}

/** Machines that needed nothing, and guests that did not run meanwhile, in a sentence each. */
function formatClosingNotes(state: RunState, width: number): readonly string[] {
  const settled = state.plan === undefined ? '' : formatUpToDateMachines(state.plan);
  const texts = [
    ...(settled === '' ? [] : [settled]),
    ...(isRunOver(state) ? formatGuestDowntimes(state) : []),
    ...(state.unhealthy ?? []).map(formatHealthProblem),
  ];
  return texts.length === 0 ? [] : ['', ...texts.flatMap((text) => wrapWithIndent('', text, width))];
}

export function getRunColour(state: RunState): TerminalColour {
  if (state.phase === 'finished') return isIncomplete(state) ? 'red' : 'green';
  return state.phase === 'paused' ? 'red' : 'bold';
}

function formatMachineRow(row: MachineStatusRow, state: RunState, nowMs: number): string {
  const { status, step, stepStartedAtMs } = row;
  if (status !== 'working' || step === undefined) return formatMachineResult(getMachineResult(row, state), row.tookMs);
  const guests = row.guests === 0 ? '' : `; ${row.guestsMoved} of ${pluralize(row.guests, 'guest')} moved`;
  const since = stepStartedAtMs === undefined ? '' : ` for ${formatDuration(getActiveDurationMs(stepStartedAtMs, nowMs, state.pauses))}`;
  return `${formatStepName(step.kind)}${since} (${step.why}); ${row.stepsDone} of ${pluralize(row.steps.length, 'step')} done${guests}`;
}

/** What else is worth a line once the run is over or paused. */
function listMachineDetails(
  { node, guests, guestsMoved }: MachineStatusRow,
  before: MachineStatusRow | undefined,
  state: RunState,
): readonly string[] {
  const reboot = state.steps.get(buildNodeStepId(node, 'reboot'));
  const last = before && state.steps.get(buildNodeStepId(before.node, 'reboot'));
  const slowest = Math.max(0, ...listEvacuationMoves(state, node).flatMap((trip) => (trip.end === 'arrived' ? [trip.tookMs ?? 0] : [])));
  return [
    ...(reboot?.status === 'done' ? [`rebooted because: ${last?.step.why === reboot.step.why ? 'the same reason' : reboot.step.why}`] : []),
    ...(guestsMoved === 0
      ? []
      : [`${guestsMoved} of ${pluralize(guests, 'guest')} moved${slowest === 0 ? '' : `, the slowest in ${formatDuration(slowest)}`}`]),
  ];
}

function formatPauseBlock(state: RunState, width: number): readonly string[] {
  const { phase, paused, cancelling } = state;
  if (phase !== 'paused' || paused === undefined || cancelling !== undefined) return [];
  return formatTitledBlock(formatPauseTitle(paused), formatPauseDetails(paused, listGuestsDown(state), width));
}

/** systemctl cuts nothing, but a terminal is 80 wide and the label takes ten. */
const maxStatusLineWidth = 160;

/** A run in one short line, for `systemctl status` (STATUS= of sd_notify). */
export function formatSystemdStatusLine(state: RunState): string {
  const { phase, paused, steps } = state;
  const [first, ...others] = [...steps.values()].filter(({ status }) => status === 'in-flight').map(({ step }) => step);
  const more =
    phase === 'paused'
      ? `; next: ${paused?.next ?? 'proxroll status'}`
      : phase !== 'running' || first === undefined
        ? ''
        : others.length === 0
          ? `; ${first.node}: ${formatStepName(first.kind)} (${first.why})`
          : `; ${formatStepName(first.kind)} on ${[first, ...others].map(({ node }) => node).join(', ')}`;
  return truncateToWidth(toSingleLine(`${formatRunOutcome(state)}${more}`), maxStatusLineWidth);
}

/** The same as plain data. */
export function buildRunStatusJson(state: RunState, nowMs?: number, earlier: readonly RunState[] = []): object {
  return {
    ...(nowMs === undefined || state.phase !== 'running'
      ? {}
      : { progress: computeRunProgress(state, buildMachineStatusRows(state), nowMs, earlier) }),
    run: state.run,
    cluster: state.cluster,
    node: state.node,
    version: state.version,
    phase: state.phase,
    ...(state.cancelling === undefined || isRunOver(state) ? {} : { cancelling: state.cancelling }),
    beganAtMs: state.beganAtMs,
    lastAtMs: state.lastAtMs,
    resumes: state.resumes,
    ...(state.phase === 'paused' && state.paused !== undefined ? { paused: state.paused } : {}),
    nodes: buildMachineStatusRows(state).map(({ step, steps, ...row }) => ({
      ...row,
      ...(step === undefined ? {} : { step: step.id }),
      steps: steps.map(({ id }) => ({ id, status: state.steps.get(id)?.status ?? 'foreseen' })),
    })),
    loans: buildTemporaryChangesJson(state),
    warnings: state.warnings,
    ...(state.unhealthy === undefined ? {} : { unhealthy: state.unhealthy }),
  };
}
