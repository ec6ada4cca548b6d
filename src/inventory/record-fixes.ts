/** Adds to a machine's new row which security fixes it lacks, and which have come into use. */
import type { HostShell } from '../clients/core/command.ts';
import { tryQuery } from '../clients/core/query.ts';
import { readCodeInUse } from '../engine/cves/code-in-use.ts';
import { listTrackedFixes } from '../engine/cves/unused-fixes.ts';
import { isInstalledVersionInUse, type PackagesInUseFacts } from '../model/cves/fix-state.ts';
import type { SourceUpdateCves } from '../model/cves/source-updates.ts';
import { advanceFixHistory, needsPackageFacts, type FixObservation } from '../model/inventory/fix-history.ts';
import type { FixVersion, InventoryRow, KeptBackFix, PossibleFix, UpdateReading } from '../model/inventory/inventory.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../model/query-result.ts';
import type { StateStore } from '../ports/store.ts';
import type { PackageManagerDriver } from '../stages/os-patching/package-managers/driver.ts';
import { noHiddenFixes, type HiddenFixes } from './hidden-fixes.ts';
import { addPossibleFixes, classifyBlockedUpdates, wasUnobserved } from '../model/inventory/possible-fixes.ts';
import type { RichText } from '../model/text/rich-text.ts';

type ReadRow = InventoryRow & { readonly reading: UpdateReading };

export interface FixSources extends Pick<FixObservation, 'isContainer' | 'runningKernel'> {
  readonly hostShell: HostShell;
  readonly driver: PackageManagerDriver;
  readonly hidden: QueryResult<HiddenFixes>;
  readonly changelogs: readonly SourceUpdateCves[];
  readonly previous: InventoryRow | undefined;
  /** True if this refresh has tried to fetch the package lists. */
  readonly fetchLists: boolean;
  readonly restartAdvice: RichText;
}

export async function recordFixes(row: ReadRow, sources: FixSources, store: StateStore): Promise<ReadRow> {
  const { hostShell, driver, hidden, changelogs, previous, fetchLists, isContainer, runningKernel, restartAdvice } = sources;
  const { installed, keptBack, pinned = [], held: onHold = [], untraced = [], oldCode } = valueOrDefault(hidden, noHiddenFixes);
  const earlier = previous?.reading?.possibleFixes ?? [];
  const notOffered = hidden.known
    ? onHold
    : changelogs.flatMap(({ packages }) => packages.filter(({ name }) => row.reading.keptBack.includes(name)));
  const blocked = classifyBlockedUpdates([...notOffered, ...pinned], changelogs, previous?.fixHistory?.open ?? []);
  const reading = addKeptBackFixes(row.reading, [...blocked.fixes, ...keptBack]);
  const observation: FixObservation = {
    reading,
    tracked: [...(await listTrackedFixes(store, hostShell.host.name)), ...installed, ...listKernelBehindPin(reading)],
    hasFreshLists: fetchLists && hidden.known && reading.listsFetchedAtMs.known && reading.missingFixSource === undefined,
    isContainer,
    runningKernel,
  };
  const hasSuspects = untraced.length > 0 || earlier.some(({ state }) => state === 'needs-restart');
  const facts = hasSuspects || needsPackageFacts(previous, observation) ? await readPackageFacts(hostShell, driver, oldCode) : undefined;
  const fixHistory = advanceFixHistory(previous, observation, facts);
  if (!hidden.known) return { ...row, reading: markFixesAsUnknown(reading, hidden.why, earlier), fixHistory };
  const suspects = [
    ...earlier.filter(({ state }) => state === 'needs-restart'),
    ...untraced.filter((one) => wasUnobserved(one, fixHistory)),
  ];
  const unused = [...new Set(suspects.map(({ name }) => name))].filter(
    (name) => facts === undefined || !isInstalledVersionInUse(name, facts),
  );
  const held = blocked.unknown
    .filter(({ name, pinnedIn }) => pinnedIn !== undefined || row.reading.heldPackages.includes(name))
    .filter(({ name }) => !keptBack.some((fix) => fix.name === name));
  return { ...row, reading: addPossibleFixes(reading, { held, oldCode: oldCode ?? unused, restartAdvice }, earlier), fixHistory };
}

function markFixesAsUnknown(reading: UpdateReading, why: string, possibleFixes: readonly PossibleFix[]): UpdateReading {
  const looksHealthy = reading.restartReasons.known && reading.restartReasons.value.length === 0;
  return {
    ...reading,
    ...(looksHealthy && { restartReasons: unknownValue(`its security fixes cannot be listed: ${why}`) }),
    ...(possibleFixes.length > 0 && { possibleFixes }),
  };
}

/** That kernel may have been installed long before the first refresh. */
function listKernelBehindPin({ kernelPin }: UpdateReading): readonly FixVersion[] {
  if (kernelPin === undefined) return [];
  return [{ name: `proxmox-kernel-${kernelPin.newest}`, version: kernelPin.newest.replace(/-pve$/, '').replace('-bpo', '~bpo') }];
}

/** No simulation mentions a package that is pinned, locked or excluded, so such a package is added as one on hold. */
function addKeptBackFixes(reading: UpdateReading, fixes: readonly KeptBackFix[]): UpdateReading {
  if (fixes.length === 0) return reading;
  const byName = new Map(fixes.map((fix) => [fix.name, fix]));
  const locked = [...byName.values()].flatMap(({ name, pinnedIn }) =>
    pinnedIn !== undefined || !reading.keptBack.includes(name) ? name : [],
  );
  return {
    ...reading,
    keptBackFixes: [...byName.values()],
    keptBack: [...new Set([...reading.keptBack, ...locked])],
    heldPackages: [...new Set([...reading.heldPackages, ...locked])],
  };
}

/** apk does not record when it has installed a package, so any replaced file in memory counts against all updates not yet seen in use. */
async function readPackageFacts(
  hostShell: HostShell,
  driver: PackageManagerDriver,
  oldCode: HiddenFixes['oldCode'],
): Promise<PackagesInUseFacts | undefined> {
  if (driver.name !== 'apk') return (driver.readPackagesInUse ?? readCodeInUse)(hostShell);
  const packages = await tryQuery(hostShell, driver.installedQuery);
  if (!packages.known) return undefined;
  const installed = new Map(packages.value.map(({ name, version }) => [name, { version, sourceVersion: version }]));
  const outdated = knownValue(oldCode?.length === 0 ? [] : [...installed.keys()]);
  return { installed, changedSinceBoot: outdated, outdatedInMemory: outdated };
}
