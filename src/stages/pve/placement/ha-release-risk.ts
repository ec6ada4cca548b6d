/** Reports the HA guests that the HA manager could migrate to an older release of Proxmox VE when their node is drained. */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, type GuestPolicyConfig } from '../../../model/guests/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { findReleaseObstacles, formatHaIgnoreCommands, listHaTargetsOnWrongRelease } from '../../../model/guests/release-obstacles.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { formatTruncatedList } from '../../../model/text/truncated-list.ts';

/**
 * @param guests The guests that would be migrated off `node`.
 * @returns `undefined` if the HA manager can only pick nodes of a suitable release.
 */
export function describeHaReleaseRisk(
  node: string,
  guests: readonly GuestFacts[],
  cluster: ClusterState,
  config: GuestPolicyConfig,
): Omit<Finding, 'check' | 'severity'> | undefined {
  const source = cluster.nodes.find(({ name }) => name === node);
  const atRisk = guests
    .filter((guest) => chooseEvacuationMethod(guest, cluster, config) === 'ha-manager')
    .map((guest) => ({ guest, targets: listHaTargetsOnWrongRelease(guest, cluster) }))
    .filter(({ targets }) => targets.length > 0);
  if (source === undefined || atRisk.length === 0) return undefined;
  const titles = atRisk.map(({ guest }) => formatGuestTitle(guest));
  const reasons = cluster.nodes
    .filter(({ name }) => atRisk.some(({ targets }) => targets.includes(name)))
    .map((target) => `${target.name}: ${findReleaseObstacles(source, target).join('; ')}`);
  const them = titles.length === 1 ? 'it' : 'them';
  return {
    subject: node,
    headline: `the HA manager could move ${formatTruncatedList(titles)} from ${node} to a node whose release is unsuitable`,
    evidence: `${formatTruncatedList(reasons)}; the HA manager does not check releases when it picks a node`,
    advice:
      `suspend HA for ${them} until ${node} is back, so that proxroll picks the target (${formatHaIgnoreCommands(atRisk.map(({ guest }) => guest))}), ` +
      `or restrict ${them} to the upgraded nodes with an HA group, or give ${them} the shutdown policy`,
    ...(titles.length === 1 ? {} : { guests: titles }),
  };
}
