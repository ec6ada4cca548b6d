/**
 * What a node records about backups: vzdump's log of the last backup of each guest, and the list of finished tasks. Proxmox VE never removes these
 * logs, not even with the backup or the guest. Source: PVE/VZDump.pm, PVE/API2/VZDump.pm and active_workers of RESTEnvironment.pm.
 */
import { reads, deadlines } from '../../../clients/at.ts';
import { answerQuery, filledLines, partsOf, saysMissing, type Query } from '../../../clients/query.ts';
import type { BackupAttempt, VmidChange } from '../../../model/backup.ts';
import type { GuestKind } from '../../../model/guest.ts';
import { allKnown, mapReading, type Reading } from '../../../model/reading.ts';

const folder = '/var/log/vzdump';

interface BackupLog {
  readonly kind: GuestKind;
  readonly vmid: number;
  /** When it was last written. */
  readonly atMs: number;
}

export const backupLogsQuery: Query<readonly BackupLog[]> = answerQuery(
  reads(deadlines.file, 'find', folder, '-maxdepth', '1', '-name', '*.log', '-printf', '%f %T@\\n'),
  (answer, source, fail) => {
    if (answer.exitCode !== 0 && !saysMissing(answer)) throw fail();
    return filledLines(answer.stdout).flatMap((line): readonly BackupLog[] => {
      const [name, seconds] = partsOf(line, /^(.+)\.log (\d+(?:\.\d+)?)$/, 'a log', source);
      const [, kind, vmid] = /^(qemu|lxc)-(\d{1,10})$/.exec(name) ?? [];
      return kind === 'qemu' || kind === 'lxc' ? [{ kind, vmid: Number(vmid), atMs: Math.round(Number(seconds) * 1000) }] : [];
    });
  },
);

/** The logs that report a finished backup, by name: `qemu-101`. */
export const madeBackupsQuery: Query<readonly string[]> = answerQuery(
  reads(deadlines.file, 'grep', '-r', '-a', '--include=*.log', ' INFO: Finished Backup of VM ', folder),
  (answer, source, fail) => {
    if (answer.exitCode > 1 && !saysMissing(answer)) throw fail();
    return filledLines(answer.stdout).flatMap((line) => {
      const [path, text] = partsOf(line, /^([^:]+):(.*)$/, 'a line of a log', source);
      const [, vmid] = /^[-\d]+ [:\d]+ INFO: Finished Backup of VM (\d{1,10}) \(/.exec(text) ?? [];
      return ['qemu', 'lxc'].map((kind) => `${kind}-${vmid ?? ''}`).filter((name) => path === `${folder}/${name}.log`);
    });
  },
);

interface TaskHistory {
  /** Backups that failed before they wrote a log, for example because their storage was offline. */
  readonly failedBackups: readonly BackupAttempt[];
  readonly vmidChanges: readonly VmidChange[];
}

const taskTypes = 'vzdump|qmcreate|vzcreate|qmdestroy|vzdestroy';
const taskLine = new RegExp(`^UPID:(?:[^:]*:){4}(${taskTypes}):(\\d{0,10}):\\S+ ([0-9A-F]{8}) (.*)$`, 'i');

export const taskHistoryQuery: Query<TaskHistory> = answerQuery(
  reads(deadlines.file, 'grep', '-hE', `^UPID:([^:]*:){4}(${taskTypes}):`, '/var/log/pve/tasks/index.1', '/var/log/pve/tasks/index'),
  (answer, source, fail) => {
    // There is no second file until the first one is full.
    if (answer.exitCode > 1 && !saysMissing(answer)) throw fail();
    const failedBackups: BackupAttempt[] = [];
    const vmidChanges: VmidChange[] = [];
    for (const line of filledLines(answer.stdout)) {
      const [type, vmid, endedAt, outcome] = partsOf(line, taskLine, 'a task', source);
      // A job for several guests does not name them. Those that it missed are found by the age of their backups.
      if (vmid === '') continue;
      const task = { vmid: Number(vmid), atMs: Number.parseInt(endedAt, 16) * 1000 };
      const succeeded = /^(OK|WARNINGS: \d+)$/.test(outcome);
      if (type !== 'vzdump' && succeeded) vmidChanges.push(task);
      // After `job errors`, the guest's own log tells whether it failed.
      if (type === 'vzdump' && !succeeded && outcome !== 'job errors') failedBackups.push({ ...task, made: false });
    }
    return { failedBackups, vmidChanges };
  },
);

export function backupAttempts(
  logs: Reading<readonly BackupLog[]>,
  made: Reading<readonly string[]>,
  tasks: Reading<TaskHistory>,
): Reading<readonly BackupAttempt[]> {
  return mapReading(allKnown({ logs, made, tasks }), (all) => {
    const finished = new Set(all.made);
    return [...all.logs.map((log) => ({ ...log, made: finished.has(`${log.kind}-${log.vmid}`) })), ...all.tasks.failedBackups];
  });
}
