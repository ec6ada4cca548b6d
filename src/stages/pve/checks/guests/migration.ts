/** Guests that must move can go somewhere, and can run there. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import {
  findDiskCopyObstacles,
  isFullyReplicated,
  listLocalDisks,
  findReplicaObstacles,
  isOnSharedStorage,
} from '../../../../model/guests/disks.ts';
import { formatFixes } from '../../../../model/run/finding.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { listHaDiskCopyObstacles, predictHaDiskCopies } from '../../placement/ha-disk-copies.ts';
import { findHaRuleObstacles } from '../../../../model/guests/ha-rules.ts';
import { findReasonsGuestCannotMove } from '../../../../model/guests/migration-obstacles.ts';
import { findMigrationObstacles, getMigrationOptions, type GuestPlacement } from '../../placement/targets.ts';
import { getGuestPolicy, chooseEvacuationMethod, type EvacuationMethod } from '../../../../model/guests/evacuation-method.ts';
import { listGuestsToMigrate, getNodePlacement } from './placement.ts';
import { suggestPolicyFixes } from './policy-fixes.ts';
import { getEvacuationSeverity, type PreflightCheck, type CheckContext, type FindingDraft, type CheckResult } from '../check-context.ts';
import {
  findMissingOptionalPaths,
  findPathsMissingAtStart,
  findPathsOnNoOtherNode,
  findNodeLocalMounts,
  getStorageIdFromPath,
} from '../../../../model/guests/host-paths.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';

/** Every guest that must move can go somewhere: nothing ties it to its node, and one of the others can run it. */
export const checkGuestMoves: PreflightCheck = (context) => {
  const { membership } = context.snapshot;
  if (membership.kind === 'lone' || membership.unheard !== undefined) return [];
  const nodes = context.checkedNodes.map(({ name }) => ({ name, homeless: getNodePlacement(name, context).unplaceable }));
  return [
    ...describeUnmovableGuests(
      nodes.flatMap(({ homeless }) => homeless),
      context,
    ),
    ...nodes.flatMap(({ name, homeless }) => {
      const free = listGuestsToMigrate(name, context).filter((guest) => !homeless.some((entry) => entry.guest.vmid === guest.vmid));
      return [
        checkHaDiskCopies(free, name, context),
        checkOlderQemuTargets(free, name, context),
        checkOptionalDevices(free, name, context),
        checkFilesNeededAtStart(free, name, context),
      ].flat();
    }),
  ];
};

/** What ties guests to their nodes, where many of a small cluster have it in common. */
type SharedCause = 'have local disks' | 'use devices of their node';

interface UnmovableGuest {
  readonly guest: GuestFacts;
  readonly seen: string;
  readonly tie?: SharedCause;
  /** What a person can do besides changing its policy; nothing where that is the way. */
  readonly byHand?: string;
}

