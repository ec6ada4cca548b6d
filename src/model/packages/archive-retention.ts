/** Decides which of the package files that apt has downloaded are deleted. */
import type { PackageCleanUpStep } from '../plan/step.ts';
import { stripArchitecture, type PackageSet } from './package-set.ts';
import { compareVersions } from './version.ts';

/** apt stores downloaded packages here. */
export const aptCachePath = '/var/cache/apt/archives';

export interface CachedArchive {
  readonly file: string;
  readonly name: string;
  readonly version: string;
  readonly sizeBytes: number;
}

/** `autoclean` promises to keep whatever a repository still offers. */
export function allowsDeletingDownloads(cleanUp: PackageCleanUpStep['what']): boolean {
  return cleanUp === 'kernels' || cleanUp === 'autoremove';
}

/**
 * Lists the archives that a node no longer needs after an upgrade. `proxroll rollback --package` returns to the version before a package's
 * last upgrade, which its repository may have dropped. That version therefore stays until the package is upgraded again or removed, and so
 * does the installed one, which will take its place.
 */
export function listSurplusNodeArchives(
  archives: readonly CachedArchive[],
  installed: Readonly<Record<string, string>>,
  { changes, removals }: Pick<PackageSet, 'changes' | 'removals'>,
): readonly CachedArchive[] {
  const upgraded = new Map(changes.map((change) => [stripArchitecture(change.name), change]));
  // An earlier version may depend on what this upgrade has removed.
  const wanted = new Set([...Object.keys(installed), ...removals.map(stripArchitecture)]);
  return archives.filter(({ name, version }) => {
    const change = upgraded.get(name);
    return change === undefined ? !wanted.has(name) : version !== change.from && compareVersions(version, change.to) < 0;
  });
}
