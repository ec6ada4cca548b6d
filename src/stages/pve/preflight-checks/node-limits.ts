/**
 * Decides what a run of the timer leaves out so that no check blocks it. No finding is overridden: the checks run again on the reduced
 * work, which also shows what that means for the other nodes, such as a missing canary or a migration target that stays too old.
 */
import { isNodeExcluded, withNodeLimits } from '../../../config/node-settings.ts';
import type { PreflightCheckScope } from '../../../engine/context/runtime.ts';
import { isGuestEnrolled } from '../../../gates/machine-health/health-baseline.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts, getHaServiceId } from '../../../model/guests/guest.ts';
import { findReasonsGuestCannotMove } from '../../../model/migration/migration-obstacles.ts';
import { mapQueryResult, valueOrDefault } from '../../../model/query-result.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { findNodeLimit, isNodeLeftAlone, type NodeLimit } from '../../../model/run/node-limit.ts';
import { getMigrationOptions } from '../placement/eligible-targets.ts';
import { hideFollowOnFindings } from './follow-on-findings.ts';
import { runPreflightChecks, type CheckName } from './preflight.ts';
import { mayPatchGuest } from './run-scope.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { cmd, replaceInText, joinText, listDistinctTexts, rich, type RichText } from '../../../model/text/rich-text.ts';
import { formatSkipNodeHint } from './nodes/storages.ts';
import { getAcceptanceId } from '../../../gates/admission/acceptable-findings.ts';

/**
 * What a finding about one node or its guests skips. Any other check may show a failed node, an update that does harm or a cluster without
 * redundancy, and stops all node work. So does a finding about the whole cluster, such as a missing quorum vote.
 */
const skipsByCheck: Readonly<Record<string, 'reboot' | 'node'>> = {
  quorum: 'reboot',
  'storage-servers': 'reboot',
  'backup-server': 'reboot',
  zfs: 'reboot',
  'restart-risk': 'reboot',
  'guest-state': 'reboot',
  'guest-locks': 'reboot',
  'guest-policy': 'reboot',
  'guest-moves': 'reboot',
  memory: 'reboot',
  ha: 'node',
  tasks: 'node',
  'boot-facts': 'node',
  'boot-loader': 'node',
  'next-boot': 'node',
  'new-kernel': 'node',
  'root-space': 'node',
  'boot-space': 'node',
  'archive-space': 'node',
  repositories: 'node',
  subscription: 'node',
  packages: 'node',
  backups: 'node',
} satisfies Partial<Record<CheckName, 'reboot' | 'node'>>;

/**
 * Returns the limits to add to those of the configuration. The list is empty if nothing blocks the run, if no limit helps, or if no machine
 * would be left to patch.
 *
 * @param refreshFailures - The blockers that no check can see.
 */
export function decideNodeLimits(
  cluster: ClusterState,
  config: RunConfig,
  selection: PreflightCheckScope,
  refreshFailures: readonly Finding[] = [],
): readonly NodeLimit[] {
  const scope = { ...selection, when: 'start' } as const;
  const nodes = cluster.nodes
    .map(({ name }) => name)
    .filter((name) => !isNodeExcluded(config, name) && (scope.only.length === 0 || scope.only.includes(name)));
  const hasGuests = valueOrDefault(cluster.guests, []).some(
    (guest) => isGuestEnrolled(guest, config) && mayPatchGuest(guest, { cluster, config, scope }),
  );
  const extend = (limits: readonly NodeLimit[]): readonly NodeLimit[] => {
    const limited = withNodeLimits(config, limits);
    if (!hasGuests && nodes.every((node) => isNodeLeftAlone(limited, node))) return [];
    const blockers = [
      ...hideFollowOnFindings(runPreflightChecks(cluster, limited, scope), cluster, limited),
      ...refreshFailures.filter(({ subject }) => !isNodeLeftAlone(limited, subject)),
    ].filter(isBlockingFinding);
    if (blockers.length === 0) return limits.filter((limit) => limit.nodes.some((node) => findNodeLimit(limited, node) === limit));
    if (limits.some(({ skips }) => skips === 'all')) return [];
    const own = nodes.flatMap((node) => findLimitAtStart(node, blockers, cluster, limited) ?? []);
    // A limit can hide a blocker that concerns all nodes, because Ceph does not object to a node that stays up.
    const general = blockers.filter((blocker) => listAffectedNodes(blocker, cluster).length === 0 && blocker.check !== 'packages');
    if (general.length === 0 && own.length > 0) return extend([...limits, ...own]);
    return extend([{ nodes, skips: 'all', ...summarizeBlockers(general.length > 0 ? general : blockers) }]);
  };
  return nodes.length === 0 ? [] : extend([]);
}

/** A limit that is found during a turn never allows a drain, because the guests may just have been through one. */
function findLimitAtStart(node: string, blockers: readonly Finding[], cluster: ClusterState, config: RunConfig): NodeLimit | undefined {
  const limit = findLimitOfNode(node, blockers, cluster, config);
  const isOnlyBootAtRisk = blockers
    .filter((blocker) => listAffectedNodes(blocker, cluster).includes(node))
    .every(
      ({ subject, guests, check, key }) => subject === node && guests === undefined && (check === 'restart-risk' || key?.kind === 'dkms'),
    );
  return limit?.skips === 'reboot' && isOnlyBootAtRisk ? { ...limit, allowsDrain: true } : limit;
}

