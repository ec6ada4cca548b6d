/**
 * A hold file excludes a machine from runs. It has a reason and an optional expiry time.
 *
 * A file that proxroll has written may have several periods, separated by empty lines, and each may begin later. The one that ends last
 * comes first.
 */
import { toSingleLine } from '../text/untrusted-text.ts';
import { parseDateTime } from '../time/point-in-time.ts';
import { getLocalOffsetMs } from '../time/time-zone.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { dividePeriods, includesTime, type DividedPeriods } from './hold-periods.ts';
import type { ScheduleHold } from './schedule-hold.ts';

/** `proxroll hold` writes this file and `proxroll unhold` removes it. */
export const nodeHoldPath = '/etc/proxroll/hold';

/** While this file exists on the node that runs proxroll, the timer starts no runs. */
export const clusterHoldPath = '/etc/proxroll/maintenance';

/** The paths of the hold files that proxroll itself writes. */
export type HoldPath = typeof nodeHoldPath | typeof clusterHoldPath;

export interface HoldRequest {
  readonly reason: string;
  /** The user who sets the hold, if known. */
  readonly by?: string;
  /** Without this time, the hold begins at once. */
  readonly fromMs?: number;
  /** Without an expiry time, the hold lasts until it is removed. */
  readonly untilMs?: number;
}

