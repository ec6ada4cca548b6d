/**
 * Finds and recreates the disks that a rollback on LVM-thin has removed. Proxmox VE removes each disk and then creates it from the snapshot.
 * If LVM refuses that, or the node loses power in between, the snapshot is the disk's only copy, and every further rollback fails.
 *
 * The same can happen on a volume chain. Such a disk is only found, because the commands that recreate it have not run on Proxmox VE.
 */
import { runCommandOrThrow, type HostShell } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { logicalVolumesQuery, recreateThinVolumeCommand } from '../../../clients/linux/thin-pool.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { getThinSnapshotVolume } from '../../../model/storage/thin-pool.ts';
import { locateChainImage, type ChainImage } from '../../../model/guests/volume-chain.ts';
import { imageNamesQuery, volumePathQuery } from '../clients/volume-paths.ts';
import { getVolumeName, readPoolName, type GuestStorage } from './read-pools.ts';

/**
 * Lists the guest's disks that exist only as this snapshot, each as `VOLUME_GROUP/NAME`.
 *
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function listMissingDisks(storages: readonly GuestStorage[], snapshot: string): Promise<readonly string[]> {
  const missing: string[] = [];
  for (const storage of storages.filter(({ row }) => row?.plugin === 'lvmthin')) {
    const [group = ''] = unwrapQueryResultOrThrow(await readPoolName(storage, 'thinPools')).split('/');
    const existing = (await runQuery(storage.hostShell, logicalVolumesQuery(group))).map((name) => `${group}/${name}`);
    const disks = storage.volumes.map((volume) => `${group}/${getVolumeName(volume)}`);
    missing.push(
      ...disks.filter((disk) => !existing.includes(disk) && existing.includes(getThinSnapshotVolume(disk, snapshot).snapshotPath)),
    );
  }
  return missing;
}

/**
 * Lists the guest's disks on volume chains that exist only as this snapshot. A storage that is offline is left to the rollback's gate.
 *
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function listMissingChainImages(storages: readonly GuestStorage[], snapshot: string): Promise<readonly ChainImage[]> {
  const missing: ChainImage[] = [];
  for (const { storage, row, volumes, hostShell, readConfig } of storages) {
    const images = volumes.filter(({ volume }) => volume.endsWith('.qcow2'));
    if (row?.available !== true || images.length === 0) continue;
    if (unwrapQueryResultOrThrow(await readConfig()).volumeChains.every((chain) => chain.storage !== storage)) continue;
    for (const { volume } of images) {
      const path = await runQuery(hostShell, volumePathQuery(volume));
      const { folder, volumeGroup, name, snapshotName } = locateChainImage(path, snapshot);
      // An inactive logical volume has no device file.
      const existing = await runQuery(hostShell, volumeGroup === undefined ? imageNamesQuery(folder) : logicalVolumesQuery(volumeGroup));
      if (!existing.includes(name) && existing.includes(snapshotName)) missing.push({ storage, path });
    }
  }
  return missing;
}

/** @throws CommandFailedError, ShellError */
export async function recreateDisks(
  title: string,
  disks: readonly string[],
  snapshot: string,
  hostShell: HostShell,
  context: RunContext,
): Promise<void> {
  const headline = `its rollback has removed ${disks.join(', ')} and did not finish; recreating that from snapshot ${snapshot}, to repeat the rollback`;
  await context.record({ type: 'warned', subject: title, headline, advice: '' });
  for (const disk of disks) await runCommandOrThrow(hostShell, recreateThinVolumeCommand(disk, snapshot));
}
