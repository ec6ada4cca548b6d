/** Defines how a finding is identified, so that an administrator can accept that one finding for the rest of a run. */

/** The kinds of findings that an administrator may accept. A finding that endangers data or quorum must not be given a kind. */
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
  | 'dkms'
  | 'backup'
  | 'package-versions';

/** Identifies a finding by its facts, so that its identity does not change with its wording. */
export interface FindingKey {
  readonly kind: AcceptableFindingKind;
  /** The names of everything that the finding covers, such as an interface or the VMIDs of several guests. Their order does not matter. */
  readonly names: readonly string[];
}

export interface AcceptableFinding {
  /** The value for `--accept`, such as `pve2/interface/enp1s0f0`. */
  readonly id: string;
  readonly subject: string;
  readonly what: string;
}

export interface AcceptedFinding extends AcceptableFinding {
  /** The user who accepted the finding, if known. */
  readonly by?: string;
  readonly atMs: number;
}

export function listAcceptedIds({ accepted = [] }: { readonly accepted?: readonly AcceptedFinding[] }): readonly string[] {
  return accepted.map(({ id }) => id);
}
