/**
 * Converts between timestamps and wall-clock times by the system's time zone files, as systemd does. The rules behind `Date` and `Intl` are
 * not updated with the package tzdata, and can be years older.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parsePosixRule, parseZoneFile, type ZoneRules } from './zone-file.ts';

const zoneFolder = '/usr/share/zoneinfo';
const minuteMs = 60_000;
const dayMs = 86_400_000;

/** A process keeps the rules that it has read first. */
const rulesByZone = new Map<string, ZoneRules>();

/**
 * Creates a function that converts a time to what a clock in the given zone shows, in minutes since 1970.
 *
 * @param timeZone - An IANA zone name, or `local` for this machine's zone.
 */
export function createWallClock(timeZone: string): (ms: number) => number {
  const rules = getZoneRules(timeZone);
  return (ms) => Math.floor((ms + rules(ms / 1000) * 1000) / minuteMs);
}

export function getLocalOffsetMs(ms: number): number {
  return getZoneRules('local')(ms / 1000) * 1000;
}

/** Returns a date whose UTC fields are what this machine's clock shows at that time. */
export function toLocalDate(ms: number): Date {
  return new Date(ms + getLocalOffsetMs(ms));
}

/** Returns the local calendar day, in days since 1970. */
export function getLocalDay(ms: number): number {
  return Math.floor(toLocalDate(ms).getTime() / dayMs);
}

/**
 * Converts a local time to a timestamp. If a daylight saving change skips or repeats that time, the later timestamp is chosen, so that
 * nothing expires too early.
 *
 * @param day - The calendar day, in days since 1970.
 */
export function fromLocalTime(day: number, minuteOfDay: number): number {
  const wallClockMs = day * dayMs + Math.round(minuteOfDay * minuteMs);
  const afterChangeMs = wallClockMs - getLocalOffsetMs(wallClockMs + dayMs);
  return toLocalDate(afterChangeMs).getTime() === wallClockMs ? afterChangeMs : wallClockMs - getLocalOffsetMs(wallClockMs - dayMs);
}

/** As in the C library, `TZ` may hold a rule instead of a name, and a machine without a zone is on UTC. */
function getZoneRules(timeZone: string): ZoneRules {
  const name = timeZone === 'local' ? (process.env['TZ']?.replace(/^:/, '') ?? '/etc/localtime') : timeZone;
  const rules = rulesByZone.get(name) ?? readZoneFile(name) ?? parsePosixRule(name) ?? (() => 0);
  rulesByZone.set(name, rules);
  return rules;
}

function readZoneFile(name: string): ZoneRules | undefined {
  return readIfPresent(() => parseZoneFile(readFileSync(locateZoneFile(name))));
}

function locateZoneFile(name: string): string {
  return name.startsWith('/') ? name : name.split('/').reduce(joinIgnoringCase, zoneFolder);
}

function readIfPresent<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EISDIR', 'EACCES', 'ENAMETOOLONG'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}

/** The configuration accepts a name such as `europe/berlin`. */
function joinIgnoringCase(folder: string, name: string): string {
  return join(folder, readdirSync(folder).find((entry) => entry.toLowerCase() === name.toLowerCase()) ?? name);
}

/** Returns a zone's name as the system spells it, or `undefined` if the system lacks that zone. */
export function findTimeZone(name: string): string | undefined {
  if (!/^[\w+-]+(\/[\w+-]+)*$/.test(name) || readZoneFile(name) === undefined) return undefined;
  return relative(zoneFolder, locateZoneFile(name));
}

/** Suggests a zone for a city's name, or for an old name such as US/Eastern, which Debian 13 lists but does not install. */
export function suggestTimeZone(text: string): string | undefined {
  const word = text.trim().toLowerCase().replaceAll(/\s+/g, '_');
  const list = readIfPresent(() => readFileSync(join(zoneFolder, 'tzdata.zi'), 'utf8')) ?? '';
  // A line is either `Z ZONE …` or `L ZONE OTHER-NAME`.
  const zones = [...list.matchAll(/^(?:Z (\S+)|L (\S+) (\S+))/gm)].map(([, zone, target, link]) => [zone ?? link ?? '', target ?? '']);
  return zones.find(([name = '']) => `/${name.toLowerCase()}`.endsWith(`/${word}`))?.find((name) => findTimeZone(name) !== undefined);
}

/** Formats a timestamp as `Fri 2025-11-21 11:40`, in this machine's time zone. */
export function formatWeekdayDateTime(ms: number): string {
  const date = toLocalDate(ms);
  return `${date.toUTCString().slice(0, 3)} ${date.toJSON()?.slice(0, 16).replace('T', ' ')}`;
}

/** Formats a timestamp as `2026-04-01 03:00 UTC+2`. It names its offset, because the text may be stored and read in another zone. */
export function formatZonedDateTime(ms: number): string {
  const offset = Math.round(getLocalOffsetMs(ms) / minuteMs);
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60];
  const suffix = offset === 0 ? '' : `${offset < 0 ? '-' : '+'}${hours}${minutes === 0 ? '' : `:${String(minutes).padStart(2, '0')}`}`;
  return `${toLocalDate(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC${suffix}`;
}
