/** Checks that DRBD, multipath and GlusterFS volumes stay available while a node is down. */
import {
  assessVolumeRebootRisk,
  describeUnhealthyMembers,
  formatVolumeTitle,
  type VolumeRebootRisk,
} from '../../../../gates/storage/storage-redundancy.ts';
import {
  redundancyStatusCommands,
  redundancySystemTitles,
  type RedundancySystem,
  type RedundantStorageFacts,
  type RedundantVolume,
} from '../../../../model/storage/storage-redundancy.ts';
import { buildReadFailureFinding, type FindingWithoutCheckName, type PreflightCheck } from '../check-context.ts';
import { rich, type RichText } from '../../../../model/text/rich-text.ts';

/** Reports redundancy problems in DRBD, multipath and GlusterFS. A problem blocks the run only if the node will be drained or rebooted. */
export const checkStorageRedundancy: PreflightCheck = ({ hosts, predictDrainScope }) =>
  hosts.flatMap(({ node, facts: { redundancy } }): readonly FindingWithoutCheckName[] => {
    if (redundancy === undefined) return [];
    const findings = redundancy.known
      ? redundancy.value.flatMap((storage) => checkStorageSystem(node, storage))
      : [buildReadFailureFinding(node, `cannot determine whether ${node} uses DRBD, multipath or GlusterFS`, redundancy.why)];
    return predictDrainScope(node) === 'all' ? findings : findings.map((finding) => ({ ...finding, severity: 'warning' }));
  });

type ReportedRisk = Exclude<VolumeRebootRisk, 'none'>;

/**
 * Checks the volumes of one storage system on a node. Volumes with the same risk are reported together, because one failed peer affects all
 * of them and LINSTOR creates a separate resource for each disk.
 */
function checkStorageSystem(node: string, { system, volumes }: RedundantStorageFacts): readonly FindingWithoutCheckName[] {
  if (!volumes.known) {
    const headline = `cannot read the state of ${redundancySystemTitles[system]} on ${node}`;
    return [{ severity: 'unknown', subject: node, headline, evidence: volumes.why, advice: formatRepairAdvice(node, system) }];
  }
  const risks: readonly ReportedRisk[] = ['last-copy', 'quorum', 'syncing', 'degraded', 'not-redundant'];
  return risks.flatMap((risk) => {
    const [first, ...others] = volumes.value.filter((volume) => assessVolumeRebootRisk(system, volume) === risk);
    return first === undefined ? [] : [describeRisk(node, system, risk, first, others.length)];
  });
}

function describeRisk(
  node: string,
  system: RedundancySystem,
  risk: ReportedRisk,
  volume: RedundantVolume,
  otherCount: number,
): FindingWithoutCheckName {
  const title = `${formatVolumeTitle(system, volume.name)}${otherCount === 0 ? '' : ` (and ${otherCount} more)`}`;
  const evidence = { subject: node, evidence: describeUnhealthyMembers(volume) || 'no other host holds a copy' };
  const advice = formatRepairAdvice(node, system);
  switch (risk) {
    case 'last-copy':
      return { severity: 'blocker', ...evidence, headline: `${node} holds the only up-to-date copy of ${title}`, advice };
    case 'quorum':
      return { severity: 'blocker', ...evidence, headline: `${title} is degraded and may become unavailable without ${node}`, advice };
    case 'syncing':
      return {
        severity: 'blocker',
        ...evidence,
        headline: `${title} on ${node} is still syncing`,
        advice: rich`wait for the sync to finish; on ${node}: ${redundancyStatusCommands[system]}`,
        passes: true,
      };
    case 'degraded':
      return {
        severity: 'warning',
        ...evidence,
        headline: `${title} on ${node} is degraded`,
        advice: rich`on ${node}: ${redundancyStatusCommands[system]}`,
      };
    case 'not-redundant':
      return {
        severity: 'warning',
        ...evidence,
        headline: `${title} on ${node} has no redundancy across hosts`,
        advice: 'add a copy on another host, or expect the data to be unavailable while its host reboots',
      };
    default:
      return risk satisfies never;
  }
}

function formatRepairAdvice(node: string, system: RedundancySystem): RichText {
  return rich`on ${node}, run ${redundancyStatusCommands[system]} and fix what it reports; to accept the risk instead, add ${system} to unchecked_storage`;
}
