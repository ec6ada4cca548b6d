/** A hold file excludes a machine from runs. It has a reason and an optional expiry time. */
import { toSingleLine } from '../text/untrusted-text.ts';
import { parseDateTime } from '../time/point-in-time.ts';
import { getLocalOffsetMs } from '../time/time-zone.ts';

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
  /** Without an expiry time, the hold lasts until it is removed. */
  readonly untilMs?: number;
}

/** Returns the content that `proxroll hold` writes to the hold file. */
export function formatHoldFile({ reason, by, untilMs }: HoldRequest): string {
  const words = [reason, ...(by === undefined ? [] : [`by ${by}`])].filter((word) => word !== '').join(', ');
  return `${untilMs === undefined ? '' : `until: ${formatTimeWithOffset(untilMs)}\n`}reason: ${words.replaceAll('\n', ' ')}\n`;
}

/** Returns true if `proxroll hold` wrote this content, in which case it is safe to overwrite. */
export function isProxrollHoldFile(text: string): boolean {
  return /^(until: \S+\n)?reason:[^\n]*$/.test(text.trim());
}

/** Joins the lines of a hold file into one line, and leaves out a reason that is empty. */
export function formatHoldSummary(text: string): string {
  const lines = text.split('\n').map((line) => line.trim());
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
 * Returns true unless the hold file has a valid `until: TIME` line that lies in the past. Any other content counts as a hold, because
 * administrators may write hold files by hand.
 */
export function isHoldActive(text: string, nowMs: number): boolean {
  const end = parseHoldExpiry(text);
  return typeof end !== 'number' || end > nowMs;
}

export function parseHoldExpiry(text: string): number | 'none' | 'strange' {
  const [, until] = /^until:(.*)$/im.exec(text) ?? [];
  if (until === undefined) return 'none';
  const end = parseDateTime(until);
  return end === undefined || 'wrong' in end ? 'strange' : end.ms;
}

/** Returns the first hold file that has not expired. */
export function findActiveHold<File extends { readonly text: string }>(files: readonly File[], nowMs: number): File | 'none' {
  return files.find(({ text }) => isHoldActive(text, nowMs)) ?? 'none';
}

/** A hold on the whole cluster, which comes from the file at `clusterHoldPath`. */
export interface ClusterHold {
  readonly node?: undefined;
  readonly known: true;
  readonly path: string;
  readonly text: string;
}

export function isHeldAt(hold: ClusterHold | undefined, atMs: number): boolean {
  return hold !== undefined && isHoldActive(hold.text, atMs);
}

/** Returns the first time of a series that the hold allows, or infinity. */
export function findFirstUnheldMs(hold: ClusterHold | undefined, firstMs: number, findNextMs: (afterMs: number) => number): number {
  if (hold === undefined || !isHoldActive(hold.text, firstMs)) return firstMs;
  const endMs = parseHoldExpiry(hold.text);
  return typeof endMs === 'number' ? findNextMs(endMs - 1) : Infinity;
}

export type HoldStatus =
  | ClusterHold
  | { readonly node: string; readonly known: true; readonly path: string; readonly text: string }
  /** The node is missing if the list of nodes could not be read. */
  | { readonly node?: string; readonly known: false; readonly why: string };

export function formatReleaseHoldHint(node: string | undefined, path: string): string {
  if (node === undefined) return 'to allow scheduled runs again: proxroll unhold --cluster';
  return `to release the hold: ${path === nodeHoldPath ? `proxroll unhold ${node}` : `on ${node}: rm ${path}`}`;
}

/** Describes a hold in one line that quotes the file's content and says how to release it. */
export function formatHoldStatus(hold: HoldStatus): string {
  return hold.known ? `${describeHold(hold)}; ${formatReleaseHoldHint(hold.node, hold.path)}` : describeHold(hold);
}

export function describeHold(hold: HoldStatus): string {
  if (!hold.known) return `cannot check whether ${hold.node ?? 'any node'} is on hold: ${toSingleLine(hold.why)}`;
  const summary = toSingleLine(formatHoldSummary(hold.text));
  const subject = hold.node ?? 'scheduled runs are suspended: the cluster';
  return `${subject} is on hold (${hold.path}${summary === '' ? '' : `: ${summary}`})`;
}
