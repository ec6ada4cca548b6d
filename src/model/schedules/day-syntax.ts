/** Parses and matches the days in a schedule or a maintenance window, such as `mon-fri`, `weekends` or `first sunday`. */

export const weekdays = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
export type Weekday = (typeof weekdays)[number];

const weeksOfMonth = ['first', 'second', 'third', 'fourth', 'last'] as const;
export type WeekOfMonth = (typeof weeksOfMonth)[number];

export interface DaySelection {
  readonly days: readonly Weekday[];
  /** If this is set, only these occurrences of the weekday within a month are selected. */
  readonly weeks?: readonly WeekOfMonth[];
}

const weekByNumeral = new Map<string, WeekOfMonth>([
  ['1st', 'first'],
  ['2nd', 'second'],
  ['3rd', 'third'],
  ['4th', 'fourth'],
]);

const dayMs = 86_400_000;

/** Converts the text to lower case, and replaces "to" with `-` and "and" with `,`. */
export function normalizeSeparators(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/ ?(?:[-\u2010-\u2015\u2212]|\b(?:to|until|till)\b) ?/g, '-')
    .replaceAll(/ ?(?:[,;&+/]|\band\b) ?/g, ',')
    .trim();
}

/**
 * Parses days such as `sat,sun`, `every weekday` or `first,third sunday of the month`.
 *
 * @param text - The output of `normalizeSeparators`.
 * @returns `undefined` if the text is invalid or ambiguous.
 */
export function parseDaySelection(text: string): DaySelection | undefined {
  const withoutMonth = text.replace(/ (?:of|in) (?:the|every|each) month$/, '');
  const namesMonth = withoutMonth !== text;
  // "Every second Sunday" usually means every other week, which a calendar rule cannot express.
  if (!namesMonth && /^(?:every|each) (?:second|third|fourth|2nd|3rd|4th)\b/.test(text)) return undefined;
  const words = withoutMonth.replace(/^(?:on )?(?:every |each |the )?/, '').split(/[ ,]/);
  const weeks = words.slice(0, -1).map((word) => weekByNumeral.get(word) ?? weeksOfMonth.find((week) => week === word));
  if (weeks.length > 0 && !weeks.includes(undefined)) {
    const day = weekdays[parseWeekday(words.at(-1) ?? '') ?? -1];
    return day === undefined ? undefined : { days: [day], weeks: weeksOfMonth.filter((week) => weeks.includes(week)) };
  }
  const groups = words.map(parseDayGroup);
  return namesMonth || groups.includes(undefined) ? undefined : { days: groups.flatMap((group) => group ?? []) };
}

/** Parses a single day, a range such as `fri-mon`, or a word for several days. */
function parseDayGroup(word: string): readonly Weekday[] | undefined {
  if (/^(?:daily|day|everyday)$/.test(word)) return weekdays;
  if (/^(?:week|work)days?$/.test(word)) return weekdays.slice(0, 5);
  if (/^weekends?$/.test(word)) return weekdays.slice(5);
  const [first = '', last = first, more] = word.split(/-|\.\./);
  const [from, to] = [parseWeekday(first), parseWeekday(last)];
  if (from === undefined || to === undefined || more !== undefined) return undefined;
  return [...weekdays, ...weekdays].slice(from, (to < from ? to + 7 : to) + 1);
}

const fullWeekdayNames = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'] as const;

/**
 * Parses a day such as `sat`, `Sat.`, `Saturdays` or `sa`.
 *
 * @returns The index of the day, where Monday is 0.
 */
export function parseWeekday(word: string): number | undefined {
  const [, name] = /^([a-z]{2,}?)s?\.?$/.exec(word.toLowerCase()) ?? [];
  const day = name === undefined ? -1 : fullWeekdayNames.findIndex((whole) => whole.startsWith(name));
  return day < 0 ? undefined : day;
}

/**
 * Returns true if the selection contains a calendar date.
 *
 * @param dayNumber - The date as the number of days since 1 January 1970, which was a Thursday.
 */
export function includesDay({ days, weeks }: DaySelection, dayNumber: number): boolean {
  const weekday = weekdays.at((dayNumber + 3) % 7);
  if (!days.some((day) => day === weekday)) return false;
  if (weeks === undefined) return true;
  const date = new Date(dayNumber * dayMs);
  const isLast = new Date((dayNumber + 7) * dayMs).getUTCMonth() !== date.getUTCMonth();
  return weeks.some((week) => (week === 'last' ? isLast : weeksOfMonth.indexOf(week) === Math.floor((date.getUTCDate() - 1) / 7)));
}

/** Formats the days for display, such as `Mon-Fri`, `every day` or `first and third Sun of the month`. */
export function formatDaySelection({ days, weeks }: DaySelection): string {
  if (new Set(days).size === weekdays.length) return 'every day';
  const names = formatWeekdayRanges(days, '-').join(', ');
  return weeks === undefined ? names : `${weeks.join(' and ')} ${names} of the month`;
}

/** Lists the days from Monday on, with three or more consecutive days joined into a range. */
export function formatWeekdayRanges(days: readonly Weekday[], rangeSeparator: string): readonly string[] {
  const ranges: string[][] = [[]];
  for (const day of weekdays)
    if (days.includes(day)) ranges.at(-1)?.push(`${day.charAt(0).toUpperCase()}${day.slice(1)}`);
    else ranges.push([]);
  return ranges.flatMap((range) => (range.length > 2 ? [[range[0], range.at(-1)].join(rangeSeparator)] : range));
}
