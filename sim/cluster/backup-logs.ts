/** The traces of vzdump on a node: the log of each guest's last backup, and the task index. */
import { defaultBackupAgeMs } from './backups.ts';
import type { SimCluster } from './cluster.ts';
import type { SimNode } from '../hosts/node.ts';

export const vzdumpLogFolder = '/var/log/vzdump';

/** Returns the node's vzdump logs by file name, each with its modification time. */
export function buildVzdumpLogs(node: SimNode, world: SimCluster): ReadonlyMap<string, { readonly atMs: number; readonly text: string }> {
  return new Map(
    world.backups.listAttemptsOn(node.name).map(({ vmid, kind, atMs, hasFinished, error = 'job failed' }) => {
      const time = new Date(atMs).toISOString().replace('T', ' ').slice(0, 19);
      const end = hasFinished ? `INFO: Finished Backup of VM ${vmid} (00:00:40)` : `ERROR: Backup of VM ${vmid} failed - ${error}`;
      return [`${kind}-${vmid}.log`, { atMs, text: `${time} INFO: Starting Backup of VM ${vmid} (${kind})\n${time} ${end}\n` }];
    }),
  );
}

/** Returns the content of `/var/log/pve/tasks/index`. */
export function formatTaskIndex(
  { name, isPlain, spec: { backupJobFailedMs } }: SimNode,
  { beganMs, guests, tasks }: SimCluster,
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
  const sinceStart = tasks.all
    .filter(
      ({ node, type }) => node === name && /^(qm|vz)(create|destroy|start|stop|shutdown|snapshot|delsnapshot|rollback|restore)$/.test(type),
    )
    .flatMap(({ upid, endedAtS = 0, status }) => (status === undefined ? [] : [`${upid} ${at(endedAtS * 1000)} ${status}\n`]));
  const began = [started, ...destroyed, ...sinceStart].join('');
  if (backupJobFailedMs === undefined) return began;
  const endedAt = at(beganMs - backupJobFailedMs);
  return `${began}UPID:${name}:000003E9:00000BB9:${endedAt}:vzdump::root@pam: ${endedAt} could not activate storage 'backups': storage 'backups' is not online\n`;
}
