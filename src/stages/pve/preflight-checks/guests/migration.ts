/** Checks that the guests that must be migrated have a target node and can run there. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { findMigrationObstacles, getMigrationOptions } from '../../placement/eligible-targets.ts';
import { checkForbiddenHaTargets } from './ha-targets.ts';
import { listGuestsToMigrate, getGuestPlacementForDrain } from './placement.ts';
import { type PreflightCheck, type PreflightContext, type FindingWithoutCheckName, type PreflightCheckFindings } from '../check-context.ts';
import { findMissingOptionalPaths, findMissingPathsNeededToStartGuest } from '../../../../model/migration/host-paths.ts';
import { hasMixedNodeVersions, withPendingPackages } from '../../../../model/cluster/node-versions.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import { isEmptyPackageSet } from '../../../../model/packages/package-set.ts';
import { getPveRelease } from '../../../../model/cluster/pve-release.ts';
import { checkHaTargetReleases, checkReturnFromNewerRelease } from './mixed-releases.ts';
import { keepsGuestsInPlace } from './held-reboots.ts';
import { describeUnmovableGuests } from './unmovable/findings.ts';
import { checkHaDiskCopies } from './ha-disk-copies.ts';
import { checkDowngradeBelowUids, checkReturnFromNewerVersion } from './mixed-versions.ts';

/** Checks that nothing ties a guest to its node and that at least one other node can run it. */
export const checkGuestsCanMigrate: PreflightCheck = (context) => {
  const { membership } = context.cluster;
  const downgrades = context.checkedNodes.flatMap(({ name }) => checkDowngradeBelowUids(name, context));
  if (membership.kind === 'lone' || membership.noContactReason !== undefined) return downgrades;
  // A node whose release is unknown has no valid target at all. Another check reports that once, instead of once per guest.
  const nodes = context.checkedNodes.filter((node) => getPveRelease(node).known && !keepsGuestsInPlace(node.name, context));
  if (!hasMixedNodeVersions(context.cluster)) return [...checkGuestsOfNodes(nodes, context), ...downgrades];
  // The guests of a node that gets no update only have to move in a later run, when the other nodes have the versions of this one.
  const idle = nodes.filter((node) => !context.willEvacuate(node.name) && hasNoPendingPackages(node));
  const busy = nodes.filter((node) => !idle.includes(node));
  return [...checkGuestsOfNodes(busy, context), ...checkGuestsOfNodes(idle, predictContextAfterRun(context)), ...downgrades];
};

function hasNoPendingPackages({ host }: NodeFacts): boolean {
  return host.answered && host.facts.pending.known && isEmptyPackageSet(host.facts.pending.value);
}

function predictContextAfterRun(context: PreflightContext): PreflightContext {
  const { plannedTurns: _turns, ...cluster } = context.cluster;
  const isPatched = ({ name }: NodeFacts): boolean => context.checkedNodes.some((node) => node.name === name);
  return { ...context, cluster: { ...cluster, nodes: cluster.nodes.map((node) => (isPatched(node) ? withPendingPackages(node) : node)) } };
}

function checkGuestsOfNodes(checked: readonly NodeFacts[], context: PreflightContext): readonly FindingWithoutCheckName[] {
  const nodes = checked.map(({ name }) => ({ name, homeless: getGuestPlacementForDrain(name, context).unplaceable }));
  return [
    ...describeUnmovableGuests(
      nodes.flatMap(({ homeless }) => homeless),
      context,
    ),
    ...nodes.flatMap(({ name, homeless }) => {
      const placeable = listGuestsToMigrate(name, context).filter((guest) => !homeless.some((entry) => entry.guest.vmid === guest.vmid));
      return [
        checkHaTargetReleases(placeable, name, context),
        checkReturnFromNewerRelease(placeable, name, context),
        checkForbiddenHaTargets(placeable, name, context),
        checkHaDiskCopies(placeable, name, context),
        checkReturnFromNewerVersion(placeable, name, context),
        checkOptionalDevices(placeable, name, context),
        checkFilesNeededAtStart(placeable, name, context),
      ].flat();
    }),
  ];
}

/**
 * Reports containers with an optional device that another node lacks. On that node, the container would start without the device and report
 * no error.
 */
function checkOptionalDevices(guests: readonly GuestFacts[], node: string, { cluster, config }: PreflightContext): PreflightCheckFindings {
  const affected = guests.flatMap((guest) => {
    if (!cluster.nodes.some((target) => findMissingOptionalPaths(guest, target, cluster).length > 0)) return [];
    const options = getMigrationOptions(guest, cluster, config);
    const targets = cluster.nodes.filter((target) => findMigrationObstacles(guest, target.name, cluster, options).length === 0);
    const missing = targets.flatMap((target) => findMissingOptionalPaths(guest, target, cluster));
    return missing.length === 0 ? [] : [{ guest, missing }];
  });
  const [first] = affected;
  if (first === undefined) return [];
  const paths = [...new Set(affected.flatMap(({ missing }) => missing))].sort();
  const configPhrase = affected.length === 1 ? 'its config marks' : 'their configs mark';
  return {
    severity: 'info',
    subject: node,
    headline: `${pluralize(affected.length, 'container')} on ${node} may start without ${formatList(paths)} if moved to another node`,
    evidence: `${formatList(affected.map(({ guest }) => formatGuestTitle(guest)))}; ${configPhrase} the device as optional, and not every node has it`,
    advice: `if a container needs the device, keep it on its node: guests.policy.${first.guest.vmid}: shutdown`,
  };
}

/**
 * Reports VMs that need a file at startup which their target node lacks. Such a VM can be live-migrated to that node, but cannot be started
 * there.
 */
function checkFilesNeededAtStart(
  guests: readonly GuestFacts[],
  node: string,
  { cluster, config }: PreflightContext,
): readonly FindingWithoutCheckName[] {
  const stuck = guests.flatMap((guest) => {
    if (!cluster.nodes.some((target) => findMissingPathsNeededToStartGuest(guest, target, cluster).length > 0)) return [];
    const options = getMigrationOptions(guest, cluster, config);
    const targets = cluster.nodes.filter((target) => findMigrationObstacles(guest, target.name, cluster, options).length === 0);
    const missing = targets.flatMap((target) =>
      findMissingPathsNeededToStartGuest(guest, target, cluster).map((why) => `${target.name}: ${why}`),
    );
    return missing.length === 0 ? [] : [{ guest, missing }];
  });
  return stuck.map(({ guest, missing }) => ({
    severity: config.return_guests ? 'info' : 'warning',
    subject: formatGuestTitle(guest),
    headline: `${formatGuestTitle(guest)} can be live-migrated off ${node}, but would fail to start if it were restarted on the target node`,
    evidence: missing.join('. '),
    advice: 'copy that file to the other nodes, or put it on shared storage',
  }));
}
