/**
 * The preflight check for Ceph. It predicts which nodes reboot and which daemons restart, and lets `judgeCeph` decide whether that is safe.
 */
import { judgeCeph, type PlannedNodeWork } from '../../../../gates/ceph/ceph-health.ts';
import type { CephWork } from '../../../../gates/ceph/ceph-redundancy.ts';
import { listKernelsUnderWatch } from '../../../../gates/node-health/watched-nodes.ts';
import { listOutdatedCephDaemons, type CephDaemonType, type PresentCephFacts } from '../../../../model/cluster/ceph.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import { formatGuestTitle, type GuestConfig } from '../../../../model/guests/guest.ts';
import { getMajorVersion } from '../../../../model/packages/version.ts';
import { listNooutTargets } from '../../../../model/run/temporary-change.ts';
import { findPresentCeph, listActiveGuests } from '../../discovery/nodes/node-selectors.ts';
import { buildNodePlan } from '../../plan/plan.ts';
import type { PreflightCheck, PreflightContext } from '../check-context.ts';
import { findManualNode, getPurpose } from '../../../../model/run/run-spec.ts';

export const checkCeph: PreflightCheck = (context) => {
  const { cluster, config, scope, checkedNodes, ownedByRun } = context;
  const { ceph, tasks } = cluster;
  const present = findPresentCeph(cluster);
  const isLastCheck = scope.when === 'before-node' && scope.reboots === true && ownedByRun.noout.includes(scope.node);
  return judgeCeph({
    ceph,
    nodes: present === undefined ? [] : checkedNodes.map((node) => describePlannedWork(node, present, context)),
    acceptedCodes: config.harmless_ceph_checks,
    ownNoout: (scope.temporaryChanges ?? []).flatMap((change) => (change.kind === 'noout' ? listNooutTargets(change) : [])),
    cephFsGuests: listCephFsGuests(cluster),
    nodesWithNewKernel: listKernelsUnderWatch(cluster, config).map(({ node }) => node.name),
    offlineNodes: cluster.nodes.filter(({ online }) => !online).map(({ name }) => name),
    // An unreadable task list can be treated as empty here, because the separate check of running tasks blocks the run in that case.
    tasks: tasks.known ? tasks.value : [],
    moment: isLastCheck ? 'last-check' : scope.when,
  });
};

function describePlannedWork(node: NodeFacts, ceph: PresentCephFacts, context: PreflightContext): PlannedNodeWork {
  const { name, host } = node;
  const { reboots, restarted } = predictInterruptions(node, context);
  const stopped = reboots ? listDaemonTypes(name, ceph) : restarted;
  // The rollback of an empty node may be what ends a stall of Ceph, so it does not wait for that to clear.
  const isEmptyRepair = getPurpose(context.config).kind === 'node-rollback' && listActiveGuests(context.cluster, name).length === 0;
  const work: readonly (readonly [CephWork, boolean])[] = [
    ['move-guests', (reboots || context.willEvacuate(name)) && !isEmptyRepair],
    ['stop-daemons', stopped.length > 0],
    ['stop-osds', stopped.includes('osd')],
    ['reboot', reboots],
  ];
  // All Ceph packages of a node depend on the same version of ceph-common.
  const installed = host.answered && host.facts.versions.known ? host.facts.versions.value['ceph-common'] : undefined;
  const isOutdated = listOutdatedCephDaemons(ceph, node).length > 0;
  return {
    name,
    work: work.flatMap(([kind, isPlanned]) => (isPlanned ? [kind] : [])),
    majorVersionAfterRestart: isOutdated && installed !== undefined ? getMajorVersion(installed) : undefined,
  };
}

/**
 * Predicts whether the node reboots, and which types of daemons restart without a reboot. A node whose pending packages are unknown is
 * assumed to reboot.
 */
function predictInterruptions(
  { name, host }: NodeFacts,
  { cluster, config, scope }: PreflightContext,
): { readonly reboots: boolean; readonly restarted: readonly CephDaemonType[] } {
  const isAboutToReboot = scope.when === 'before-node' && scope.reboots === true;
  if (isAboutToReboot || name === findManualNode(config) || !host.answered || !host.facts.pending.known)
    return { reboots: true, restarted: [] };
  const planned = buildNodePlan(name, cluster, config);
  if (planned.kind === 'left') return { reboots: false, restarted: [] };
  // Ceph daemons are restarted only after all nodes have been patched, and Ceph is checked again at that point. The restarts therefore
  // count only in the check at the start of the run, and do not delay this node's upgrade.
  const steps = scope.when === 'start' ? planned.nodePlan.steps : [];
  return {
    reboots: planned.nodePlan.rebootReasons.length > 0,
    restarted: steps.flatMap((step) => (step.kind === 'restart-ceph' ? step.daemons.map(({ type }) => type) : [])),
  };
}

function listDaemonTypes(node: string, { daemons = [], osdsByHost }: PresentCephFacts): readonly CephDaemonType[] {
  const types = daemons.flatMap(({ type, host }) => (host === node ? [type] : []));
  return (osdsByHost[node] ?? []).length > 0 ? [...types, 'osd'] : types;
}

/** Lists the running guests with a volume or a bind mount on a CephFS storage. A guest that mounts CephFS by itself cannot be detected. */
function listCephFsGuests(cluster: ClusterState): readonly string[] {
  const rows = cluster.storages.known ? cluster.storages.value : [];
  const storages = new Set(rows.flatMap(({ storage, plugin }) => (plugin === 'cephfs' ? [storage] : [])));
  if (storages.size === 0) return [];
  const isOnCephFs = (path: string) => storages.has(/^\/mnt\/pve\/([^/]+)/.exec(path)?.[1] ?? '');
  const usesCephFs = ({ volumes, needs = [] }: GuestConfig) =>
    volumes.some(({ storage, volume }) => (storage === undefined ? isOnCephFs(volume) : storages.has(storage))) ||
    needs.some(({ path, atStart }) => atStart !== true && isOnCephFs(path));
  return cluster.nodes
    .flatMap(({ name }) => listActiveGuests(cluster, name))
    .filter(({ config }) => !config.known || usesCephFs(config.value))
    .map(formatGuestTitle);
}
