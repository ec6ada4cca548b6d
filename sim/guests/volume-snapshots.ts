/**
 * Takes, deletes and rolls back the snapshots of single volumes with the commands that pve-storage 9.1 runs on LVM-thin and ZFS. On other
 * storages, these operations always succeed. Each function resolves to Proxmox VE's error, if there is one.
 */
import type { Argv } from '../../src/ports/shell.ts';
import type { SimCluster } from '../cluster/cluster.ts';
import { changeVolume, type PoolVolume } from '../cluster/pools.ts';
import { findThinVolumeRefusal, formatThinSnapshotName, volumeGroup } from '../cluster/thin-pool.ts';
import type { SimCommandResult } from '../hosts/process-types.ts';

export interface StorageTask {
  readonly world: SimCluster;
  readonly isByOperator?: boolean;
  log(line: string): void;
}

type StorageResult = Promise<string | undefined>;

/** As in `run_command`, the last line of a failed command's error output becomes the error, and the others are logged. */
async function runStorageCommand(task: StorageTask, { node }: PoolVolume, argv: Argv, what: string): StorageResult {
  const start = (): Promise<SimCommandResult> => task.world.execute(node, argv);
  const { exitCode, stdout, stderr } = await (task.isByOperator === true ? task.world.log.withoutRecordingCommands(start) : start());
  const lines = `${stdout}${stderr}`.split('\n').filter((line) => line !== '');
  const error = exitCode === 0 ? undefined : `${what} error: ${lines.pop() ?? ''}`;
  for (const line of lines) task.log(line);
  return error;
}

/** Two storages can name one pool. */
function getDataset({ storages }: SimCluster, { storage, volume }: PoolVolume): string {
  return `${storages.find(storage)?.pool ?? storage}/${volume.name}`;
}

function getPaths({ world }: StorageTask, found: PoolVolume, name: string) {
  const { volume } = found;
  const thinName = formatThinSnapshotName(volume.name, name);
  return {
    thinName,
    thin: `${volumeGroup}/${thinName}`,
    origin: `${volumeGroup}/${volume.name}`,
    zfs: `${getDataset(world, found)}@${name}`,
  };
}

/** Takes a snapshot of each volume. After a failure, it deletes those that it has taken. */
export async function snapshotVolumes(task: StorageTask, volumes: readonly PoolVolume[], name: string): StorageResult {
  for (const [index, found] of volumes.entries()) {
    const error = await snapshotVolume(task, found, name);
    if (error === undefined) continue;
    task.log('snapshot create failed: starting cleanup');
    await deleteVolumeSnapshots(task, volumes.slice(0, index), name, true);
    return error;
  }
  return undefined;
}

async function snapshotVolume(task: StorageTask, found: PoolVolume, name: string): StorageResult {
  const { thinName, thin, origin, zfs } = getPaths(task, found, name);
  if (found.type === 'zfspool') return runStorageCommand(task, found, ['zfs', 'snapshot', zfs], 'zfs');
  if (found.type === 'lvmthin')
    return runStorageCommand(task, found, ['lvcreate', '-n', thinName, '-pr', '-s', origin], `lvcreate snapshot '${thin}'`);
  found.volume.takeSnapshot(name);
  return undefined;
}

/** @param isForced Errors are only logged, and a snapshot that could not be deleted stays on its storage. */
export async function deleteVolumeSnapshots(
  task: StorageTask,
  volumes: readonly PoolVolume[],
  name: string,
  isForced: boolean,
): StorageResult {
  for (const found of volumes) {
    const error = await deleteVolumeSnapshot(task, found, name);
    if (error !== undefined && !isForced) return error;
    if (error !== undefined) task.log(error);
    found.volume.listedNames.delete(name);
  }
  return undefined;
}

async function deleteVolumeSnapshot(task: StorageTask, found: PoolVolume, name: string): StorageResult {
  const { thin, zfs } = getPaths(task, found, name);
  if (found.type === 'zfspool') return runStorageCommand(task, found, ['zfs', 'destroy', zfs], 'zfs');
  if (found.type === 'lvmthin') return runStorageCommand(task, found, ['lvremove', '-f', thin], `lvremove snapshot '${thin}'`);
  changeOtherVolume(task, found, () => found.volume.deleteSnapshot(name));
  return undefined;
}

/** Changes a volume on a storage whose commands are not simulated. */
function changeOtherVolume({ world, isByOperator = false }: StorageTask, found: PoolVolume, change: () => void): undefined {
  world.contents.change(isByOperator, () => changeVolume(world, found, change));
}

/** This is all that Proxmox VE checks before it stops and locks the guest. */
export async function checkRollbackIsPossible({ world }: StorageTask, volumes: readonly PoolVolume[], name: string): StorageResult {
  for (const found of volumes.filter(({ type }) => type === 'zfspool')) {
    const { node, storage, disk } = found;
    const list = ['zfs', 'list', '-H', '-r', '-t', 'snapshot', '-o', 'name', '-s', 'creation', getDataset(world, found)] as const;
    const { exitCode, stdout, stderr } = await world.execute(node, list);
    if (exitCode !== 0) return `zfs error: ${stderr.trim()}`;
    const names = [...stdout.matchAll(/@(.+)/g)].map(([, snapshot]) => snapshot);
    if (!names.includes(name)) return `can't rollback, snapshot '${name}' does not exist on '${storage}:${disk.volume}'`;
    if (names.at(-1) !== name) return `can't rollback, '${name}' is not most recent snapshot on '${storage}:${disk.volume}'`;
  }
  return undefined;
}

/** Lists the steps of a volume's rollback. Between the two of LVM-thin, the volume does not exist. */
export function listRollbackSteps(task: StorageTask, found: PoolVolume, name: string): readonly (() => StorageResult)[] {
  const { thin, origin, zfs } = getPaths(task, found, name);
  if (found.type === 'zfspool') return [() => runStorageCommand(task, found, ['zfs', 'rollback', zfs], 'zfs')];
  if (found.type !== 'lvmthin')
    return [async () => changeOtherVolume(task, found, () => found.volume.discardWrites(found.volume.findSnapshot(name)))];
  return [
    () => runStorageCommand(task, found, ['lvremove', '-f', origin], `lvremove '${origin}'`),
    () => runStorageCommand(task, found, ['lvcreate', '-kn', '-n', found.volume.name, '-s', thin], `lvm rollback '${thin}'`),
  ];
}

/** Says why the storage, as it is now, would refuse a step of the volume's rollback. */
export function predictRollbackFailure(
  { storages }: SimCluster,
  { volume, storage, node, type }: PoolVolume,
  name: string,
): string | undefined {
  const { isUnhealthy, hasWaitingWriter } = storages.getPool(storage, node);
  if (volume.missingFor !== undefined) return `${volume.name} was missing`;
  if (isUnhealthy) return `storage ${storage} was unhealthy`;
  if (type === 'lvmthin')
    return findThinVolumeRefusal(storages, storage, node, hasWaitingWriter ? 0 : volume.writtenBytes)
      ?.at(-1)
      ?.trim();
  if (type !== 'zfspool') return undefined;
  const serial = volume.findSnapshot(name)?.serial ?? 0;
  const newer = [...volume.snapshots, ...volume.bookmarks].find((other) => other.serial > serial);
  if (newer !== undefined) return `${newer.name} was newer than the snapshot`;
  return volume.usedReservationBytes > storages.getFreeBytes(storage, node) ? `storage ${storage} had no room for it` : undefined;
}
