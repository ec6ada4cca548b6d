/** Judges a drained node from the state of the cluster alone, because the journal of its drain is lost. */
import { summarizeDpkgAudit } from '../../../../clients/apt/dpkg.ts';
import { findUnfinishedMaintenance } from '../../../../gates/drain/undrain.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { isAwaitingReleaseReboot } from '../../../../model/cluster/pve-release.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import { formatHaIgnoreCommands, listForbiddenHaFailbacks } from '../../../../model/migration/release-obstacles.ts';
import { mapQueryResult, valueOrDefault } from '../../../../model/query-result.ts';
import {
  describeLostJournal,
  listOrphanedDrainFindings,
  type OrphanedDrain,
  type OrphanedDrainRemains,
} from '../../../../model/run/orphaned-drain.ts';
import type { PauseReason } from '../../../../model/run/pause.ts';
import { getTemporaryChangeId, type TemporaryChange } from '../../../../model/run/temporary-change.ts';
import { findPresentCeph, listNodeOsds } from '../../discovery/nodes/node-selectors.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

/** Returns why `undrain` must not release the node. */
export function findOrphanedDrainObstacle(
  drain: OrphanedDrain,
  cluster: ClusterState,
  acceptedIds: readonly string[],
): PauseReason | undefined {
  const unfinished = findUnfinishedWork(drain.node, cluster);
  const finding = listOrphanedDrainFindings(drain).find(({ id }) => !acceptedIds.includes(id));
  if (unfinished !== undefined || finding === undefined) return unfinished;
  return {
    headline: `${finding.headline}, so it stays drained`,
    evidence: `${describeLostJournal(drain)}; the node is up, and its packages are fully installed`,
    advice: rich`check its services, storages and network yourself, then: ${cmd`proxroll undrain ${drain.node} --accept ${finding.id}`}`,
  };
}

/** These are the checks of `undrain` that need no state from before the drain. */
function findUnfinishedWork(name: string, cluster: ClusterState): PauseReason | undefined {
  const refuse = (headline: string, evidence: string, fix: RichText): PauseReason => ({
    headline: `${headline}, so it stays drained`,
    evidence,
    advice: rich`${fix}, then: ${cmd`proxroll undrain ${name}`}; to release it unverified: ${cmd`proxroll cancel`}`,
  });
  const node = cluster.nodes.find((candidate) => candidate.name === name);
  if (node === undefined) return refuse(`${name} is no longer a member of the cluster`, '', 'join it to the cluster again');
  if (!node.host.answered) return refuse(`${name} does not respond`, node.host.why, `switch ${name} on or check its console`);
  if (!node.online) return refuse(`${name} has not rejoined the cluster`, '', rich`check ${cmd`pvecm status`} on ${name}`);
  if (isAwaitingReleaseReboot(node)) return refuse(`${name} has not rebooted into its new release`, '', `reboot ${name}`);
  const { dpkgAudit, pveVersion } = node.host.facts;
  return findUnfinishedMaintenance(name, {
    unfinishedPackages: mapQueryResult(dpkgAudit, summarizeDpkgAudit),
    version: pveVersion,
    versionBefore: undefined,
    hasRebooted: false,
    rebootReasons: [],
  });
}

export function listOrphanedDrainRemains({ node, journal, recordedChanges }: OrphanedDrain, cluster: ClusterState): OrphanedDrainRemains {
  if (journal === 'ended') return { changes: recordedChanges, unknown: [] };
  const observed = [...listNooutFlags(node, cluster), ...listHaMaintenance(node, cluster), ...listIdleGuests(node, cluster)];
  const observedIds = new Set(observed.map(getTemporaryChangeId));
  const { ha, ceph, guests } = cluster;
  return {
    changes: [...observed, ...recordedChanges.filter((change) => !observedIds.has(getTemporaryChangeId(change)))],
    unknown: [
      ...(ha.known ? [] : [`whether ${node} is in HA maintenance (${ha.why})`]),
      ...(ceph.known ? [] : [`whether Ceph's noout is set for ${node} (${ceph.why})`]),
      ...(guests.known ? [] : [`which guests are stopped on ${node} (${guests.why})`]),
      `which guests the drain moved away from ${node}, or stopped on other nodes; the task log of Proxmox VE shows them`,
      'whether the drain suspended ProxLB or HA rebalancing, and whether an "after" hook is due',
      `whether the services, storages and network of ${node} are as before the drain`,
    ],
  };
}

function listHaMaintenance(node: string, cluster: ClusterState): readonly TemporaryChange[] {
  const { ha } = cluster;
  const status = ha.known && ha.value.kind === 'used' ? ha.value.nodes[node] : undefined;
  if (status === undefined || !(status.maintenanceRequested || status.state === 'maintenance')) return [];
  const isMember = cluster.nodes.some(({ name }) => name === node);
  const guests = isMember ? listForbiddenHaFailbacks({ node }, cluster).map(({ guest }) => guest) : [];
  // Every drain that turns on HA maintenance also blocks the node's LRM.
  const block = { kind: 'lrm-blocked', node } as const;
  if (guests.length === 0) return [{ kind: 'ha-maintenance', node }, block];
  const precondition = rich`bring ${node} up on the release of the other nodes, or suspend HA (${formatHaIgnoreCommands(guests)})`;
  return [{ kind: 'ha-maintenance', node, precondition }, block];
}

function listNooutFlags(node: string, cluster: ClusterState): readonly TemporaryChange[] {
  const ceph = findPresentCeph(cluster);
  if (ceph?.nooutHosts.includes(node) === true) return [{ kind: 'noout', node }];
  const osds = listNodeOsds(cluster, node).filter((id) => ceph?.groupFlags?.[`osd.${id}`]?.includes('noout') === true);
  return osds.length === 0 ? [] : [{ kind: 'noout', node, osds }];
}

/** A drain sets an HA guest to `ignored` before it shuts it down. The guests of a node that is off have no known status. */
function listIdleGuests(node: string, { guests }: ClusterState): readonly TemporaryChange[] {
  return valueOrDefault(guests, []).flatMap((guest): readonly TemporaryChange[] => {
    if (guest.node !== node || guest.template) return [];
    const change = { vmid: guest.vmid, guest: guest.kind, title: formatGuestTitle(guest), home: node };
    if (guest.ha?.requested === 'ignored') return [{ ...change, kind: 'ha-stopped', requested: 'started' }];
    const isRunning = guest.status.known && guest.status.value.kind !== 'stopped';
    return isRunning || guest.ha !== undefined ? [] : [{ ...change, kind: 'guest-stopped' }];
  });
}
