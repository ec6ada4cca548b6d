/**
 * Orders the nodes for a release upgrade and proves that each of them can be drained when its turn comes. The sequence is played through
 * on a copy of the cluster state, with the same search that plans a real drain.
 */
import type { Config } from '../../../config/schema.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getPveRelease, isAwaitingReleaseReboot } from '../../../model/cluster/pve-release.ts';
import { chooseEvacuationMethod, evacuationNeedsTargetNode } from '../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, getRequiredMemoryBytes, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { Finding } from '../../../model/run/finding.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { compareNamesNaturally } from '../../../model/text/compare-names.ts';
import { formatBytes } from '../../../model/text/format.ts';
import { formatTruncatedList } from '../../../model/text/truncated-list.ts';
import { describeHaReleaseRisk } from './ha-release-risk.ts';
import { searchGuestMoves, type GuestMoveSearchResult } from './move-search.ts';
import { predictStateAfterUpgrade } from './release-prediction.ts';
import { placeGuests } from './eligible-targets.ts';

export interface ReleaseSequence {
  /** The nodes whose upgrade is not finished. A node that is drained, or upgraded but not rebooted, comes first. */
  readonly order: readonly string[];
  /** The list is empty if every node can be drained in this order. */
  readonly findings: readonly Finding[];
}

/** A drain that is waiting for `proxroll undrain`. Its temporary changes tell which guests will come back to the node. */
export interface UnfinishedDrain {
  readonly node: string;
  readonly changes: readonly TemporaryChange[];
}

export function planReleaseSequence(cluster: ClusterState, config: Config, targetMajor: number, drain?: UnfinishedDrain): ReleaseSequence {
  const { begun, others, own } = groupRemainingNodes(cluster, config, targetMajor, drain?.node);
  const unknowns = describeUnknowns(cluster);
  if (unknowns.length > 0) return { order: [...begun, ...others, ...own], findings: unknowns };
  const order: string[] = [];
  const findings: Finding[] = [];
  let state = cluster;
  for (let waiting = [...begun, ...others, ...own]; waiting.length > 0;) {
    // If guests return, each drain starts from the same placement, so no other order would fit better.
    const isOrderFixed = config.return_guests || waiting.some((name) => begun.includes(name));
    const turn = chooseNextTurn(isOrderFixed ? waiting.slice(0, 1) : waiting, state, config);
    if (turn === undefined) break;
    order.push(turn.node);
    findings.push(...turn.findings);
    const changes = turn.node === drain?.node ? drain.changes : [];
    state = predictStateAfterUpgrade(state, config, { node: turn.node, targetMajor, targets: turn.targets, changes });
    waiting = waiting.filter((name) => name !== turn.node);
  }
  return { order, findings };
}

/**
 * Groups the nodes that still need a turn. Nodes with little guest memory come first, so that a failed upgrade affects few guests. The node
 * that runs proxroll comes last, so that the upgrade has worked elsewhere before.
 */
function groupRemainingNodes(
  cluster: ClusterState,
  config: Config,
  targetMajor: number,
  drainedNode: string | undefined,
): Readonly<Record<'begun' | 'others' | 'own', readonly string[]>> {
  const haNodes = cluster.ha.known && cluster.ha.value.kind === 'used' ? cluster.ha.value.nodes : {};
  const remaining = cluster.nodes.flatMap((node) => {
    const { name } = node;
    const isInMaintenance = haNodes[name]?.maintenanceRequested === true || haNodes[name]?.state === 'maintenance';
    const hasBegun = name === drainedNode || isInMaintenance || isAwaitingReleaseReboot(node);
    // A node whose release is unknown may still need the upgrade.
    if (!hasBegun && valueOrDefault(getPveRelease(node), 0) >= targetMajor) return [];
    const bytes = listMigratedGuests(name, cluster, config).reduce(
      (sum, guest) => sum + valueOrDefault(getRequiredMemoryBytes(guest), 0),
      0,
    );
    return [{ name, bytes, group: hasBegun ? 'begun' : name === cluster.ownNode ? 'own' : 'others' }];
  });
  remaining.sort(
    (a, b) => Number(b.name === drainedNode) - Number(a.name === drainedNode) || a.bytes - b.bytes || compareNamesNaturally(a.name, b.name),
  );
  const listGroup = (wanted: string) => remaining.flatMap(({ name, group }) => (group === wanted ? [name] : []));
  return { begun: listGroup('begun'), others: listGroup('others'), own: listGroup('own') };
}

function describeUnknowns({ nodes, guests, ha }: ClusterState): readonly Finding[] {
  const toFinding = (subject: string, fact: string, why: string): Finding => ({
    check: 'guest-moves',
    severity: 'unknown',
    subject,
    headline: `cannot tell whether every node can be drained, because ${fact} is unknown`,
    evidence: why,
    advice: `investigate the cause on ${subject === 'cluster' ? 'this node' : subject}, then run this check again`,
  });
  return [
    ...nodes.flatMap((node) => {
      const release = getPveRelease(node);
      return release.known ? [] : [toFinding(node.name, `the Proxmox VE release of ${node.name}`, release.why)];
    }),
    ...(guests.known ? [] : [toFinding('cluster', 'the list of guests', guests.why)]),
    ...(ha.known ? [] : [toFinding('cluster', 'the state of the HA manager', ha.why)]),
  ];
}

