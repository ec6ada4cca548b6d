/** Adds to a machine's new row which security fixes it lacks, and which have come into use. */
import type { HostShell } from '../clients/core/command.ts';
import { tryQuery } from '../clients/core/query.ts';
import { readCodeInUse } from '../engine/cves/code-in-use.ts';
import { listTrackedFixes } from '../engine/cves/unused-fixes.ts';
import type { PackagesInUseFacts } from '../model/cves/fix-state.ts';
import type { PackageVersionChange, SourceUpdateCves } from '../model/cves/source-updates.ts';
import { advanceFixHistory, needsPackageFacts, type FixObservation } from '../model/inventory/fix-history.ts';
import type { FixVersion, InventoryRow, UpdateReading } from '../model/inventory/inventory.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../model/query-result.ts';
import type { StateStore } from '../ports/store.ts';
import type { PackageManagerDriver } from '../stages/os-patching/package-managers/driver.ts';
import { noHiddenFixes, type HiddenFixes } from './hidden-fixes.ts';

type ReadRow = InventoryRow & { readonly reading: UpdateReading };

export interface FixSources extends Pick<FixObservation, 'isContainer' | 'runningKernel'> {
  readonly hostShell: HostShell;
  readonly driver: PackageManagerDriver;
  readonly hidden: QueryResult<HiddenFixes>;
  readonly changelogs: readonly SourceUpdateCves[];
  readonly previous: InventoryRow | undefined;
  /** True if this refresh has tried to fetch the package lists. */
  readonly fetchLists: boolean;
}

export async function recordFixes(row: ReadRow, sources: FixSources, store: StateStore): Promise<ReadRow> {
  const { hostShell, driver, hidden, changelogs, previous, fetchLists, isContainer, runningKernel } = sources;
  const { installed, keptBack } = valueOrDefault(hidden, noHiddenFixes);
  const namingCves = changelogs.flatMap(({ cves, packages }) => (valueOrDefault(cves, []).length > 0 ? packages : []));
  const reading: UpdateReading = {
    ...addKeptBackFixes(row.reading, [...namingCves.filter(({ name }) => row.reading.keptBack.includes(name)), ...keptBack]),
    ...(driver.securityMarks === 'none' ? { marksNoFixes: true } : {}),
  };
  const observation: FixObservation = {
    reading,
    tracked: [...(await listTrackedFixes(store, hostShell.host.name)), ...installed, ...listKernelBehindPin(reading)],
    hasFreshLists: fetchLists && hidden.known && reading.listsFetchedAtMs.known,
    isContainer,
    runningKernel,
  };
  const facts = needsPackageFacts(previous, observation) ? await readPackageFacts(hostShell, driver) : undefined;
  const looksHealthy = reading.restartReasons.known && reading.restartReasons.value.length === 0;
  const restartReasons =
    !hidden.known && looksHealthy ? unknownValue(`its security fixes cannot be listed: ${hidden.why}`) : reading.restartReasons;
  return { ...row, reading: { ...reading, restartReasons }, fixHistory: advanceFixHistory(previous, observation, facts) };
}

/** That kernel may have been installed long before the first refresh. */
function listKernelBehindPin({ kernelPin }: UpdateReading): readonly FixVersion[] {
  if (kernelPin === undefined) return [];
  return [{ name: `proxmox-kernel-${kernelPin.newest}`, version: kernelPin.newest.replace(/-pve$/, '').replace('-bpo', '~bpo') }];
}

/** dnf does not mention a package that is locked or excluded, so such a package is added as one on hold. */
function addKeptBackFixes(reading: UpdateReading, fixes: readonly PackageVersionChange[]): UpdateReading {
  if (fixes.length === 0) return reading;
  const byName = new Map(fixes.map((fix) => [fix.name, fix]));
  const locked = [...byName.keys()].filter((name) => !reading.keptBack.includes(name));
  return {
    ...reading,
    keptBackFixes: [...byName.values()],
    keptBack: [...reading.keptBack, ...locked],
    heldPackages: [...reading.heldPackages, ...locked],
  };
}

/** apk records neither which updates are fixes nor when it has installed them, so what is installed counts as in use. */
async function readPackageFacts(hostShell: HostShell, driver: PackageManagerDriver): Promise<PackagesInUseFacts | undefined> {
  if (driver.securityMarks !== 'none') return (driver.readPackagesInUse ?? readCodeInUse)(hostShell);
  const packages = await tryQuery(hostShell, driver.installedQuery);
  if (!packages.known) return undefined;
  const installed = new Map(packages.value.map(({ name, version }) => [name, { version, sourceVersion: version }]));
  return { installed, changedSinceBoot: knownValue([]), outdatedInMemory: knownValue([]) };
}
