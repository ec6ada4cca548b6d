/** Storages and ZFS pools work. */
import type { StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import { mayBeServedByStoppedGuest } from '../../discovery/node-selectors.ts';
import { unknownFinding, type PreflightCheck, type FindingDraft, type CheckResult } from '../check-context.ts';
import { describeZfsPoolProblem, type ZfsPoolFacts } from '../../../../model/cluster/node.ts';

/** Every storage works on every node where it is enabled: a guest that needs it could not start there. */
export const checkStorages: PreflightCheck = ({ snapshot, checkedNodes: inQuestion, scope }) => {
  if (snapshot.membership.kind === 'lone') return [];
  if (!snapshot.storages.known) return unknownFinding('cluster', 'it is unknown which storages work', snapshot.storages.why);
  const online = snapshot.nodes.filter((node) => node.online).map((node) => node.name);
  const rows = snapshot.storages.value;
  const stopped = (scope.loans ?? []).flatMap((loan) => (loan.kind === 'guest-stopped' || loan.kind === 'ha-stopped' ? [loan.vmid] : []));
  return rows
    .filter((row) => !row.available && online.includes(row.node))
    .map((row) => {
      const served = mayBeServedByStoppedGuest(row.storage, rows, stopped);
      const firm = storesGuestDisks(row) && !served && inQuestion.some((node) => node.name === row.node);
      return {
        severity: firm ? 'blocker' : 'warning',
        subject: row.node,
        what: `storage ${row.storage} is not available on ${row.node}`,
        seen: `${row.node} reports no status of it; type ${row.plugin}, for ${row.content.length === 0 ? 'nothing' : row.content.join(', ')}`,
        next: served
          ? 'nothing, if a guest that this run has stopped serves it'
          : `on ${row.node}: pvesm status --storage ${row.storage}; bring it back, or disable it there`,
      };
    });
};

function storesGuestDisks(row: StorageFacts): boolean {
  return row.content.includes('images') || row.content.includes('rootdir');
}

/** ZFS pools are healthy: a pool that has lost a disk may not come back from a reboot. */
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
        .replace(/\s+/g, (blanks) => (blanks.includes('\n') ? ' / ' : blanks))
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

/** ZFS's own advice. The pool that a node runs from cannot be exported, but its initramfs takes the node's id along, and imports it with that. */
function getPoolAdvice({ status, action }: ZfsPoolFacts): string {
  const isOldId = /^Mismatch between pool hostid and system hostid/.test(status);
  return isOldId
    ? `${action} For the pool that the node runs from: zgenhostid -f "$(hostid)", update-initramfs -u -k all, and a reboot`
    : action;
}
