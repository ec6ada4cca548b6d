/** Renders one line for each machine of a run, and the steps of the machine that is being worked on. */
import { formatDuration, pluralize } from '../../../model/text/format.ts';
import type { MachineStatusRow } from '../../../report/status/machine-rows.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { formatBriefTurnResult, getShownMachineResult, formatMachineResult, formatStepName } from '../../../report/status/results.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { formatTruncatedList } from '../../../model/text/truncated-list.ts';
import { isPausedForMaintenance } from '../../../engine/journal/drained-node.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import type { RichText } from '../../../model/text/rich-text.ts';

/** Longer sequences of machines with the same status are collapsed. */
const maxUnfolded = 4;
/** A collapsed group lists only this many machines, to keep the page small. The report has all of them. */
const maxFolded = 64;

export function renderMachineList(state: RunState, rows: readonly MachineStatusRow[]): SafeHtml {
  if (rows.length === 0) return emptyHtml;
  return markup`<h2>Progress</h2>
    <ol class="machines">
      ${groupSimilarRows(rows).map((group) => (group.length > maxUnfolded ? renderFoldedGroup(group, state) : markup`${group.map((row) => renderMachine(row, state))}`))}
    </ol>
    <p><a href="/runs/${state.run}">View the run's failures, logs and report</a></p>`;
}

/** Groups adjacent machines that are all waiting, or all done with nothing remaining. */
function groupSimilarRows(rows: readonly MachineStatusRow[]): readonly (readonly MachineStatusRow[])[] {
  const groups: MachineStatusRow[][] = [];
  for (const row of rows) {
    const last = groups.at(-1);
    const isPlain = row.status === 'waiting' || (row.status === 'done' && row.done?.left.length === 0);
    if (isPlain && last?.[0]?.status === row.status) last.push(row);
    else groups.push([row]);
  }
  return groups;
}

function renderFoldedGroup(group: readonly MachineStatusRow[], state: RunState): SafeHtml {
  const [first] = group;
  if (first === undefined) return emptyHtml;
  return markup`<li class="fold ${first.status}"><details class="fold" id="fold-${first.machine}"><summary>${group.length} ${first.status}: ${formatTruncatedList(group.map(({ machine }) => machine))}</summary>
    <ol class="machines">${group.slice(0, maxFolded).map((row) => renderMachine(row, state))}${group.length > maxFolded ? markup`<li>and ${group.length - maxFolded} more</li>` : emptyHtml}</ol></details></li>`;
}

function renderMachine(row: MachineStatusRow, state: RunState): SafeHtml {
  const isLive = row.status === 'working' || row.status === 'paused';
  const text =
    row.status === 'working'
      ? `${row.stepsDone} of ${pluralize(row.steps.length, 'step')} done`
      : isLive
        ? getShownMachineResult(row, state).what
        : formatEndedTurn(row, state);
  if (isPausedForMaintenance(state)) return markup`<li class="working"><b>${row.machine}</b> drained${renderSteps(row, state)}</li>`;
  return markup`<li class="${row.status}"><b>${row.machine}</b> ${renderAdvice(text)}${isLive ? renderSteps(row, state) : emptyHtml}</li>`;
}

export function formatEndedTurn(row: MachineStatusRow, state: RunState): RichText {
  const result = getShownMachineResult(row, state);
  return row.done === undefined || result.remaining.length === 0
    ? formatMachineResult(result, row.tookMs)
    : formatBriefTurnResult(row.done, state);
}

function renderSteps({ steps, step: current }: MachineStatusRow, state: RunState): SafeHtml {
  const lines = steps.map((step) => {
    const stepState = state.steps.get(step.id);
    const took = stepState?.status === 'done' && stepState.tookMs !== undefined ? formatDuration(stepState.tookMs) : '';
    const isCurrent = step.id === current?.id;
    return markup`<li class="${stepState?.status === 'done' ? 'done' : isCurrent ? 'working' : 'waiting'}">${formatStepName(step.kind)} <span class="soft">${took}</span></li>`;
  });
  return markup`<ol class="steps">${lines}</ol>`;
}
