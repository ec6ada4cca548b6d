/** Reads which of a machine's updates are installed but not in use. */
import type { HostShell } from '../../../clients/core/command.ts';
import { readCodeInUse } from '../../../engine/cves/code-in-use.ts';
import { readUnusedSecurityFixes, type UnusedFixQuery } from '../../../engine/cves/unused-fixes.ts';
import type { PackagesInUseFacts } from '../../../model/cves/fix-state.ts';
import { stripArchitecture } from '../../../model/packages/package-set.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { OldCode } from '../../../model/restart-facts/restart-need.ts';
import type { StateStore } from '../../../ports/store.ts';
import type { PackageManagerDriver } from '../package-managers/driver.ts';

export interface OldCodeQuery extends Omit<UnusedFixQuery, 'readFacts'> {
  /** The updates that proxroll has installed, and has not seen in use yet. */
  readonly updates: readonly { readonly name: string }[];
}

/** @throws ShellError */
export async function readOldCode(
  hostShell: HostShell,
  store: StateStore,
  { readPackagesInUse = readCodeInUse }: PackageManagerDriver,
  { updates, ...fixQuery }: OldCodeQuery,
): Promise<OldCode> {
  let facts: Promise<PackagesInUseFacts | undefined> | undefined;
  const readFacts = (): Promise<PackagesInUseFacts | undefined> => (facts ??= readPackagesInUse(hostShell));
  const names = [...new Set(updates.map(({ name }) => stripArchitecture(name)))].sort();
  return {
    fixes: await readUnusedSecurityFixes(hostShell, store, { ...fixQuery, readFacts }),
    updates: names.length === 0 ? knownValue([]) : selectOutdated(names, await readFacts()),
  };
}

/** If the memory cannot be read, only a restart shows that an update is in use. */
function selectOutdated(names: readonly string[], facts: PackagesInUseFacts | undefined): QueryResult<readonly string[]> {
  if (facts === undefined) return unknownValue('its installed packages cannot be read');
  const outdated = facts.outdatedInMemory.known ? facts.outdatedInMemory : facts.changedSinceBoot;
  return mapQueryResult(outdated, (all) => names.filter((name) => all.includes(name)));
}
