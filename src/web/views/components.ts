/** Renders the small elements that several views share. */
import { manualPagePath } from '../../model/network/address.ts';
import { pluralize } from '../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { toSentenceCase } from './sentence-case.ts';
import type { RichText } from '../../model/text/rich-text.ts';

export type Tone = 'good' | 'warn' | 'bad' | 'live' | 'neutral';

export function renderBadge(tone: Tone, label: string): SafeHtml {
  return markup`<span class="badge ${tone}">${toSentenceCase(label)}</span>`;
}

interface Heading {
  readonly tone: Tone;
  readonly status: string;
  /** The text next to the status, such as the name of the cluster. */
  readonly context: string;
  readonly title: string;
  readonly subtitle?: string;
  /** What the user must read before pressing a button. */
  readonly explanation?: SafeHtml;
  readonly buttons?: SafeHtml;
}

/** Only the status is a live region, so screen readers announce its changes but not the timers that tick every second. */
export function renderHeading({ tone, status, context, title, subtitle, explanation = emptyHtml, buttons = emptyHtml }: Heading): SafeHtml {
  return markup`<div class="heading"><div>
    <p class="eyebrow"><span role="status">${renderBadge(tone, status)}</span> ${context}</p>
    <h1>${title}</h1>${subtitle === undefined ? emptyHtml : markup`<p class="soft">${subtitle}</p>`}${explanation}</div>
    <div>${buttons}</div></div>`;
}

export interface Tile {
  readonly label: string;
  readonly value: string;
  readonly detail?: string;
  readonly tone?: Tone | undefined;
  /** A link to the machine table, filtered to the machines that this tile counts. */
  readonly href?: string;
}

export function renderTiles(kind: 'figures' | 'phrases', tiles: readonly Tile[]): SafeHtml {
  return markup`<dl class="tiles ${kind}">${tiles.map(
    ({ label, value, detail, tone = '', href }) =>
      markup`<div><dt>${href === undefined ? label : markup`<a href="${href}">${label}</a>`}</dt><dd class="${tone}">${value} ${renderSmall(detail)}</dd></div>`,
  )}</dl>`;
}

/** Renders a secondary line, or nothing if there is no text. */
export function renderSmall(text: RichText | undefined): SafeHtml {
  return text === undefined || text === '' ? emptyHtml : markup`<small>${text}</small>`;
}

export function renderNote(tone: Tone, title: string, ...paragraphs: readonly (string | SafeHtml | undefined)[]): SafeHtml {
  const texts = paragraphs.flatMap((text) =>
    text === undefined || text === '' ? [] : markup`<p>${typeof text === 'string' ? toSentenceCase(text) : text}</p>`,
  );
  return markup`<div class="note ${tone}"><b>${toSentenceCase(title)}</b>${texts}</div>`;
}

/** Formats a duration in its largest unit, such as `5 minutes` or `3 days`. */
export function formatRoughDuration(ms: number): string {
  const minutes = Math.max(1, Math.floor(ms / 60_000));
  if (minutes < 60) return pluralize(minutes, 'minute');
  return minutes < 48 * 60 ? pluralize(Math.floor(minutes / 60), 'hour') : pluralize(Math.floor(minutes / (24 * 60)), 'day');
}

export function formatAge(atMs: number, nowMs: number): string {
  if (Math.abs(nowMs - atMs) < 60_000) return 'just now';
  return atMs > nowMs ? `in ${formatRoughDuration(atMs - nowMs)}` : `${formatRoughDuration(nowMs - atMs)} ago`;
}

export function renderBackLink(path: string, label: string): SafeHtml {
  return markup`<p class="back"><a href="${path}">&larr; ${label}</a></p>`;
}

export function renderManualLink(anchor: string): SafeHtml {
  return markup`<a href="${manualPagePath}#${anchor}" target="_blank">What to do</a>`;
}
