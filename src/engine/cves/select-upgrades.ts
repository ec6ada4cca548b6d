/** Applies the `upgrade` setting to the pending updates of a node, guest or machine that uses apt. */
import { partialUpgradeSimulationQuery } from '../../clients/apt/simulation.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { runQueryList } from '../../clients/core/query.ts';
import type { Config } from '../../config/schema.ts';
import { markChangesNamingCves, recordSkippedUpdates } from '../../model/cves/security-selection.ts';
import {
  emptyPackageSet,
  isProxmoxKernelPackage,
  isSecurityUpdate,
  selectSecurityUpdates,
  type PackageSet,
  type WithheldUpdate,
} from '../../model/packages/package-set.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import type { Ports } from '../../ports/ports.ts';
import { fetchPendingCves, planningRetryAfterMs, readCachedCves } from './pending-cves.ts';
import { copyWithholding } from '../../model/packages/withheld.ts';
import { getPackageChangeKey, indexByPackageChange } from '../../model/cves/source-updates.ts';

async function addCvesOfWithheldUpdates(set: PackageSet, machine: string, store: Ports['store']): Promise<PackageSet> {
  if (set.withheld === undefined) return set;
  const changelogs = indexByPackageChange(await readCachedCves(store, machine, set.withheld));
  const withheld = set.withheld.map((update): WithheldUpdate => {
    const cves = changelogs.get(getPackageChangeKey(update))?.cves;
    return cves?.known === true && cves.value.length > 0 ? { ...update, namesCves: true, cves: cves.value } : update;
  });
  return { ...set, withheld };
}

/**
 * Returns the updates that a run would install. Only `upgrade: security` fetches changelogs, because only its selection depends on them.
 *
 * @throws ShellError if the machine does not respond.
 */
export async function selectAptUpgrades(
  hostShell: HostShell,
  allowed: QueryResult<PackageSet>,
  { upgrade, upgrade_also }: Pick<Config, 'upgrade' | 'upgrade_also'>,
  ports: Pick<Ports, 'store' | 'clock'>,
): Promise<QueryResult<PackageSet>> {
  if (!allowed.known) return allowed;
  const available = await addCvesOfWithheldUpdates(allowed.value, hostShell.host.name, ports.store);
  const { changes, keptBack, pins } = available;
  if (upgrade !== 'security')
    return knownValue(markChangesNamingCves(available, await readCachedCves(ports.store, hostShell.host.name, changes)));
  // A Proxmox kernel is selected anyway, but the report names its CVEs.
  const toRead = changes.filter((change) => !isSecurityUpdate(change) || isProxmoxKernelPackage(change.name));
  const updates = await fetchPendingCves(hostShell, toRead, ports, planningRetryAfterMs);
  const chosen = selectSecurityUpdates(markChangesNamingCves(available, updates), upgrade_also);
  const [selected] =
    chosen.length === 0
      ? [knownValue({ ...emptyPackageSet, keptBack })]
      : await runQueryList(hostShell, [partialUpgradeSimulationQuery(chosen, pins)]);
  return mapQueryResult(selected, (set) => {
    const marked = markChangesNamingCves(copyWithholding(set, available), updates);
    return recordSkippedUpdates(marked, available, updates);
  });
}
