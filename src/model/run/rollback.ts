/** Defines what `proxroll rollback` takes back on one node. The rollback of a guest to its snapshot is another matter. */
import type { GuestHealthBaseline } from '../health/health.ts';
import type { NodeHealthBaseline, RejectedVersion } from '../plan/step.ts';
import type { TemporaryChange, TemporaryGuestChange } from './temporary-change.ts';
import { cmd, type RichText } from '../text/rich-text.ts';

/** What the operator has typed. */
export interface RollbackRequest {
  readonly node: string;
  /** The package to downgrade, or the bad kernel (see `findNamedKernel`). Without it, the node returns to its previous kernel. */
  readonly package?: string;
  /** The id of the paused or interrupted run that the rollback ends. */
  readonly replaces?: string;
}

export interface KernelRollback {
  readonly kind: 'kernel';
  /** The bad kernel, as `uname -r` prints it. */
  readonly from: string;
  readonly to: string;
  /** True if the request has named `from`, so a command that repeats it must name it too. */
  readonly isNamed?: true;
  /** True if an administrator has already pinned `to`. That pin stays theirs. */
  readonly keepsPin?: true;
  /** True if the node already runs `to`, so the rollback itself needs no reboot. */
  readonly runsPreviousKernel?: true;
}

export interface PackageRollback {
  readonly kind: 'package';
  readonly name: string;
  readonly from: string;
  readonly to: string;
  /** The package and those that have to go back with it, as `name=version`. */
  readonly chosen: readonly string[];
}

/** What a request means for this node. It is decided once, before the run begins, because the rollback changes the facts behind it. */
export type Rollback = (KernelRollback | PackageRollback) & {
  readonly node: string;
  readonly rejects: readonly RejectedVersion[];
  /** The temporary changes that the replaced run has left in place, so that no guest returns to the node before it is verified. */
  readonly inherited?: readonly TemporaryChange[];
  /** The changes of guests that the replaced run has asked to shut down and has stopped waiting for. They are restored if they stop. */
  readonly openShutdowns?: readonly TemporaryChange[];
  /** The nodes of the inherited HA guests when the rollback was admitted, by VMID. The rollback has not moved them there. */
  readonly haLocations?: Readonly<Record<number, string>>;
  /** The node's state before the replaced run patched it. Its present state may already show the damage. */
  readonly baseline?: NodeHealthBaseline;
  /** What worked in the inherited guests before the replaced run stopped or moved them. */
  readonly guestBaselines?: readonly GuestHealthBaseline[];
};

/** Lists the guests that the replaced run has moved away, and that the rollback brings back. */
export function listInheritedGuests(rollback: Rollback | undefined): readonly TemporaryGuestChange[] {
  return (rollback?.inherited ?? []).flatMap((change) => ('vmid' in change ? [change] : []));
}

export function formatRollbackCommand(request: RollbackRequest): RichText {
  return cmd`proxroll ${formatRollbackArguments(request)}`;
}

export function formatRollbackArguments({ node, package: name }: RollbackRequest): `rollback ${string}` {
  return `rollback ${node}${name === undefined ? '' : ` --package ${name}`}`;
}

export function toRollbackRequest(rollback: Rollback): RollbackRequest {
  const { node } = rollback;
  if (rollback.kind === 'package') return { node, package: rollback.name };
  return rollback.isNamed === true ? buildKernelRollbackRequest(node, rollback.from) : { node };
}

/** @param kernel The bad kernel, as `uname -r` prints it. */
export function buildKernelRollbackRequest(node: string, kernel: string): RollbackRequest {
  return { node, package: `proxmox-kernel-${kernel}` };
}

/** Returns the bad kernel if the request names one, by the package of its image or as `uname -r` prints it. */
export function findNamedKernel(request: RollbackRequest): string | undefined {
  return /^(?:(?:proxmox|pve)-kernel-)?(\d+\.\d+\.\d+-.*pve)(?:-signed)?$/.exec(request.package ?? '')?.[1];
}

/** Returns `kernel 6.14.11-5-pve` or `pve-qemu-kvm 10.0.2-4`. */
export function formatRollbackTarget(rollback: Rollback): string {
  return `${rollback.kind === 'kernel' ? 'kernel' : rollback.name} ${rollback.to}`;
}
