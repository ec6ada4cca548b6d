/** Notices a fix that is removed after each refresh and installed again before the next, so that only the runs find it missing. */
import type { PackageChange } from '../packages/package-set.ts';
import { compareVersions } from '../packages/version.ts';
import type { InventoryRow, Reinstalls } from './inventory.ts';
import { getFixName } from './offered-fixes.ts';

/** A series survives one night without a run. With rarer runs, a refresh finds the fix missing. */
const maxGapMs = 50 * 3_600_000;
/** It takes a fourth night, because restoring a backup once or twice is no problem. */
const minLastingMs = 60 * 3_600_000;
const maxPackages = 20;

/** @param run - The latest run, with what it has planned for this machine. */
export function followReinstalls(
  { fixHistory, reinstalls }: Pick<InventoryRow, 'fixHistory' | 'reinstalls'>,
  run: { readonly beganAtMs: number; readonly changes: readonly Pick<PackageChange, 'name' | 'from'>[] },
  nowMs: number,
): Reinstalls | undefined {
  const isCurrent = (atMs: number): boolean => Math.abs(nowMs - atMs) <= maxGapMs;
  const series = reinstalls !== undefined && isCurrent(reinstalls.lastRunAtMs) ? reinstalls : undefined;
  const installed = new Map(run.changes.map(({ name, from }) => [getFixName(name), from]));
  const undone = (fixHistory?.used ?? []).filter(
    ({ name, version, inUseAtMs }) => inUseAtMs < run.beganAtMs && compareVersions(installed.get(name) ?? version, version) < 0,
  );
  if (undone.length === 0 || !isCurrent(run.beganAtMs)) return series;
  return {
    packages: [...new Set(undone.map(({ name }) => name))].slice(0, maxPackages),
    firstSeenAtMs: Math.min(...undone.map(({ firstSeenAtMs }) => firstSeenAtMs)),
    firstRunAtMs: series?.firstRunAtMs ?? run.beganAtMs,
    lastRunAtMs: run.beganAtMs,
  };
}

export function isLastingSeries({ firstRunAtMs, lastRunAtMs }: Reinstalls): boolean {
  return lastRunAtMs - firstRunAtMs >= minLastingMs;
}
