/** Finds the versions of the updates that apt keeps back. apt's simulation prints only their names. */
import { availablePackagesQuery, installedSourceVersionsQuery } from '../clients/apt/source-packages.ts';
import type { HostShell } from '../clients/core/command.ts';
import { tryQuery } from '../clients/core/query.ts';
import type { PackageVersionChange } from '../model/cves/source-updates.ts';
import { stripArchitecture } from '../model/packages/package-set.ts';

/**
 * Reads the versions of the updates that apt keeps back. A package whose versions cannot be read is omitted here, but the inventory still
 * counts it as an update of unknown class.
 */
export async function readKeptBackChanges(hostShell: HostShell, names: readonly string[]): Promise<readonly PackageVersionChange[]> {
  if (names.length === 0) return [];
  const installed = await tryQuery(hostShell, installedSourceVersionsQuery);
  const available = await tryQuery(hostShell, availablePackagesQuery(names));
  if (!installed.known || !available.known) return [];
  return names.flatMap((name) => {
    const from = installed.value.get(stripArchitecture(name))?.version;
    const to = available.value.find((candidate) => candidate.name === stripArchitecture(name))?.version;
    return from === undefined || to === undefined ? [] : [{ name, from, to }];
  });
}
