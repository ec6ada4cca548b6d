/** Finds CVEs in the inventory. */
import { isProxmoxKernelPackage } from '../packages/package-set.ts';
import type { CveFixState, InventoryRow, PendingUpdate } from './inventory.ts';
import type { AssessedRow } from './status.ts';

export interface CveMatch {
  readonly machine: string;
  readonly package: string;
  readonly version: string;
  readonly state: CveFixState;
  readonly sinceMs: number;
}

/**
 * The result of searching the inventory for a CVE. A machine without a match may still be vulnerable, because the CVE may have no fix yet
 * or the changelog may not mention it.
 */
export interface CveSearch {
  readonly cve: string;
  readonly matches: readonly CveMatch[];
  /**
   * The machines that are selected for patching but could not be searched completely: their update data is outdated, the changelog of a
   * pending update was not read, or an update that they do not use yet may fix the CVE without naming it.
   */
  readonly incomplete: readonly string[];
  readonly notEnrolled: number;
}

export function searchInventoryForCve(rows: readonly AssessedRow[], cve: string): CveSearch {
  const isIncomplete = ({ row: { reading, cveFixes }, counts }: AssessedRow) =>
    counts === undefined ||
    reading === undefined ||
    reading.keptBack.length > 0 ||
    cveFixes.some(({ hasMoreCves }) => hasMoreCves) ||
    reading.updates.some(({ cves }) => cves?.known !== true);
  const enrolled = rows.filter(({ row }) => row.enrolled);
  return {
    cve,
    matches: rows.flatMap(({ row }) => findMatches(row, cve)),
    incomplete: enrolled
      .filter((one) => isIncomplete(one) || (findMatches(one.row, cve).length === 0 && mayLackUnnamedFix(one)))
      .map(({ row }) => row.title),
    notEnrolled: rows.length - enrolled.length,
  };
}

/** Proxmox's kernel takes over whole releases from Ubuntu, so its changelog names only some of their CVEs. */
function mayLackUnnamedFix({ row: { reading }, needsRestart }: AssessedRow): boolean {
  const namesItsFixes = ({ name, class: kind, cves }: PendingUpdate): boolean =>
    kind === 'other' || (cves?.known === true && cves.value.length > 0 && !isProxmoxKernelPackage(name));
  return needsRestart !== false || reading?.kernelPin !== undefined || reading?.updates.every(namesItsFixes) !== true;
}

function findMatches({ title: machine, reading, cveFixes }: InventoryRow, cve: string): readonly CveMatch[] {
  const tracked = cveFixes
    .filter(({ cves }) => cves.includes(cve))
    .map(({ package: name, version, state, sinceMs }) => ({ machine, package: name, version, state, sinceMs }));
  if (tracked.some(({ state }) => state === 'pending')) return tracked;
  const pending = (reading?.updates ?? [])
    .filter(({ cves }) => cves?.known === true && cves.value.includes(cve))
    .map(({ name, to, firstSeenAtMs }) => ({ machine, package: name, version: to, state: 'pending' as const, sinceMs: firstSeenAtMs }));
  return [...pending, ...tracked];
}
