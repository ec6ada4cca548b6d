/** The owner's own backup job, which prunes by its storage's retention. */
import type { World } from '../../sim/world/world.ts';
import { getDayNumber, isFirstSunday, minuteMs, toInstantMs } from './local-time.ts';
import { holdsAt, includesMachine, type Observations } from './observations.ts';

export const keptBackups = 3;

export interface BackupJob {
  readonly storage: string;
  /** The job starts at one of these times, in turn, so that it meets the nightly run in different steps. */
  readonly times: readonly string[];
  readonly isDueOn: (day: number) => boolean;
  readonly excludedVmids?: readonly number[];
}

export function startBackupJob(world: World, job: BackupJob, seen: Observations): void {
  world.backupJobs.add({
    storage: job.storage,
    schedule: 'at night',
    exclude: job.excludedVmids ?? [],
    findNextStartMs: (afterMs) => findNextStartMs(job, afterMs),
  });
  world.log.listen(({ event, atMs, subject, text }) => {
    if (event.type === 'backup.skipped' && wasRebootedByRun(world, event.node))
      seen.failedBackups.push({ atMs, text: `${subject} ${text}` });
    const isPrevented = (): boolean => seen.conditions.some((one) => holdsAt(one, atMs) && includesMachine(one.preventsBackup, subject));
    if (event.type === 'backup.ended' && event.owner === 'user' && event.error !== undefined && !isPrevented())
      seen.failedBackups.push({ atMs, text: `${subject}: ${text}` });
    if (event.type !== 'backup.removed' || event.owner !== 'user') return;
    const left = world.backups.all.filter(({ vmid, owner, storage }) => vmid === event.vmid && owner === 'user' && storage === job.storage);
    if (event.by === 'proxroll' || left.length < keptBackups) seen.lostBackups.push({ atMs, text: `${subject}: ${text}` });
  });
}

/** On the first Sunday of a month, the job starts at one of these times instead, so that it meets drains and reboots. */
const monthlyTimes = ['04:04', '04:08', '04:12', '04:20', '04:30'];

function findNextStartMs(job: BackupJob, afterMs: number): number {
  for (let day = getDayNumber(afterMs); ; day++) {
    const times = isFirstSunday(day) ? monthlyTimes : job.isDueOn(day) ? job.times : [];
    const time = times[Math.abs(day) % times.length];
    if (time !== undefined && toInstantMs(day, time) > afterMs) return toInstantMs(day, time);
  }
}

/** Events also switch nodes off. */
function wasRebootedByRun({ log, timers }: World, node: string): boolean {
  return log.commands.some(({ action, machine, atMs }) => action === 'reboot' && machine === node && timers.now() - atMs < 60 * minuteMs);
}
