/** Reports the guests that no other node can take, with all their obstacles. Guests with the same obstacle or remedy share one finding. */
import type { ClusterState } from '../../../../../model/cluster/cluster-state.ts';
import { isEfiDisk, isFullyReplicated, listLocalDisks } from '../../../../../model/migration/local-disks.ts';
import { chooseEvacuationMethod, fallbackPolicyLine, getGuestPolicy } from '../../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../../model/guests/guest.ts';
import { findGuestPathsMissingOnOtherNodes, findNodeLocalMounts } from '../../../../../model/migration/host-paths.ts';
import { findMigrationObstacles, findReasonsGuestCannotMove } from '../../../../../model/migration/migration-obstacles.ts';
import { isOnNewerRelease } from '../../../../../model/migration/release-obstacles.ts';
import { formatSuggestedFixes, maxSuggestedFixes } from '../../../../../model/run/finding.ts';
import { formatList } from '../../../../../model/text/format.ts';
import { getMigrationOptions, type UnplaceableGuest } from '../../../placement/eligible-targets.ts';
import { getSeverityOfDrainProblem, type FindingWithoutCheckName, type PreflightContext } from '../../check-context.ts';
import { suggestFixesForUnmovableGuests } from './fixes.ts';
import { listLocalImages, withoutVolumes } from './manual-changes.ts';
import { compareNamesNaturally } from '../../../../../model/text/compare-names.ts';

/** Common reasons why guests cannot migrate. In a small cluster, the same reason often applies to many guests. */
type SharedCause =
  | 'use host devices'
  | 'mount host paths'
  | 'have local disks'
  | 'have a local ISO image'
  | 'are on a newer release than the other nodes';

interface GuestGroup {
  readonly cause: SharedCause | undefined;
  readonly members: [UnplaceableGuest, ...UnplaceableGuest[]];
}

