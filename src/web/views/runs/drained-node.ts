/**
 * Renders a run that is waiting for `proxroll undrain`. It has no buttons: such a run cannot be resumed, and cancelling it would move
 * guests to a node that somebody may be working on.
 */
import type { RunState } from '../../../engine/journal/run-state.ts';
import { pluralize } from '../../../model/text/format.ts';
import { formatTruncatedList } from '../../../model/text/truncated-list.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { isPausedForMaintenance } from '../../../engine/journal/drained-node.ts';
import { formatMovedGuests, formatUndrainCommand, type DrainStatus } from '../../../report/status/drain-status.ts';
import { formatQuorumStatus } from '../../../report/status/results.ts';
import { toSentenceCase } from '../sentence-case.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import { formatAge, renderHeading, renderTiles, type Tile } from '../components.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import type { RichText } from '../../../model/text/rich-text.ts';

export function renderDrainedNode(state: RunState, drain: DrainStatus, nowMs: number): SafeHtml {
  const { cluster, node: ownNode, paused } = state;
  const { node, sinceMs, movedGuests, shutDownGuests } = drain;
  const hasProblem = !isPausedForMaintenance(state);
  const toSentence = (text: RichText = '') => toSentenceCase(text, [node]);
  const tiles: readonly Tile[] = [
    { label: 'Moved to other nodes', value: countGuests(movedGuests), detail: formatMovedGuests(drain) },
    {
      label: 'Shut down',
      value: countGuests(shutDownGuests),
      detail: formatTruncatedList(shutDownGuests.map(({ title }) => title)),
      tone: shutDownGuests.length === 0 ? undefined : 'warn',
    },
    { label: 'Node updates', value: 'Suspended', detail: `until ${node} is back in service`, tone: 'warn' },
  ];
  return markup`${renderHeading({
    tone: hasProblem ? 'bad' : 'warn',
    status: hasProblem ? 'action needed' : 'maintenance',
    context: `${cluster}, drained since ${formatDateTime(sinceMs)} (${formatAge(sinceMs, nowMs)})`,
    title: hasProblem ? `${node} is still drained` : `${node} is drained and safe to work on`,
  })}
    ${hasProblem ? markup`<p><b>${toSentence(paused?.headline)}</b></p>` : emptyHtml}
    <p>As of ${formatDateTime(paused?.atMs ?? sinceMs)}: ${paused?.evidence ?? ''}</p>
    ${paused?.votes === undefined ? emptyHtml : markup`<p class="soft">Quorum: ${formatQuorumStatus(paused.votes, paused.code)}</p>`}
    <p class="advice">${hasProblem ? renderAdvice(toSentence(paused?.advice)) : markup`When your work is done, run on ${ownNode}: <code class="command">${formatUndrainCommand(node)}</code>`}</p>
    ${renderTiles('phrases', tiles)}`;
}

function countGuests({ length }: readonly unknown[]): string {
  return length === 0 ? 'None' : pluralize(length, 'guest');
}
