/** Says what a run is for, and how the journal stores that. */
import type { Rollback } from './rollback.ts';
import type { GuestRollback } from './guest-rollback.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { type GuestIdentities, identifyClusterGuests, toNamedGuestIdentity } from '../guests/guest-identities.ts';

export type RunPurpose =
  | { readonly kind: 'patch' }
  | { readonly kind: 'reboot-only' }
  | { readonly kind: 'drain'; readonly node: string }
  | { readonly kind: 'node-rollback'; readonly rollback: Rollback }
  | { readonly kind: 'guest-rollback'; readonly rollback: GuestRollback };

/** The fields of `run.began` that hold the purpose. */
export interface StoredPurpose {
  readonly rebootOnly?: 'all' | 'due';
  readonly manualNode?: string;
  readonly rollback?: Rollback;
  readonly guestRollback?: GuestRollback;
}

export function readStoredPurpose({ rebootOnly, manualNode, rollback, guestRollback }: StoredPurpose): RunPurpose {
  if (guestRollback !== undefined) return { kind: 'guest-rollback', rollback: guestRollback };
  if (rollback !== undefined) return { kind: 'node-rollback', rollback };
  if (manualNode !== undefined) return { kind: 'drain', node: manualNode };
  return { kind: rebootOnly === 'all' ? 'reboot-only' : 'patch' };
}

/** A run whose settings install nothing is stored as reboot-only, even without `--reboot-only`. */
export function toStoredPurpose(purpose: RunPurpose, settings: { readonly upgrade: string; readonly reboot: string }): StoredPurpose {
  switch (purpose.kind) {
    case 'patch':
      return settings.upgrade === 'none' ? { rebootOnly: settings.reboot === 'always' ? 'all' : 'due' } : {};
    case 'reboot-only':
      return { rebootOnly: 'all' };
    case 'drain':
      return { manualNode: purpose.node };
    case 'node-rollback':
      return { rollback: purpose.rollback };
    case 'guest-rollback':
      return { guestRollback: purpose.rollback };
  }
}

/** An intervention is work that a person has ordered for one machine. It does not count as patching for schedules, approvals or metrics. */
export function isIntervention({ kind }: RunPurpose): boolean {
  switch (kind) {
    case 'patch':
    case 'reboot-only':
      return false;
    case 'drain':
    case 'node-rollback':
    case 'guest-rollback':
      return true;
  }
}

/** Returns the node that an intervention works on. */
export function findInterventionNode(purpose: RunPurpose): string | undefined {
  switch (purpose.kind) {
    case 'patch':
    case 'reboot-only':
    case 'guest-rollback':
      return undefined;
    case 'drain':
      return purpose.node;
    case 'node-rollback':
      return purpose.rollback.node;
  }
}

/** A guest that is half restored has no name in the cluster, so its rollback identifies it. */
export function identifyRunGuests(cluster: Pick<ClusterState, 'guests'>, purpose: RunPurpose): GuestIdentities {
  const { identities = [] } = identifyClusterGuests(cluster);
  if (purpose.kind !== 'guest-rollback') return { identities };
  const { title, guest } = purpose.rollback;
  return { identities: [...identities, { ...toNamedGuestIdentity({ ...guest, name: guest.name ?? '' }), title }] };
}
