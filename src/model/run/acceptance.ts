/**
 * Gives the problems that checks report (findings) stable ids, so that an administrator can use `--accept` to let a run continue despite
 * one specific problem.
 */

/**
 * The kinds of problems that an administrator may override with `--accept`. Never add a kind for a problem that endangers data or quorum.
 */
export type AcceptableFindingKind =
  | 'interface'
  | 'corosync-link'
  | 'clock'
  | 'unit'
  | 'storage'
  | 'zfs-pool'
  | 'degraded-pool'
  | 'multipath'
  | 'ceph-daemon'
  | 'kernel-errors'
  | 'web-interface'
  | 'failed-kernel'
  | 'canary'
  | 'dkms'
  | 'backup'
  | 'package-versions'
  | 'ha-option'
  | 'suspect-update'
  | 'started-by-hand'
  // Only `proxroll check --release` reports the following kinds.
  | 'pve8to9'
  | 'repository'
  | 'held-packages'
  | 'removed-packages'
  | 'application'
  | 'nesting'
  | 'unpinned-interfaces'
  | 'renamed-interface'
  | 'old-kernel';

/** Identifies a reported problem by its kind and the affected objects, so that rewording the message does not change the problem's id. */
export interface FindingKey {
  readonly kind: AcceptableFindingKind;
  /** The names of everything that the finding covers, such as an interface or the VMIDs of several guests. Their order does not matter. */
  readonly names: readonly string[];
}

export interface AcceptableFinding {
  /** The value for `--accept`, such as `pve2/interface/enp1s0f0`. */
  readonly id: string;
  readonly subject: string;
  readonly headline: string;
}

export interface AcceptedFinding extends AcceptableFinding {
  /** The user who accepted the finding, if known. */
  readonly by?: string;
  readonly atMs: number;
}

export function listAcceptedIds({ accepted = [] }: { readonly accepted?: readonly AcceptedFinding[] }): readonly string[] {
  return accepted.map(({ id }) => id);
}
