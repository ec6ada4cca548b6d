/** Predicts whether the HA manager, which picks its own targets, could move a guest to a node in `never_migrate_to`. */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { listHaTargetNodes } from '../../../model/guests/ha-rules.ts';
import type { PlacementConfig } from './targets.ts';

/**
 * Lists the nodes in `never_migrate_to` that the HA manager may pick for the guest. Every node with the highest priority counts, because
 * the choice among them depends on the load at the time of the drain.
 */
export function listForbiddenHaTargets(guest: GuestFacts, cluster: ClusterState, config: PlacementConfig): readonly string[] {
  const { never_migrate_to: forbidden = [] } = config;
  if (forbidden.length === 0 || chooseEvacuationMethod(guest, cluster, config) !== 'ha-manager') return [];
  return listHaTargetNodes(guest, cluster).filter((node) => forbidden.includes(node));
}
