/** Writes the downloads and upgrades of a guest to its first disk while they last, and notes those that fill its pool. */
import { changeVolume, listGuestVolumes, type PoolVolume } from '../cluster/pools.ts';
import type { SimProcess } from '../hosts/process.ts';
import { MiB } from '../world/spec.ts';

export type WriteResult = 'written' | 'killed' | 'no-space';

/** Unpacked packages take three times the size of their archives. */
export const unpackedBytesPerArchiveByte = 3;

const stepBytes = 16 * MiB;
const maxSteps = 30;
/** This is dm-thin's `no_space_timeout`. */
const thinQueueMs = 60_000;
const retryMs = 5_000;
/** A write by somebody else this shortly before a command began may have come after the run's last check. */
const uncheckedMs = 20_000;

/**
 * Waits for `ms`, and writes meanwhile if the process runs in a guest.
 *
 * @param replaces True if the data replaces files, which a snapshot then holds.
 */
export async function writeGradually(process: SimProcess, bytes: number, ms: number, replaces: boolean): Promise<WriteResult> {
  const { world, node } = process;
  const guest = world.guests.all.find(({ inside }) => inside === node);
  const steps = guest === undefined ? 1 : Math.max(1, Math.min(maxSteps, Math.ceil(bytes / stepBytes)));
  const getPart = (whole: number, step: number): number =>
    (step === steps ? whole : Math.floor((whole * step) / steps)) - Math.floor((whole * (step - 1)) / steps);
  for (let step = 1; step <= steps; step++) {
    if (!(await process.wait(getPart(ms, step)))) return 'killed';
    const [found] = guest === undefined ? [] : listGuestVolumes(world, guest);
    if (found === undefined) continue;
    const leftBytes = writeWhatFits(process, found, getPart(bytes, step), replaces);
    const result = leftBytes === 0 ? 'written' : await waitForRoom(process, found, leftBytes, replaces);
    if (result !== 'written') return result;
  }
  return 'written';
}

/** Downloads and unpacks a package in one go, as dnf and apk do. */
export function writePackage(process: SimProcess, archiveBytes: number): Promise<WriteResult> {
  return writeGradually(process, (1 + unpackedBytesPerArchiveByte) * archiveBytes, process.world.latencies.packageMs, true);
}

/** @returns The bytes that were not written. */
function writeWhatFits({ world, startedAtMs }: SimProcess, found: PoolVolume, bytes: number, replaces: boolean): number {
  const { storages } = world;
  const { guest, volume, storage, node, type } = found;
  if (storages.getPool(storage, node).isUnhealthy) return bytes;
  const fittingBytes = type === 'lvm' ? bytes : Math.min(bytes, storages.getFreeBytes(storage, node) + volume.unusedReservationBytes);
  changeVolume(world, found, () => volume.write(fittingBytes, replaces));
  const overflow = `the upgrade of ${guest.title} filled storage ${storage} on ${node.name}`;
  const isOurs = fittingBytes < bytes && storages.getPool(storage, node).disturbedAtMs < startedAtMs - uncheckedMs;
  if (isOurs && !storages.overflows.includes(overflow)) storages.overflows.push(overflow);
  return bytes - fittingBytes;
}

/**
 * A suspended ZFS pool blocks a write for good, and a full thin pool for a minute. After that, or at once on other storages, a container's
 * program gets the error, while QEMU pauses a VM and repeats the write when it is resumed.
 */
async function waitForRoom(process: SimProcess, found: PoolVolume, bytes: number, replaces: boolean): Promise<WriteResult> {
  const { storages, timers, guests } = process.world;
  const { guest, storage, node, type } = found;
  const failsAtMs = timers.now() + (type === 'lvmthin' ? thinQueueMs : 0);
  for (let leftBytes = bytes; leftBytes > 0;) {
    const isBlocked = timers.now() < failsAtMs || (type === 'zfspool' && storages.getPool(storage, node).isUnhealthy);
    if (!isBlocked && guest.kind === 'lxc') return 'no-space';
    if (!isBlocked) guests.handleStorageFull(guest, storage);
    if (!(await process.wait(retryMs))) return 'killed';
    if (guest.status === 'running') leftBytes = writeWhatFits(process, found, leftBytes, replaces);
  }
  return 'written';
}
