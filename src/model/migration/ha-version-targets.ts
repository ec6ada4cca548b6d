/** Decides where an HA guest must move before HA maintenance begins, because the HA manager could pick an unsuitable node. */
import { getNodeOrThrow, type ClusterState } from '../cluster/cluster-state.ts';
import { hasMixedNodeVersions, isDowngradePending } from '../cluster/node-versions.ts';
import type { GuestFacts } from '../guests/guest.ts';
import { listHaDrainTargets, listTargetsBeforeHaMaintenance, movesToReplicaFirst } from './ha-rules.ts';
import { describeStayOnNewerVersion, findVersionObstacles, isOneWayTarget, predictNodeAfterOwnTurn } from './version-obstacles.ts';
import type { WithRunSpec } from '../run/run-spec.ts';

/** Lists the nodes that the HA manager may pick although they would refuse the guest. */
export function listRefusingHaTargets(guest: GuestFacts, cluster: ClusterState): readonly string[] {
  if (!hasMixedNodeVersions(cluster)) return [];
  return listHaDrainTargets(guest, cluster).filter((target) => findVersionObstacles(guest, target, cluster).length > 0);
}

function listAcceptingTargets(guest: GuestFacts, cluster: ClusterState): readonly string[] {
  return listTargetsBeforeHaMaintenance(guest, cluster).filter((target) => findVersionObstacles(guest, target, cluster).length === 0);
}

/** Lists the refusing nodes that the HA manager may pick, if the guest's HA rules keep it from moving to another node first. */
export function listUnavoidableHaTargets(guest: GuestFacts, cluster: ClusterState): readonly string[] {
  const refusing = listRefusingHaTargets(guest, cluster);
  return refusing.length > 0 && listAcceptingTargets(guest, cluster).length === 0 ? refusing : [];
}

/**
 * Lists the nodes to which the guest should move before its node enters HA maintenance. Those from which it can return are preferred.
 *
 * @param avoided Nodes that are only used if the guest has no other.
 * @returns An empty list if the choice can be left to the HA manager, or has to be.
 */
export function listSuitableHaTargets(
  guest: GuestFacts,
  cluster: ClusterState,
  config: WithRunSpec,
  avoided: readonly string[] = [],
): readonly string[] {
  const byVersions = listTargetsByVersions(guest, cluster, config);
  const suitable = byVersions.length === 0 && movesToReplicaFirst(guest, cluster) ? listHaDrainTargets(guest, cluster) : byVersions;
  if (!avoided.some((node) => listHaDrainTargets(guest, cluster).includes(node))) return suitable;
  const others = (suitable.length > 0 ? suitable : listAcceptingTargets(guest, cluster)).filter((node) => !avoided.includes(node));
  return others.length > 0 ? others : suitable;
}

function listTargetsByVersions(guest: GuestFacts, cluster: ClusterState, config: WithRunSpec): readonly string[] {
  if (!hasMixedNodeVersions(cluster) && !isDowngradePending(getNodeOrThrow(cluster, guest.node))) return [];
  const isRefusedAtHome = describeStayOnNewerVersion(guest, predictNodeAfterOwnTurn(guest.node, cluster, config), cluster) !== undefined;
  const accepting = listAcceptingTargets(guest, cluster);
  const returnable = accepting.filter((target) => !isOneWayTarget(target, guest.node, cluster, config));
  // The HA manager does not try to bring back a guest that left before the maintenance.
  if (isRefusedAtHome || returnable.length === 0) return accepting;
  return returnable.length < listHaDrainTargets(guest, cluster).length ? returnable : [];
}