export interface HoldPeriod {
  readonly text: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Only this much of a hold file is read. */
export const maxHoldFileBytes = 1000;

/** Returns the content that `proxroll hold` writes to the hold file. */
export function formatHoldFile({ reason, by, fromMs, untilMs }: HoldRequest): string {
  const words = [reason, ...(by === undefined ? [] : [`by ${by}`])].filter((word) => word !== '').join(', ');
  const formatLine = (key: string, ms: number | undefined): string => (ms === undefined ? '' : `${key}: ${formatTimeWithOffset(ms)}\n`);
  return `${formatLine('from', fromMs)}${formatLine('until', untilMs)}reason: ${words.replaceAll('\n', ' ')}\n`;
}

/** Returns true if `proxroll hold` wrote this content, in which case it is safe to overwrite. */
export function isProxrollHoldFile(text: string): boolean {
  return splitPeriods(text).every((period) => /^(from: \S+\n)?(until: \S+\n)?reason:[^\n]*$/.test(period));
}

function splitPeriods(text: string): readonly string[] {
  return text.trim().split('\n\n');
}

/** A file that was written by hand is one period, which has always begun. */
export function parseHoldPeriods(text: string): readonly HoldPeriod[] {
  const isOwn = isProxrollHoldFile(text);
  return (isOwn ? splitPeriods(text) : [text]).map((period) => {
    const start = isOwn ? parseDateTime(/^from: (.*)/.exec(period)?.[1] ?? '') : undefined;
    const end = parseHoldExpiry(period);
    return {
      text: period,
      fromMs: start !== undefined && 'ms' in start ? start.ms : -Infinity,
      untilMs: typeof end === 'number' ? end : Infinity,
    };
  });
}

export function formatHoldPeriods(periods: readonly HoldPeriod[]): string {
  return [...periods]
    .sort((a, b) => Number(a.untilMs < b.untilMs) - Number(a.untilMs > b.untilMs))
    .map(({ text }) => `${periods.length === 1 || /^until:/m.test(text) ? text : text.replace(/^reason:/m, 'until: released\nreason:')}\n`)
    .join('\n');
}

export function divideHoldPeriods(
  text: string | undefined,
  change: Pick<HoldRequest, 'fromMs' | 'untilMs'> | 'release',
  nowMs: number,
): DividedPeriods<HoldPeriod> {
  return dividePeriods(text === undefined ? [] : parseHoldPeriods(text), change, nowMs);
}

/** Joins the lines of a hold file into one line, and leaves out a reason that is empty. */
export function formatHoldSummary(text: string): string {
  return parseHoldPeriods(text).map(formatPeriodSummary).reverse().join('; ');
}

function formatPeriodSummary({ text }: HoldPeriod): string {
  // A hold without a reason has only its author in that line.
  const lines = text.split('\n').map((line) => line.trim().replace(/^reason: (by \S+)$/, 'set $1'));
  const words = lines.filter((line) => line !== '' && line !== 'reason:').join(', ');
  return parseHoldExpiry(text) === 'strange' ? `${words} (not a valid date, so the hold does not expire)` : words;
}

/** Formats a time with its UTC offset, as in `2026-12-01T06:00+01:00`, so that nodes in different time zones agree on it. */
function formatTimeWithOffset(ms: number): string {
  const minutes = getLocalOffsetMs(ms) / 60_000;
  const pad2 = (value: number) => String(Math.floor(value)).padStart(2, '0');
  const offset = `${minutes < 0 ? '-' : '+'}${pad2(Math.abs(minutes) / 60)}:${pad2(Math.abs(minutes) % 60)}`;
  return `${new Date(ms + minutes * 60_000).toISOString().slice(0, 16)}${offset}`;
}

/**
 * Returns true unless valid `from:` and `until:` lines exclude this time. Any other content counts as a hold, because
 * administrators may write hold files by hand.
 */
export function isHoldActive(text: string, nowMs: number): boolean {
  return parseHoldPeriods(text).some((period) => includesTime(period, nowMs));
}

function parseHoldExpiry(text: string): number | 'none' | 'strange' {
  const [, until] = /^until:(.*)$/im.exec(text) ?? [];
  if (until === undefined || until === ' released') return 'none';
  const end = parseDateTime(until);
  return end === undefined || 'wrong' in end ? 'strange' : end.ms;
}

/** Returns the first hold file that is in force. */
export function findActiveHold<File extends { readonly text: string }>(files: readonly File[], nowMs: number): File | 'none' {
  return files.find(({ text }) => isHoldActive(text, nowMs)) ?? 'none';
}

export interface ActiveHold {
  readonly path: string;
  /** It is missing if the hold lasts until it is removed. */
  readonly untilMs?: number;
  /** Why and by whom it was set, as far as its file says. */
  readonly reason?: string;
}

export function summarizeActiveHold(
  files: readonly { readonly path: string; readonly text: string }[],
  nowMs: number,
): ActiveHold | undefined {
  const file = findActiveHold(files, nowMs);
  if (file === 'none') return undefined;
  const periods = parseHoldPeriods(file.text).filter((period) => includesTime(period, nowMs));
  const untilMs = Math.max(...periods.map((period) => period.untilMs));
  const reason = toSingleLine((periods[0]?.text ?? '').replaceAll(/^(from:.*|until:.*|reason:)/gm, '').trim());
  return { path: file.path, ...(untilMs === Infinity ? {} : { untilMs }), ...(reason === '' ? {} : { reason }) };
}

export interface PlannedHold extends ActiveHold {
  readonly fromMs: number;
}

/** Returns the next hold that begins later. */
export function summarizePlannedHold(
  files: readonly { readonly path: string; readonly text: string }[],
  nowMs: number,
): PlannedHold | undefined {
  const periods = files.flatMap(({ path, text }) => parseHoldPeriods(text).map((period) => ({ ...period, path })));
  const [next] = periods.filter(({ fromMs }) => fromMs > nowMs).sort((a, b) => a.fromMs - b.fromMs);
  const hold = next && summarizeActiveHold([next], next.fromMs);
  return hold && { ...hold, fromMs: next.fromMs };
}

/** Returns the first hold file that is in force, or else the first with a period that begins later. */
export function findCurrentOrPlannedHold<File extends { readonly text: string }>(
  files: readonly File[],
  nowMs: number,
): (File & { readonly isPlanned?: true }) | undefined {
  const active = findActiveHold(files, nowMs);
  if (active !== 'none') return active;
  const planned = files.find(({ text }) => parseHoldPeriods(text).some(({ fromMs }) => fromMs > nowMs));
  return planned && { ...planned, isPlanned: true };
}

/** A hold on the whole cluster, which comes from the file at `clusterHoldPath`. */
export interface ClusterHold {
  readonly node?: undefined;
  readonly known: true;
  /** True if it is not in force now, but begins later. */
  readonly isPlanned?: true;
  readonly path: string;
  readonly text: string;
}

/** Returns when the hold that covers this time ends, or `undefined` if neither the cluster's nor one of the schedule's does. */
function findHoldEndMs(hold: ClusterHold | undefined, atMs: number, scheduleHolds: readonly ScheduleHold[]): number | undefined {
  const period = [...(hold === undefined ? [] : parseHoldPeriods(hold.text)), ...scheduleHolds].find((one) => includesTime(one, atMs));
  return period && (period.untilMs ?? Infinity);
}

export function isHeldAt(hold: ClusterHold | undefined, atMs: number, scheduleHolds: readonly ScheduleHold[] = []): boolean {
  return findHoldEndMs(hold, atMs, scheduleHolds) !== undefined;
}

/** Returns the first time of a series that the holds allow, or infinity. */
export function findFirstUnheldMs(
  hold: ClusterHold | undefined,
  firstMs: number,
  findNextMs: (afterMs: number) => number,
  scheduleHolds: readonly ScheduleHold[],
): number {
  const endMs = findHoldEndMs(hold, firstMs, scheduleHolds);
  if (endMs === undefined) return firstMs;
  return Number.isFinite(endMs) ? findFirstUnheldMs(hold, Math.max(endMs, findNextMs(endMs - 1)), findNextMs, scheduleHolds) : Infinity;
}

export type HoldStatus =
  | ClusterHold
  | { readonly node: string; readonly known: true; readonly path: string; readonly text: string; readonly isPlanned?: true }
  /** The node is missing if the list of nodes could not be read. */
  | { readonly node?: string; readonly known: false; readonly why: string };

export function isPlannedHold(hold: HoldStatus): boolean {
  return hold.known && hold.isPlanned === true;
}

export function formatReleaseHoldHint(machine: string | undefined, path: string, vmid?: number): RichText {
  if (machine === undefined) return rich`to allow scheduled runs again: ${cmd`proxroll unhold --cluster`}`;
  return rich`to release the hold: ${path === nodeHoldPath ? cmd`proxroll unhold ${vmid ?? machine}` : rich`on ${machine}: ${cmd`rm ${path}`}`}`;
}

/** Describes a hold in one line that quotes the file's content and says how to release it. */
export function formatHoldStatus(hold: HoldStatus): RichText {
  return hold.known ? rich`${describeHold(hold)}; ${formatReleaseHoldHint(hold.node, hold.path)}` : describeHold(hold);
}

export function describeHold(hold: HoldStatus): string {
  if (!hold.known) return `cannot check whether ${hold.node ?? 'any node'} is on hold: ${toSingleLine(hold.why)}`;
  const summary = toSingleLine(formatHoldSummary(hold.text));
  if (isPlannedHold(hold)) return `${hold.node ?? 'the cluster'} will be on hold (${hold.path}: ${summary})`;
  const subject = hold.node ?? 'scheduled runs are suspended: the cluster';
  return `${subject} is on hold (${hold.path}${summary === '' ? '' : `: ${summary}`})`;
}
