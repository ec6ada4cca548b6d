/** Checks that the guests that must be migrated have a target node and can run there. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import { findReplicaObstacles } from '../../../../model/guests/disks.ts';
import { formatSuggestedFixes } from '../../../../model/run/finding.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { listHaDiskCopyObstacles, predictHaDiskCopies } from '../../placement/ha-disk-copies.ts';
import { findMigrationObstacles, getMigrationOptions } from '../../placement/targets.ts';
import { getGuestPolicy, chooseEvacuationMethod } from '../../../../model/guests/evacuation-method.ts';
import { checkForbiddenHaTargets } from './ha-targets.ts';
import { listGuestsToMigrate, getGuestPlacementForDrain } from './placement.ts';
import { suggestGuestPolicyFixes } from './policy-fixes.ts';
import {
  getSeverityOfDrainProblem,
  type PreflightCheck,
  type PreflightContext,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { findMissingOptionalPaths, findMissingPathsNeededToStartGuest } from '../../../../model/guests/host-paths.ts';
import { getPveRelease } from '../../../../model/cluster/pve-release.ts';
import { checkHaTargetReleases, checkReturnFromNewerRelease } from './mixed-releases.ts';
import { keepsGuestsInPlace } from './held-reboots.ts';
import { describeUnmovableGuests } from './unmovable/findings.ts';
import { suggestFixesForUnmovableGuests } from './unmovable/fixes.ts';

/** Checks that nothing ties a guest to its node and that at least one other node can run it. */
export const checkGuestsCanMigrate: PreflightCheck = (context) => {
  const { membership } = context.cluster;
  if (membership.kind === 'lone' || membership.noContactReason !== undefined) return [];
  // A node whose release is unknown has no valid target at all. Another check reports that once, instead of once per guest.
  const nodes = context.checkedNodes
    .filter((node) => getPveRelease(node).known && !keepsGuestsInPlace(node.name, context))
    .map(({ name }) => ({ name, homeless: getGuestPlacementForDrain(name, context).unplaceable }));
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
        checkOlderQemuTargets(placeable, name, context),
        checkOptionalDevices(placeable, name, context),
        checkFilesNeededAtStart(placeable, name, context),
      ].flat();
    }),
  ];
};

/**
 * Reports HA guests whose local disks would be copied to another node although their policy does not allow that. The HA manager copies
 * disks without asking, and it ignores replicas when it picks a target node. Replication therefore avoids the copy only if every possible
 * target has a recent replica.
 */
function checkHaDiskCopies(guests: readonly GuestFacts[], node: string, context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { cluster, config } = context;
  return guests.flatMap((guest): PreflightCheckFindings => {
    if (chooseEvacuationMethod(guest, cluster, config) !== 'ha-manager') return [];
    const { disks: copied, targetsWithoutReplica: lacking } = predictHaDiskCopies(guest, cluster, config.limits);
    const copyProblems = listHaDiskCopyObstacles(copied, getGuestPolicy(guest, config), guest, cluster, config.limits);
    if (copyProblems.length === 0) return [];
    const title = formatGuestTitle(guest);
    const targets = lacking.map(({ target }) => target);
    const disksText = copied.map(({ key, storage }) => `${key} on ${storage ?? ''}`).join(', ');
    const replicate = `keep a recent replica of the guest on ${formatList(targets)} (on ${node}: pvesr status)${suggestHaPreference(guest, context)}`;
    const tested =
      lacking.length > 0
        ? [...suggestGuestPolicyFixes(['shutdown', 'migrate-with-disks'], [guest], context), { how: replicate }]
        : suggestFixesForUnmovableGuests([guest], context);
    const fixes = tested.length > 0 ? tested : [{ how: 'move the disks to shared storage' }];
    return {
      severity: getSeverityOfDrainProblem(node, context),
      subject: title,
      headline:
        lacking.length > 0
          ? `the HA manager may send ${title} from ${node} to ${targets.join(' or ')}, where it has no recent replica`
          : `the HA manager would copy the local disks of ${title} off ${node}`,
      evidence: [
        ...(lacking.length > 0 ? lacking.map(({ target, why }) => `${target}: ${why.join('; ')}`) : [disksText]),
        ...copyProblems,
      ].join('; '),
      advice: formatSuggestedFixes(fixes),
      fixes,
    };
  });
}

/**
 * Suggests an HA rule that prefers the nodes with a recent replica of the guest. This works because the HA manager picks the node with the
 * highest priority.
 */
function suggestHaPreference(guest: GuestFacts, { cluster, config }: PreflightContext): string {
  const fresh = cluster.nodes
    .map(({ name }) => name)
    .filter((name) => name !== guest.node && findReplicaObstacles(guest, name, cluster, config.limits).length === 0);
  return fresh.length === 0 ? '' : `, or add an HA rule or group that prefers ${formatList(fresh)}`;
}

/** Reports VMs that can only migrate to nodes with an older QEMU, which may reject a VM that was started with a newer version. */
function checkOlderQemuTargets(guests: readonly GuestFacts[], node: string, { cluster, config }: PreflightContext): PreflightCheckFindings {
  const risky = guests.filter((guest) => {
    const others = cluster.nodes.filter((other) => other.name !== node).map((other) => other.name);
    const options = getMigrationOptions(guest, cluster, config);
    if (others.some((target) => findMigrationObstacles(guest, target, cluster, options).length === 0)) return false;
    return others.some((target) => findMigrationObstacles(guest, target, cluster, { ...options, olderTargets: 'allow' }).length === 0);
  });
  if (risky.length === 0) return [];
  return {
    severity: 'warning',
    subject: node,
    headline: `${pluralize(risky.length, 'VM')} on ${node} can only migrate to nodes with an older QEMU, which may fail`,
    evidence: formatList(risky.map(formatGuestTitle)),
    advice: `patch the other nodes first, unless the VMs were started before QEMU was upgraded on ${node}`,
  };
}

/**
 * Reports containers with an optional device that another node lacks. On that node, the container would start without the device and report
 * no error.
 */
function checkOptionalDevices(guests: readonly GuestFacts[], node: string, { cluster, config }: PreflightContext): PreflightCheckFindings {
  const affected = guests.flatMap((guest) => {
    if (!cluster.nodes.some((target) => findMissingOptionalPaths(guest, target, cluster).length > 0)) return [];
    const options = getMigrationOptions(guest, cluster, config, { olderTargets: 'allow' });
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
    const options = getMigrationOptions(guest, cluster, config, { olderTargets: 'allow' });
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
