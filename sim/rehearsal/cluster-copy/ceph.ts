/** Copies a real cluster's Ceph into the description of a world. */
import { listOutdatedCephDaemons, formatCephDaemon, type CephDaemonType, type PresentCephFacts } from '../../../src/model/cluster/ceph.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { CephSpec } from '../../world/spec.ts';
import type { CopyGapReporter } from './node.ts';

const rebalancingMinutes = 5;

export function getPresentCeph({ ceph }: ClusterState, missing: CopyGapReporter): PresentCephFacts | undefined {
  if (ceph.known) return ceph.value.kind === 'present' ? ceph.value : undefined;
  missing(`Ceph (${ceph.why})`);
  return undefined;
}

export function buildCephSpec(ceph: PresentCephFacts, { nodes }: ClusterState, missing: CopyGapReporter): CephSpec {
  missing('Ceph failure domains; the simulation assumes that each copy is on a different host');
  const isNode = (name: string) => nodes.some((node) => node.name === name);
  const externalHosts = Object.entries(ceph.osdsByHost).filter(([host, osds]) => osds.length > 0 && !isNode(host));
  if (externalHosts.length > 0) missing(`Ceph hosts outside this cluster: ${externalHosts.map(([host]) => host).join(', ')}`);
  const outOsds = (ceph.osdStates ?? []).flatMap(({ id, isUp, isIn }) => (isUp || isIn ? [] : [id]));
  if (ceph.osdsUp + outOsds.length < ceph.osds) missing(`${ceph.osds - ceph.osdsUp - outOsds.length} OSDs that are down`);
  const isRebalancing = ceph.isOnlyRebalancing === true && ceph.isRecovering === true;
  if (isRebalancing) missing(`how long Ceph goes on rebalancing; ${rebalancingMinutes} minutes are assumed`);
  else if (ceph.unsettledPgs > 0) missing(`${ceph.unsettledPgs} placement groups that are not active+clean`);
  // Older releases saved the health check codes, but not which of them were errors.
  const errors = ceph.errors ?? (ceph.health === 'HEALTH_ERR' ? ceph.checks : []);
  const { flags = [], pools = [] } = ceph;
  const groups = Object.entries(ceph.groupFlags ?? Object.fromEntries(ceph.nooutHosts.map((host) => [host, ['noout']])));
  const otherFlags = groups
    .map(([name, set]) => [name, set.filter((flag) => flag !== 'noout')] as const)
    .filter(([, set]) => set.length > 0);
  // The simulator raises these codes by itself when the flags are set.
  const { mutedChecks: muted = [] } = ceph;
  const codes = [...ceph.checks, ...muted].filter(
    (code) => !(code === 'OSD_FLAGS' && groups.length > 0) && !(code === 'OSDMAP_FLAGS' && flags.length > 0),
  );
  const listHosts = (type: CephDaemonType, ids: readonly string[]) => {
    const hosts = ids.map((id) => ceph.daemons?.find((daemon) => daemon.type === type && daemon.id === id)?.host ?? id);
    return [...new Set(hosts.filter(isNode))];
  };
  const monitors = listHosts('mon', ceph.monitors?.inQuorum ?? []);
  const managers = listHosts('mgr', ceph.managers === undefined ? [] : [ceph.managers.active, ...ceph.managers.standbys]);
  const { fileSystems = [], standbys = [] } = ceph.cephFs ?? {};
  const mds = listHosts('mds', [...fileSystems.flatMap(({ servers }) => servers.map(({ name }) => name)), ...standbys]);
  // The simulator names all daemons except OSDs after their node.
  const outdated = nodes
    .flatMap((node) => listOutdatedCephDaemons(ceph, node))
    .map(({ type, id, host }) => formatCephDaemon({ type, id: type === 'osd' ? id : host }));
  return {
    checks: Object.fromEntries(codes.map((code) => [code, { severity: errors.includes(code) ? 'HEALTH_ERR' : 'HEALTH_WARN' }])),
    ...(isRebalancing ? { rebalancingMs: rebalancingMinutes * 60_000 } : {}),
    nooutHosts: groups.flatMap(([name, set]) => (set.includes('noout') ? [name] : [])),
    ...Object.fromEntries(
      Object.entries({ flags, muted, monitors, managers, mds, outOsds, outdated }).filter(([, list]) => list.length > 0),
    ),
    ...(otherFlags.length === 0 ? {} : { groupFlags: Object.fromEntries(otherFlags) }),
    ...(pools.length === 0
      ? {}
      : {
          pools: Object.fromEntries(
            pools.map(({ name, size, minSize, isErasureCoded }) => [name, { size, minSize, erasureCoded: isErasureCoded }]),
          ),
        }),
  };
}
