/** Adds the Ceph facts that only the preflight checks need, and recognises an external Ceph that proxroll may not query. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import type { CephFacts, PresentCephFacts } from '../../../../model/cluster/ceph.ts';
import type { HostQueryResult } from '../../../../model/cluster/node.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import { osdOkToStopQuery } from '../../clients/ceph/ok-to-stop.ts';

/**
 * Adds the list of hosts whose OSDs cannot be stopped safely to the Ceph facts. If Ceph could not be queried and no node has the Ceph
 * server packages, Ceph is treated as external and reported as absent.
 *
 * @param hosts All nodes of the cluster.
 */
export async function completeCephFacts(
  ceph: QueryResult<CephFacts>,
  hosts: readonly HostQueryResult[],
  local: HostShell,
): Promise<QueryResult<CephFacts>> {
  if (!ceph.known) {
    // The nodes often have no administrator key for an external Ceph cluster. Rebooting a node cannot harm that cluster, so its state is
    // not needed.
    const isExternal = hosts.every((host) => host.answered && host.facts.hasCephServerPackages === false);
    return isExternal ? knownValue({ kind: 'absent', externalFailure: ceph.why }) : ceph;
  }
  // `ceph osd ok-to-stop` is answered by the active Ceph manager, so the command would hang if no manager is active.
  if (ceph.value.kind === 'absent' || ceph.value.managers?.active === '' || !mayNeedEveryHost(ceph.value)) return ceph;
  const indispensableHosts: string[] = [];
  for (const [host, osds] of Object.entries(ceph.value.osdsByHost)) {
    const safety = await tryQuery(local, osdOkToStopQuery(osds));
    if (!safety.known) return safety;
    if (!safety.value.safe) indispensableHosts.push(host);
  }
  return knownValue({ ...ceph.value, indispensableHosts });
}

/** Returns whether a pool has no spare copy, or has more copies than there are hosts, so that one host may hold several of them. */
function mayNeedEveryHost({ pools = [], osdsByHost }: PresentCephFacts): boolean {
  return pools.some(({ size, minSize }) => size <= minSize || size > Object.keys(osdsByHost).length);
}
