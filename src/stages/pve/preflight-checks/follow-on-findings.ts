/**
 * Hides findings that only follow from another, so that one cause is reported once and nobody acts on the advice for a symptom.
 *
 * A finding is hidden only while its cause blocks the run, and a cause is never hidden. So the result blocks a run exactly if the input
 * does. Apply acceptances first: an accepted cause no longer blocks, and whatever follows from it is then reported.
 */
import type { Config } from '../../../config/schema.ts';
import type { ClusterState, QuorumFacts } from '../../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { findReasonsGuestCannotMove } from '../../../model/migration/migration-obstacles.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { formatList, mib } from '../../../model/text/format.ts';
import { findFileSystemForPath } from '../../../model/storage/file-systems.ts';
import { aptCachePath } from '../../../model/packages/archive-retention.ts';
import { findMigrationObstacles, getMigrationOptions } from '../placement/eligible-targets.ts';
import { assessQuorumWithoutNode } from './quorum/quorum-votes.ts';

interface Causes {
  readonly cluster: ClusterState;
  readonly config: Config;
  readonly guestsByTitle: ReadonlyMap<string, GuestFacts>;
  /** The remaining lists hold the nodes that a blocking finding reports for that reason. */
  readonly offline: readonly NodeFacts[];
  readonly offlineOrUnreachable: readonly NodeFacts[];
  readonly withFullRoot: readonly NodeFacts[];
  readonly withRunningTask: readonly NodeFacts[];
}

/** Says for each check whether one of its findings follows from a cause. The checks that report causes must not be listed here. */
const followsFromCause: Readonly<Record<string, (finding: Finding, causes: Causes) => boolean>> = {
  quorum: lacksOnlyOfflineVotes,
  ha: ({ subject }, { offline }) => includesNode(offline, subject),
  'guest-state': ({ subject }, { guestsByTitle, offline }) => includesNode(offline, guestsByTitle.get(subject)?.node),
  'guest-locks': isLockedByReportedTask,
  'guest-moves': ({ subject, guests = [subject] }, causes) => guests.every((title) => lacksOnlyATarget(title, causes)),
  memory: ({ subject }, { offlineOrUnreachable }) => offlineOrUnreachable.some(({ name }) => name !== subject),
  'boot-space': ({ subject }, causes) =>
    isShortOnlyOnRoot(subject, ['/boot', '/boot/efi'], causes.config.limits.boot_free_mib * mib, causes),
  'archive-space': ({ subject }, causes) => isShortOnlyOnRoot(subject, [aptCachePath], Infinity, causes),
};

export function hideFollowOnFindings(findings: readonly Finding[], cluster: ClusterState, config: Config): readonly Finding[] {
  const blocking = findings.filter(isBlockingFinding);
  if (blocking.length === 0) return findings;
  const listReported = (name: string): readonly NodeFacts[] =>
    cluster.nodes.filter((node) => blocking.some(({ check, subject }) => check === name && subject === node.name));
  const offline = listReported('online').filter(({ online }) => !online);
  const causes: Causes = {
    cluster,
    config,
    guestsByTitle: new Map(valueOrDefault(cluster.guests, []).map((guest) => [formatGuestTitle(guest), guest])),
    offline,
    offlineOrUnreachable: [...offline, ...listReported('ssh')],
    withFullRoot: listReported('root-space'),
    withRunningTask: listReported('tasks'),
  };
  // A run waits for a finding that passes, and `--accept` must find the finding that it names.
  const isHidden = (finding: Finding): boolean =>
    finding.passes !== true && finding.id === undefined && followsFromCause[finding.check]?.(finding, causes) === true;
  return mergeRefusedLogins(
    findings.filter((finding) => !isHidden(finding)),
    cluster,
  );
}

function includesNode(nodes: readonly NodeFacts[], node: string | undefined): boolean {
  return nodes.some(({ name }) => name === node);
}

/** Whether the node's reboot would cost the quorum now, but not once the offline nodes are back. */
function lacksOnlyOfflineVotes({ subject }: Finding, { cluster: { membership, nodes }, offline }: Causes): boolean {
  if (membership.kind === 'lone' || !membership.quorum.known || !includesNode(nodes, subject)) return false;
  const now = membership.quorum.value;
  const restored: QuorumFacts = { ...now, totalVotes: offline.reduce((sum, { votes }) => sum + votes, now.totalVotes) };
  const restoredNodes = nodes.map((node) => (offline.includes(node) ? { ...node, online: true } : node));
  return (
    assessQuorumWithoutNode(now, nodes, subject).kind === 'loses-quorum' &&
    assessQuorumWithoutNode(restored, restoredNodes, subject).kind === 'yes'
  );
}

function isLockedByReportedTask({ subject }: Finding, { cluster, guestsByTitle, withRunningTask }: Causes): boolean {
  const vmid = guestsByTitle.get(subject)?.vmid;
  return valueOrDefault(cluster.tasks, []).some(({ id, node }) => id === String(vmid) && includesNode(withRunningTask, node));
}

/** Whether nothing ties the guest to its node, and only a node that cannot be examined might take it. */
function lacksOnlyATarget(title: string, { cluster, config, guestsByTitle, offlineOrUnreachable }: Causes): boolean {
  const guest = guestsByTitle.get(title);
  if (guest === undefined || offlineOrUnreachable.every(({ name }) => name === guest.node)) return false;
  const options = getMigrationOptions(guest, cluster, config);
  return (
    findReasonsGuestCannotMove(guest, cluster, options).length === 0 &&
    cluster.nodes.every(({ name }) => name === guest.node || findMigrationObstacles(guest, name, cluster, options).length > 0)
  );
}

/** Whether the node's root file system is reported as full, and each of the paths either lies on it or has enough space. */
function isShortOnlyOnRoot(node: string, paths: readonly string[], neededBytes: number, { withFullRoot }: Causes): boolean {
  const host = withFullRoot.find(({ name }) => name === node)?.host;
  if (host?.answered !== true) return false;
  return paths.every((path) => {
    const fileSystem = findFileSystemForPath(path, valueOrDefault(host.facts.fileSystems, []));
    return fileSystem !== undefined && (fileSystem.mountPoint === '/' || fileSystem.freeBytes >= neededBytes);
  });
}

/** All nodes get the same user and keys, so a login or sudo that several of them refuse is one problem. */
function mergeRefusedLogins(findings: readonly Finding[], { nodes }: ClusterState): readonly Finding[] {
  const getRefusal = (finding: Finding): 'login' | 'sudo' | undefined => {
    const host =
      finding.check === 'ssh' && isBlockingFinding(finding) ? nodes.find(({ name }) => name === finding.subject)?.host : undefined;
    if (host?.answered !== false || host.code !== 'login') return undefined;
    return host.isSudoRefusal === true ? 'sudo' : 'login';
  };
  return findings.flatMap((finding) => {
    const refusal = getRefusal(finding);
    if (refusal === undefined) return finding;
    const [first, ...others] = findings.filter((other) => getRefusal(other) === refusal);
    if (finding !== first) return [];
    if (others.length === 0) return finding;
    const names = formatList(others.map(({ subject }) => subject));
    return { ...finding, headline: `${finding.headline}, and so ${others.length === 1 ? 'does' : 'do'} ${names}` };
  });
}