export function describeUnmovableGuests(
  unplaceable: readonly UnplaceableGuest[],
  context: PreflightContext,
): readonly FindingWithoutCheckName[] {
  const groups = new Map<string, GuestGroup>();
  for (const entry of unplaceable) {
    const cause = findSharedCause(entry.guest, context);
    const key = `${getSeverityOfDrainProblem(entry.guest.node, context)} ${cause ?? describeEvidence(entry, context)}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { cause, members: [entry] });
    else group.members.push(entry);
  }
  const described = [...groups.values()].map((group) => ({ group, finding: describeGroup(group, context) }));
  const needingFallback = described.filter(({ finding }) => finding.fixes?.[0]?.lines?.includes(fallbackPolicyLine) === true);
  return described.flatMap((entry) => {
    const alike = needingFallback.filter(({ finding }) => finding.severity === entry.finding.severity);
    if (alike.length < 2 || !alike.includes(entry)) return entry.finding;
    const merged = alike.map(({ group }) => group);
    return entry === alike[0] ? { severity: entry.finding.severity, ...describeMergedGroups(merged, context) } : [];
  });
}

function describeGroup({ cause, members }: GuestGroup, context: PreflightContext): FindingWithoutCheckName {
  const [first] = members;
  const { node } = first.guest;
  const guests = members.map(({ guest }) => guest);
  const titles = guests.map(formatGuestTitle);
  const common = { severity: getSeverityOfDrainProblem(node, context), ...buildAdvice(guests, context) };
  if (titles.length === 1) {
    const subject = formatGuestTitle(first.guest);
    return { ...common, subject, headline: `${subject} cannot be migrated off ${node}`, evidence: describeEvidence(first, context) };
  }
  return {
    ...common,
    subject: getCommonNode(guests) ?? 'cluster',
    headline: `${titles.length} guests ${cause === undefined ? '' : `${cause} and `}cannot move: ${titles.join(', ')}`,
    evidence: describeSharedEvidence({ cause, members }, context),
    guests: titles,
  };
}

function describeSharedEvidence({ cause, members }: GuestGroup, context: PreflightContext): string {
  if (cause === undefined) return describeEvidence(members[0], context);
  const guests = members.map(({ guest }) => guest);
  if (cause === 'have local disks') return describeLocalDisks(guests, context);
  return members.map((entry) => `${formatGuestTitle(entry.guest)}: ${describeEvidence(entry, context)}`).join('; ');
}

/** These groups have different obstacles, but the same line of configuration is the best fix for each, so they are one problem. */
function describeMergedGroups(groups: readonly GuestGroup[], context: PreflightContext): Omit<FindingWithoutCheckName, 'severity'> {
  const guests = groups.flatMap(({ members }) => members.map(({ guest }) => guest)).sort((a, b) => a.vmid - b.vmid);
  const titles = guests.map(formatGuestTitle);
  const describeCause = ({ cause, members }: GuestGroup): string => {
    const vmids = formatList(members.map(({ guest }) => `${guest.vmid}`).sort(compareNamesNaturally));
    return cause === undefined || members.length === 1 ? `${vmids}: ${describeEvidence(members[0], context)}` : `${vmids} ${cause}`;
  };
  return {
    subject: getCommonNode(guests) ?? 'cluster',
    headline: `${titles.length} guests are tied to their nodes and cannot move: ${titles.join(', ')}`,
    evidence: groups.map(describeCause).join('; '),
    guests: titles,
    ...buildAdvice(guests, context),
  };
}

function getCommonNode([first, ...others]: readonly GuestFacts[]): string | undefined {
  return others.every(({ node }) => node === first?.node) ? first?.node : undefined;
}

function buildAdvice(guests: readonly GuestFacts[], context: PreflightContext): Pick<FindingWithoutCheckName, 'advice' | 'fixes'> {
  const tested = suggestFixesForUnmovableGuests(guests, context);
  const lackOnlyATarget = guests.every((guest) => listOwnObstacles(guest, context).length === 0);
  const general = lackOnlyATarget
    ? `make at least one other node meet the requirements of ${guests.length === 1 ? 'this guest' : 'these guests'}`
    : 'remove all of these blockers';
  const needsGeneral = tested.length === 0 || (lackOnlyATarget && tested.every(({ lines }) => lines !== undefined));
  const fixes = [...tested, ...(needsGeneral ? [{ how: general }] : [])].slice(0, maxSuggestedFixes);
  return { advice: formatSuggestedFixes(fixes), fixes };
}

/** Returns the obstacle that is hardest to remove, if it is a common one. */
function findSharedCause(guest: GuestFacts, context: PreflightContext): SharedCause | undefined {
  const { cluster, config } = context;
  if (!guest.config.known) return undefined;
  const { pinnedBy, mapped = [], volumes } = guest.config.value;
  const method = chooseEvacuationMethod(guest, cluster, config);
  const isMappable = (key: string): boolean => key === 'amd-sev' || key === 'intel-tdx' || mapped.some((device) => device.key === key);
  if (!pinnedBy.every(isMappable) || findGuestPathsMissingOnOtherNodes(guest, cluster, method).some(({ kind }) => kind === 'system'))
    return 'use host devices';
  if (volumes.some(({ use, declaredShared }) => use === 'bind-mount' && !declaredShared) || findNodeLocalMounts(guest, cluster).length > 0)
    return 'mount host paths';
  const copiesDisks = method === 'disk-migration' || method === 'ha-manager' || isFullyReplicated(guest, cluster);
  if (!copiesDisks && !listLocalDisks(guest, cluster).every(isEfiDisk)) return 'have local disks';
  if (listLocalImages({ guest, cluster }).length > 0) return 'have a local ISO image';
  return listOwnObstacles(guest, context).length === 0 && hasOnlyOlderPeers(guest.node, cluster)
    ? 'are on a newer release than the other nodes'
    : undefined;
}

function hasOnlyOlderPeers(node: string, cluster: ClusterState): boolean {
  const peers = cluster.nodes.filter(({ name }) => name !== node);
  return peers.length > 0 && peers.every(({ name }) => isOnNewerRelease(node, name, cluster));
}

function describeEvidence({ guest, refused }: UnplaceableGuest, context: PreflightContext): string {
  const policy = getGuestPolicy(guest, context.config);
  const obstacles = listOwnObstacles(guest, context).length > 0 ? describeObstacles(guest, context) : refused.join('. ');
  return `${obstacles}${policy === 'migrate' ? '' : `; its policy is ${policy}`}`;
}

/** Names the storages once, and then whatever else keeps single guests on their nodes. */
function describeLocalDisks(guests: readonly GuestFacts[], context: PreflightContext): string {
  const { cluster } = context;
  const storages = new Set(guests.flatMap((guest) => listLocalDisks(guest, cluster).map(({ storage = '' }) => storage)));
  const others = guests.flatMap((guest) => {
    const obstacles = describeObstacles(withoutVolumes(guest, listLocalDisks(guest, cluster)), context);
    return obstacles === '' ? [] : [`${formatGuestTitle(guest)}: ${obstacles}`];
  });
  return [`their disks are on ${formatList([...storages].sort())}`, ...others].join('; ');
}

/** Lists the problems of the guest itself, which prevent a migration to any node. */
function listOwnObstacles(guest: GuestFacts, { cluster, config }: PreflightContext): readonly string[] {
  return findReasonsGuestCannotMove(guest, cluster, getMigrationOptions(guest, cluster, config));
}

/** Describes the guest's own obstacles, and also those of the targets if no node would take the guest without them. */
function describeObstacles(guest: GuestFacts, context: PreflightContext): string {
  const { cluster, config } = context;
  const own = listOwnObstacles(guest, context);
  const options = getMigrationOptions(guest, cluster, config);
  const nodesByObstacles = new Map<string, readonly string[]>();
  for (const { name } of cluster.nodes.filter((node) => node.name !== guest.node)) {
    const obstacles = findMigrationObstacles(guest, name, cluster, options).filter((why) => !own.includes(why));
    if (obstacles.length === 0) return own.join('; ');
    nodesByObstacles.set(obstacles.join('; '), [...(nodesByObstacles.get(obstacles.join('; ')) ?? []), name]);
  }
  const targets = [...nodesByObstacles].map(([obstacles, nodes]) => `${formatList(nodes)}: ${obstacles}`);
  return [...(own.length === 0 ? [] : [own.join('; ')]), ...targets].join('. ');
}
