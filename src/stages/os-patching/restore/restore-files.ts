/**
 * Moves a guest from one complete configuration to the other. While Proxmox VE restores, the guest's own file names none of its disks, and
 * `nextConfig` holds the configuration that it gets afterwards: first the present one, and the restored one once all new volumes are on disk.
 * Replacing that file is the one moment at which the restore takes effect. Each function may be interrupted and repeated.
 */
import { runCommandOrThrow, type HostShell } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import {
  getRestorePaths,
  getVolumeFileName,
  isNewVolumeName,
  type RestoredGuest,
  type UnfinishedRestore,
} from '../../../model/guests/guest-restore.ts';
import { buildRestoredConfig, findSetting, findVolume, mentionsVolume, parseRestoreConfig } from '../clients/config-text.ts';
import {
  archivedConfigQuery,
  clusterFileQuery,
  deleteVolumeCommand,
  guestVolumesQuery,
  moveClusterFile,
  removeClusterFiles,
  replaceClusterFile,
  syncClusterFilesCommand,
  unmountRestoreCommand,
} from '../clients/guest-restore.ts';

export interface RestoreSite {
  readonly hostShell: HostShell;
  readonly guest: RestoredGuest;
  readonly restore: UnfinishedRestore;
}

export async function listOwnedVolumes(
  hostShell: HostShell,
  guest: RestoredGuest,
  storages: readonly string[],
): Promise<readonly string[]> {
  const volumes: string[] = [];
  for (const storage of storages)
    volumes.push(...(await runQuery(hostShell, guestVolumesQuery(guest, storage))).map(({ volume }) => volume));
  return volumes;
}

/** Proxmox VE overwrites the firewall rules with those in the backup, and deletes a container's if its restore fails. */
export async function copyPresentFiles({ hostShell, guest }: RestoreSite, present: string): Promise<void> {
  const { firewall, nextConfig, nextFirewall } = getRestorePaths(guest);
  await replaceClusterFile(hostShell, nextFirewall, (await runQuery(hostShell, clusterFileQuery(firewall))) ?? '');
  await replaceClusterFile(hostShell, nextConfig, present);
}

function hasPresentVolumes(config: string, { replaced }: UnfinishedRestore): boolean {
  return replaced.some(({ key, volume }) => findVolume(config, key) === volume);
}

function isLockedByRestore(config: string): boolean {
  return findSetting(config, 'lock') === 'create';
}

/** Makes the restore take effect. Only a job that was seen to succeed has written complete volumes. */
export async function adoptRestoredVolumes({ hostShell, guest, restore }: RestoreSite, archive: string): Promise<void> {
  const { config, nextConfig } = getRestorePaths(guest);
  const extracted = await runQuery(hostShell, clusterFileQuery(config));
  const present = await runQuery(hostShell, clusterFileQuery(nextConfig));
  if (extracted === undefined) throw new UnreadableStateError(`${config} cannot be read`);
  if (present === undefined || !hasPresentVolumes(present, restore) || !isLockedByRestore(extracted)) return;
  const archived = await runQuery(hostShell, archivedConfigQuery(archive));
  const keys = restore.replaced.map(({ key }) => key);
  const restored = buildRestoredConfig({ archived, present, extracted }, keys);
  if (restored !== undefined) await replaceClusterFile(hostShell, nextConfig, restored);
}

/** With `foreign`, somebody else has moved or unlocked the guest, or has given its VMID away, and no file was touched. */
export type RestoreEnd = CompleteGuest | { readonly state: 'foreign' };

export interface CompleteGuest {
  readonly state: 'present' | 'restored';
  readonly config: string;
  /** The locked configuration that this has replaced. It is missing if the guest had its files back already. */
  readonly lockedConfig?: string;
}

export type RestoreProgress = RestoreEnd | { readonly state: 'locked'; readonly current: string; readonly next: string | undefined };

/** With `locked`, the guest is as the restore's job has left it. */
export async function readRestoreProgress({ hostShell, guest, restore }: RestoreSite): Promise<RestoreProgress> {
  const { config, nextConfig } = getRestorePaths(guest);
  const current = await runQuery(hostShell, clusterFileQuery(config));
  // The job has not touched the guest, or its files are back already.
  if (current !== undefined && hasPresentVolumes(current, restore)) return { state: 'present', config: current };
  if (current === undefined && (await runQuery(hostShell, guestLocationsQuery)).some(({ vmid }) => vmid === guest.vmid))
    return { state: 'foreign' };
  const next = await runQuery(hostShell, clusterFileQuery(nextConfig));
  const disks = parseRestoreConfig(guest.kind, current ?? '').volumes.filter(({ use }) => use !== 'cloud-init');
  if (current === undefined || disks.length === 0 || isLockedByRestore(current)) return { state: 'locked', current: current ?? '', next };
  const hasNewVolumes = restore.replaced.every(({ key }) => disks.some((disk) => disk.key === key));
  return next === undefined && hasNewVolumes ? { state: 'restored', config: current } : { state: 'foreign' };
}

