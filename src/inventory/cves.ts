/** Adds CVEs to the inventory: those that pending updates fix, and whether earlier fixes are now installed or in use. */
import type { HostShell } from '../clients/core/command.ts';
import { readChangelogCache } from '../engine/cves/changelog-cache.ts';
import { readCodeInUse } from '../engine/cves/code-in-use.ts';
import { trackSecurityFixes } from '../engine/cves/unused-fixes.ts';
import { fetchPendingCves, readCachedCves } from '../engine/cves/pending-cves.ts';
import { advanceCveFixes, listPendingCveFixes } from '../model/cves/fix-state.ts';
import type { PackageVersionChange, SourceUpdateCves } from '../model/cves/source-updates.ts';
import type { CveFix, InventoryRow, UpdateReading } from '../model/inventory/inventory.ts';
import { stripArchitecture, type PackageSet } from '../model/packages/package-set.ts';
import { unknownValue } from '../model/query-result.ts';
import { formatShortList } from '../model/text/format.ts';
import type { Ports } from '../ports/ports.ts';
import { readKeptBackChanges } from './kept-back.ts';
import type { PinnedUpdate } from '../model/packages/apt-policy.ts';
import { getBlockedChange } from '../model/inventory/possible-fixes.ts';

export interface MachineCves {
  /** The CVE ids in the changelogs of the pending updates. An update whose changelog was never requested has no entry. */
  readonly changelogs: readonly SourceUpdateCves[];
  readonly fixes: readonly CveFix[];
}

/**
 * Reads the CVEs of a machine that uses apt.
 *
 * @param previous - The machine's row in the stored inventory.
 * @param mayDownload - If false, only cached changelogs are used.
 */
export async function readMachineCves(
  hostShell: HostShell,
  available: PackageSet & { readonly pinned?: readonly PinnedUpdate[] | undefined },
  previous: InventoryRow | undefined,
  ports: Pick<Ports, 'store' | 'clock'>,
  mayDownload: boolean,
): Promise<MachineCves> {
  const machine = hostShell.host.name;
  const changes = [...available.changes, ...(await readKeptBackChanges(hostShell, available.keptBack))];
  const { withheld = [], pinned = [] } = available;
  const read = (wanted: readonly PackageVersionChange[]) =>
    mayDownload ? fetchPendingCves(hostShell, wanted, ports, 0) : readCachedCves(ports.store, machine, wanted);
  // The lists may have different versions of one package, so they are read separately.
  const changelogs = [...new Set([...(await read(changes)), ...(await read(withheld)), ...(await read(pinned.map(getBlockedChange)))])];
  const nowMs = ports.clock.now();
  const offered = listPendingCveFixes(changelogs, nowMs);
  // Changelogs that were cached since the last inventory refresh are included. With `upgrade: security`, a run can read a changelog and
  // install the package before any refresh has seen the update as pending.
  const readSince = (await readChangelogCache(ports.store, machine)).filter(
    ({ readAtMs }) => readAtMs > (previous?.reading?.readAtMs ?? 0),
  );
  const earlier = omitDuplicateFixes([...(previous?.cveFixes ?? []), ...listPendingCveFixes(readSince, nowMs)]);
  const offeredKeys = new Set(offered.map(getFixKey));
  const facts = earlier.every((fix) => offeredKeys.has(getFixKey(fix))) ? undefined : await readCodeInUse(hostShell);
  const pendingPackages = new Set(
    [...[...available.changes, ...withheld, ...pinned].map(({ name }) => name), ...available.keptBack].map(stripArchitecture),
  );
  return { changelogs, fixes: advanceCveFixes(earlier, { offered, pendingPackages, facts, nowMs }) };
}

function getFixKey({ package: source, version }: CveFix): string {
  return `${source} ${version}`;
}

function omitDuplicateFixes(fixes: readonly CveFix[]): readonly CveFix[] {
  const keys = fixes.map(getFixKey);
  return fixes.filter((fix, index) => keys.indexOf(getFixKey(fix)) === index);
}

/** Tracks the fixes that only the inventory knows: those that were kept back, and those of a renamed guest. */
export function trackInventoryFixes(title: string, { cveFixes, fixHistory, reading }: InventoryRow, store: Ports['store']): Promise<void> {
  const binaries = cveFixes.flatMap((fix) => (fix.state === 'installed' && fix.isKernel !== true ? (fix.binaries ?? []) : []));
  return trackSecurityFixes(store, title, [
    ...binaries,
    ...(reading === undefined || reading.marksNoFixes === true ? [] : (fixHistory?.open ?? [])),
  ]);
}

/**
 * A machine that has booted another kernel than the fixed one is not up to date, but nothing shows that a further restart would help. A
 * pinned node has its own status, and a container uses the kernel of its node.
 */
export function addCveFixesToRow(
  { reading, ...row }: InventoryRow & { readonly reading: UpdateReading },
  cveFixes: readonly CveFix[],
  isContainer = false,
): InventoryRow {
  const { restartReasons, kernelPin } = reading;
  const kernels = [...new Set(cveFixes.flatMap((fix) => (fix.state === 'installed' && fix.isKernel === true ? fix.package : [])))];
  if (kernels.length === 0 || isContainer || kernelPin !== undefined || !restartReasons.known || restartReasons.value.length > 0)
    return { ...row, reading, cveFixes };
  const why = `the CVE fixes for ${formatShortList(kernels)} are installed, but it boots another kernel`;
  return { ...row, reading: { ...reading, restartReasons: unknownValue(why) }, cveFixes };
}
