/**
 * Follows each security fix of a machine from its first sighting to its use. A fix is one version of a package, and any later version has
 * it too. Only what the machine has installed and loaded closes a fix, so neither a newer offer nor old package lists reset its date.
 */
import { isInstalledVersionInUse, type PackagesInUseFacts } from '../cves/fix-state.ts';
import type { SecurityFix } from '../cves/security-fixes.ts';
import { omitUndefined } from '../omit-undefined.ts';
import { isProxmoxKernelPackage } from '../packages/package-set.ts';
import { compareVersions } from '../packages/version.ts';
import type { FixHistory, FixVersion, InventoryRow, OpenFix, UpdateReading, UsedFix } from './inventory.ts';
import { canCarryFix, getFixName, listOfferedFixes } from './offered-fixes.ts';
import { maxInventoryAgeMs } from './status.ts';

/** A yearly audit can be some weeks late. */
const usedFixRetentionMs = 400 * 24 * 3_600_000;
const maxFixesPerList = 2000;

export interface FixObservation {
  readonly reading: UpdateReading;
  /** The fixes that runs have seen or that the machine has logged, which no refresh may have seen pending. */
  readonly tracked: readonly SecurityFix[];
  /** True if the package lists have just been fetched, so that a fix which they lack has been withdrawn. */
  readonly hasFreshLists: boolean;
  readonly isContainer: boolean;
  /** It is set only for a node. */
  readonly runningKernel?: string | undefined;
}

/** Returns true if `advanceFixHistory` needs to know what the machine has installed and loaded. */
export function needsPackageFacts(previous: InventoryRow | undefined, observation: FixObservation): boolean {
  const isLacking = createLackTest(observation.reading);
  return collectFixes(previous, observation).open.some((fix) => !isLacking(fix));
}

/** @param facts - Without them, no fix is closed. */
export function advanceFixHistory(
  previous: InventoryRow | undefined,
  observation: FixObservation,
  facts: PackagesInUseFacts | undefined,
): FixHistory {
  const history = collectFixes(previous, observation);
  const judge = createFixJudge(observation, facts);
  const open: OpenFix[] = [];
  const isLacking = createLackTest(observation.reading);
  // A run keeps track of a fix that was withdrawn, so its word alone does not make one pending.
  const known = new Set(collectFixes(previous, { ...observation, tracked: [] }).open.map(getFixKey));
  const used = [...history.used];
  for (const candidate of history.open) {
    const { isInstalled: _, ...fix } = candidate;
    const state = judge(candidate);
    if (state === 'pending' && (known.has(getFixKey(fix)) || isLacking(fix))) open.push(fix);
    else if (state === 'installed') open.push({ ...fix, isInstalled: true });
    else if (state === 'in-use')
      used.push({ name: fix.name, version: fix.version, firstSeenAtMs: fix.firstSeenAtMs, inUseAtMs: observation.reading.readAtMs });
  }
  return limitFixHistory({ ...history, open, used, gaps: [...(history.gaps ?? []), ...findGap(previous, observation)] }, maxFixesPerList);
}

function findGap(previous: InventoryRow | undefined, { reading: { readAtMs: untilMs } }: FixObservation): NonNullable<FixHistory['gaps']> {
  const sinceMs = previous?.reading?.readAtMs ?? untilMs;
  return untilMs - sinceMs > maxInventoryAgeMs ? [{ sinceMs, untilMs }] : [];
}

/** Keeps the oldest open fixes and the latest used ones. Their age counts from the latest, so that a wrong clock alone deletes nothing. */
export function limitFixHistory({ sinceMs, open, used, undated = [], gaps = [] }: FixHistory, length: number): FixHistory {
  const cutoffMs = (used.at(-1)?.inUseAtMs ?? 0) - usedFixRetentionMs;
  const isKept = ({ inUseAtMs }: UsedFix, index: number): boolean => inUseAtMs >= cutoffMs && index >= used.length - length;
  const dropped = used.filter((fix, index) => !isKept(fix, index));
  const older = [...indexNewestVersions([...undated, ...dropped])].map(([name, version]) => ({ name, version })).slice(-length);
  return {
    sinceMs: dropped.reduce((latestMs, { inUseAtMs }) => Math.max(latestMs, inUseAtMs + 1), sinceMs),
    open: [...open].sort((a, b) => a.firstSeenAtMs - b.firstSeenAtMs).slice(0, length),
    used: used.filter(isKept),
    ...(older.length === 0 ? {} : { undated: older }),
    ...(gaps.length === 0 ? {} : { gaps: gaps.slice(-usedFixRetentionMs / maxInventoryAgeMs) }),
  };
}

/** Returns the history with every fix in `open` that has to be judged. A used fix opens again after a rollback or a restore. */
function collectFixes(previous: InventoryRow | undefined, observation: FixObservation): FixHistory {
  const { reading, tracked, runningKernel } = observation;
  const nowMs = reading.readAtMs;
  const lastReadAtMs = previous?.reading?.readAtMs ?? nowMs;
  const history = previous?.fixHistory ?? beginFixHistory(previous, observation);
  const isLacking = createLackTest(reading);
  const isUndone = (fix: FixVersion): boolean => isLacking(fix) || runsKernelFix(fix, runningKernel) === false;
  const inUse = indexNewestVersions([...history.used, ...(history.undated ?? [])]);
  const found = [...listOfferedFixes(reading), ...tracked.filter((fix) => canCarryFix(fix.name) && !includesFix(inUse, fix))];
  const open = new Map<string, OpenFix>();
  for (const fix of [
    ...history.used.filter(isUndone).map(({ inUseAtMs: _, ...seen }) => seen),
    ...history.open,
    ...found.map(({ name, version }) => ({ name: getFixName(name), version, firstSeenAtMs: Math.max(nowMs, lastReadAtMs) })),
  ]) {
    const key = getFixKey(fix);
    if (!open.has(key)) open.set(key, followClock(fix, lastReadAtMs, nowMs));
  }
  return { ...history, open: [...open.values()], used: history.used.filter((fix) => !isUndone(fix)) };
}

