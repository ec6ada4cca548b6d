/** Decides whether DRBD, multipath and GlusterFS can spare a node, and whether they have recovered after its reboot. */
import {
  redundancySystemTitles,
  type RedundancySystem,
  type RedundantStorageFacts,
  type RedundantVolume,
  type VolumeBaseline,
  type VolumeMember,
} from '../../model/storage/storage-redundancy.ts';

/**
 * What a reboot of the node would mean for a volume.
 *
 * - `syncing`: a copy is catching up, so the reboot has to wait.
 * - `last-copy`: the node holds the only up-to-date copy that its peers can use.
 * - `quorum`: a member has already failed, and the rest may not keep a majority without the node.
 * - `degraded`: a member has failed, but the volume stays available without the node.
 * - `not-redundant`: the volume is set up to live on one host.
 */
export type VolumeRebootRisk = 'none' | 'syncing' | 'last-copy' | 'quorum' | 'degraded' | 'not-redundant';

export function assessVolumeRebootRisk(system: RedundancySystem, { members }: RedundantVolume): VolumeRebootRisk {
  switch (system) {
    case 'drbd':
      return assessDrbdResource(members);
    case 'glusterfs':
      return assessGlusterVolume(members);
    // Each node has its own multipath connections, so rebooting one node does not remove any path from the other nodes.
    case 'multipath':
    case 'nvme':
      return hasMember(members, 'failed') ? 'degraded' : 'none';
  }
}

function assessDrbdResource(members: readonly VolumeMember[]): VolumeRebootRisk {
  const peers = members.filter(({ isLocal }) => isLocal !== true);
  if (peers.length === 0) return 'not-redundant';
  if (hasMember(members, 'syncing')) return 'syncing';
  if (!hasMember(peers, 'healthy') && hasMember(members, 'healthy')) return 'last-copy';
  if (!hasMember(members, 'failed')) return 'none';
  const workingPeers = peers.filter(({ state }) => state !== 'failed');
  return hasMember(peers, 'failed') && workingPeers.length * 2 <= members.length ? 'quorum' : 'degraded';
}

/**
 * Assesses the risk of a reboot for a GlusterFS volume. Bricks are often addressed through a storage network and cannot be matched to
 * nodes, so a failed brick is treated as a quorum risk for the reboot of any node.
 */
function assessGlusterVolume(bricks: readonly VolumeMember[]): VolumeRebootRisk {
  if (hasMember(bricks, 'failed')) return 'quorum';
  if (hasMember(bricks, 'syncing')) return 'syncing';
  const hosts = new Set(bricks.map(({ name }) => name.split(':/')[0]));
  return hosts.size > 1 ? 'none' : 'not-redundant';
}

/**
 * Counts the healthy members of each volume. DRBD resources for which the node is only a client are left out, because LINSTOR removes them
 * from the node when their guest leaves it.
 */
export function buildRedundancyBaseline(storages: readonly RedundantStorageFacts[]): readonly VolumeBaseline[] {
  return storages.flatMap(({ system, volumes }) =>
    volumes.known
      ? volumes.value
          .filter(({ members }) => !members.some(({ isLocal, state }) => isLocal === true && state === 'diskless'))
          .map(({ name, members }) => ({ system, name, healthyMembers: countMembers(members, 'healthy') }))
          .filter(({ healthyMembers }) => healthyMembers > 0)
      : [],
  );
}

export interface RedundancyShortfall {
  readonly system: RedundancySystem;
  readonly problem: string;
  /** True if the volume will have as many healthy copies as before the patching once the running sync has finished. */
  readonly isHealing: boolean;
  /**
   * Names a multipath device and its number of working paths, such as `mpatha.1`. It is set only if the device still works or has been
   * removed, because only then may an administrator override the missing paths with `--accept`.
   */
  readonly remainingPaths?: string;
}

/** Lists the volumes that have fewer healthy copies or paths than before the node was patched. An unreadable state is reported too. */
export function listRedundancyShortfalls(
  node: string,
  baseline: readonly VolumeBaseline[],
  storages: readonly RedundantStorageFacts[],
): readonly RedundancyShortfall[] {
  return [...new Set(baseline.map(({ system }) => system))].flatMap((system) => {
    const title = redundancySystemTitles[system];
    const volumes = storages.find((storage) => storage.system === system)?.volumes;
    if (volumes === undefined) return [{ system, problem: `${title} is no longer active on ${node}`, isHealing: false }];
    if (!volumes.known) return [{ system, problem: `cannot read the state of ${title}: ${volumes.why}`, isHealing: false }];
    const volumesByName = new Map(volumes.value.map((volume) => [volume.name, volume]));
    return baseline
      .filter((before) => before.system === system)
      .flatMap((before) => compareVolume(node, before, volumesByName.get(before.name)));
  });
}

function compareVolume(node: string, before: VolumeBaseline, volume: RedundantVolume | undefined): readonly RedundancyShortfall[] {
  const { system, name, healthyMembers } = before;
  const title = formatVolumeTitle(system, name);
  const describePaths = (count: number) => (system === 'multipath' || system === 'nvme' ? { remainingPaths: `${name}.${count}` } : {});
  if (volume === undefined) return [{ system, problem: `${title} is missing on ${node}`, isHealing: false, ...describePaths(0) }];
  const healthy = countMembers(volume.members, 'healthy');
  if (healthy >= healthyMembers) return [];
  const details = describeUnhealthyMembers(volume);
  const problem = `${title} on ${node} has ${healthy} of ${healthyMembers} ${memberNouns[system]}${details === '' ? '' : ` (${details})`}`;
  const isHealing = healthy + countMembers(volume.members, 'syncing') >= healthyMembers;
  return [{ system, problem, isHealing, ...(healthy > 0 ? describePaths(healthy) : {}) }];
}

const volumeNouns = { drbd: 'resource', multipath: 'device', glusterfs: 'volume', nvme: 'subsystem' } as const;
const memberNouns = {
  drbd: 'up-to-date copies',
  multipath: 'working paths',
  glusterfs: 'fully healed bricks',
  nvme: 'working paths',
} as const;

export function formatVolumeTitle(system: RedundancySystem, name: string): string {
  return `${redundancySystemTitles[system]} ${volumeNouns[system]} ${name}`;
}

export function describeUnhealthyMembers({ members }: RedundantVolume): string {
  return members
    .filter(({ state }) => state === 'syncing' || state === 'failed')
    .map(({ name, detail }) => `${name}: ${detail}`)
    .join('; ');
}

function countMembers(members: readonly VolumeMember[], state: VolumeMember['state']): number {
  return members.filter((member) => member.state === state).length;
}

function hasMember(members: readonly VolumeMember[], state: VolumeMember['state']): boolean {
  return countMembers(members, state) > 0;
}
