/**
 * How many guests may move at the same time off one node and onto one node, with those that the HA manager moves. Proxmox VE limits only bulk
 * actions and the HA manager.
 */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';

export interface MigrationConcurrencyLimits {
  readonly moves_at_once: number;
  readonly moves_to_one: number;
}

/** `to` is its own node when it only starts or stops there. */
export interface InFlightMove {
  readonly from: string;
  readonly to: string;
}

/** What the HA manager takes when `max_workers` is not in datacenter.cfg. */
const defaultMaxWorkers = 4;

/** @param node that is emptied, or whose guests go home @returns how many more guests may be sent off now */
export function countFreeMigrationSlots(
  node: string,
  underWay: readonly InFlightMove[],
  snapshot: ClusterState,
  limits: MigrationConcurrencyLimits,
): number {
  const workers = snapshot.maxWorkers ?? defaultMaxWorkers;
  const byManager = listMovingHaServices(snapshot).filter((service) => service.node === node || service.target === node).length;
  return Math.max(0, Math.min(limits.moves_at_once, workers - byManager) - underWay.length);
}

/** Whether no more guests may move to this node now. */
export function isAtIncomingMigrationLimit(
  node: string,
  underWay: readonly InFlightMove[],
  snapshot: ClusterState,
  limits: MigrationConcurrencyLimits,
): boolean {
  const ours = underWay.filter((trip) => trip.to === node && trip.from !== node).length;
  const byManager = listMovingHaServices(snapshot).filter((service) => service.target === node).length;
  return ours + byManager >= Math.min(limits.moves_to_one, snapshot.maxWorkers ?? limits.moves_to_one);
}

function listMovingHaServices({ ha }: ClusterState) {
  if (!ha.known || ha.value.kind === 'unused') return [];
  return ha.value.services.filter(({ target, state }) => target !== undefined && /^(migrate|relocate)$/.test(state));
}
