/** Lists, protects and deletes backups for `pvesh` and `pvesm`, following API2/Storage/Content.pm and the plugins of pve-storage. */
import { isBackupStorageOnline } from '../../guests/backup.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** Only backups are listed, because proxroll queries no other content. */
export function printStoredBackups(process: SimProcess, storage: string, vmid: string | undefined): number {
  const { world, node } = process;
  if (world.storages.find(storage) === undefined) return process.fail(255, `storage '${storage}' does not exist`);
  if (!isBackupStorageOnline(world, storage, node)) return process.fail(255, `storage '${storage}' is not online`);
  const rows = world.backups
    .listOn(storage, node.name)
    .filter((backup) => vmid === undefined || `${backup.vmid}` === vmid)
    .map((backup) => ({
      content: 'backup',
      ctime: Math.floor(backup.atMs / 1000),
      format: world.backups.getFormat(backup),
      ...(backup.notes === undefined ? {} : { notes: backup.notes }),
      ...(backup.isProtected ? { protected: 1 } : {}),
      ...(backup.isCorrupt === true ? { verification: { state: 'failed' } } : {}),
      size: backup.bytes ?? 1,
      subtype: backup.kind,
      vmid: backup.vmid,
      volid: world.backups.getVolid(backup),
    }));
  process.out(JSON.stringify(rows));
  return 0;
}

/**
 * The deletion runs as a task, and `pvesm free` exits with 0 even if that fails. A missing archive is only a warning on a folder storage,
 * but an error on a backup server.
 */
export function deleteStoredBackup(process: SimProcess, volid: string): number {
  const { world, node } = process;
  const [storage = ''] = volid.split(':');
  const settings = world.storages.find(storage);
  if (settings === undefined) return process.fail(255, `storage '${storage}' does not exist`);
  const backup = world.backups.listOn(storage, node.name).find((other) => world.backups.getVolid(other) === volid);
  const task = world.tasks.start(node, 'imgdel', backup === undefined ? storage : `${backup.vmid}@${storage}`);
  const failTask = (error: string): number => {
    world.tasks.end(task, error);
    return process.fail(0, error);
  };
  if (!isBackupStorageOnline(world, storage, node)) return failTask(`storage '${storage}' is not online`);
  if (settings.refusesDeletion) return failTask('permission check failed');
  if (backup?.isProtected === true) return failTask(`cannot remove protected volume '${volid.slice(storage.length + 1)}' on '${storage}'`);
  if (backup === undefined && settings.type === 'pbs') return failTask(`snapshot of '${volid}' does not exist`);
  if (backup === undefined) process.err(`disk image '${volid}' does not exist`);
  else world.backups.remove(backup, 'deleted', world.contents.isPersonActing ? 'user' : 'proxroll');
  world.tasks.end(task, 'OK');
  process.out(`Removed volume '${volid}'`);
  return 0;
}

/** The notes are written first, so they change even if the protection is refused. */
export function updateStoredBackup(process: SimProcess, volid: string, options: readonly string[]): number {
  const { world, node } = process;
  const [storage = ''] = volid.split(':');
  if (!isBackupStorageOnline(world, storage, node)) return process.fail(255, `storage '${storage}' is not online`);
  const backup = world.backups.listOn(storage, node.name).find((other) => world.backups.getVolid(other) === volid);
  if (backup === undefined) return process.fail(255, `volume '${volid}' does not exist`);
  if (options.includes('--notes')) backup.notes = options[options.indexOf('--notes') + 1];
  if (!options.includes('--protected')) return 0;
  const isProtected = options[options.indexOf('--protected') + 1] === '1';
  const error = isProtected && !backup.isProtected ? world.backups.findProtectionError(backup) : undefined;
  if (error !== undefined) return process.fail(255, error);
  backup.isProtected = isProtected;
  return 0;
}
