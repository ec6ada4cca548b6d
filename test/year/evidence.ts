/** Summarises the missed targets of a year by their causes. */
import { formatEvent, type CalendarEvent } from './calendar.ts';
import { getDayNumber } from './local-time.ts';
import type { Occurrence } from './observations.ts';
import type { YearFigure } from './targets.ts';

const maxListedDays = 12;

/** Misses that differ only in machines, packages and numbers share an entry, which names the events around the first of them. */
export function formatEvidence(figures: readonly YearFigure[], events: readonly CalendarEvent[]): readonly string[] {
  return figures.flatMap(({ what, misses }) => {
    const groups = new Map<string, readonly [Occurrence, ...Occurrence[]]>();
    for (const miss of misses) {
      // Late fixes with one cause come into use on the same day.
      const key = miss.untilMs === undefined ? omitParticulars(miss.text) : `${getDayNumber(miss.untilMs)}`;
      const group = groups.get(key);
      groups.set(key, group === undefined ? [miss] : [...group, miss]);
    }
    return groups.size === 0 ? [] : [`${what}:`, ...[...groups.values()].map((group) => formatGroup(group, events))];
  });
}

function omitParticulars(text: string): string {
  return text.replaceAll(/\(.*?\)|fix for \S+|\b(?:vm|ct) |\d+/g, '').slice(0, 80);
}

function formatGroup(group: readonly [Occurrence, ...Occurrence[]], events: readonly CalendarEvent[]): string {
  const [{ atMs, untilMs = atMs, text }] = group;
  const days = [...new Set(group.map((miss) => getDayNumber(miss.atMs)))];
  const first = getDayNumber(atMs);
  const last = Number.isFinite(untilMs) ? getDayNumber(untilMs) : first + 8;
  const around = events.filter(({ day, until }) => day <= last && until >= first - 2).reverse();
  const listed = `${days.slice(0, maxListedDays).join(', ')}${days.length > maxListedDays ? ', …' : ''}`;
  return `  ${group.length} on day ${listed}: ${text.slice(0, 240)}\n      events: ${around.map(formatEvent).join(', ') || 'none'}`;
}
