/** Chooses how a guest is taken off its node, based on its configured policy, its type and whether it is under HA. */
import { mayGuestBeRunning, type GuestFacts, type GuestKind } from './guest.ts';
import { hasLocalDisks, isFullyReplicated, isEfiDisk, listLocalDisks } from './disks.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';

/**
 * The methods by which a guest is taken off its node.
 *
 * - `live-migration`: a running VM is migrated.
 * - `replica-migration`: a running VM is migrated to a node with a recent replica of its local disks.
 * - `restart-migration`: `pct` stops a container, migrates it and starts it.
 * - `disk-migration`: a live or restart migration also copies the local disks.
 * - `restart-elsewhere`: a VM is shut down, migrated and started on the target.
 * - `ha-manager`: the HA manager migrates the guest when its node enters maintenance mode.
 * - `ha-stop`: the guest is stopped through the HA manager and started again afterwards.
 * - `shutdown`: the guest is stopped on its node and started there afterwards.
 * - `leave`: the guest goes down with its node.
 * - `block`: the guest prevents its node from rebooting.
 */
export const evacuationMethods = [
  'live-migration',
  'disk-migration',
  'replica-migration',
  'restart-migration',
  'restart-elsewhere',
  'ha-manager',
  'ha-stop',
  'shutdown',
  'leave',
  'block',
] as const;

export type EvacuationMethod = (typeof evacuationMethods)[number];

export function chooseEvacuationMethod(guest: GuestFacts, cluster: ClusterState, config: GuestPolicyConfig): EvacuationMethod {
  return chooseEvacuationMethodForPolicy(getGuestPolicy(guest, config), guest, cluster);
}

export function chooseEvacuationMethodForPolicy(policy: GuestPolicy, guest: GuestFacts, cluster: ClusterState): EvacuationMethod {
  if (policy === 'block') return 'block';
  if (isHaManagedGuest(guest, cluster)) return policy === 'shutdown' ? 'ha-stop' : 'ha-manager';
  if (policy === 'shutdown' || policy === 'leave') return policy;
  if (guest.kind === 'lxc') {
    const copied = policy === 'migrate-with-disks' && hasLocalDisks(guest, cluster) && !isFullyReplicated(guest, cluster);
    return copied ? 'disk-migration' : 'restart-migration';
  }
  if (policy === 'restart') return 'restart-elsewhere';
  if (isFullyReplicated(guest, cluster)) return 'replica-migration';
  const mayCopy = policy === 'migrate-with-disks' || listLocalDisks(guest, cluster).every(isEfiDisk);
  return hasLocalDisks(guest, cluster) && mayCopy ? 'disk-migration' : 'live-migration';
}

/** Returns true if the guest migrates, so another node needs capacity for it. */
export function evacuationNeedsTargetNode(method: EvacuationMethod): boolean {
  return !['ha-stop', 'shutdown', 'leave', 'block'].includes(method);
}

/** Returns true if the guest is stopped on its node and started there again after the reboot. */
export function isShutdownMethod(method: EvacuationMethod): boolean {
  return method === 'shutdown' || method === 'ha-stop';
}

/**
 * Returns true if a guest with this evacuation method may be moved to make room for other guests. This applies only to non-HA guests that
 * migrate quickly.
 */
export function isMethodUsableForRebalancing(method: EvacuationMethod): boolean {
  return method === 'live-migration' || method === 'restart-migration';
}

/** Returns true if the guest keeps running during the migration, so the target's CPU, QEMU version and devices must be compatible. */
export function isLiveMigration(method: EvacuationMethod, guest: GuestFacts): boolean {
  return guest.kind === 'qemu' && ['live-migration', 'disk-migration', 'replica-migration', 'ha-manager'].includes(method);
}

export function isHaManagedGuest(guest: GuestFacts, cluster: ClusterState): boolean {
  return guest.ha !== undefined && cluster.ha.known && cluster.ha.value.kind === 'used';
}

/** Returns true if the guest has to be migrated or stopped before its node reboots. */
export function mustEvacuateGuestBeforeReboot(guest: GuestFacts, cluster: ClusterState, config: GuestPolicyConfig): boolean {
  return mayGuestBeRunning(guest) && chooseEvacuationMethod(guest, cluster, config) !== 'leave';
}

export function evacuationRestartsGuest(method: EvacuationMethod, kind: GuestKind): boolean {
  return (
    ['restart-migration', 'restart-elsewhere', 'shutdown', 'ha-stop', 'leave'].includes(method) || (kind === 'lxc' && method !== 'block')
  );
}

/** The policies are ordered from least to most disruptive. */
export const guestPolicies = ['migrate', 'migrate-with-disks', 'restart', 'shutdown', 'leave', 'block'] as const;
export type GuestPolicy = (typeof guestPolicies)[number];

/** The part of the configuration that sets guest policies. The default policy is `migrate`. */
export interface GuestPolicyConfig {
  readonly guests?: {
    readonly default: GuestPolicy;
    readonly by_tag: Readonly<Record<string, GuestPolicy>>;
    readonly by_vmid: Readonly<Record<string, GuestPolicy>>;
  };
}

type TaggedGuest = Pick<GuestFacts, 'vmid' | 'tags'>;

/**
 * Returns the guest's evacuation policy. A policy set by VMID overrides tags, and tags override the default. If the guest's tags have
 * conflicting policies, the result is `block`.
 */
export function getGuestPolicy(guest: TaggedGuest, config: GuestPolicyConfig): GuestPolicy {
  const own = config.guests?.by_vmid[String(guest.vmid)];
  if (own !== undefined) return own;
  if (findConflictingPolicyTags(guest, config).length > 0) return 'block';
  return listTagPolicies(guest, config)[0]?.policy ?? config.guests?.default ?? 'migrate';
}

/** Returns the path of the configuration key that determines the guest's policy. */
export function getGuestPolicyConfigPath(guest: TaggedGuest, config: GuestPolicyConfig): readonly string[] {
  if (config.guests?.by_vmid[String(guest.vmid)] !== undefined) return ['guests', 'by_vmid', String(guest.vmid)];
  const [first] = listTagPolicies(guest, config);
  return first === undefined ? ['guests', 'default'] : ['guests', 'by_tag', first.tag];
}

/** Returns the guest's tags and their policies if those policies conflict. A policy set for the guest's VMID resolves any conflict. */
export function findConflictingPolicyTags(
  guest: TaggedGuest,
  config: GuestPolicyConfig,
): readonly { readonly tag: string; readonly policy: GuestPolicy }[] {
  if (config.guests?.by_vmid[String(guest.vmid)] !== undefined) return [];
  const byTag = listTagPolicies(guest, config);
  return new Set(byTag.map(({ policy }) => policy)).size > 1 ? byTag : [];
}

function listTagPolicies(guest: TaggedGuest, config: GuestPolicyConfig) {
  return guest.tags.flatMap((tag) => {
    const byTag = config.guests?.by_tag ?? {};
    // `Object.hasOwn` keeps a tag named `constructor` from matching the inherited property.
    const policy = Object.hasOwn(byTag, tag) ? byTag[tag] : undefined;
    return policy === undefined ? [] : [{ tag, policy }];
  });
}
