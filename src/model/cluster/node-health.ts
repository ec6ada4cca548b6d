/** The input and the result of the verdict on a patched node's health. Its baseline is `NodeHealthBaseline`. */
import type { QueryResult } from '../query-result.ts';
import type { FindingKey } from '../run/acceptance.ts';
import type { BootFindings } from '../kernels/boot-history.ts';
import type { CephFacts } from './ceph.ts';
import type { StorageFacts } from './cluster-state.ts';
import type { HostFacts } from './node.ts';
import type { RedundancySystem } from '../storage/storage-redundancy.ts';
import type { KernelFailure } from '../kernels/update-trials.ts';

/** What a node reports about itself. */
export type NodeReadings = Pick<
  HostFacts,
  | 'services'
  | 'failedUnits'
  | 'restartingUnits'
  | 'zfs'
  | 'zfsPools'
  | 'redundancy'
  | 'links'
  | 'configuredLinks'
  | 'corosyncLinks'
  | 'clockSynchronised'
  | 'kernelErrors'
>;

export interface NodeObservation {
  /** It is unknown if the node does not answer. */
  readonly host: QueryResult<NodeReadings>;
  readonly membership: 'member' | 'offline' | 'standalone';
  /** The status of every storage on every node. */
  readonly storages: QueryResult<readonly StorageFacts[]>;
  /** It is missing if Ceph's daemons are not compared. */
  readonly ceph?: QueryResult<CephFacts> | undefined;
  /** How the boots of the new kernel have ended. It is missing if there is nothing to report, or no new kernel. */
  readonly boots?: BootFindings | undefined;
  /** Set if the node has left the new kernel for an older one. It is missing if there is no new kernel. */
  readonly fallback?: QueryResult<KernelFailure | undefined> | undefined;
}

/**
 * When a node is judged. The longer ago its update was, the more differences are the administrator's own work.
 *
 * - `rejoin`: right after its upgrade or reboot.
 * - `undrain`: right after manual maintenance.
 * - `same-run`: after it has passed one of those, until the run ends.
 * - `later-run`: after that run.
 */
export type NodeHealthMoment = 'rejoin' | 'undrain' | 'same-run' | 'later-run';

export type NodeHealthArea =
  | 'membership'
  | 'service'
  | 'unit'
  | 'pool'
  | 'interface'
  | 'clock'
  | 'corosync-link'
  | 'storage'
  | 'ceph'
  | 'redundancy'
  | 'running-kernel'
  | 'kernel-log'
  | 'boot';

/** One way in which a node is worse than its baseline, or may be. */
export interface NodeProblem {
  readonly area: NodeHealthArea;
  readonly headline: string;
  /** It is set if an administrator may accept the problem. */
  readonly key?: FindingKey;
  /** Set if the area could not be read. The headline is then the reason. */
  readonly isUnknown?: true;
  /** Set if a resilver or resync that is under way will end the problem. */
  readonly isHealing?: true;
  /** The storage system that has lost redundancy. */
  readonly system?: RedundancySystem;
  readonly kernelErrors?: readonly string[];
}

export interface NodeHealthVerdict {
  /** The node is as healthy as before only if this list is empty. */
  readonly problems: readonly NodeProblem[];
  /** Differences that hold nothing back, because the update is not their likely cause. */
  readonly warnings: readonly NodeProblem[];
  readonly accepted: readonly NodeProblem[];
}
