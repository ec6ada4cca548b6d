/** Reads the state of the storages under a guest. Proxmox VE's broadcast is used only for the types whose own tools are not asked. */
import { buildNodeConnectionTarget, type HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { thinPoolLayoutQuery, thinPoolThresholdQuery, thinPoolUsageQuery } from '../../../clients/linux/thin-pool.ts';
import { clusterConfigQuery, type ClusterConfig } from '../../../clients/proxmox/cluster/cluster-config.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import type { PoolCondition, PoolState } from '../../../gates/storage/pool-fault.ts';
import { allocatesOnWrite } from '../../../gates/storage/pool-space.ts';
import type { ClusterState, StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { ThinPoolLimits, ThinPoolUsage } from '../../../model/storage/thin-pool.ts';
import { isVolumeInSnapshots } from '../../../model/migration/local-disks.ts';
import type { GuestFacts, GuestVolume } from '../../../model/guests/guest.ts';
import { knownValue, mapQueryResult, unknownValue, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import type { Shell } from '../../../ports/shell.ts';
import { readGuestAndHaState } from '../../pve/discovery/guests/observe-guests.ts';
import { zfsAvailableQuery, zfsPoolHealthQuery } from '../clients/zfs.ts';

/** One storage under a guest. */
export interface GuestStorage {
  readonly node: string;
  readonly storage: string;
  /** It is missing if the node does not list the storage. */
  readonly row: StorageFacts | undefined;
  /** The guest's volumes on it that a snapshot includes. */
  readonly volumes: readonly GuestVolume[];
  readonly hostShell: HostShell;
  /** Reads storage.cfg, once for all storages of the guest. */
  readConfig(): Promise<QueryResult<ClusterConfig>>;
}

export function listGuestStorages({ node, config }: GuestFacts, cluster: ClusterState, shell: Shell): readonly GuestStorage[] {
  return listVolumeStorages(node, (config.known ? config.value.volumes : []).filter(isVolumeInSnapshots), cluster, shell);
}

export function listVolumeStorages(
  node: string,
  volumes: readonly GuestVolume[],
  cluster: ClusterState,
  shell: Shell,
): readonly GuestStorage[] {
  const { nodes, ownNode, storages } = cluster;
  const hostShell = { shell, host: buildNodeConnectionTarget(nodes.find(({ name }) => name === node) ?? { name: node }, ownNode) };
  let storageConfig: Promise<QueryResult<ClusterConfig>> | undefined;
  const readConfig = (): Promise<QueryResult<ClusterConfig>> =>
    (storageConfig ??= tryQuery({ shell, host: { name: ownNode, own: true } }, clusterConfigQuery));
  return [...new Set(volumes.flatMap(({ storage }) => storage ?? []))].map((storage) => ({
    node,
    storage,
    row: valueOrDefault(storages, []).find((row) => row.node === node && row.storage === storage),
    volumes: volumes.filter((volume) => volume.storage === storage),
    hostShell,
    readConfig,
  }));
}

/**
 * Reads the guests and storages again. A guest may have moved, and a pool may have filled, since the run has read the cluster.
 *
 * @throws UnreadableStateError
 */
export async function readCurrentCluster(context: RunContext): Promise<ClusterState> {
  const { guests, storages } = await readGuestAndHaState(getLocalShell(context), context.runtime.ports.clock.now());
  return { ...context.getClusterState(), guests: knownValue(unwrapQueryResultOrThrow(guests)), storages };
}

export function findGuest({ guests }: ClusterState, vmid: number | undefined): GuestFacts | undefined {
  return valueOrDefault(guests, []).find((guest) => guest.vmid === vmid);
}

/** Returns the name of a thin pool as `VOLUME_GROUP/NAME`, or of the ZFS dataset that holds a storage's volumes. */
export async function readPoolName({ storage, readConfig }: GuestStorage, kind: 'thinPools' | 'zfsPools'): Promise<QueryResult<string>> {
  const config = await readConfig();
  if (!config.known) return config;
  const name = config.value[kind].find((pool) => pool.storage === storage)?.name;
  return name === undefined
    ? unknownValue(`storage.cfg does not name its ${kind === 'thinPools' ? 'thin' : 'ZFS'} pool`)
    : knownValue(name);
}

/** The volume ID of a linked clone has its base before a slash. */
export function getVolumeName({ volume }: GuestVolume): string {
  return volume.split(/[:/]/).at(-1) ?? '';
}

export async function readThinPoolUsage(storage: GuestStorage): Promise<QueryResult<ThinPoolUsage>> {
  const name = await readPoolName(storage, 'thinPools');
  return name.known ? tryQuery(storage.hostShell, thinPoolUsageQuery(name.value)) : name;
}

export async function readThinPoolLimits(storage: GuestStorage): Promise<QueryResult<ThinPoolLimits>> {
  const name = await readPoolName(storage, 'thinPools');
  const layout = name.known ? await tryQuery(storage.hostShell, thinPoolLayoutQuery(name.value)) : name;
  if (!layout.known) return layout;
  const { profile, ...sizes } = layout.value;
  return mapQueryResult(await tryQuery(storage.hostShell, thinPoolThresholdQuery(profile)), (thresholdPercent) => ({
    ...sizes,
    thresholdPercent,
  }));
}

export async function readPoolState(storage: GuestStorage): Promise<PoolState> {
  return { node: storage.node, storage: storage.storage, condition: await readCondition(storage) };
}

async function readCondition(storage: GuestStorage): Promise<QueryResult<PoolCondition>> {
  const { row } = storage;
  if (row === undefined) return unknownValue('the node does not list it');
  if (row.plugin === 'lvmthin') return mapQueryResult(await readThinPoolUsage(storage), (usage) => ({ kind: 'thin', ...usage }));
  return row.plugin === 'zfspool' ? readZfsCondition(storage) : knownValue(getBroadcastCondition(row));
}

export function getBroadcastCondition(row: StorageFacts): PoolCondition {
  if (!row.available) return { kind: 'offline' };
  return allocatesOnWrite(row) && row.capacity !== undefined ? { kind: 'plain', freeBytes: row.capacity.freeBytes } : { kind: 'unlimited' };
}

/** The state comes first, because `zfs` fails on a suspended pool. */
async function readZfsCondition(storage: GuestStorage): Promise<QueryResult<PoolCondition>> {
  const name = await readPoolName(storage, 'zfsPools');
  if (!name.known) return name;
  const state = await tryQuery(storage.hostShell, zfsPoolHealthQuery(name.value));
  if (!state.known) return state;
  if (state.value !== 'ONLINE' && state.value !== 'DEGRADED') return knownValue({ kind: 'zfs-stopped', state: state.value });
  return mapQueryResult(await tryQuery(storage.hostShell, zfsAvailableQuery(name.value)), (freeBytes) => ({ kind: 'plain', freeBytes }));
}