/** Gives the guest a complete configuration and its firewall rules again. The restore's job must have ended. */
export async function installNextFiles(site: RestoreSite): Promise<RestoreEnd> {
  const { hostShell, guest, restore } = site;
  const { config, nextConfig, nextFirewall } = getRestorePaths(guest);
  const progress = await readRestoreProgress(site);
  if (progress.state === 'present')
    await removeClusterFiles(hostShell, nextConfig, `${nextConfig}.tmp`, nextFirewall, `${nextFirewall}.tmp`);
  if (progress.state !== 'locked') return progress;
  const { current, next } = progress;
  if (next === undefined) throw new UnreadableStateError(`${nextConfig} cannot be read`);
  const state = hasPresentVolumes(next, restore) ? 'present' : 'restored';
  // If this fails while something is mounted, the deletion of that volume fails too, and is reported.
  if (state === 'present' && guest.kind === 'lxc') await hostShell.shell.run(hostShell.host, unmountRestoreCommand(guest.vmid));
  await installFirewall(site);
  await moveClusterFile(hostShell, nextConfig, config);
  return { state, config: next, lockedConfig: current };
}

async function installFirewall({ hostShell, guest }: RestoreSite): Promise<void> {
  const { firewall, nextFirewall } = getRestorePaths(guest);
  const rules = await runQuery(hostShell, clusterFileQuery(nextFirewall));
  if (rules === '') await removeClusterFiles(hostShell, firewall, nextFirewall);
  else if (rules !== undefined) await moveClusterFile(hostShell, nextFirewall, firewall);
}

/**
 * Names the volumes of the state that the guest has not ended in. Two storages may list the same volumes, so one that the configuration
 * does not name may still be in use.
 */
function listOtherState(
  existing: readonly string[],
  site: RestoreSite,
  { state, config, lockedConfig = '' }: CompleteGuest,
): readonly string[] {
  const { guest, restore } = site;
  const added = parseRestoreConfig(guest.kind, config).volumes.filter(({ volume }) => !restore.earlierVolumes.includes(volume));
  const isAdded = (volume: string): boolean => added.some((one) => getVolumeFileName(one.volume) === getVolumeFileName(volume));
  const isMade = (volume: string): boolean =>
    isNewVolumeName(volume, restore) || (mentionsVolume(lockedConfig, volume) && !restore.earlierVolumes.includes(volume));
  const isOther = (volume: string): boolean =>
    (state === 'restored' && restore.replaced.some((one) => one.volume === volume)) ||
    ((state === 'present' || volume.includes('-cloudinit')) && isMade(volume) && !isAdded(volume));
  return existing.filter((volume) => isOther(volume) && !mentionsVolume(config, volume));
}

/**
 * Deletes the replaced volumes after a success, and the new ones after a failure.
 *
 * @returns The volumes that could not be deleted.
 */
export async function deleteOtherState(site: RestoreSite, end: CompleteGuest): Promise<readonly string[]> {
  const { hostShell, guest, restore } = site;
  const remaining: string[] = [];
  // Each storage is listed only now, because a deletion on another one may have removed its volume too.
  for (const storage of restore.storages) {
    const list = async (): Promise<readonly string[]> => listOtherState(await listOwnedVolumes(hostShell, guest, [storage]), site, end);
    const volumes = await list();
    if (volumes.length === 0) continue;
    await runCommandOrThrow(hostShell, syncClusterFilesCommand);
    for (const volume of volumes) await runCommandOrThrow(hostShell, deleteVolumeCommand(volume));
    remaining.push(...(await list()));
  }
  return remaining;
}

/** Lists the replaced volumes, and those that have appeared since the restore began, as far as the guest has none of their name. */
export async function listLeftoverVolumes(
  { hostShell, guest, restore }: RestoreSite,
  { config }: CompleteGuest,
): Promise<readonly string[]> {
  const isReplaced = (volume: string): boolean => restore.replaced.some((one) => one.volume === volume);
  const names = parseRestoreConfig(guest.kind, config).volumes.map(({ volume }) => getVolumeFileName(volume));
  return (await listOwnedVolumes(hostShell, guest, restore.storages)).filter((volume) =>
    isReplaced(volume)
      ? !mentionsVolume(config, volume)
      : !restore.earlierVolumes.includes(volume) && !names.includes(getVolumeFileName(volume)),
  );
}