/** Takes over the dates that the previous row has elsewhere. */
function beginFixHistory(previous: InventoryRow | undefined, { reading, tracked }: FixObservation): FixHistory {
  const named = (previous?.cveFixes ?? []).flatMap(({ state, binaries = [], sinceMs }) =>
    state === 'running' ? [] : binaries.map(({ name, version }) => ({ name: getFixName(name), version, firstSeenAtMs: sinceMs })),
  );
  return {
    sinceMs: reading.readAtMs,
    open: [
      ...(previous?.reading === undefined ? [] : listOfferedFixes(previous.reading)),
      ...named.filter(({ name }) => canCarryFix(name)),
    ],
    used: [],
    undated: tracked.filter(({ wasInUse }) => wasInUse === true),
  };
}

/**
 * A date in the future becomes the present, so that the fix ages. Either clock may be the wrong one, so the original date returns if the
 * clock leaps past it.
 */
function followClock({ originalDateMs, ...fix }: OpenFix, lastReadAtMs: number, nowMs: number): OpenFix {
  if (fix.firstSeenAtMs > nowMs) return { ...fix, firstSeenAtMs: nowMs, originalDateMs: originalDateMs ?? fix.firstSeenAtMs };
  if (originalDateMs === undefined || originalDateMs > nowMs) return { ...fix, ...omitUndefined({ originalDateMs }) };
  return nowMs - lastReadAtMs > maxInventoryAgeMs ? { ...fix, firstSeenAtMs: originalDateMs } : fix;
}

/** Returns a test for whether the pending updates alone show that a fix is not installed. */
function createLackTest(reading: UpdateReading): (fix: FixVersion) => boolean {
  const offered = new Set(listOfferedFixes(reading).map(getFixKey));
  const installed = indexNewestVersions(
    [...reading.updates, ...(reading.keptBackFixes ?? [])].flatMap(({ name, from }) => (from === undefined ? [] : { name, version: from })),
  );
  return (fix) => offered.has(getFixKey(fix)) || (installed.has(fix.name) && !includesFix(installed, fix));
}

/** A fix is `gone` if its package was removed, or if the repositories have withdrawn it. */
type FixState = 'pending' | 'installed' | 'in-use' | 'gone';

const kernelPattern = /^(linux-image-|(proxmox|pve)-kernel-\d|kernel(-core|-rt|-modules.*)?$)/;

function createFixJudge(
  { reading, tracked, hasFreshLists, isContainer, runningKernel }: FixObservation,
  facts: PackagesInUseFacts | undefined,
): (fix: OpenFix) => FixState {
  const isLacking = createLackTest(reading);
  const withUpdate = new Set([...reading.updates.map(({ name }) => name), ...reading.keptBack].map(getFixName));
  const installed = indexNewestVersions([...(facts?.installed ?? [])].map(([name, { version }]) => ({ name, version })));
  const seenInUse = indexNewestVersions(tracked.filter(({ wasInUse }) => wasInUse === true));
  const isInUse = (fix: FixVersion, known: PackagesInUseFacts): boolean => {
    if (!kernelPattern.test(fix.name)) return includesFix(seenInUse, fix) || isInstalledVersionInUse(fix.name, known);
    const { changedSinceBoot: changed } = known;
    return isContainer || (runsKernelFix(fix, runningKernel) ?? (changed.known && !changed.value.map(getFixName).includes(fix.name)));
  };
  return (fix) => {
    if (isLacking(fix)) return 'pending';
    if (facts === undefined) return fix.isInstalled === true ? 'installed' : 'pending';
    if (!installed.has(fix.name)) return 'gone';
    if (!includesFix(installed, fix)) return hasFreshLists && !withUpdate.has(fix.name) ? 'gone' : 'pending';
    return isInUse(fix, facts) ? 'in-use' : 'installed';
  };
}

/** Returns `undefined` for anything but a node's kernel. The backport `6.14.11-4-bpo12-pve` has the version `6.14.11-4~bpo12+1`. */
function runsKernelFix({ name, version }: FixVersion, runningKernel: string | undefined): boolean | undefined {
  if (runningKernel?.endsWith('-pve') !== true || !isProxmoxKernelPackage(name)) return undefined;
  return compareVersions(runningKernel.replace(/(-bpo\d+)?-pve$/, ''), version.replace(/[~+].*/, '')) >= 0;
}

function indexNewestVersions(packages: readonly FixVersion[]): ReadonlyMap<string, string> {
  const newest = new Map<string, string>();
  for (const one of packages) if (!includesFix(newest, one)) newest.set(getFixName(one.name), one.version);
  return newest;
}

function includesFix(versions: ReadonlyMap<string, string>, { name, version }: FixVersion): boolean {
  const other = versions.get(getFixName(name));
  return other !== undefined && compareVersions(other, version) >= 0;
}

function getFixKey({ name, version }: FixVersion): string {
  return `${name} ${version}`;
}
