/** Checks that storages are available and ZFS pools are healthy. */
import type { StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import { mayBeServedByStoppedGuest } from '../../discovery/node-selectors.ts';
import { unknownFinding, type PreflightCheck, type FindingDraft, type CheckResult } from '../check-context.ts';
import { describeZfsPoolProblem, type ZfsPoolFacts } from '../../../../model/cluster/node.ts';

/** Checks that every storage is available on all nodes where it is enabled, because guests that need it could not start otherwise. */
export const checkStorages: PreflightCheck = ({ cluster, checkedNodes, scope }) => {
  if (cluster.membership.kind === 'lone') return [];
  if (!cluster.storages.known) return unknownFinding('cluster', 'it is unknown which storages work', cluster.storages.why);
  const online = cluster.nodes.filter((node) => node.online).map((node) => node.name);
  const rows = cluster.storages.value;
  const stopped = (scope.loans ?? []).flatMap((change) =>
    change.kind === 'guest-stopped' || change.kind === 'ha-stopped' ? [change.vmid] : [],
  );
  return rows
    .filter((row) => !row.available && online.includes(row.node))
    .map((row) => {
      const isServerStopped = mayBeServedByStoppedGuest(row.storage, rows, stopped);
      const isBlocking = storesGuestDisks(row) && !isServerStopped && checkedNodes.some((node) => node.name === row.node);
      return {
        severity: isBlocking ? 'blocker' : 'warning',
        subject: row.node,
        what: `storage ${row.storage} is not available on ${row.node}`,
        seen: `${row.node} reports no status of it; type ${row.plugin}, for ${row.content.length === 0 ? 'nothing' : row.content.join(', ')}`,
        next: isServerStopped
          ? 'nothing, if a guest that this run has stopped serves it'
          : `on ${row.node}: pvesm status --storage ${row.storage}; bring it back, or disable it there`,
      };
    });
};

function storesGuestDisks(row: StorageFacts): boolean {
  return row.content.includes('images') || row.content.includes('rootdir');
}

/** Checks the health of ZFS pools, because a pool that has lost a disk may not import after a reboot. */
export const checkZfs: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts: { zfs } }): CheckResult => {
    if (!zfs.known) return unknownFinding(node, `the state of the ZFS pools of ${node} is unknown`, zfs.why);
    if (zfs.value.kind !== 'unhealthy') return [];
    const { pools = [], text } = zfs.value;
    if (pools.length > 0) return pools.map((pool) => describePool(node, pool));
    return {
      severity: 'blocker',
      subject: node,
      what: `a ZFS pool of ${node} is not healthy`,
      seen: text
        .trim()
        .replace(/\s+/g, (whitespace) => (whitespace.includes('\n') ? ' / ' : whitespace))
        .slice(0, 300),
      next: `on ${node}: zpool status -v, and do what it advises`,
    };
  });

function describePool(node: string, pool: ZfsPoolFacts): FindingDraft {
  const { name, condition, status, action, seen } = pool;
  const advice = action === '' ? 'do what it advises' : `by its advice: ${action}`;
  switch (condition) {
    case 'whole':
      return {
        severity: 'info',
        subject: node,
        what: `pool ${name} of ${node} is healthy, and ZFS has a remark`,
        seen: [seen, status].filter((part) => part !== '').join('; '),
        next: getPoolAdvice(pool),
      };
    case 'healing':
      return {
        severity: 'blocker',
        subject: node,
        what: describeZfsPoolProblem(node, pool),
        seen,
        next: `wait until that has ended; on ${node}: zpool status ${name}`,
        passes: true,
      };
    case 'sick':
      return {
        severity: 'blocker',
        subject: node,
        what: describeZfsPoolProblem(node, pool),
        seen: [seen, status].filter((part) => part !== '').join('; '),
        next: `on ${node}: zpool status -v ${name}; ${advice}`,
      };
    default:
      return condition satisfies never;
  }
}

/**
 * Returns ZFS's own advice, plus a fix for a hostid mismatch on the root pool. That pool cannot be exported, but a rebuilt initramfs
 * imports it with the node's current hostid.
 */
function getPoolAdvice({ status, action }: ZfsPoolFacts): string {
  const hasHostidMismatch = /^Mismatch between pool hostid and system hostid/.test(status);
  return hasHostidMismatch
    ? `${action} For the pool that the node runs from: zgenhostid -f "$(hostid)", update-initramfs -u -k all, and a reboot`
    : action;
}
