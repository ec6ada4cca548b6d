/** Hold files: they exclude a machine from runs, with a reason and perhaps an end. */
import { toSingleLine } from '../text/untrusted-text.ts';
import { parseDateTime } from '../time/point-in-time.ts';

/** The file of `proxroll hold` and `proxroll unhold`. */
export const nodeHoldPath = '/etc/proxroll/hold';

/** On the node that carries proxroll: while it is there, the timer starts nothing. */
export const clusterHoldPath = '/etc/proxroll/maintenance';

/** The files that proxroll writes itself. */
export type HoldPath = typeof nodeHoldPath | typeof clusterHoldPath;

export interface HoldRequest {
  readonly reason: string;
  /** Who puts it on hold, if known. */
  readonly by?: string;
  /** Without it the hold lasts until it is removed. */
  readonly untilMs?: number;
}

/** What `proxroll hold` writes. */
export function formatHoldFile({ reason, by, untilMs }: HoldRequest): string {
  const words = [reason, ...(by === undefined ? [] : [`by ${by}`])].filter((word) => word !== '').join(', ');
  return `${untilMs === undefined ? '' : `until: ${formatTimeWithOffset(untilMs)}\n`}reason: ${words.replaceAll('\n', ' ')}\n`;
}

/** Whether `proxroll hold` wrote this text, so that it may be replaced. */
export function isProxrollHoldFile(text: string): boolean {
  return /^(until: \S+\n)?reason:[^\n]*$/.test(text.trim());
}

/** The text in one line. */
export function formatHoldSummary(text: string): string {
  const lines = text.split('\n').map((line) => line.trim());
  const words = lines.filter((line) => line !== '').join(', ');
  return parseHoldExpiry(text) === 'strange' ? `${words} (which is no date, so it has no end)` : words;
}

/** `2026-12-01T06:00+01:00`: the same moment on all nodes. */
function formatTimeWithOffset(ms: number): string {
  const minutes = -new Date(ms).getTimezoneOffset();
  const two = (value: number) => String(Math.floor(value)).padStart(2, '0');
  const offset = `${minutes < 0 ? '-' : '+'}${two(Math.abs(minutes) / 60)}:${two(Math.abs(minutes) % 60)}`;
  return `${new Date(ms + minutes * 60_000).toISOString().slice(0, 16)}${offset}`;
}

/**
 * Any file is a hold, whatever its text, as sites have files of their own; only a line `until: TIME` in the past ends it. A time that cannot be read
 * does not.
 */
export function isHoldActive(text: string, nowMs: number): boolean {
  const end = parseHoldExpiry(text);
  return typeof end !== 'number' || end > nowMs;
}

function parseHoldExpiry(text: string): number | 'none' | 'strange' {
  const [, until] = /^until:(.*)$/im.exec(text) ?? [];
  if (until === undefined) return 'none';
  const end = parseDateTime(until);
  return end === undefined || 'wrong' in end ? 'strange' : end.ms;
}

/** @returns the first file that still holds */
export function findActiveHold<File extends { readonly text: string }>(files: readonly File[], nowMs: number): File | 'none' {
  return files.find(({ text }) => isHoldActive(text, nowMs)) ?? 'none';
}

/** Of the whole cluster, by the file of its own. */
export interface ClusterHold {
  readonly node?: undefined;
  readonly known: true;
  readonly path: string;
  readonly text: string;
}

export type HoldStatus =
  | ClusterHold
  | { readonly node: string; readonly known: true; readonly path: string; readonly text: string }
  | { readonly node: string; readonly known: false; readonly why: string };

export function formatUnholdHint(node: string | undefined, path: string): string {
  if (node === undefined) return 'when the timer may start runs again: proxroll unhold --cluster';
  return `when it may be touched again: ${path === nodeHoldPath ? `proxroll unhold ${node}` : `on ${node}: rm ${path}`}`;
}

/** `pve2 is on hold (/etc/proxroll/hold: until: 2026-12-01T00:00:00.000Z, reason: new disk); …`: what the file says, in its own words. */
export function formatHoldStatus(hold: HoldStatus): string {
  if (!hold.known) return `whether ${hold.node} is on hold is unknown: ${toSingleLine(hold.why)}`;
  const said = toSingleLine(formatHoldSummary(hold.text));
  const who = hold.node ?? 'the timer starts nothing: the cluster';
  return `${who} is on hold (${hold.path}${said === '' ? '' : `: ${said}`}); ${formatUnholdHint(hold.node, hold.path)}`;
}