/** Returns the next stricter limit of a node that any of the blockers is about. */
export function findLimitOfNode(
  node: string,
  blockers: readonly Finding[],
  cluster: ClusterState,
  config: RunConfig,
): NodeLimit | undefined {
  const own = blockers.filter((blocker) => listAffectedNodes(blocker, cluster).includes(node));
  if (own.length === 0 || isNodeLeftAlone(config, node)) return undefined;
  const skips =
    findNodeLimit(config, node) === undefined && own.every(({ check, key }) => skipsByCheck[check] !== 'node' || key?.kind === 'dkms')
      ? 'reboot'
      : 'node';
  const isLasting = own.every((blocker) => isPartOfSetUp(blocker, cluster, config));
  return { nodes: [node], skips, ...summarizeBlockers(own), ...(isLasting ? { isLasting } : {}) };
}

/** Returns what these checks still have against the work on a node, either directly or because the timer would skip another node. */
export function findRemainingObstacle(
  node: string,
  checks: readonly string[],
  cluster: ClusterState,
  config: RunConfig,
): Obstacle | undefined {
  const scope = { when: 'start', only: [], refreshed: true } as const;
  const blockers = runPreflightChecks(cluster, config, scope).filter((finding) => {
    if (!isBlockingFinding(finding) || !checks.includes(finding.check)) return false;
    const affected = listAffectedNodes(finding, cluster);
    return affected.length === 0 || affected.includes(node);
  });
  if (blockers.length > 0) return summarizeBlockers(hideFollowOnFindings(blockers, cluster, config));
  const limit = findNodeLimit({ nodeLimits: decideNodeLimits(cluster, config, scope) }, node);
  return limit?.checks?.every((check) => checks.includes(check)) === true ? limit : undefined;
}

/** The list is empty if the blocker stops all node work. */
export function listAffectedNodes(blocker: Finding, cluster: ClusterState): readonly string[] {
  // A kernel that is suspected only of a guest's damage has not failed any node.
  if (blocker.check === 'failed-kernel' && blocker.guests !== undefined) return [blocker.subject];
  if (skipsByCheck[blocker.check] === undefined) return [];
  // Of HA's problems, only a guest in the state `error` leaves the other nodes safe to patch.
  if (
    blocker.check === 'ha' &&
    (blocker.guests === undefined || !listAffectedGuests(blocker, cluster).map(getHaServiceId).includes(blocker.subject))
  )
    return [];
  if (cluster.nodes.some(({ name }) => name === blocker.subject)) return [blocker.subject];
  return listAffectedGuests(blocker, cluster).map(({ node }) => node);
}

function listAffectedGuests({ subject, guests = [subject] }: Finding, cluster: ClusterState): readonly GuestFacts[] {
  return valueOrDefault(cluster.guests, []).filter((guest) => guests.includes(formatGuestTitle(guest)));
}

/** A device or a local disk stays, whereas a lock or a forgotten ISO image may be gone tomorrow. */
function isPartOfSetUp(blocker: Finding, cluster: ClusterState, config: RunConfig): boolean {
  if (blocker.check === 'restart-risk') return blocker.fixes !== undefined;
  if (blocker.check !== 'guest-moves') return ['quorum', 'storage-servers', 'guest-policy', 'new-kernel'].includes(blocker.check);
  return listAffectedGuests(blocker, cluster).every(({ lock: _lock, ...guest }) => {
    const ejected = mapQueryResult(guest.config, (own) => ({ ...own, volumes: own.volumes.filter(({ use }) => use !== 'iso') }));
    return findReasonsGuestCannotMove({ ...guest, config: ejected }, cluster, getMigrationOptions(guest, cluster, config)).length > 0;
  });
}

type Obstacle = Pick<NodeLimit, 'headline' | 'headlines' | 'evidence' | 'symptoms' | 'advice' | 'checks'>;

/** No later run of the timer accepts what holds back a guest's restart, so the owner needs the command that does. */
function offerAcceptance(blocker: Finding): RichText {
  const { check, guests, subject, advice } = blocker;
  const id = check === 'restart-risk' && guests !== undefined && blocker.id === undefined ? getAcceptanceId(blocker) : undefined;
  return id === undefined ? advice : rich`${advice}; to reboot ${subject} anyway: ${cmd`proxroll run ${subject} --accept ${id}`}`;
}

export function summarizeBlockers(blockers: readonly Finding[]): Obstacle {
  const list = (field: 'headline' | 'evidence'): readonly string[] =>
    [...new Set(blockers.map((blocker) => blocker[field]))].filter((text) => text !== '');
  const [headlines, symptoms] = [list('headline'), list('evidence')];
  const remedies = blockers.map((one) => replaceInText(offerAcceptance(one), (text) => text.replace(formatSkipNodeHint(one.subject), '')));
  const advice = listDistinctTexts(remedies).filter((text) => text !== '');
  return {
    headline: headlines.join('; '),
    evidence: symptoms.join('; '),
    ...(headlines.length > 1 ? { headlines } : {}),
    ...(symptoms.length > 1 ? { symptoms } : {}),
    advice: joinText(advice, '; '),
    checks: [...new Set(blockers.map(({ check }) => check))],
  };
}
