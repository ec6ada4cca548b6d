/** The traces of vzdump: archives on a storage and, on the node, the log of each guest's last backup and the task index. */
import type { SimCluster } from './cluster.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';

export const vzdumpLogFolder = '/var/log/vzdump';

/** By default, every guest was backed up in the night before the simulation starts. */
const defaultBackupAgeMs = 8 * 3_600_000;

interface LastBackup {
  readonly vmid: number;
  readonly kind: SimGuest['kind'];
  readonly node: string;
  readonly atMs: number;
  readonly failed: boolean;
  readonly deleted: boolean;
}

/** A backup that finished during the scenario replaces the one that the world began with. */
function listLastBackups({ guests, tasks, beganMs }: SimCluster, madeOn?: string): readonly LastBackup[] {
  const finished = new Map(tasks.all.filter(({ type, status }) => type === 'vzdump' && status === 'OK').map((task) => [task.id, task]));
  const selected = guests.all.filter(({ vmid, home }) => madeOn === undefined || (finished.get(`${vmid}`)?.node ?? home) === madeOn);
  return selected.flatMap(({ vmid, kind, home, template, spec: { backup = {} } }) => {
    const task = finished.get(`${vmid}`);
    if (task !== undefined) return [{ vmid, kind, node: task.node, atMs: task.startedAtS * 1000, failed: false, deleted: false }];
    if (template || backup === 'none') return [];
    const { ageMs = defaultBackupAgeMs, failed = false, deleted = false, ofDestroyed = kind } = backup;
    return [{ vmid, kind: ofDestroyed, node: home, atMs: beganMs - ageMs, failed, deleted }];
  });
}

/** Returns the node's vzdump logs by file name, each with its modification time. */
export function buildVzdumpLogs(node: SimNode, world: SimCluster): ReadonlyMap<string, { readonly atMs: number; readonly text: string }> {
  return new Map(
    listLastBackups(world, node.name).map(({ vmid, kind, atMs, failed }) => {
      const time = new Date(atMs).toISOString().replace('T', ' ').slice(0, 19);
      const end = failed ? `ERROR: Backup of VM ${vmid} failed - job failed` : `INFO: Finished Backup of VM ${vmid} (00:00:40)`;
      return [`${kind}-${vmid}.log`, { atMs, text: `${time} INFO: Starting Backup of VM ${vmid} (${kind})\n${time} ${end}\n` }];
    }),
  );
}

/**
 * Returns the rows of `pvesh get /nodes/NODE/storage/STORAGE/content --content backup`, following `list_volumes` in
 * pve-storage's plugins.
 */
export function listStoredBackups(storage: string, node: SimNode, world: SimCluster): readonly object[] {
  const isServer = world.storages.all.some(({ id, type }) => id === storage && type === 'pbs');
  return listLastBackups(world)
    .filter((backup) => !backup.failed && !backup.deleted && getBackupStorage(backup, world) === storage)
    .filter((backup) => world.storages.isShared(storage) || backup.node === node.name)
    .map(({ vmid, kind, atMs }) => {
      const time = new Date(atMs).toISOString().slice(0, 19);
      const [type, archive] = kind === 'qemu' ? ['vm', 'vma.zst'] : ['ct', 'tar.zst'];
      const name = isServer
        ? `${type}/${vmid}/${time}Z`
        : `vzdump-${kind}-${vmid}-${time.replaceAll(/[-:]/g, '_').replace('T', '-')}.${archive}`;
      const format = isServer ? `pbs-${type}` : archive;
      return {
        content: 'backup',
        ctime: Math.floor(atMs / 1000),
        format,
        size: 1_110_203,
        subtype: kind,
        vmid,
        volid: `${storage}:backup/${name}`,
      };
    });
}

/** Unless the scenario names a storage, backups go to a backup server, else to a shared storage, else to a local one. */
function getBackupStorage({ vmid, node }: LastBackup, world: SimCluster): string | undefined {
  const guest = world.guests.find(vmid);
  if (guest?.backupStorage !== undefined) return guest.backupStorage;
  const backup = guest?.spec.backup;
  if (typeof backup === 'object' && backup.storage !== undefined) return backup.storage;
  const usable = world.storages.all.filter(({ content, nodes }) => content.includes('backup') && (nodes?.includes(node) ?? true));
  return (usable.find(({ type }) => type === 'pbs') ?? usable.find(({ shared }) => shared) ?? usable[0])?.id;
}

/** Returns the content of `/var/log/pve/tasks/index`. */
export function formatTaskIndex(
  { name, isPlain, spec: { backupJobFailedMs } }: SimNode,
  { beganMs, guests }: SimCluster,
): string | undefined {
  if (isPlain) return undefined;
  const at = (ms: number) =>
    Math.floor(ms / 1000)
      .toString(16)
      .toUpperCase()
      .padStart(8, '0');
  const started = `UPID:${name}:000003E8:00000BB8:${at(beganMs - 86_400_000)}:startall::root@pam: ${at(beganMs - 86_400_000)} OK\n`;
  const destroyed = guests.all.flatMap(({ vmid, home, spec: { backup } }) => {
    if (home !== name || typeof backup !== 'object' || backup.ofDestroyed === undefined) return [];
    const time = at(beganMs - (backup.ageMs ?? defaultBackupAgeMs) / 2);
    return [`UPID:${name}:000003EA:00000BBA:${time}:${backup.ofDestroyed === 'qemu' ? 'qm' : 'vz'}destroy:${vmid}:root@pam: ${time} OK\n`];
  });
  const began = started + destroyed.join('');
  if (backupJobFailedMs === undefined) return began;
  const endedAt = at(beganMs - backupJobFailedMs);
  return `${began}UPID:${name}:000003E9:00000BB9:${endedAt}:vzdump::root@pam: ${endedAt} could not activate storage 'backups': storage 'backups' is not online\n`;
}
