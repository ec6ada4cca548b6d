/** Draws the nodes of the cluster side by side, each with the guests that are on it. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { describeStep } from '../../model/plan/step-descriptions.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import type { MachineStatusRow } from '../../report/status/machine-rows.ts';
import { capitalizeSentence } from '../../report/terminal/text-layout.ts';
import { formatTimeOfDay } from '../../report/terminal/time-format.ts';
import type { ClusterMap, MappedGuest } from '../cluster-map.ts';
import { renderSmall, type Tone } from './components.ts';

/** Beyond these limits, guests are drawn as dots, and only those that are moving or down keep their names. */
const maxNamedGuestsPerNode = 12;
const maxRoomyNodes = 12;
/** A node that reboots can take a hundred guests down at once, so even the named guests of a node are limited. */
const maxHighlightedGuests = 6;

/** @param isLive - False if the run is paused or interrupted, in which case nothing keeps the map current. */
export function renderClusterMap(map: ClusterMap, state: RunState, rows: readonly MachineStatusRow[], isLive: boolean): SafeHtml {
  if (map.nodes.length === 0) return emptyHtml;
  const isDense = map.nodes.length > maxRoomyNodes;
  const guestsByNode = map.nodes.map((node) => map.guests.filter((guest) => guest.node === node));
  const usesDots = isDense || guestsByNode.some(({ length }) => length > maxNamedGuestsPerNode);
  const cards = map.nodes.map((node, index) => {
    const row = rows.find((other) => other.node === node && other.stage === undefined);
    const [tone, status] = describeNode(row, map.rebootingNodes.includes(node), state, isLive);
    const incoming = map.guests.filter(({ target }) => target === node);
    return markup`<li class="node ${tone}"><h3>${node}</h3><p>${capitalizeSentence(status)}</p>${renderProgress(node, row)}${renderGuests(guestsByNode[index] ?? [], incoming, usesDots)}</li>`;
  });
  return markup`<h2>Cluster${isLive ? emptyHtml : markup` <span class="soft">as of ${formatTimeOfDay(state.lastAtMs)}</span>`}</h2>
    <ul class="${isDense ? 'nodes dense' : 'nodes'}">${cards}</ul>
    ${usesDots ? markup`<p><small>Each square is a guest. Hollow ones are stopped, and round ones are here temporarily.</small></p>` : emptyHtml}`;
}

function describeNode(
  row: MachineStatusRow | undefined,
  isRebooting: boolean,
  { paused, phase }: RunState,
  isLive: boolean,
): readonly [Tone, string] {
  if (isRebooting) return ['bad', isLive ? 'down for its reboot' : 'not back from its reboot'];
  if (row === undefined) return ['neutral', 'not in this run'];
  const { status, step, done } = row;
  if (status === 'waiting') return ['neutral', 'waiting'];
  if (status === 'left') return ['warn', 'skipped'];
  if (status === 'done')
    return done?.left.length === 0 ? ['good', done.rebooted ? 'patched and rebooted' : 'done'] : ['warn', 'done, but work remains'];
  const activity = step === undefined ? 'working' : describeStep(step.id).activity;
  if (isLive) return ['live', step?.kind === 'reboot' ? 'back from its reboot' : activity];
  return [phase === 'paused' && paused?.code === 'asked' ? 'warn' : 'bad', `stopped at: ${activity}`];
}

function renderProgress(node: string, row: MachineStatusRow | undefined): SafeHtml {
  const steps = Math.max(1, row?.steps.length ?? 0);
  return markup`<progress max="${steps}" value="${row?.status === 'done' ? steps : (row?.stepsDone ?? 0)}" aria-label="Progress of ${node}"></progress>`;
}

function renderGuests(guests: readonly MappedGuest[], incoming: readonly MappedGuest[], usesDots: boolean): SafeHtml {
  const named = usesDots
    ? guests.filter(({ state }) => !['running', 'stopped', 'away'].includes(state)).slice(0, maxHighlightedGuests)
    : guests;
  const dots = guests.map(
    ({ state, title }) => markup`<i${state === 'running' ? emptyHtml : markup` class="${state}"`} title="${title}"></i>`,
  );
  const items = [
    ...named.map((guest) => renderGuest(guest, guest.state, guest.state === 'stopped' ? 'stopped' : guest.activity)),
    ...incoming.slice(0, maxHighlightedGuests).map((guest) => renderGuest(guest, 'incoming', `arriving from ${guest.node}`)),
  ];
  return markup`${usesDots ? markup`<div class="dots" role="img" aria-label="Guests: ${guests.length}">${dots}</div>` : emptyHtml}${
    items.length === 0 ? emptyHtml : markup`<ul class="guests">${items}</ul>`
  }`;
}

function renderGuest({ name, title, vmid }: MappedGuest, style: string, activity: string | undefined): SafeHtml {
  return markup`<li class="${style}">${name === undefined ? title : markup`<span>${vmid}</span> ${name}`} ${renderSmall(activity)}</li>`;
}
