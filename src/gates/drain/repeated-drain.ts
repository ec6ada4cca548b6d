/** Decides whether `drain --if-needed` and `undrain --if-needed` may succeed without doing anything. A script relies on either answer. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatGuestTitle } from '../../model/guests/guest.ts';
import type { TemporaryChange } from '../../model/run/temporary-change.ts';
import { formatList } from '../../model/text/format.ts';

type Cluster = Pick<ClusterState, 'nodes' | 'guests' | 'membership' | 'lock'>;

/**
 * Returns why a node that was drained earlier is no longer safe to work on, or `undefined` if it is. The node itself may be powered off.
 *
 * @param changes - The drain's temporary changes, which name the guests that the policy `leave` has kept running.
 * @param isExcluded - Says whether a node has `patch: false`, and may therefore be offline.
 */
export function findReasonNotStillDrained(
  node: string,
  { nodes, guests, membership }: Cluster,
  changes: readonly TemporaryChange[],
  isExcluded: (node: string) => boolean,
): string | undefined {
  const offline = nodes.flatMap(({ name, online }) => (online || name === node || isExcluded(name) ? [] : name));
  if (offline.length > 0) return `${formatList(offline)} ${offline.length === 1 ? 'is' : 'are'} offline`;
  if (membership.kind === 'cluster' && !membership.quorum.known) return `the quorum cannot be read: ${membership.quorum.why}`;
  if (!nodes.some(({ name, online }) => name === node && online)) return undefined;
  if (!guests.known) return `the guests cannot be listed: ${guests.why}`;
  const isLeft = (vmid: number) => changes.some((change) => change.kind === 'guest-left' && change.vmid === vmid);
  const active = guests.value.filter(
    (guest) => guest.node === node && !isLeft(guest.vmid) && !(guest.status.known && guest.status.value.kind === 'stopped'),
  );
  return active.length === 0 ? undefined : `not stopped on it: ${formatList(active.map(formatGuestTitle))}`;
}

/** Returns why a node that no local run has drained cannot count as in service, or `undefined` if it can. */
export function findReasonNotInService(node: string, { nodes, lock }: Cluster): string | undefined {
  const facts = nodes.find(({ name }) => name === node);
  if (facts === undefined) return 'the cluster has no node of that name';
  if (!lock.known) return `the cluster lock, which names a drained node, cannot be read: ${lock.why}`;
  if (lock.value !== 'free' && lock.value.manualNode === node) return `proxroll on ${lock.value.node} has drained it`;
  return facts.online ? undefined : 'it is offline';
}
