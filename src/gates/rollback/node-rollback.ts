/**
 * Decides what a rollback may do to a node that an update has damaged. An update needs a healthy node. A repair only needs that rebooting
 * the node makes nothing worse, so whatever the node has already lost does not count against it.
 */
import { listRunningCephDaemons, type CephDaemon, type CephFacts, type PresentCephFacts } from '../../model/cluster/ceph.ts';
import { uncleanPgCodes } from '../ceph/ceph-health-codes.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { NodeFacts, ZfsPoolFacts } from '../../model/cluster/node.ts';
import { knownValue } from '../../model/query-result.ts';
import type { Rollback } from '../../model/run/rollback.ts';

export interface RepairAssessment {
  /** True if the node answers over SSH but is no member of the cluster. It then has no vote to lose, and no guest can leave it. */
  readonly isOutsideCluster: boolean;
  /** The node's OSDs and monitors that are down already. */
  readonly lostCephDaemons: readonly CephDaemon[];
  /** The node's pools that lack a disk but still have all their data. */
  readonly degradedPools: readonly ZfsPoolFacts[];
  /** The cluster without those daemons and pools. The ordinary checks judge on this what the reboot would still endanger. */
  readonly remainder: ClusterState;
}

export function assessRepair(cluster: ClusterState, name: string): RepairAssessment {
  const node = cluster.nodes.find((other) => other.name === name);
  const ceph = cluster.ceph.known && cluster.ceph.value.kind === 'present' ? cluster.ceph.value : undefined;
  const lostCephDaemons = ceph === undefined ? [] : listLostCephDaemons(ceph, name);
  const degradedPools = listUnhealthyPools(node).filter(({ state, condition }) => state === 'DEGRADED' && condition === 'sick');
  return {
    isOutsideCluster: isOutsideCluster(cluster, name),
    lostCephDaemons,
    degradedPools,
    remainder: {
      ...cluster,
      nodes: cluster.nodes.map((other) => (other === node ? omitPools(other, degradedPools) : other)),
      ...(ceph === undefined ? {} : { ceph: knownValue(omitCephDaemons(ceph, name, lostCephDaemons)) }),
    },
  };
}

/** Returns whether a rollback reboots this node without draining it, because it is outside the cluster. */
export function isRepairedOutsideCluster(cluster: ClusterState, name: string, rollback: Rollback | undefined): boolean {
  return rollback?.kind === 'kernel' && rollback.node === name && isOutsideCluster(cluster, name);
}

/**
 * Returns whether the node's OSDs are back while those of another node are down. Ceph cannot become clean before that node is repaired too,
 * so a rollback must not wait for it.
 */
export function lacksOnlyOsdsOfOtherNodes(ceph: CephFacts, node: string): boolean {
  if (ceph.kind === 'absent') return false;
  const hasLostOsds = (host: string): boolean => listLostCephDaemons(ceph, host).some(({ type }) => type === 'osd');
  return !hasLostOsds(node) && Object.keys(ceph.osdsByHost).some(hasLostOsds);
}

function isOutsideCluster({ membership, nodes, ownNode }: ClusterState, name: string): boolean {
  const node = nodes.find((other) => other.name === name);
  if (membership.kind === 'lone' || node?.host.answered !== true) return false;
  if (name !== ownNode) return membership.noContactReason === undefined && !node.online;
  const { services } = node.host.facts;
  // The local node is also alone if the others are switched off, and then nothing is wrong with it.
  const others = nodes.filter((other) => other !== node);
  const isAlone = others.length > 0 && others.every(({ online, host }) => !online && host.answered);
  return membership.noContactReason !== undefined || (services.known && services.value['corosync'] === 'failed') || isAlone;
}

function listUnhealthyPools(node: NodeFacts | undefined): readonly ZfsPoolFacts[] {
  const zfs = node?.host.answered === true ? node.host.facts.zfs : undefined;
  return zfs?.known === true && zfs.value.kind === 'unhealthy' ? (zfs.value.pools ?? []) : [];
}

function omitPools(node: NodeFacts, omitted: readonly ZfsPoolFacts[]): NodeFacts {
  if (omitted.length === 0 || !node.host.answered) return node;
  const pools = listUnhealthyPools(node).filter((pool) => !omitted.includes(pool));
  const zfs = knownValue(pools.length === 0 ? ({ kind: 'healthy' } as const) : ({ kind: 'unhealthy', text: '', pools } as const));
  return { ...node, host: { ...node.host, facts: { ...node.host.facts, zfs } } };
}

/** Without `noout`, Ceph marks a down OSD as out after ten minutes. Such an OSD counts as retired only if the node has others that run. */
function listLostCephDaemons(ceph: PresentCephFacts, node: string): readonly CephDaemon[] {
  const running = listRunningCephDaemons(ceph);
  const runsOsds = running.some(({ type, host }) => type === 'osd' && host === node);
  const isRetired = ({ type, id }: CephDaemon): boolean =>
    type === 'osd' && runsOsds && ceph.osdStates?.some((osd) => String(osd.id) === id && !osd.isIn) === true;
  return (ceph.daemons ?? []).filter((daemon) => daemon.host === node && !running.includes(daemon) && !isRetired(daemon));
}

/**
 * Removes the daemons, and the health codes that they alone explain. Placement groups that lack only the node's own copies cannot become
 * clean before the repair. If the node has OSDs left, `ceph osd ok-to-stop` still decides right before they stop.
 */
function omitCephDaemons(ceph: PresentCephFacts, node: string, lost: readonly CephDaemon[]): PresentCephFacts {
  if (lost.length === 0) return ceph;
  const isLost = (type: CephDaemon['type'], id: number | string): boolean =>
    lost.some((daemon) => daemon.type === type && daemon.id === String(id));
  const osdStates = (ceph.osdStates ?? []).map((osd) => (isLost('osd', osd.id) ? { ...osd, isIn: false } : osd));
  const explainsOsds = lost.some(({ type }) => type === 'osd') && osdStates.every(({ isUp, isIn }) => isUp || !isIn);
  const lostMonitors = lost.filter(({ type }) => type === 'mon').length;
  const explainsMonitors = ceph.monitors !== undefined && ceph.monitors.inQuorum.length + lostMonitors === ceph.monitors.configured;
  const explained = [...(explainsOsds ? ['OSD_DOWN', 'OSD_HOST_DOWN', ...uncleanPgCodes] : []), ...(explainsMonitors ? ['MON_DOWN'] : [])];
  return {
    ...ceph,
    osdStates,
    checks: ceph.checks.filter((code) => !explained.includes(code) || ceph.errors?.includes(code) === true),
    daemons: (ceph.daemons ?? []).filter((daemon) => !lost.includes(daemon)),
    osdsByHost: { ...ceph.osdsByHost, [node]: (ceph.osdsByHost[node] ?? []).filter((id) => !isLost('osd', id)) },
    unsettledPgs: explainsOsds ? 0 : ceph.unsettledPgs,
  };
}
