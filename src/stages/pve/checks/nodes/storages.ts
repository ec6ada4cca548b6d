/** Checks that storages are available and ZFS pools are healthy. */
import type { ClusterState, StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import { listActiveGuests, mayStorageDependOnStoppedGuest } from '../../discovery/node-selectors.ts';
import {
  buildReadFailureFinding,
  type PreflightCheck,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { explainStorageOutage } from './storage-outage.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { describeZfsPoolProblem, lacksOnlyRedundancy, type ZfsPoolFacts } from '../../../../model/cluster/node.ts';

/** Checks that every storage is available on all nodes where it is enabled, because guests that need it could not start otherwise. */
export const checkStorages: PreflightCheck = ({ cluster, checkedNodes, allHosts, scope }) => {
  if (cluster.membership.kind === 'lone') return [];
  if (!cluster.storages.known) return buildReadFailureFinding('cluster', 'cannot read the status of the storages', cluster.storages.why);
  const online = cluster.nodes.filter((node) => node.online).map((node) => node.name);
  const rows = cluster.storages.value;
  const stopped = (scope.temporaryChanges ?? []).flatMap((change) =>
    change.kind === 'guest-stopped' || change.kind === 'ha-stopped' ? [change.vmid] : [],
  );
  const stoppedGuests = valueOrDefault(cluster.guests, []).filter(({ status }) => status.known && status.value.kind === 'stopped');
  return rows
    .filter((row) => !row.available && online.includes(row.node))
    .map((row) => {
      const isServerStopped = mayStorageDependOnStoppedGuest(row.storage, rows, stopped);
      const isBlocking = storesGuestDisks(row) && !isServerStopped && checkedNodes.some((node) => node.name === row.node);
      const services = allHosts.find(({ node }) => node === row.node)?.facts.services;
      const isUnreported = services?.known === true && ['failed', 'inactive'].includes(services.value['pvestatd'] ?? '');
      const repair = isUnreported
        ? `pvestatd reports the status of storages, but is not running; on ${row.node}: systemctl start pvestatd`
        : (explainStorageOutage(row.storage, rows, stoppedGuests, cluster)?.advice ??
          `on ${row.node}: pvesm status --storage ${row.storage}; make the storage available again, or disable it on that node`);
      return {
        severity: isBlocking ? 'blocker' : 'warning',
        subject: row.node,
        headline: `storage ${row.storage} is not available on ${row.node}`,
        evidence: `${row.node} reports no status for this storage; type ${row.plugin}, content: ${row.content.length === 0 ? 'none' : row.content.join(', ')}`,
        advice: isServerStopped ? 'no action is needed if the storage is served by a guest that this run has stopped' : repair,
        ...(isBlocking && !mayBeInUse(row, cluster) ? { key: { kind: 'storage', names: [row.storage] } as const } : {}),
      };
    });
};

/**
 * Returns true if a running guest on the node may have a volume on this storage. The storage's outage cannot be overridden with `--accept`
 * in that case, because stopping a guest that cannot write to its disk loses data.
 */
function mayBeInUse({ node, storage }: StorageFacts, cluster: ClusterState): boolean {
  if (!cluster.guests.known) return true;
  return listActiveGuests(cluster, node).some(
    ({ config }) => !config.known || config.value.volumes.some((volume) => volume.storage === storage),
  );
}

function storesGuestDisks(row: StorageFacts): boolean {
  return row.content.includes('images') || row.content.includes('rootdir');
}

/** Checks the health of ZFS pools, because a pool that has lost a disk may not import after a reboot. */
export const checkZfs: PreflightCheck = ({ hosts, willEvacuate }) =>
  hosts.flatMap(({ node, facts: { zfs } }): PreflightCheckFindings => {
    if (!zfs.known) return buildReadFailureFinding(node, `the state of the ZFS pools of ${node} is unknown`, zfs.why);
    if (zfs.value.kind !== 'unhealthy') return [];
    const { pools = [], text } = zfs.value;
    if (pools.length > 0)
      return pools.map((pool) => {
        const finding = describePool(node, pool);
        return lacksOnlyRedundancy(pool) && !willEvacuate(node) ? { ...finding, severity: 'warning' } : finding;
      });
    return {
      severity: 'blocker',
      subject: node,
      headline: `a ZFS pool of ${node} is not healthy`,
      evidence: text
        .trim()
        .replace(/\s+/g, (whitespace) => (whitespace.includes('\n') ? ' / ' : whitespace))
        .slice(0, 300),
      advice: `on ${node}: run zpool status -v and follow the advice in its output`,
    };
  });

function describePool(node: string, pool: ZfsPoolFacts): FindingWithoutCheckName {
  const { name, condition, status, action, evidence } = pool;
  const advice = action === '' ? 'follow its advice' : `ZFS advises: ${action}`;
  switch (condition) {
    case 'whole':
      return {
        severity: 'info',
        subject: node,
        headline: `pool ${name} on ${node} is healthy, but zpool status shows a notice`,
        evidence: [evidence, status].filter((part) => part !== '').join('; '),
        advice: getPoolAdvice(pool),
      };
    case 'repaired':
      return {
        severity: 'warning',
        subject: node,
        headline: `ZFS has repaired checksum errors in pool ${name} on ${node}`,
        evidence,
        advice: `on ${node}, check the disk with smartctl and replace it if the errors recur; zpool clear ${name} resets the counters`,
      };
    case 'healing':
      return {
        severity: 'blocker',
        subject: node,
        headline: describeZfsPoolProblem(node, pool),
        evidence,
        advice: `wait for the resilver to finish; on ${node}: zpool status ${name}`,
        passes: true,
      };
    case 'sick':
      return {
        severity: 'blocker',
        subject: node,
        headline: describeZfsPoolProblem(node, pool),
        evidence: [evidence, status].filter((part) => part !== '').join('; '),
        advice: `on ${node}: zpool status -v ${name}; ${advice.replace(/\.$/, '')}; to patch the other nodes meanwhile, set nodes.${node}.patch: false`,
      };
    default:
      return condition satisfies never;
  }
}

/**
 * Returns the advice from `zpool status`. If the pool's hostid does not match the node's, a fix for the root pool is appended.
 *
 * The usual fix is to export and import the pool, but a root pool cannot be exported. Rebuilding the initramfs makes the next boot import
 * the pool with the node's current hostid.
 */
function getPoolAdvice({ status, action }: ZfsPoolFacts): string {
  const hasHostidMismatch = /^Mismatch between pool hostid and system hostid/.test(status);
  return hasHostidMismatch ? `${action} For the root pool: zgenhostid -f "$(hostid)", update-initramfs -u -k all, and a reboot` : action;
}
