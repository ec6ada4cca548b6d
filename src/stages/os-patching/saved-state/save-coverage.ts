/** Finds what a second snapshot or a backup would miss although the guest's present configuration does not show it. Nothing is changed. */
import { buildNodeConnectionTarget, type HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { isVolumeInSnapshots } from '../../../model/migration/local-disks.ts';
import type { AssessedSave } from '../../../model/plan/rollback-save.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { mountOptionsQuery } from '../clients/container-mounts.ts';
import { exclusionFilesQuery } from '../clients/guest-restore.ts';
import { snapshotVolumesQuery } from '../clients/snapshot-volumes.ts';
import { getMachineConnectionTarget, guestToMachine } from '../machine/machine.ts';

/**
 * Returns the save, or one of the kind `none` if it would be incomplete.
 *
 * @param target - The snapshot or backup to which the guest goes back.
 */
export async function checkSaveCoverage(
  save: AssessedSave,
  guest: GuestFacts,
  target: string,
  cluster: ClusterState,
  { ports: { shell }, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<AssessedSave> {
  if (save.kind !== 'snapshot' && save.kind !== 'backup') return save;
  const host = buildNodeConnectionTarget(cluster.nodes.find(({ name }) => name === guest.node) ?? { name: guest.node }, cluster.ownNode);
  const detached = isBackupName(target) ? undefined : await findDetachedVolumes(guest, target, { shell, host });
  if (detached !== undefined) return detached;
  const isOnBackupServer =
    save.kind === 'backup' &&
    valueOrDefault(cluster.storages, []).some(({ storage, plugin }) => storage === save.storage && plugin === 'pbs');
  if (!isOnBackupServer || guest.kind !== 'lxc') return save;
  const inside = { shell, host: getMachineConnectionTarget(guestToMachine(guest, config), cluster, config) };
  return (await findExclusionFiles(guest, { shell, host }, inside)) ?? save;
}

/** The rollback resets a volume that was detached after the snapshot, but a new snapshot or backup has only the attached ones. */
async function findDetachedVolumes(guest: GuestFacts, snapshot: string, node: HostShell): Promise<AssessedSave | undefined> {
  const reset = await tryQuery(node, snapshotVolumesQuery(guest.node, guest, snapshot));
  if (!reset.known) return { kind: 'none', why: `the volumes of its snapshot cannot be read: ${reset.why}` };
  const attached = (guest.config.known ? guest.config.value.volumes : []).filter(isVolumeInSnapshots).map(({ volume }) => volume);
  const detached = reset.value.map(({ volume }) => volume).filter((volume) => !attached.includes(volume));
  if (detached.length === 0) return undefined;
  const names = formatShortList(detached);
  return { kind: 'none', why: `the rollback would also reset ${names}, which is no longer attached`, remedy: `attach ${names} again` };
}

/** Proxmox Backup Server leaves out what a `.pxarexclude` file names. Only the running container can be searched for one. */
async function findExclusionFiles(guest: GuestFacts, node: HostShell, inside: HostShell): Promise<AssessedSave | undefined> {
  const options = await tryQuery(node, mountOptionsQuery(guest.node, guest.vmid));
  const keys = (guest.config.known ? guest.config.value.volumes : []).flatMap(({ key, use }) => (use === 'disk' ? key : []));
  const mountPoints = keys
    .flatMap((key) => (options.known ? (options.value.get(key) ?? []) : []))
    .flatMap((option) => (option.startsWith('mp=') ? option.replace(/^mp=\/*/, '/') : []));
  const found = options.known ? await tryQuery(inside, exclusionFilesQuery(['/', ...mountPoints])) : options;
  const remedy = 'name a storage that is no backup server in its setting backup';
  if (!found.known)
    return { kind: 'none', why: `it cannot be searched for .pxarexclude files: ${found.why}`, remedy: `start it, or ${remedy}` };
  return found.value.length === 0
    ? undefined
    : { kind: 'none', why: `its backup would lack what ${formatShortList(found.value)} names`, remedy };
}
