/** Whether another policy would get a guest off its node, memory aside, so that no advice is given that does not help. */
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { listHaDiskCopyObstacles, predictHaDiskCopies } from './ha-disk-copies.ts';
import { findMigrationObstacles, type PlacementConfig } from './targets.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { chooseMethodForPolicy, type GuestPolicy, type EvacuationMethod } from '../../../model/guests/evacuation-method.ts';

export function canEvacuateWithPolicy(
  policy: GuestPolicy,
  guest: GuestFacts,
  snapshot: ClusterState,
  { limits }: Pick<PlacementConfig, 'limits'>,
): boolean {
  const way = chooseMethodForPolicy(policy, guest, snapshot);
  switch (way) {
    case 'block':
      return false;
    case 'leave':
      return true;
    case 'shutdown':
    case 'ha-stop':
      return !guest.status.known || guest.status.value.kind === 'running';
    case 'ha-manager': {
      // It does not leave a guest where it is, whatever its policy says.
      if (policy === 'leave') return false;
      const { disks } = predictHaDiskCopies(guest, snapshot, limits);
      return (
        listHaDiskCopyObstacles(disks, policy, guest, snapshot, limits).length === 0 && hasMigrationTarget(guest, snapshot, { way, limits })
      );
    }
    case 'live-migration':
    case 'disk-migration':
    case 'replica-migration':
    case 'restart-migration':
    case 'restart-elsewhere':
      return hasMigrationTarget(guest, snapshot, { way, limits });
    default:
      return way satisfies never;
  }
}

function hasMigrationTarget(
  guest: GuestFacts,
  snapshot: ClusterState,
  { way, limits }: { way: EvacuationMethod; limits: PlacementConfig['limits'] },
) {
  const how = { way, disks: limits, olderTargets: 'allow' } as const;
  return snapshot.nodes.some(({ name }) => name !== guest.node && findMigrationObstacles(guest, name, snapshot, how).length === 0);
}

/** @returns those with which none of these guests keeps a run from starting; one that comes to the same as another is left out */
export function listFeasiblePolicies<P extends GuestPolicy>(
  policies: readonly P[],
  guests: readonly GuestFacts[],
  snapshot: ClusterState,
  config: Pick<PlacementConfig, 'limits'>,
): readonly P[] {
  const working = policies.filter((policy) => guests.every((guest) => canEvacuateWithPolicy(policy, guest, snapshot, config)));
  const ways = working.map((policy) => guests.map((guest) => chooseMethodForPolicy(policy, guest, snapshot)).join());
  return working.filter((_, index) => ways.indexOf(ways[index] ?? '') === index);
}
