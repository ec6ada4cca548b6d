/** Defines which guests a drain affects, and which packages call for one. */
import type { ClusterState } from '../cluster/cluster-state.ts';
import { chooseEvacuationMethod, isHaManagedGuest, isShutdownMethod, type GuestPolicyConfig } from '../guest-policies/evacuation-method.ts';
import type { GuestFacts } from '../guests/guest.ts';
import type { PackageSet } from '../packages/package-set.ts';
import type { DrainStep, Step } from './step.ts';

/**
 * - `all`: every guest follows its policy.
 * - `ha`: only the HA manager moves guests. All others keep running on the node.
 * - `none`: the node is not drained.
 */
export type DrainScope = 'all' | 'ha' | 'none';

/** Upgrading these packages restarts something that running guests depend on. */
const disruptsGuests = /^(corosync|pve-cluster|lxc-pve|lxcfs|openvswitch-switch|ifupdown2|frr)$/;

/**
 * These packages fire the dpkg trigger `pve-api-updates`, which restarts the node's HA services. pve-manager only listens to it. The HA
 * manager freezes the node's services for the restart, and their guests keep running (`work` in PVE::HA::LRM).
 */
const restartsHaServices = /^(pve-ha-manager|qemu-server|pve-container|pve-firewall|libpve-.+|libproxmox-rs-perl)$/;

export function listGuestDisruptingUpgrades(set: PackageSet): readonly string[] {
  return listUpgraded(set, disruptsGuests);
}

export function listHaRestartingUpgrades(set: PackageSet): readonly string[] {
  return listUpgraded(set, restartsHaServices);
}

function listUpgraded({ changes }: PackageSet, pattern: RegExp): readonly string[] {
  return changes.filter(({ from, name }) => from !== undefined && pattern.test(name)).map(({ name }) => name);
}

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

/** Returns true if the drain leaves the guest's shutdown to the `stop-guests` step. */
export function isShutdownDeferred(guest: GuestFacts, step: DrainStep, cluster: ClusterState, config: GuestPolicyConfig): boolean {
  if (step.sparesStopped !== true || step.earlyVmids?.includes(guest.vmid) === true) return false;
  return isShutdownMethod(chooseEvacuationMethod(guest, cluster, config));
}
