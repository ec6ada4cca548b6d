/**
 * Reads what ZFS knows about a guest's volumes. These facts only predict a refusal, so a volume that cannot be read is left out: the
 * operation is then tried, and Proxmox VE refuses it without harm.
 */
import { buildNodeConnectionTarget, type HostShell } from '../../../clients/core/command.ts';
import { tryQuery, type Query } from '../../../clients/core/query.ts';
import { clusterConfigQuery } from '../../../clients/proxmox/cluster/cluster-config.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { type ZfsSnapshot, hasExternalSnapshots } from '../../../gates/zfs-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { isVolumeInSnapshots } from '../../../model/guests/disks.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { guestSnapshotsQuery, isProxrollSnapshot } from '../clients/guest-snapshots.ts';
import { zfsSnapshotsQuery, zfsUsedReservationQuery } from '../clients/zfs.ts';

type Shell = HostShell['shell'];

async function queryDatasets<T>(
  { config, node }: GuestFacts,
  { storages, nodes, ownNode }: ClusterState,
  shell: Shell,
  buildQuery: (dataset: string) => Query<T>,
  onlyStorage?: string,
): Promise<readonly T[]> {
  const rows = valueOrDefault(storages, []).filter(({ plugin, storage }) => plugin === 'zfspool' && (onlyStorage ?? storage) === storage);
  const volumes = (config.known ? config.value.volumes : []).filter(
    (volume) => isVolumeInSnapshots(volume) && rows.some(({ storage }) => storage === volume.storage),
  );
  if (volumes.length === 0) return [];
  const files = await tryQuery({ shell, host: { name: ownNode, own: true } }, clusterConfigQuery);
  const host = buildNodeConnectionTarget(nodes.find(({ name }) => name === node) ?? { name: node }, ownNode);
  const answers: T[] = [];
  for (const { storage, volume } of volumes) {
    const parent = valueOrDefault(files, undefined)?.zfsPools.find((pool) => pool.storage === storage)?.name;
    if (parent === undefined) continue;
    // The volume ID of a linked clone has its base before a slash.
    const answer = await tryQuery({ shell, host }, buildQuery(`${parent}/${volume.split(/[:/]/).at(-1)}`));
    if (answer.known) answers.push(answer.value);
  }
  return answers;
}

export async function readZfsSnapshots(guest: GuestFacts, cluster: ClusterState, shell: Shell): Promise<readonly ZfsSnapshot[]> {
  const configured = valueOrDefault(guest.config, undefined)?.snapshots ?? [];
  const snapshots = (await queryDatasets(guest, cluster, shell, zfsSnapshotsQuery)).flat();
  return snapshots.map((snapshot) => ({
    ...snapshot,
    isInConfig: configured.includes(snapshot.name) || isProxrollSnapshot(snapshot.name),
  }));
}

/** The guest may have moved, or got another snapshot, since the run has read the cluster. */
export async function readZfsSnapshotsOfStep(step: MachineStep, context: RunContext): Promise<readonly ZfsSnapshot[]> {
  const [cluster, { shell }] = [context.getClusterState(), context.runtime.ports];
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === step.guest?.vmid);
  const host = guest && context.hosts.get(step.node).through?.node;
  if (guest === undefined || host === undefined) return [];
  const snapshots = await readZfsSnapshots({ ...guest, node: host.name }, cluster, shell);
  if (!hasExternalSnapshots(snapshots)) return snapshots;
  const configured = valueOrDefault(await tryQuery({ shell, host }, guestSnapshotsQuery(guest)), undefined);
  return snapshots.map((snapshot) => ({ ...snapshot, isInConfig: configured?.includes(snapshot.name) ?? snapshot.isInConfig }));
}

/** Returns the space that a snapshot of the guest takes at once. Proxmox VE reserves space only for the disks of VMs. */
export async function readUsedReservationBytes(
  guest: GuestFacts,
  cluster: ClusterState,
  shell: Shell,
  onlyStorage?: string,
): Promise<number> {
  if (guest.kind !== 'qemu') return 0;
  return (await queryDatasets(guest, cluster, shell, zfsUsedReservationQuery, onlyStorage)).reduce((sum, bytes) => sum + bytes, 0);
}
