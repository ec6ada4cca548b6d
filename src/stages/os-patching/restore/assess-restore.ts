/** Reads what decides whether a backup can replace a guest. Nothing is changed. `gates/rollback/guest-restore.ts` decides. */
import { buildNodeConnectionTarget, type HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import {
  decideRestore,
  findRestoreStorageObstacle,
  type RestoreRefusal,
  type RestoreScope,
} from '../../../gates/rollback/guest-restore.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts, GuestVolume } from '../../../model/guests/guest.ts';
import { getRestorePaths, getVolumeFileName } from '../../../model/guests/guest-restore.ts';
import { listVolumeSharers } from '../../../model/guests/shared-volumes.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { isSnapshotOfSave } from '../../../model/copies/saves.ts';
import { mib } from '../../../model/text/format.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { listArchivedKeys, parseRestoreConfig, type ConfigTexts } from '../clients/config-text.ts';
import { archivedConfigQuery, clusterFileQuery, volumeLocationQuery } from '../clients/guest-restore.ts';
import { isSnapshotBeforeUpdate } from '../clients/guest-snapshots.ts';
import { isPxarArchive, isTarArchive } from '../clients/volume-roots.ts';
import { excludedPathsQuery } from '../clients/vzdump.ts';
import { readRestoreStorages } from './restore-storages.ts';

export interface PossibleRestore extends RestoreScope, Omit<ConfigTexts, 'extracted'> {
  readonly kind: 'possible';
  /** The time at which the backup began. */
  readonly atMs: number;
  /** About this much is written. */
  readonly dataBytes: number;
}

export type RestoreAssessment =
  | PossibleRestore
  | ({ readonly kind: 'refused' } & RestoreRefusal)
  | { readonly kind: 'unknown'; readonly why: string };

export async function assessRestore(
  guest: GuestFacts,
  archive: string,
  cluster: ClusterState,
  { ports: { shell }, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<RestoreAssessment> {
  const { kind, vmid, node } = guest;
  const host = buildNodeConnectionTarget(cluster.nodes.find(({ name }) => name === node) ?? { name: node }, cluster.ownNode);
  const hostShell: HostShell = { shell, host };
  const [storage = ''] = archive.split(':');
  const listed = await tryQuery(hostShell, guestBackupsQuery(node, storage, vmid));
  if (!listed.known) return { kind: 'unknown', why: `storage ${storage} on ${node} cannot be read: ${listed.why}` };
  const backup = listed.value.find(({ volume }) => volume === archive);
  if (backup?.kind !== kind) return { kind: 'refused', why: `storage ${storage} on ${node} does not have its backup` };
  if (backup.isCorrupt === true) return { kind: 'refused', why: "its backup has failed the backup server's verification" };
  if (kind === 'lxc' && !isTarArchive(archive) && !isPxarArchive(archive))
    return { kind: 'refused', why: 'the owners of its mount points cannot be read from this kind of backup' };
  const archived = await tryQuery(hostShell, archivedConfigQuery(archive));
  if (!archived.known) return { kind: 'unknown', why: `${archive} cannot be read: ${archived.why}` };
  const excluded = kind === 'lxc' ? await tryQuery(hostShell, excludedPathsQuery) : knownValue(undefined);
  if (!excluded.known) return { kind: 'unknown', why: `the settings of vzdump cannot be read: ${excluded.why}` };
  const present = valueOrDefault(await tryQuery(hostShell, clusterFileQuery(getRestorePaths(guest).config)), undefined);
  if (present === undefined) return { kind: 'unknown', why: `its configuration cannot be read on ${node}` };
  const [archivedConfig, presentConfig] = [parseRestoreConfig(kind, archived.value), parseRestoreConfig(kind, present)];
  const aliased = await listAliasedVolumes(hostShell, presentConfig.volumes);
  if (!aliased.known) return { kind: 'unknown', why: `the paths of its volumes cannot be read: ${aliased.why}` };
  const scope = decideRestore({
    guest,
    present: presentConfig,
    archived: archivedConfig,
    archivedKeys: listArchivedKeys(kind, archived.value),
    excludedPaths: excluded.value,
    aliasedVolumes: aliased.value,
    snapshotsOfSaves: presentConfig.snapshots.filter((name) => isSnapshotOfSave(vmid, name, cluster)),
    ownSnapshots: presentConfig.snapshots.filter(isSnapshotBeforeUpdate),
    sharers: listVolumeSharers(guest, cluster),
  });
  if ('why' in scope) return { kind: 'refused', ...scope };
  const volumes = archivedConfig.volumes.filter(({ key }) => scope.replaced.some((one) => one.key === key));
  const storages = await readRestoreStorages(guest, volumes, cluster, shell);
  if ('why' in storages) return storages;
  const obstacle = findRestoreStorageObstacle(node, storages, config.limits.pool_free_mib * mib, scope.deletedSnapshots);
  if (obstacle !== undefined) return { kind: 'refused', ...obstacle };
  const dataBytes = storages.reduce((sum, { neededBytes }) => sum + neededBytes, 0);
  return { kind: 'possible', ...scope, archived: archived.value, present, atMs: backup.atMs, dataBytes };
}

/** Equal names on two storages are usually two volumes. Like Proxmox VE's `rescan`, this compares their paths. */
async function listAliasedVolumes(hostShell: HostShell, volumes: readonly GuestVolume[]): Promise<QueryResult<readonly string[]>> {
  const stored = volumes.flatMap(({ storage, volume }) => (storage === undefined ? [] : volume));
  const paths: (readonly [volume: string, path: string])[] = [];
  for (const volume of stored) {
    if (stored.every((other) => other === volume || getVolumeFileName(other) !== getVolumeFileName(volume))) continue;
    const path = await tryQuery(hostShell, volumeLocationQuery(volume));
    if (!path.known) return path;
    paths.push([volume, path.value]);
  }
  return knownValue(paths.flatMap(([volume, path]) => (paths.some((other) => other[0] !== volume && other[1] === path) ? volume : [])));
}
