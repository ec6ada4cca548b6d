/** Defines which guests a drain affects. */
import type { ClusterState } from '../cluster/cluster-state.ts';
import { chooseEvacuationMethod, isHaManagedGuest, type GuestPolicyConfig } from '../guests/evacuation-method.ts';
import type { GuestFacts } from '../guests/guest.ts';
import type { Step } from './step.ts';

/**
 * - `all`: every guest follows its policy.
 * - `ha`: only the HA manager moves guests. All others keep running on the node.
 * - `none`: the node is not drained.
 */
export type DrainScope = 'all' | 'ha' | 'none';

/** Returns which guests these steps take off their node. */
export function getDrainScope(steps: readonly Step[]): DrainScope {
  const drains = steps.filter((step) => step.kind === 'drain');
  if (drains.length === 0) return 'none';
  return drains.every(({ onlyHa }) => onlyHa === true) ? 'ha' : 'all';
}

/** An HA guest with the policy `shutdown` is outside the scope `ha`, because it keeps running while HA is told to ignore it. */
export function isGuestInDrainScope(guest: GuestFacts, scope: DrainScope, cluster: ClusterState, config: GuestPolicyConfig): boolean {
  if (scope !== 'ha') return scope === 'all';
  return isHaManagedGuest(guest, cluster) && chooseEvacuationMethod(guest, cluster, config) !== 'ha-stop';
}