interface PlannedTurn {
  readonly node: string;
  readonly findings: readonly Finding[];
  /** Maps the VMID of each migrated guest to its target node. */
  readonly targets: ReadonlyMap<number, string>;
}

/** Returns the turn of the first candidate that can be drained, or that of the first candidate if none can. */
function chooseNextTurn(candidates: readonly string[], cluster: ClusterState, config: Config): PlannedTurn | undefined {
  let blocked: PlannedTurn | undefined;
  for (const node of candidates) {
    const turn = planTurn(node, cluster, config);
    if (turn.findings.length === 0) return turn;
    blocked ??= turn;
  }
  return blocked;
}

function planTurn(node: string, cluster: ClusterState, config: Config): PlannedTurn {
  const guests = listMigratedGuests(node, cluster, config);
  const { unplaceable } = placeGuests(guests, cluster, config);
  const blocking = listRunningGuests(node, cluster).filter((guest) => chooseEvacuationMethod(guest, cluster, config) === 'block');
  const placeable = guests.filter((guest) => !unplaceable.some((entry) => entry.guest === guest));
  const haRisk = describeHaReleaseRisk(node, placeable, cluster, config);
  const search = searchGuestMoves([node], [], cluster, config);
  const moves = search.solution.kind === 'planned' ? search.solution.turns.flatMap(({ out }) => out) : [];
  return {
    node,
    targets: new Map(moves.map(({ guest, to }) => [search.guests[guest]?.vmid ?? 0, search.problem.nodes[to]?.name ?? node])),
    findings: [
      ...describeStuckGuests(
        node,
        'guest-policy',
        blocking.map((guest) => ({ guest, refused: ['its policy is block'] })),
      ),
      ...describeStuckGuests(node, 'guest-moves', unplaceable),
      ...(haRisk === undefined ? [] : [{ check: 'guest-moves', severity: 'blocker' as const, ...haRisk }]),
      ...describeFailedSearch(node, search),
    ],
  };
}

function listRunningGuests(node: string, { guests }: ClusterState): readonly GuestFacts[] {
  return valueOrDefault(guests, []).filter((guest) => guest.node === node && mayGuestBeRunning(guest) && !guest.template);
}

function listMigratedGuests(node: string, cluster: ClusterState, config: Config): readonly GuestFacts[] {
  return listRunningGuests(node, cluster).filter(
    (guest) => guest.ha?.requested !== 'stopped' && evacuationNeedsTargetNode(chooseEvacuationMethod(guest, cluster, config)),
  );
}

function describeStuckGuests(
  node: string,
  check: 'guest-policy' | 'guest-moves',
  stuck: readonly { readonly guest: GuestFacts; readonly refused: readonly string[] }[],
): readonly Finding[] {
  const [first] = stuck;
  if (first === undefined) return [];
  const titles = stuck.map(({ guest }) => formatGuestTitle(guest));
  const reasons = stuck.map(({ guest, refused }) => `${formatGuestTitle(guest)} (${formatTruncatedList(refused)})`);
  return [
    {
      check,
      severity: 'blocker',
      subject: node,
      headline: `${node} cannot be drained for its upgrade, because ${formatTruncatedList(titles)} cannot be migrated`,
      evidence: formatTruncatedList(reasons),
      advice: `fix the cause, or ${formatShutdownAdvice(first.guest, titles.length, node)}`,
      guests: titles,
    },
  ];
}

function describeFailedSearch(node: string, { problem, guests, solution }: GuestMoveSearchResult): readonly Finding[] {
  if (solution.kind === 'planned') return [];
  const unplaced = solution.kind === 'not-found' ? solution.unplaced.flatMap((index) => guests[index] ?? []) : [];
  const affected = unplaced.length > 0 ? unplaced : guests;
  const titles = affected.map(formatGuestTitle);
  const sentTo = solution.kind === 'not-found' && solution.sentTo !== undefined ? problem.nodes[solution.sentTo]?.name : undefined;
  const shortage = solution.missingBytes > 0 ? `${formatBytes(solution.missingBytes)} more memory is needed` : undefined;
  const haChoice = `the HA manager would pick ${sentTo ?? 'a node'} without checking whether a guest fits or can run there`;
  const [first] = affected;
  return [
    {
      check: 'memory',
      severity: 'blocker',
      subject: node,
      headline: `${node} cannot be drained for its upgrade, because the other nodes have no capacity for ${formatTruncatedList(titles)}`,
      evidence: shortage === undefined ? haChoice : sentTo === undefined ? shortage : `${haChoice}; ${shortage}`,
      advice: [
        'stop or shrink guests on the other nodes',
        ...(sentTo === undefined && shortage !== undefined ? [] : ['prefer a suitable node with an HA group']),
        ...(first === undefined ? [] : [formatShutdownAdvice(first, titles.length, node)]),
      ].join(', or '),
      guests: titles,
    },
  ];
}

function formatShutdownAdvice({ vmid }: GuestFacts, count: number, node: string): string {
  const [them, example] = count === 1 ? ['the guest', ''] : ['those guests', 'for example, '];
  return `let proxroll shut ${them} down while ${node} is upgraded (${example}guests.policy.${vmid}: shutdown)`;
}
