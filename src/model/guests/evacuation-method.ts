/** How a guest leaves its node: by what the administrator allows, its kind, and whether the HA manager runs it. */
import { needsEvacuation, type GuestFacts, type GuestKind } from './guest.ts';
import { hasLocalDisks, isFullyReplicated, isEfiDisk, listLocalDisks } from './disks.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';

/**
 * - `live-migration`: a running VM. `replica-migration`: the same, to the node that has a fresh replica of its local disks.
 * - `restart-migration`: a container, stopped, moved and started by `pct`.
 * - `disk-migration`: one of these two, with local disks copied along.
 * - `restart-elsewhere`: a VM, shut down, moved and started on the target.
 * - `ha-manager`: what the HA manager does when its node goes into maintenance. `ha-stop`: stopped through it, and started afterwards.
 * - `shutdown`: stopped on its node, and started there afterwards. `leave`: goes down with its node.
 * - `block`: prevents the reboot of its node.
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

export function chooseEvacuationMethod(guest: GuestFacts, snapshot: ClusterState, config: GuestPolicyConfig): EvacuationMethod {
  return chooseMethodForPolicy(getGuestPolicy(guest, config), guest, snapshot);
}

export function chooseMethodForPolicy(policy: GuestPolicy, guest: GuestFacts, snapshot: ClusterState): EvacuationMethod {
  if (policy === 'block') return 'block';
  if (isHaManagedGuest(guest, snapshot)) return policy === 'shutdown' ? 'ha-stop' : 'ha-manager';
  if (policy === 'shutdown' || policy === 'leave') return policy;
  if (guest.kind === 'lxc') {
    const copied = policy === 'migrate-with-disks' && hasLocalDisks(guest, snapshot) && !isFullyReplicated(guest, snapshot);
    return copied ? 'disk-migration' : 'restart-migration';
  }
  if (policy === 'restart') return 'restart-elsewhere';
  if (isFullyReplicated(guest, snapshot)) return 'replica-migration';
  const mayCopy = policy === 'migrate-with-disks' || listLocalDisks(guest, snapshot).every(isEfiDisk);
  return hasLocalDisks(guest, snapshot) && mayCopy ? 'disk-migration' : 'live-migration';
}

/** Whether the guest moves to another node, which needs room for it. */
export function needsTargetNode(way: EvacuationMethod): boolean {
  return !['ha-stop', 'shutdown', 'leave', 'block'].includes(way);
}

/** Whether it is stopped on its node and started there after the reboot. */
export function isShutdownMethod(way: EvacuationMethod): boolean {
  return way === 'shutdown' || way === 'ha-stop';
}

/** Whether it may be moved to make room for others: quickly, and not by the HA manager. */
export function canMoveToFreeCapacity(way: EvacuationMethod): boolean {
  return way === 'live-migration' || way === 'restart-migration';
}

/** Whether the guest keeps running while it moves: then processor, QEMU and devices must fit. */
export function isLiveMigration(way: EvacuationMethod, guest: GuestFacts): boolean {
  return guest.kind === 'qemu' && ['live-migration', 'disk-migration', 'replica-migration', 'ha-manager'].includes(way);
}

/** Whether the HA manager runs it now. */
export function isHaManagedGuest(guest: GuestFacts, snapshot: ClusterState): boolean {
  return guest.ha !== undefined && snapshot.ha.known && snapshot.ha.value.kind === 'used';
}

/** Whether it has to be away or stopped before its node reboots. */
export function mustLeaveBeforeReboot(guest: GuestFacts, snapshot: ClusterState, config: GuestPolicyConfig): boolean {
  return needsEvacuation(guest) && chooseEvacuationMethod(guest, snapshot, config) !== 'leave';
}

export function methodRestartsGuest(way: EvacuationMethod, kind: GuestKind): boolean {
  return ['restart-migration', 'restart-elsewhere', 'shutdown', 'ha-stop', 'leave'].includes(way) || (kind === 'lxc' && way !== 'block');
}

/** The gentlest first. */
export const guestPolicies = ['migrate', 'migrate-with-disks', 'restart', 'shutdown', 'leave', 'block'] as const;
export type GuestPolicy = (typeof guestPolicies)[number];

/** The part of the configuration with the policies; `migrate` is the default. */
export interface GuestPolicyConfig {
  readonly guests?: {
    readonly default: GuestPolicy;
    readonly by_tag: Readonly<Record<string, GuestPolicy>>;
    readonly by_vmid: Readonly<Record<string, GuestPolicy>>;
  };
}

type TaggedGuest = Pick<GuestFacts, 'vmid' | 'tags'>;

/** The vmid decides before tags, and tags before the default. Tags that contradict each other block, and a check names them. */
export function getGuestPolicy(guest: TaggedGuest, config: GuestPolicyConfig): GuestPolicy {
  const own = config.guests?.by_vmid[String(guest.vmid)];
  if (own !== undefined) return own;
  if (findConflictingPolicyTags(guest, config).length > 0) return 'block';
  return listTagPolicies(guest, config)[0]?.policy ?? config.guests?.default ?? 'migrate';
}

/** The key of the configuration that decides. */
export function getGuestPolicyConfigPath(guest: TaggedGuest, config: GuestPolicyConfig): readonly string[] {
  if (config.guests?.by_vmid[String(guest.vmid)] !== undefined) return ['guests', 'by_vmid', String(guest.vmid)];
  const [first] = listTagPolicies(guest, config);
  return first === undefined ? ['guests', 'default'] : ['guests', 'by_tag', first.tag];
}

/** @returns the tags and their policies, if they contradict each other and the vmid does not decide */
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
    // A tag may be called `constructor`, which every object has.
    const policy = Object.hasOwn(byTag, tag) ? byTag[tag] : undefined;
    return policy === undefined ? [] : [{ tag, policy }];
  });
}
