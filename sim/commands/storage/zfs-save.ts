/** Simulates the scripts that write and delete a save on ZFS. The lab's `storage` proof runs the real ones. */
import { zfsSaveSnapshot } from '../../../src/model/guests/zfs-save.ts';
import { zfsSaveScripts } from '../../../src/stages/os-patching/clients/zfs-save.ts';
import { changeVolume } from '../../cluster/pools.ts';
import type { VolumeSnapshot } from '../../guests/volume.ts';
import { getZfsSaveBytes, type SimZfsSave } from '../../guests/zfs-save.ts';
import type { SimProcess, SimProgram } from '../../hosts/process.ts';
import { MiB } from '../../world/spec.ts';
import { findDataset, simulateZfs } from './zfs.ts';

export const simulatedZfsSaveScripts: ReadonlyMap<string, SimProgram> = new Map<string, SimProgram>([
  [zfsSaveScripts.create, createSave],
  [zfsSaveScripts.extend, sendAll],
  [zfsSaveScripts.delete, deleteSave],
]);

const bytesPerMs = (200 * MiB) / 1000;
/** This is for creating, checking and syncing each file. */
const overheadMs = 2000;

function readArguments({ argv }: SimProcess) {
  const [, , , , name = '', from = '', to = '', reserve = '', ...datasets] = argv;
  return { name, from, to, reserveBytes: Number(reserve), datasets };
}

async function createSave(process: SimProcess): Promise<number> {
  const { datasets, to } = readArguments(process);
  const { bootId } = process.node;
  deleteSave(process);
  let exitCode = 0;
  for (const dataset of datasets) {
    const argv = ['zfs', 'snapshot', `${dataset}@${to}`] as const;
    const inner = Object.assign(Object.create(process) as SimProcess, { argv, fail: process.fail.bind(process) });
    exitCode ||= simulateZfs(inner);
  }
  exitCode ||= await sendAll(process);
  // No trap runs after a power cut.
  if (process.node.bootId !== bootId || process.node.power === 'off') return 1;
  const written = datasets.find((dataset) => {
    const volume = findDataset(process, dataset)?.volume;
    return volume?.content.read() !== volume?.findSnapshot(to)?.content;
  });
  if (written !== undefined)
    exitCode ||= process.fail(1, `error: something on the node has written to ${written} while the guest was stopped`);
  if (exitCode === 0) dropSnapshots(process);
  else deleteSave(process);
  return exitCode;
}

async function sendAll(process: SimProcess): Promise<number> {
  const [{ world, node }, { name, from: fromName, to: toName, reserveBytes, datasets }] = [process, readArguments(process)];
  const { storages } = world;
  for (const dataset of datasets) {
    const found = findDataset(process, dataset);
    const [from, to] = [found?.volume.findSnapshot(fromName), found?.volume.findSnapshot(toName)];
    if (found === undefined || from === undefined || to === undefined)
      return process.fail(1, `error: the changes of ${dataset} could not be written`);
    const { storage, volume, guest } = found;
    const known = storages.zfsSaves.find((one) => one.node === node && one.storage === storage && one.name === name);
    const save: SimZfsSave = known ?? { node, storage, name, streams: [] };
    if (known === undefined) storages.zfsSaves = [...storages.zfsSaves, save];
    const bytes = volume.getBytesSince(from, to);
    if (!(await process.wait(overheadMs + Math.ceil(bytes / bytesPerMs)))) return 1;
    if (storages.getPool(storage, node).isUnhealthy || bytes > storages.getFreeBytes(storage, node) - reserveBytes)
      return process.fail(1, `error: the changes of ${dataset} could not be written to ${storage}/${name}, which may be out of space`);
    storages.write(storage, node, bytes, 'volume');
    save.streams.push({ from, to, bytes });
    // A stream needs its first snapshot, or another stream of the save that brings that back.
    const canReach = (snapshot: VolumeSnapshot): boolean =>
      [...guest.volumes.values()].some(({ snapshots }) => snapshots.includes(snapshot)) ||
      storages.zfsSaves.some((one) => one.name === name && one.streams.some((stream) => stream.to === snapshot && canReach(stream.from)));
    world.contents.addCopy(to.content, () => storages.zfsSaves.includes(save) && canReach(from));
  }
  return 0;
}

function dropSnapshots(process: SimProcess): void {
  for (const found of readArguments(process).datasets.flatMap((dataset) => findDataset(process, dataset) ?? []))
    changeVolume(process.world, found, () => found.volume.deleteSnapshot(zfsSaveSnapshot));
}

function deleteSave(process: SimProcess): number {
  const [{ world, node }, { name }] = [process, readArguments(process)];
  const { storages } = world;
  world.contents.change(process.isByOperator, () => {
    dropSnapshots(process);
    const doomed = storages.zfsSaves.filter((save) => save.node === node && save.name === name);
    for (const save of doomed) storages.write(save.storage, node, -getZfsSaveBytes(save), 'volume');
    storages.zfsSaves = storages.zfsSaves.filter((save) => !doomed.includes(save));
  });
  return 0;
}
