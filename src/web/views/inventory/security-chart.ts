/** Draws the open security updates of each day as a bar chart. */
import type { DailySecurityCount } from '../../../model/inventory/inventory.ts';
import { pluralize } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';

const chartDays = 30;
const dayMs = 24 * 3_600_000;
/** The drawing is stretched to fit its card, so these sizes only set proportions. */
const slotWidth = 10;
const height = 100;
/** A day without open updates gets a low bar, so that it differs from a day without data. */
const minBarHeight = 2;

export function renderSecurityChart(history: readonly DailySecurityCount[], nowMs: number): SafeHtml {
  const days = Array.from({ length: chartDays }, (_, index) =>
    new Date(nowMs - (chartDays - 1 - index) * dayMs).toISOString().slice(0, 10),
  );
  const counts = history.filter(({ day }) => days.includes(day));
  const [first, last] = [counts[0], counts.at(-1)];
  if (first === undefined || last === undefined) return emptyHtml;
  const peak = Math.max(...counts.map(({ securityUpdates }) => securityUpdates));
  const top = roundUpAxisLimit(peak);
  const width = chartDays * slotWidth;
  const gridLines = [0, height / 2, height].map((y) => markup`<line x2="${width}" y1="${y}" y2="${y}"/>`);
  const bars = counts.map((count) => renderBar(count, days.indexOf(count.day), top));
  return markup`<div class="card chart"><h2>Open security updates</h2>
    <div class="plot">
      <div class="y-axis" aria-hidden="true"><span>${top}</span><span>${top / 2}</span><span>0</span></div>
      <svg role="img" aria-label="${describeDay(first)}. ${describeDay(last)}. The peak was ${peak}." viewBox="0 0 ${width} ${height}" preserveAspectRatio="none">${gridLines}${bars}</svg>
      <div class="x-axis" aria-hidden="true"><span>${formatDay(days[0] ?? '')}</span><span>${formatDay(days[chartDays / 2] ?? '')}</span><span>Today</span></div>
    </div>
    ${counts.some(({ unknownMachines }) => unknownMachines > 0) ? markup`<small>Pale bars may be too low, because some machines had no current data.</small>` : emptyHtml}</div>`;
}

function renderBar(count: DailySecurityCount, slot: number, top: number): SafeHtml {
  const isIncomplete = count.unknownMachines > 0;
  const tone = count.securityUpdates > 0 ? 'bad' : isIncomplete ? 'neutral' : 'good';
  const barHeight = Math.max(minBarHeight, Math.round((count.securityUpdates / top) * height));
  return markup`<rect class="${isIncomplete ? `${tone} incomplete` : tone}" x="${slot * slotWidth + 1}" y="${height - barHeight}" width="${slotWidth - 2}" height="${barHeight}"><title>${describeDay(count)}</title></rect>`;
}

/** Returns a round number that is at least `peak` and whose half is a whole number. */
function roundUpAxisLimit(peak: number): number {
  const step = 2 * 10 ** Math.max(0, String(Math.floor(peak / 5)).length - 1);
  return Math.max(1, Math.ceil(peak / step)) * step;
}

function describeDay({ day, securityUpdates, unknownMachines }: DailySecurityCount): string {
  return `${formatDay(day)}: ${securityUpdates} open${unknownMachines === 0 ? '' : `, ${pluralize(unknownMachines, 'machine')} unknown`}`;
}

/** Formats `2026-03-10` as `Mar 10`. */
function formatDay(day: string): string {
  const [, dayOfMonth, month] = new Date(day).toUTCString().split(' ');
  return `${month} ${Number(dayOfMonth)}`;
}
