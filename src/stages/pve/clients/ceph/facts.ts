/** Combines the output of several `ceph` commands into one description of the Ceph cluster. Run these functions on the local node. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQuery, runQueries, tryQuery, errorToUnknownQueryResult } from '../../../../clients/core/query.ts';
import { cephConfiguredQuery } from '../../../../clients/proxmox/ceph-config.ts';
import type { CephDaemon, CephFacts } from '../../../../model/cluster/ceph.ts';
import { combineQueryResults, knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../../model/query-result.ts';
import { activeCephManagerQuery, cephDaemonsQuery, cephFsQuery } from './daemons.ts';
import { osdMapQuery, type CephOsdMap } from './osd-map.ts';
import { cephStatusQuery, type CephStatus } from './status.ts';

/**
 * Reads all facts, which starts `ceph` four times, or five times with CephFS. The result is unknown if any query fails.
 *
 * @param knownStatus A status that the caller has just read.
 */
export async function readCephFacts(hostShell: HostShell, knownStatus?: CephStatus): Promise<QueryResult<CephFacts>> {
  try {
    if (knownStatus === undefined && !(await runQuery(hostShell, cephConfiguredQuery))) return knownValue({ kind: 'absent' });
    // The status is read on its own, because each further command would wait for its timeout if the monitors do not respond.
    const status = knownStatus === undefined ? await readCephStatus(hostShell) : knownValue(knownStatus);
    if (!status.known) return status;
    const { usesCephFs, ...health } = status.value;
    const queries = { osdMap: osdMapQuery, daemons: cephDaemonsQuery, active: activeCephManagerQuery };
    const results = usesCephFs
      ? await runQueries(hostShell, { ...queries, cephFs: cephFsQuery })
      : { ...(await runQueries(hostShell, queries)), cephFs: knownValue({ standbys: [], fileSystems: [] }) };
    return mapQueryResult(combineQueryResults(results), ({ osdMap, daemons: listed, active, cephFs }) => {
      const daemons = withoutRemovedOsds(listed, osdMap);
      const standbys = daemons.flatMap(({ type, id }) => (type === 'mgr' && id !== active ? [id] : [])).sort();
      return {
        kind: 'present',
        ...health,
        ...osdMap,
        osdsByHost: groupOsdsByHost(daemons),
        daemons,
        managers: { active, standbys },
        cephFs,
      };
    });
  } catch (error) {
    return errorToUnknownQueryResult(error);
  }
}

/**
 * Reads only the status, which is enough for polling. It is unknown while the monitors have no majority, because during an election a
 * monitor answers with its last known state.
 */
export async function readCephStatus(hostShell: HostShell): Promise<QueryResult<CephStatus>> {
  const status = await tryQuery(hostShell, cephStatusQuery);
  if (!status.known || status.value.monitors === undefined) return status;
  const { inQuorum, configured } = status.value.monitors;
  if (inQuorum.length > configured / 2) return status;
  return unknownValue(`only ${inQuorum.length} of ${configured} Ceph monitors are in quorum, so Ceph's status may be outdated`);
}

/** Drops the OSDs that are not in the OSD map, because the Ceph monitors can still list a host name for an OSD that has been removed. */
function withoutRemovedOsds(daemons: readonly CephDaemon[], { osdStates }: CephOsdMap): readonly CephDaemon[] {
  const existing = new Set(osdStates.map(({ id }) => String(id)));
  return daemons.filter(({ type, id }) => type !== 'osd' || existing.has(id));
}

function groupOsdsByHost(daemons: readonly CephDaemon[]): Readonly<Record<string, readonly number[]>> {
  const byHost = new Map<string, number[]>();
  for (const { type, id, host } of daemons)
    if (type === 'osd')
      byHost.set(
        host,
        [...(byHost.get(host) ?? []), Number(id)].sort((a, b) => a - b),
      );
  return Object.fromEntries(byHost);
}
