/**
 * Tracks whether a CVE fix is pending, installed or running. A fix counts as running only if there is evidence that the new code is in use.
 */
import type { CveFix, CveFixState } from '../inventory/inventory.ts';
import { stripArchitecture } from '../packages/package-set.ts';
import { compareVersions } from '../packages/version.ts';
import type { QueryResult } from '../query-result.ts';
import { findRunningKernelPackage, type InstalledSourceVersions, type SourceUpdateCves } from './source-updates.ts';

/** The facts about one machine that show which code is on disk and which is in use. */
export interface CodeInUseFacts {
  readonly installed: InstalledSourceVersions;
  readonly runningKernel: QueryResult<string>;
  /** The packages that were installed or upgraded since the machine booted. */
  readonly changedSinceBoot: QueryResult<readonly string[]>;
  /** The packages whose old program, library, script or driver may still be in memory. */
  readonly outdatedInMemory: QueryResult<readonly string[]>;
}

/** The facts that decide about every package except the kernel. */
export type PackagesInUseFacts = Omit<CodeInUseFacts, 'runningKernel'>;

/** A fix that is running stays in the inventory for this long, so that a search for its CVE still finds it. */
const runningFixRetentionMs = 90 * 24 * 3_600_000;

/** Returns a pending fix for each update whose changelog names CVEs. */
export function listPendingCveFixes(updates: readonly SourceUpdateCves[], nowMs: number): readonly CveFix[] {
  return updates.flatMap(({ source, version, isKernel, packages, cves }): readonly CveFix[] => {
    if (!cves.known || cves.value.length === 0) return [];
    const binaries = packages.map(({ name, to }) => ({ name: stripArchitecture(name), version: to }));
    return [{ package: source, version, cves: cves.value, state: 'pending', sinceMs: nowMs, binaries, ...(isKernel ? { isKernel } : {}) }];
  });
}

/** Returns the state of a fix, or `undefined` if none of its packages is installed. */
export function getCveFixState(fix: CveFix, facts: CodeInUseFacts): CveFixState | undefined {
  if (fix.isKernel === true && isKernelFixRunning(fix, facts)) return 'running';
  const present = (fix.binaries ?? []).flatMap(({ name, version }) => {
    const current = facts.installed.get(name);
    return current === undefined ? [] : [{ name, isFixed: compareVersions(current.version, version) >= 0 }];
  });
  if (present.length === 0) return undefined;
  if (!present.every(({ isFixed }) => isFixed)) return 'pending';
  if (fix.isKernel === true) return 'installed';
  // A fix that was already running stays so. Even if a later update of the package awaits a restart, the code in memory has this fix.
  return fix.state === 'running' || present.every(({ name }) => isInstalledVersionInUse(name, facts)) ? 'running' : 'installed';
}

function isKernelFixRunning({ version }: CveFix, { installed, runningKernel, changedSinceBoot }: CodeInUseFacts): boolean {
  const name = runningKernel.known ? findRunningKernelPackage(installed, runningKernel.value) : undefined;
  // Debian sometimes upgrades a kernel package without changing its `uname -r`, so the package must also have been installed before the
  // boot.
  if (name === undefined || !changedSinceBoot.known || changedSinceBoot.value.includes(name)) return false;
  return compareVersions(installed.get(name)?.version ?? '', version) >= 0;
}

/** Code that is loaded at boot does not appear in a process's memory map, so only a restart proves it is in use. */
const invisibleInMemoryPattern = /microcode|firmware|^(zfs|grub|shim)/;

export function isInstalledVersionInUse(name: string, { changedSinceBoot, outdatedInMemory }: PackagesInUseFacts): boolean {
  if (changedSinceBoot.known && !changedSinceBoot.value.includes(name)) return true;
  return !invisibleInMemoryPattern.test(name) && outdatedInMemory.known && !outdatedInMemory.value.includes(name);
}

export interface CveFixObservation {
  /** The fixes that the machine's pending updates contain. */
  readonly offered: readonly CveFix[];
  /** The names, without architecture, of all packages with a pending update, whether or not their changelog could be read. */
  readonly pendingPackages: ReadonlySet<string>;
  /** Which package versions are installed and in use. If this is `undefined`, the previously recorded fixes keep their state. */
  readonly facts: CodeInUseFacts | undefined;
  readonly nowMs: number;
}

/** Combines a machine's earlier fixes with a new observation. */
export function advanceCveFixes(
  previous: readonly CveFix[],
  { offered, pendingPackages, facts, nowMs }: CveFixObservation,
): readonly CveFix[] {
  const pending = offered.map((fix) => {
    const earlier = previous.find((other) => other.package === fix.package && other.state === 'pending');
    return { ...fix, sinceMs: earlier?.sinceMs ?? fix.sinceMs };
  });
  const others = previous.flatMap((fix): readonly CveFix[] => {
    const successors = offered.filter((other) => other.package === fix.package);
    if (successors.some(({ version }) => version === fix.version)) return [];
    const state = facts === undefined ? fix.state : getCveFixState(fix, facts);
    if (state === undefined) return [];
    // A pending fix is dropped once a newer version of the package covers its CVEs, or once apt no longer offers an update.
    const isStillOffered = (fix.binaries ?? []).some(({ name }) => pendingPackages.has(name));
    if (state === 'pending' && facts !== undefined && (successors.length > 0 || !isStillOffered)) return [];
    if (state !== fix.state) return [{ ...fix, state, sinceMs: nowMs }];
    return state === 'running' && nowMs - fix.sinceMs > runningFixRetentionMs ? [] : [fix];
  });
  return [...pending, ...others];
}
