/** Checks that storages are available and ZFS pools are healthy. */
import type { StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import { mayStorageDependOnStoppedGuest } from '../../discovery/nodes/node-selectors.ts';
import {
  buildReadFailureFinding,
  type PreflightCheck,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { assessStorageNeed, formatStorageRemovalCommand } from './storage-need.ts';
import { explainStorageOutage } from './storage-outage.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { describeZfsPoolProblem, lacksOnlyRedundancy, type ZfsPoolFacts } from '../../../../model/cluster/node.ts';
import { posixQuote } from '../../../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';
import { describeResilver } from '../../../../gates/boot-safety/restart-risks.ts';

/**
 * Reports every storage that is enabled on a node but unavailable there. That blocks the run only if a guest needs the storage. A storage
 * that a node loses after its update is judged by the node health verdict instead, whether a guest needs it or not.
 */
export const checkStorages: PreflightCheck = (context) => {
  const { cluster, checkedNodes, allHosts, scope } = context;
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
      const services = allHosts.find(({ node }) => node === row.node)?.facts.services;
      const isUnreported = services?.known === true && ['failed', 'inactive'].includes(services.value['pvestatd'] ?? '');
      const need = assessStorageNeed(row, context);
      // Without pvestatd, the node's baseline would have no storages, so the loss of one would go unnoticed.
      const isHarmless = need === 'none' && !isUnreported;
      const isBlocking = !isHarmless && storesGuestDisks(row) && !isServerStopped && checkedNodes.some((node) => node.name === row.node);
      const repair = isUnreported
        ? rich`pvestatd reports the status of storages, but is not running; on ${row.node}: ${cmd`systemctl start pvestatd`}`
        : (explainStorageOutage(row.storage, rows, stoppedGuests, cluster)?.advice ??
          formatNodeAdvice(row, isHarmless ? formatStorageRemovalCommand(row, context) : undefined));
      return {
        severity: isBlocking ? 'blocker' : 'warning',
        subject: row.node,
        headline: `storage ${row.storage} is not available on ${row.node}`,
        evidence: `${row.node} reports no status for this storage; type ${row.plugin}, content: ${row.content.length === 0 ? 'none' : row.content.join(', ')}`,
        advice: isServerStopped ? 'no action is needed if the storage is served by a guest that this run has stopped' : repair,
        ...(isBlocking && need !== 'in-use' ? { key: { kind: 'storage', names: [row.storage] } as const } : {}),
      };
    });
};

function formatNodeAdvice({ node, storage }: StorageFacts, removalCommand: RichText | undefined): RichText {
  const repair = rich`on ${node}: ${cmd`pvesm status --storage ${posixQuote(storage)}`}; make the storage available again`;
  return removalCommand === undefined ? repair : rich`${repair}; or, if ${node} is not meant to have it: ${removalCommand}`;
}

function storesGuestDisks(row: StorageFacts): boolean {
  return row.content.includes('images') || row.content.includes('rootdir');
}

/** Checks the health of ZFS pools, because a pool that has lost a disk may not import after a reboot. */
export const checkZfs: PreflightCheck = ({ hosts, predictDrainScope }) =>
  hosts.flatMap(({ node, facts: { zfs } }): PreflightCheckFindings => {
    if (!zfs.known) return buildReadFailureFinding(node, `the state of the ZFS pools of ${node} is unknown`, zfs.why);
    if (zfs.value.kind !== 'unhealthy') return [];
    const { pools = [], text } = zfs.value;
    if (pools.length > 0)
      return pools.map((pool) => {
        const finding = describePool(node, pool);
        return lacksOnlyRedundancy(pool) && predictDrainScope(node) !== 'all' ? { ...finding, severity: 'warning' } : finding;
      });
    return {
      severity: 'blocker',
      subject: node,
      headline: `a ZFS pool of ${node} is not healthy`,
      evidence: text
        .trim()
        .replace(/\s+/g, (whitespace) => (whitespace.includes('\n') ? ' / ' : whitespace))
        .slice(0, 300),
      advice: rich`on ${node}: run ${cmd`zpool status -v`} and follow the advice in its output`,
    };
  });

/** Only a run by hand needs this, because the timer goes on with the other nodes by itself. */
export function formatSkipNodeHint(node: string): string {
  return `; to patch the other nodes meanwhile, set nodes.${node}.patch: false`;
}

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
        advice: `on ${node}, check the disk with smartctl and replace it if the errors recur; zpool clear ${posixQuote(name)} resets the counters`,
      };
    case 'healing':
      return { subject: node, ...describeResilver(node, pool) };
    case 'sick':
      return {
        severity: 'blocker',
        subject: node,
        headline: describeZfsPoolProblem(node, pool),
        evidence: [evidence, status].filter((part) => part !== '').join('; '),
        advice: rich`on ${node}: ${cmd`zpool status -v ${posixQuote(name)}`}; ${advice.replace(/\.$/, '')}${formatSkipNodeHint(node)}`,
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
function getPoolAdvice({ status, action }: ZfsPoolFacts): RichText {
  const hasHostidMismatch = /^Mismatch between pool hostid and system hostid/.test(status);
  return hasHostidMismatch
    ? rich`${action} For the root pool: ${cmd`zgenhostid -f "$(hostid)"`}, ${cmd`update-initramfs -u -k all`}, and a reboot`
    : action;
}
