/** This file formats the evidence and verdicts of a proof for the terminal. */
import { sumCoveredMs } from './evidence.ts';
import type { Interval, PackageVersions } from './evidence.ts';
import type { RunEvidence, Verdict } from './verdict.ts';

/** Formats a table in which each column is as wide as its widest cell. */
export function formatTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const all = [head, ...rows];
  const widths = head.map((_, column) => Math.max(...all.map((row) => (row[column] ?? '').length)));
  const line = (row: readonly string[]) => `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd();
  return [line(head), `  ${widths.map((width) => '-'.repeat(width)).join('  ')}`, ...rows.map(line)].join('\n');
}

export function formatVersionChanges(before: ReadonlyMap<string, PackageVersions>, after: ReadonlyMap<string, PackageVersions>): string {
  const hosts = [...before.keys()];
  const names = [...new Set([...before.values(), ...after.values()].flatMap((versions) => [...versions.keys()]))].sort();
  const cell = (host: string, name: string) => {
    const [was, is] = [before.get(host)?.get(name) ?? '-', after.get(host)?.get(name) ?? '-'];
    return was === is ? is : `${was} -> ${is}`;
  };
  return formatTable(
    ['package', ...hosts],
    names.map((name) => [name, ...hosts.map((host) => cell(host, name))]),
  );
}

export function formatBootTable({ hosts, boots, kernels }: RunEvidence): string {
  return formatTable(
    ['node', 'boot ids, in their order', 'kernel'],
    hosts.map((host) => [host, (boots.get(host) ?? []).join(' -> '), kernels.get(host) ?? '']),
  );
}

/**
 * Formats when each node was drained, patched and absent.
 *
 * @param startedMs The time at which the service was started.
 */
export function formatNodeTimeline(
  { hosts, changes, away }: RunEvidence,
  guestMoves: readonly (Interval & { vmid: number; from: string; to: string })[],
  startedMs: number,
): string {
  const rows = hosts.map((host) => {
    const own = changes.filter((change) => change.host === host).map(({ atMs }) => atMs);
    const patched = own.length === 0 ? undefined : { fromMs: Math.min(...own), toMs: Math.max(...own) };
    const gone = away.find((each) => each.host === host);
    const drained = guestMoves.filter(({ from }) => from === host);
    return { host, begins: Math.min(patched?.fromMs ?? Infinity, gone?.fromMs ?? Infinity), patched, gone, drained };
  });
  return formatTable(
    ['node', 'guests moved away', 'packages changed', 'away until member again'],
    rows
      .sort((a, b) => a.begins - b.begins)
      .map(({ host, drained, patched, gone }) => [
        host,
        `${drained.length} in ${formatSeconds(sumCoveredMs(drained))}`,
        formatInterval(patched, startedMs),
        formatInterval(gone, startedMs),
      ]),
  );
}

export function formatQuorumLog({ quorum, beganMs }: RunEvidence, startedMs: number): string {
  return formatTable(
    ['time', 'as seen on', 'corosync says'],
    quorum.filter(({ atMs }) => atMs >= beganMs).map(({ atMs, host, text }) => [formatOffset(atMs, startedMs), host, text]),
  );
}

export function formatGuestTable({ guests }: RunEvidence): string {
  return formatTable(
    ['guest', 'home', 'now on', 'runs', 'interruptions'],
    guests.map(({ title, home, node, running, interruptions, mayStop, inHa }) => [
      `${title}${inHa ? ' (HA)' : ''}`,
      home,
      node,
      running ? 'yes' : 'NO',
      `${interruptions}${mayStop ? ' (may be interrupted)' : ''}`,
    ]),
  );
}

export function formatVerdicts(verdicts: readonly Verdict[]): string {
  return verdicts
    .map(({ obligation, held, seen }) => `  ${held ? 'ok    ' : 'FAILED'}  ${obligation}${held ? '' : `: ${seen}`}`)
    .join('\n');
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function formatInterval(interval: Interval | undefined, startedMs: number): string {
  if (interval === undefined) return '-';
  return `${formatOffset(interval.fromMs, startedMs)} to ${formatOffset(interval.toMs, startedMs)} (${formatSeconds(interval.toMs - interval.fromMs)})`;
}

/** Formats a time relative to the start, such as `T+01:05.2`. */
function formatOffset(atMs: number, startedMs: number): string {
  const passed = Math.abs(atMs - startedMs) / 1000;
  const minutes = Math.floor(passed / 60);
  return `T${atMs < startedMs ? '-' : '+'}${String(minutes).padStart(2, '0')}:${(passed - minutes * 60).toFixed(1).padStart(4, '0')}`;
}

export function printHeading(text: string): void {
  console.log(`\n=== ${text} ${'='.repeat(Math.max(3, 110 - text.length))}`);
}

export function printSection(title: string, text: string): void {
  console.log(`\n${title}\n${text}`);
}