/** Guests that are tied by the same thing are told together. */
function describeUnmovableGuests(homeless: GuestPlacement['unplaceable'], context: CheckContext): readonly FindingDraft[] {
  const groups = new Map<string, [UnmovableGuest, ...UnmovableGuest[]]>();
  for (const entry of homeless) {
    const stuck = diagnoseUnmovableGuest(entry, context);
    const key = stuck.tie === undefined ? `${stuck.guest.vmid}` : `${getEvacuationSeverity(stuck.guest.node, context)} ${stuck.tie}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [stuck]);
    else group.push(stuck);
  }
  return [...groups.values()].map((group) => {
    const [{ guest, tie, seen }] = group;
    const guests = group.map((stuck) => stuck.guest);
    const titles = guests.map(formatGuestTitle);
    const said = { severity: getEvacuationSeverity(guest.node, context), ...buildFixes(group[0], guests, context) };
    if (titles.length === 1)
      return { ...said, subject: formatGuestTitle(guest), what: `${formatGuestTitle(guest)} cannot be migrated off ${guest.node}`, seen };
    return {
      ...said,
      subject: guests.every(({ node }) => node === guest.node) ? guest.node : 'cluster',
      what: `${titles.length} guests ${tie ?? ''} and cannot move: ${titles.join(', ')}`,
      seen:
        tie === 'have local disks'
          ? `their disks are on ${formatList(listLocalStorages(guests, context))}`
          : group.map((stuck) => `${formatGuestTitle(stuck.guest)}: ${stuck.seen}`).join('; '),
      guests: titles,
    };
  });
}

function listLocalStorages(guests: readonly GuestFacts[], { snapshot }: CheckContext): readonly string[] {
  return [...new Set(guests.flatMap((guest) => listLocalDisks(guest, snapshot).map(({ storage = '' }) => storage)))].sort();
}

function buildFixes(
  { tie, byHand }: UnmovableGuest,
  guests: readonly GuestFacts[],
  context: CheckContext,
): Pick<FindingDraft, 'next' | 'fixes'> {
  const manual = byHand === undefined ? [] : [{ how: byHand }];
  const fixes =
    tie !== undefined
      ? [...suggestPolicyFixes(['shutdown', 'migrate-with-disks'], guests, context), ...manual]
      : [...manual, ...suggestPolicyFixes(byHand === undefined ? ['restart', 'shutdown'] : ['shutdown'], guests, context)];
  return { next: formatFixes(fixes), fixes };
}

function diagnoseUnmovableGuest(
  { guest, refused, lacksDiskSpace: lacksDiskRoom }: GuestPlacement['unplaceable'][number],
  context: CheckContext,
): UnmovableGuest {
  const { snapshot, config } = context;
  const ownReasons = findReasonsGuestCannotMove(guest, snapshot, getMigrationOptions(guest, snapshot, config));
  const policy = getGuestPolicy(guest, config);
  // The same for every target, so it is said once.
  const seen = `${ownReasons.length > 0 ? ownReasons.join('; ') : refused.join('. ')}${policy === 'migrate' ? '' : `; its policy is ${policy}`}`;
  if (ownReasons.length === 0 && lacksDiskRoom === true)
    return { guest, seen, byHand: 'make room on that storage, or move its disks to shared storage' };
  return { guest, seen, ...findManualFix(guest, context) };
}

/**
 * The manager copies local disks without asking, and does not ask for replicas either when it chooses a node: a guest follows its
 * replica only where each node that it may be sent to has a fresh one. All else somebody must have asked for.
 */
function checkHaDiskCopies(guests: readonly GuestFacts[], node: string, context: CheckContext): readonly FindingDraft[] {
  const { snapshot, config } = context;
  return guests.flatMap((guest): CheckResult => {
    if (chooseEvacuationMethod(guest, snapshot, config) !== 'ha-manager') return [];
    const { disks: copied, lacking } = predictHaDiskCopies(guest, snapshot, config.limits);
    const against = listHaDiskCopyObstacles(copied, getGuestPolicy(guest, config), guest, snapshot, config.limits);
    if (against.length === 0) return [];
    const title = formatGuestTitle(guest);
    const targets = lacking.map(({ target }) => target);
    const disksText = copied.map(({ key, storage }) => `${key} on ${storage ?? ''}`).join(', ');
    const byHand =
      lacking.length > 0
        ? `keep a fresh replica of it on ${formatList(targets)} (on ${node}: pvesr status)${suggestHaPreference(guest, context)}`
        : 'move its disks to shared storage';
    const fixes = [...suggestPolicyFixes(['shutdown', 'migrate-with-disks'], [guest], context), { how: byHand }];
    return {
      severity: getEvacuationSeverity(node, context),
      subject: title,
      what:
        lacking.length > 0
          ? `the HA manager may send ${title} from ${node} to ${targets.join(' or ')}, where it has no fresh replica`
          : `the HA manager would copy the local disks of ${title} off ${node}`,
      seen: [...(lacking.length > 0 ? lacking.map(({ target, why }) => `${target}: ${why.join('; ')}`) : [disksText]), ...against].join(
        '; ',
      ),
      next: formatFixes(fixes),
      fixes,
    };
  });
}

/** The manager goes where its rules want a guest most, so a rule can lead it to the replicas. */
function suggestHaPreference(guest: GuestFacts, { snapshot, config }: CheckContext): string {
  const fresh = snapshot.nodes
    .map(({ name }) => name)
    .filter((name) => name !== guest.node && findReplicaObstacles(guest, name, snapshot, config.limits).length === 0);
  return fresh.length === 0 ? '' : `, or let an HA rule or group prefer ${formatList(fresh)}`;
}

/** A VM that was started by a newer QEMU may be refused by an older one. */
function checkOlderQemuTargets(guests: readonly GuestFacts[], node: string, { snapshot, config }: CheckContext): CheckResult {
  const risky = guests.filter((guest) => {
    const others = snapshot.nodes.filter((other) => other.name !== node).map((other) => other.name);
    const how = getMigrationOptions(guest, snapshot, config);
    if (others.some((target) => findMigrationObstacles(guest, target, snapshot, how).length === 0)) return false;
    return others.some((target) => findMigrationObstacles(guest, target, snapshot, { ...how, olderTargets: 'allow' }).length === 0);
  });
  if (risky.length === 0) return [];
  return {
    severity: 'warning',
    subject: node,
    what: `${pluralize(risky.length, 'VM')} of ${node} can only go to nodes with an older QEMU, which may refuse`,
    seen: formatList(risky.map(formatGuestTitle)),
    next: `nothing, if they were started before ${node} got its QEMU; else patch the other nodes first`,
  };
}

/** What a person can do about what ties this guest to its node, as far as its config tells. */
function findManualFix(guest: GuestFacts, { snapshot, config }: CheckContext): Pick<UnmovableGuest, 'tie' | 'byHand'> {
  if (!guest.config.known) return { byHand: 'see why its config cannot be read' };
  if (snapshot.nodes.some(({ name }) => findHaRuleObstacles(guest, name, snapshot).length > 0))
    return { byHand: 'let its HA rules allow another node' };
  const { pinnedBy, volumes, mapped = [], snapshots } = guest.config.value;
  const way = chooseEvacuationMethod(guest, snapshot, config);
  const raw = pinnedBy.filter((key) => !mapped.some((device) => device.key === key));
  if (raw.length > 0)
    return {
      tie: 'use devices of their node',
      byHand: 'replace the devices by resource mappings that every node has',
    };
  // Mapped devices come along while it is down.
  if (pinnedBy.length > 0 && way !== 'restart-elsewhere') return {};
  const needed = findFixForRequirements(guest, snapshot, way);
  if (needed !== undefined) return { byHand: needed };
  const iso = volumes.find((volume) => volume.use === 'iso');
  if (iso !== undefined) return { byHand: `take the image out of ${iso.key}` };
  const disks = listLocalDisks(guest, snapshot);
  const mayBeCopied = findDiskCopyObstacles(guest, disks, snapshot, config.limits).length === 0;
  if (disks.length === 0 || (way === 'disk-migration' && mayBeCopied)) return { byHand: 'change that on one of the other nodes' };
  const keys = formatList(disks.map(({ key }) => key));
  if (way === 'disk-migration')
    return { byHand: `${snapshots === undefined ? '' : 'remove its snapshots, or '}move ${keys} to shared storage` };
  if (isFullyReplicated(guest, snapshot))
    return { byHand: `see why no other node has a fresh replica of it (on ${guest.node}: pvesr status)` };
  const unused = disks.flatMap(({ key }) => (key.startsWith('unused') ? [key] : []));
  if (unused.length > 0) return { byHand: `remove ${formatList(unused)} if its data is no longer needed, or move it to shared storage` };
  return { tie: 'have local disks', byHand: 'move the disks to shared storage' };
}

/** A container starts without devices that its config calls optional, and without an error. */
function checkOptionalDevices(guests: readonly GuestFacts[], node: string, { snapshot, config }: CheckContext): CheckResult {
  const poorer = guests.flatMap((guest) => {
    if (!snapshot.nodes.some((target) => findMissingOptionalPaths(guest, target, snapshot).length > 0)) return [];
    const how = getMigrationOptions(guest, snapshot, config, { olderTargets: 'allow' });
    const targets = snapshot.nodes.filter((target) => findMigrationObstacles(guest, target.name, snapshot, how).length === 0);
    const missing = targets.flatMap((target) => findMissingOptionalPaths(guest, target, snapshot));
    return missing.length === 0 ? [] : [{ guest, missing }];
  });
  const [first] = poorer;
  if (first === undefined) return [];
  const paths = [...new Set(poorer.flatMap(({ missing }) => missing))].sort();
  const whose = poorer.length === 1 ? 'its config calls' : 'their configs call';
  return {
    severity: 'info',
    subject: node,
    what: `${pluralize(poorer.length, 'container')} of ${node} may have to do without ${formatList(paths)} on another node`,
    seen: `${formatList(poorer.map(({ guest }) => formatGuestTitle(guest)))}; ${whose} that optional, and not every node has it`,
    next: `nothing, if that is right; else a container can wait for its node: guests.by_vmid.${first.guest.vmid}: shutdown`,
  };
}

/** A VM moves live without these files, but cannot be started again without them. */
function checkFilesNeededAtStart(guests: readonly GuestFacts[], node: string, { snapshot, config }: CheckContext): readonly FindingDraft[] {
  const stuck = guests.flatMap((guest) => {
    if (!snapshot.nodes.some((target) => findPathsMissingAtStart(guest, target, snapshot).length > 0)) return [];
    const how = getMigrationOptions(guest, snapshot, config, { olderTargets: 'allow' });
    const targets = snapshot.nodes.filter((target) => findMigrationObstacles(guest, target.name, snapshot, how).length === 0);
    const missing = targets.flatMap((target) => findPathsMissingAtStart(guest, target, snapshot).map((why) => `${target.name}: ${why}`));
    return missing.length === 0 ? [] : [{ guest, missing }];
  });
  return stuck.map(({ guest, missing }) => ({
    severity: config.return_guests ? 'info' : 'warning',
    subject: formatGuestTitle(guest),
    what: `${formatGuestTitle(guest)} can leave ${node} while it runs, but could not be started on the other node`,
    seen: missing.join('. '),
    next: 'copy that file to the other nodes, or put it on shared storage',
  }));
}

/** @returns what helps against what this guest names in its config, or has too much of for the others; nothing when it is something else */
function findFixForRequirements(guest: GuestFacts, snapshot: ClusterState, way: EvacuationMethod): string | undefined {
  if (!guest.config.known) return undefined;
  const { volumes, needs = [], processors = 1 } = guest.config.value;
  const bound = volumes.find((volume) => volume.use === 'bind-mount' && !volume.declaredShared);
  if (bound !== undefined) return `if every node has the same under ${bound.volume}, add shared=1 to ${bound.key}`;
  const data = needs.find(({ kind }) => kind === 'data');
  if (data !== undefined && findNodeLocalMounts(guest, snapshot).length > 0)
    return `if every node has the same under ${data.path}, give it to the container as a mount point with shared=1 instead of ${data.key}`;
  const clone = volumes.find((volume) => volume.cloneOf !== undefined && !isOnSharedStorage(volume, guest.node, snapshot.storages));
  if (clone !== undefined) return `move ${clone.key} to another storage, which makes it a full copy`;
  const others = snapshot.nodes.filter(({ name }) => name !== guest.node);
  const most = Math.max(...others.map((node) => node.processors ?? Number.POSITIVE_INFINITY));
  if (processors > most) return `give it ${most} virtual processors at most`;
  const [missing] = findPathsOnNoOtherNode(guest, snapshot, way);
  if (missing === undefined) return undefined;
  const { key, path, file, kind, isThere } = missing;
  if (kind === 'script' && isThere) return `make ${file} executable on the other nodes`;
  if (kind === 'script' || kind === 'file')
    return `copy ${file} to the other nodes${getStorageIdFromPath(path) === undefined ? '' : ', or put it on shared storage'}`;
  return kind === 'declared' ? `mount ${path} on the other nodes too` : `take ${key} out of its config, or give another node such a device`;
}
