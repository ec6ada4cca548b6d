/** Draws the nodes of the cluster side by side, each with the guests that are on it. */
import type { RunState } from '../../../engine/journal/run-state.ts';
import { describeStep } from '../../../model/plan/step-descriptions.ts';
import { pluralize } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import type { MachineStatusRow } from '../../../report/status/machine-rows.ts';
import { toSentenceCase } from '../sentence-case.ts';
import { formatTimeOfDay } from '../../../report/terminal/time-format.ts';
import type { ClusterMap, MappedGuest } from './cluster-map-data.ts';
import { renderSmall, type Tone } from '../components.ts';
import { findDrainedNode, isPausedForMaintenance } from '../../../engine/journal/drained-node.ts';

/** Beyond these limits, guests are drawn as dots, and only those that are moving or down keep their names. */
const maxNamedGuestsPerNode = 12;
const maxRoomyNodes = 12;
/** Limits how many affected guests are shown by name on one node, because a reboot can take a hundred guests down at once. */
const maxHighlightedGuests = 6;

interface NodeCard {
  readonly node: string;
  readonly row: MachineStatusRow | undefined;
  readonly tone: Tone;
  readonly status: string;
  readonly guests: readonly MappedGuest[];
  readonly incoming: readonly MappedGuest[];
}

/**
 * Renders one card per node, with the node's status and its guests.
 *
 * @param isLive - False if the run is paused or interrupted. The map may then be outdated, so its heading shows the time of the data.
 */
export function renderClusterMap(map: ClusterMap, state: RunState, rows: readonly MachineStatusRow[], isLive: boolean): SafeHtml {
  if (map.nodes.length === 0) return emptyHtml;
  const cards = map.nodes.map((node): NodeCard => {
    const row = rows.find((other) => other.machine === node && other.stage === undefined);
    const [tone, status] = describeNode(row, map.rebootingNodes.includes(node), state, isLive);
    const [guests, incoming] = [map.guests.filter((guest) => guest.node === node), map.guests.filter(({ target }) => target === node)];
    return { node, row, tone, status, guests, incoming };
  });
  const heading = markup`<h2>Cluster${isLive ? emptyHtml : markup` <span class="soft">as of ${formatTimeOfDay(state.lastAtMs)}</span>`}</h2>`;
  if (cards.length <= maxRoomyNodes && cards.every(({ guests }) => guests.length <= maxNamedGuestsPerNode))
    return markup`${heading}<ul class="nodes">${cards.map((card) => renderCard(card, renderNames(card.guests, card.incoming)))}</ul>`;
  const legend = markup`<p><small>Each square is a guest. Hollow ones are stopped, and round ones are here temporarily.</small></p>`;
  if (cards.length <= maxRoomyNodes) return markup`${heading}<ul class="nodes">${cards.map(renderHighlightCard)}</ul>${legend}`;
  // In a large cluster, the nodes on which something happens are repeated at the top, so that nobody has to search for them.
  const busy = cards.filter(
    ({ row, guests, incoming }) =>
      row?.status === 'working' || row?.status === 'paused' || guests.some(isHighlighted) || incoming.length > 0,
  );
  return markup`${heading}<ul class="nodes busy">${busy.slice(0, maxRoomyNodes).map(renderHighlightCard)}</ul>
    <ul class="nodes dense">${cards.map((card) => renderCard(card, renderDots(card.guests)))}</ul>${legend}`;
}

function isHighlighted({ state }: MappedGuest): boolean {
  return state !== 'running' && state !== 'stopped' && state !== 'away';
}

function describeNode(row: MachineStatusRow | undefined, isRebooting: boolean, state: RunState, isLive: boolean): readonly [Tone, string] {
  const { paused, phase } = state;
  if (isRebooting) return ['bad', isLive ? 'down for its reboot' : 'not back from its reboot'];
  if (row === undefined) return ['neutral', 'not in this run'];
  if (findDrainedNode(state)?.node === row.machine) return [isPausedForMaintenance(state) ? 'warn' : 'bad', 'drained'];
  const { status, step, done } = row;
  if (status === 'waiting') return ['neutral', 'waiting'];
  if (status === 'left') return ['warn', 'skipped'];
  if (status === 'done') return done?.left.length === 0 ? ['good', 'done'] : ['warn', 'done, but work remains'];
  const activity = step === undefined ? 'working' : describeStep(step.id).activity;
  if (isLive) return ['live', step?.kind === 'reboot' ? 'back from its reboot' : activity];
  return [phase === 'paused' && paused?.code === 'asked' ? 'warn' : 'bad', `stopped at: ${activity}`];
}

function renderCard({ node, row, tone, status }: NodeCard, guests: SafeHtml): SafeHtml {
  const steps = Math.max(1, row?.steps.length ?? 0);
  const stepsDone = row?.status === 'done' ? steps : (row?.stepsDone ?? 0);
  return markup`<li class="node ${tone}"><h3>${node}</h3><p>${toSentenceCase(status)}</p><progress max="${steps}" value="${stepsDone}" aria-label="Progress of ${node}"></progress>${guests}</li>`;
}

function renderHighlightCard(card: NodeCard): SafeHtml {
  const names = renderNames(card.guests.filter(isHighlighted).slice(0, maxHighlightedGuests), card.incoming.slice(0, maxHighlightedGuests));
  return renderCard(card, markup`${renderDots(card.guests)}${names}`);
}

function renderDots(guests: readonly MappedGuest[]): SafeHtml {
  const dots = guests.map(
    ({ state, title }) => markup`<i${state === 'running' ? emptyHtml : markup` class="${state}"`} title="${title}"></i>`,
  );
  return markup`<div class="dots" role="img" aria-label="${pluralize(guests.length, 'guest')}">${dots}</div>`;
}

function renderNames(guests: readonly MappedGuest[], incoming: readonly MappedGuest[]): SafeHtml {
  const items = [
    ...guests.map((guest) => renderGuest(guest, guest.state, guest.state === 'stopped' ? 'stopped' : guest.activity)),
    ...incoming.map((guest) => renderGuest(guest, 'incoming', `arriving from ${guest.node}`)),
  ];
  return items.length === 0 ? emptyHtml : markup`<ul class="guests">${items}</ul>`;
}

function renderGuest({ name, title, vmid }: MappedGuest, style: string, activity: string | undefined): SafeHtml {
  return markup`<li class="${style}">${name === undefined ? title : markup`<span>${vmid}</span> ${name}`} ${renderSmall(activity)}</li>`;
}
