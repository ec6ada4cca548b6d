/** Simulates OpenZFS's `zfs` for the volumes of guests. A storage is a pool of the same name. */
import { changeVolume, listNodeVolumes, restoreSystem, type PoolVolume } from '../../cluster/pools.ts';
import type { VolumeSnapshot } from '../../guests/volume.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { printDatasetKeys, printEncryptionRoot } from './unlocked.ts';
import { getZfsSaveBytes } from '../../guests/zfs-save.ts';

interface Dataset extends PoolVolume {
  readonly path: string;
}

type SnapshotCommand = (process: SimProcess, dataset: Dataset, snapshot: VolumeSnapshot) => number;

export function simulateZfs(process: SimProcess): number {
  const { argv, world, node } = process;
  const [verb = '', target = ''] = [argv[1], argv.at(-1)];
  if (target === 'name,keylocation,keystatus') return printDatasetKeys(process);
  if (verb === 'holds') return printHolds(process);
  const [path = '', name = ''] = target.split(/[@#]/);
  const [pool = ''] = path.split('/');
  const isPool = world.storages.allowedOn(node).some(({ id, type }) => id === pool && type === 'zfspool');
  if (isPool && world.storages.getPool(pool, node).isUnhealthy)
    return process.fail(1, `cannot open '${target}': pool I/O is currently suspended`);
  if (verb === 'get' && isPool && path === pool) return printProperties(process, { available: getAvailableBytes(process, pool) });
  if (verb === 'list' && isPool && path === pool) return printSaves(process, pool);
  const dataset = findDataset(process, path);
  if (dataset === undefined) return process.fail(1, `cannot open '${path}': dataset does not exist`);
  const { volume } = dataset;
  if (verb === 'list') return printList(process, dataset);
  if (verb === 'get' && argv.at(-2) === 'encryptionroot') return printEncryptionRoot(process, path);
  if (verb === 'snapshot') return takeSnapshot(process, dataset, name);
  if (verb === 'get')
    return printProperties(process, {
      refreservation: volume.reservedBytes,
      usedbyrefreservation: volume.unusedReservationBytes,
      logicalreferenced: dataset.guest.spec.thickDataBytes ?? dataset.disk.bytes / 4,
      written: volume.writtenBytes,
      ...Object.fromEntries(volume.snapshots.map((from) => [`written@${from.name}`, volume.getBytesSince(from)])),
      available: getAvailableBytes(process, pool) + volume.unusedReservationBytes,
    });
  if (verb === 'destroy' && target.includes('#')) {
    if (!volume.bookmarks.some((bookmark) => bookmark.name === name)) return process.fail(1, `bookmark '${target}' does not exist.`);
    volume.bookmarks = volume.bookmarks.filter((bookmark) => bookmark.name !== name);
    return 0;
  }
  const command = snapshotCommands[verb];
  if (command === undefined) return process.fail(2, `unrecognized command '${verb}'`);
  const snapshot = volume.findSnapshot(name);
  if (snapshot !== undefined) return command(process, dataset, snapshot);
  if (verb === 'destroy') return process.fail(1, 'could not find any snapshots to destroy; check snapshot names.');
  return process.fail(1, `cannot open '${target}': dataset does not exist`);
}

const snapshotCommands: Readonly<Record<string, SnapshotCommand | undefined>> = { destroy, release, rollback: rollBack };

export function findDataset({ world, node }: SimProcess, path: string): Dataset | undefined {
  const found = listNodeVolumes(world, node, 'zfspool').find(
    ({ storage, volume }) => path === `${world.storages.find(storage)?.pool}/${volume.name}`,
  );
  return found && { ...found, path };
}

function getAvailableBytes({ world, node }: SimProcess, pool: string): number {
  return world.storages.getFreeBytes(pool, node);
}

function printProperties(process: SimProcess, values: Readonly<Record<string, number | undefined>>): number {
  const [properties = '', path] = process.argv.slice(-2);
  for (const property of properties.split(',')) {
    const value = values[property];
    if (value === undefined) return process.fail(2, `bad property list: invalid property '${property}'`);
    process.out(`${path}\t${property}\t${Math.round(value)}`);
  }
  return 0;
}

function printList(process: SimProcess, { path, volume }: Dataset): number {
  const readList = (option: string): readonly string[] => (process.argv[process.argv.indexOf(option) + 1] ?? '').split(',');
  const snapshots = volume.snapshots.map(({ name, serial, holds, clones }) => ({
    ...{ type: 'snapshot', name: `${path}@${name}`, createtxg: serial },
    ...{ userrefs: holds.length, clones: clones.join(',') || '-' },
  }));
  const bookmarks = volume.bookmarks.map(({ name, serial }) => ({ type: 'bookmark', name: `${path}#${name}`, createtxg: serial }));
  const rows: readonly Readonly<Record<string, string | number>>[] = [...snapshots, ...bookmarks]
    .filter(({ type }) => readList('-t').includes(type))
    .sort((a, b) => a.createtxg - b.createtxg);
  for (const row of rows)
    process.out(
      readList('-o')
        .map((column) => row[column] ?? '-')
        .join('\t'),
    );
  return 0;
}

/** The guests' own volumes are left out, because proxroll skips them. */
function printSaves(process: SimProcess, pool: string): number {
  const saves = process.world.storages.zfsSaves.filter(({ node, storage }) => node === process.node && storage === pool);
  process.out(`${pool}\t98304`, ...saves.map((save) => `${pool}/${save.name}\t${Math.round(getZfsSaveBytes(save))}`));
  return 0;
}

function printHolds(process: SimProcess): number {
  const time = process.world.longTime(process.world.beganMs).replace(/:\d\d /, ' ');
  let exitCode = 0;
  for (const target of process.argv.slice(2).filter((word) => !word.startsWith('-'))) {
    const [path = '', name = ''] = target.split('@');
    const snapshot = findDataset(process, path)?.volume.findSnapshot(name);
    if (snapshot === undefined) exitCode = process.fail(1, `cannot open '${target}': dataset does not exist`);
    else process.out(...snapshot.holds.map((tag) => `${target}\t${tag}\t${time}`));
  }
  return exitCode;
}

function takeSnapshot(process: SimProcess, dataset: Dataset, name: string): number {
  const { volume, storage, path } = dataset;
  const refuse = (why: string): number => process.fail(1, `cannot create snapshot '${path}@${name}': ${why}`);
  if (volume.findSnapshot(name) !== undefined) return refuse('dataset already exists');
  if (volume.usedReservationBytes > getAvailableBytes(process, storage)) return refuse('out of space');
  changeVolume(process.world, dataset, () => volume.takeSnapshot(name));
  return 0;
}

function destroy(process: SimProcess, dataset: Dataset, { name, holds, clones }: VolumeSnapshot): number {
  const target = `${dataset.path}@${name}`;
  if (clones.length > 0)
    return process.fail(
      1,
      `cannot destroy '${target}': snapshot has dependent clones`,
      "use '-R' to destroy the following datasets:",
      ...clones,
    );
  if (holds.length > 0)
    return process.fail(1, `cannot destroy snapshot ${target}: it's being held. Run 'zfs holds -r ${target}' to see holders.`);
  changeVolume(process.world, dataset, () => dataset.volume.deleteSnapshot(name));
  return 0;
}

function release(process: SimProcess, { path }: Dataset, snapshot: VolumeSnapshot): number {
  const tag = process.argv.at(-2) ?? '';
  if (!snapshot.holds.includes(tag))
    return process.fail(1, `cannot release hold from snapshot '${path}@${snapshot.name}': no such tag on this dataset`);
  snapshot.holds = snapshot.holds.filter((other) => other !== tag);
  return 0;
}

/** With `-r`, the newer snapshots and bookmarks that can be destroyed are gone even if the rollback then fails. */
function rollBack(process: SimProcess, dataset: Dataset, { name, serial }: VolumeSnapshot): number {
  const { volume, path } = dataset;
  const [snapshots, bookmarks] = [
    volume.snapshots.filter((one) => one.serial > serial),
    volume.bookmarks.filter((one) => one.serial > serial),
  ];
  const refuse = (why: string, ...lines: readonly string[]): number =>
    process.fail(1, `cannot rollback to '${path}@${name}': ${why}`, ...lines);
  const newer = [...snapshots.map((one) => `${path}@${one.name}`), ...bookmarks.map((one) => `${path}#${one.name}`)];
  if (newer.length > 0 && !process.argv.includes('-r'))
    return refuse(
      'more recent snapshots or bookmarks exist',
      "use '-r' to force deletion of the following snapshots and bookmarks:",
      ...newer,
    );
  const clones = snapshots.flatMap((one) => one.clones);
  if (clones.length > 0)
    return refuse('clones of previous snapshots exist', "use '-R' to force deletion of the following clones and dependents:", ...clones);
  for (const one of snapshots) if (one.holds.length === 0) changeVolume(process.world, dataset, () => volume.deleteSnapshot(one.name));
  volume.bookmarks = volume.bookmarks.filter((one) => one.serial <= serial);
  const held = snapshots.filter(({ holds }) => holds.length > 0);
  if (held.length > 0) return process.fail(1, ...held.map((one) => `cannot destroy '${path}@${one.name}': dataset is busy`));
  if (volume.usedReservationBytes > getAvailableBytes(process, dataset.storage))
    return process.fail(1, `cannot rollback '${path}': out of space`);
  changeVolume(process.world, dataset, () => volume.discardWrites());
  restoreSystem(dataset, name);
  return 0;
}
