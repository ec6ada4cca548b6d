/** Decides whether a run may go ahead while a node is offline. The quorum check decides separately whether each reboot leaves enough votes. */
import type { QuorumFacts } from '../../model/cluster/cluster-state.ts';

export interface OfflineNodeFacts {
  readonly isExcluded: boolean;
  /** True if the node responds over SSH although corosync has lost it. */
  readonly isReachable: boolean;
  /** True if this run has moved guests to the node and has not moved them back. */
  readonly hostsMovedGuests: boolean;
  /** The sum of the votes of all nodes in corosync.conf, including those that are offline. */
  readonly configuredNodeVotes: number;
  readonly quorum: Pick<QuorumFacts, 'expectedVotes' | 'qdevice'> | undefined;
}

/**
 * Says whether a run may continue while a node is offline. Only `tolerated` allows it.
 *
 * - `tolerated`: the node is meant to be off, and the run continues without it.
 * - `not-excluded`: the node would be tolerated if it had `patch: false`.
 * - `isolated`: the node is running but corosync has lost it, so the cluster has a fault.
 * - `hosts-guests`: the node went offline with guests that this run had moved there.
 * - `votes-overridden`: someone has run `pvecm expected`. A rebooted node restores the configured value, and quorum may then be lost.
 */
export type OfflineNodeVerdict = 'tolerated' | 'not-excluded' | 'isolated' | 'hosts-guests' | 'votes-unknown' | 'votes-overridden';

export function judgeOfflineNode({
  isExcluded,
  isReachable,
  hostsMovedGuests,
  configuredNodeVotes,
  quorum,
}: OfflineNodeFacts): OfflineNodeVerdict {
  if (isReachable) return 'isolated';
  if (hostsMovedGuests) return 'hosts-guests';
  if (quorum === undefined) return 'votes-unknown';
  const deviceVotes = quorum.qdevice.kind === 'configured' ? quorum.qdevice.votes : 0;
  if (quorum.expectedVotes < configuredNodeVotes + deviceVotes) return 'votes-overridden';
  return isExcluded ? 'tolerated' : 'not-excluded';
}
