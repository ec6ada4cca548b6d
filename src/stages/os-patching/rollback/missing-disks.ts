/**
 * Finds and recreates the disks that a rollback on LVM-thin has removed. Proxmox VE removes each disk and then creates it from the snapshot.
 * If LVM refuses that, or the node loses power in between, the snapshot is the disk's only copy, and every further rollback fails.
 */
import { runCommandOrThrow, type HostShell } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { logicalVolumesQuery, recreateThinVolumeCommand } from '../../../clients/linux/thin-pool.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/steps/transient-errors.ts';
import { getThinSnapshotVolume } from '../../../model/cluster/thin-pool.ts';
import { getVolumeName, readPoolName, type GuestStorage } from '../pools/read-pools.ts';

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
