/** Decides whether a guest may be rolled back to its snapshot automatically. A rollback discards all data written after the snapshot. */
import type { MachineSettings } from '../../config/guest-patching.ts';
import type { GuestKind } from '../../model/guests/guest.ts';
import type { PauseCode } from '../../model/run/pause.ts';
import type { Age } from '../../model/time/age.ts';

/** A guest is rolled back automatically only within this time after its snapshot, which limits how much data can be lost. */
export const maxAutoRollbackSnapshotAgeMs = 30 * 60_000;

export interface RollbackDecisionInput {
  /** The guest's `snapshot` setting as it is now; it may have changed while the run was paused. */
  readonly setting: MachineSettings['snapshot'];
  /** True if the guest has `upgrade: command` but no working `checks`. Its update may replace services, so nothing else proves damage. */
  readonly lacksChecks?: boolean;
  /** True if somebody would have to unlock the guest after the rollback. */
  readonly isLockedOut?: boolean;
  /** True if the guest has one of the limits in `model/plan/rollback-limits.ts`. */
  readonly isLeftToOwner?: boolean;
  readonly isSnapshotOfThisRun: boolean;
  /**
   * The time since the snapshot was requested, or `undefined` if there is no snapshot. The guest may have written data at any point in that time: it may
   * accept mail even while proxroll cannot reach it, and someone may have started it while the run was paused.
   */
  readonly snapshotAge: Age | undefined;
  /** The result of {@link isGuestFailureCausedByUpgrade} for the guest's failure. */
  readonly isCausedByUpgrade: boolean;
}

export type RollbackRefusal =
  | 'not-enabled'
  | 'left-to-owner'
  | 'no-checks'
  | 'locked-out'
  | 'foreign-snapshot'
  | 'other-cause'
  | 'age-unknown'
  | 'too-old';

export type RollbackDecision = { readonly allowed: true } | { readonly allowed: false; readonly reason: RollbackRefusal };

export function allowsAutomaticRollback(setting: MachineSettings['snapshot']): boolean {
  return setting === true || setting === 'if-possible';
}

export function decideRollback(facts: RollbackDecisionInput): RollbackDecision {
  if (!allowsAutomaticRollback(facts.setting)) return refuse('not-enabled');
  if (facts.isLeftToOwner === true) return refuse('left-to-owner');
  if (facts.lacksChecks === true) return refuse('no-checks');
  if (facts.isLockedOut === true) return refuse('locked-out');
  if (!facts.isSnapshotOfThisRun) return refuse('foreign-snapshot');
  if (!facts.isCausedByUpgrade) return refuse('other-cause');
  if (facts.snapshotAge?.isCertain !== true) return refuse('age-unknown');
  return facts.snapshotAge.ms <= maxAutoRollbackSnapshotAgeMs ? { allowed: true } : refuse('too-old');
}

function refuse(reason: RollbackRefusal): RollbackDecision {
  return { allowed: false, reason };
}

export interface GuestFailure {
  readonly code: PauseCode;
  readonly hasUpgradeStarted: boolean;
  /** True if the guest had already passed its post-upgrade verification when the failure occurred. */
  readonly isVerified: boolean;
  /** True if a storage under the guest was full or unhealthy. */
  readonly isHostFault?: boolean;
}

/**
 * The failure codes that a rollback can fix. In each case, package installation has ended and left the guest in a worse state than before.
 */
const damageCodes: readonly PauseCode[] = ['upgrade.failed', 'upgrade.incomplete', 'reboot.deadline', 'rejoin.deadline'];

/** Returns true if the upgrade caused the failure, so that restoring the old packages would fix it. */
export function isGuestFailureCausedByUpgrade({ code, hasUpgradeStarted, isVerified, isHostFault }: GuestFailure): boolean {
  return hasUpgradeStarted && !isVerified && isHostFault !== true && damageCodes.includes(code);
}

/** Returns true if a rollback has repaired nothing. If it has repaired a part of the damage, the update has caused that part. */
export function isDamageUnchanged(before: readonly string[], after: readonly string[]): boolean {
  return before.length > 0 && before.every((item) => after.includes(item));
}

export interface GuestStartFailure {
  readonly kind: GuestKind;
  /** True if the error message points to a problem on the node, such as a storage, a bridge or quorum. */
  readonly namesHostProblem: boolean;
  readonly areStoragesActive: boolean;
}

/**
 * Returns true if the guest's upgrade may be why the guest failed to start. This applies only to containers, because starting a container
 * runs its init system and reads its release file, whereas starting a VM just launches QEMU.
 */
export function isStartFailureCausedByUpgrade({ kind, namesHostProblem, areStoragesActive }: GuestStartFailure): boolean {
  return kind === 'lxc' && !namesHostProblem && areStoragesActive;
}
