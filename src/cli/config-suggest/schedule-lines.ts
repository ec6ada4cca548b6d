/** Suggests a nightly run for the guests and one for the nodes, at hours that avoid the owner's backup jobs. */
import { isSetInConfigFile } from '../../config/source.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatBackupJob, type BackupJob } from '../../model/guests/backup-job.ts';
import { isHaManagedGuest } from '../../model/guest-policies/evacuation-method.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { formatShortList } from '../../model/text/format.ts';
import { createWallClock } from '../../model/time/time-zone.ts';
import type { SiteFacts } from './snapshot-or-backup.ts';
import { formatComment, formatEntry, formatSection } from './yaml-text.ts';

const preferredHours = [3, 2, 4, 1, 5, 0, 6, 23, 7];
const assumedBackupHours = 2;

export interface WantedSchedules {
  readonly guests: boolean;
  readonly backupServers: boolean;
  readonly nodes: boolean;
}

export interface NodeRhythm {
  readonly isMonthly: boolean;
  /** The nights install only security updates, and leave the others to the run of the nodes. */
  readonly limitsNights: boolean;
}

export function chooseNodeRhythm({ cluster, config }: Pick<SiteFacts, 'cluster' | 'config'>): NodeRhythm {
  const isMonthly = hasHaOnSharedStorage(cluster);
  return { isMonthly, limitsNights: isMonthly && !isSetInConfigFile(config, ['upgrade']) };
}

export function suggestSchedules(
  { cluster, config, jobs }: SiteFacts,
  wanted: WantedSchedules,
  serverVmids: readonly number[],
): readonly string[] {
  const backupServers = wanted.backupServers ? serverVmids : [];
  if (!wanted.guests && !wanted.nodes && backupServers.length === 0) return [];
  const nodeScheduleName = (name: string): string => (Object.hasOwn(config.schedules, name) ? `${name}-nodes` : name);
  // The stage `machines` would bring the owner's other machines along, and the update of a NAS can shut guests down.
  const hasMachines = Object.keys(config.machines).length > 0;
  const serverTargets = `targets: [${backupServers.join(', ')}]`;
  if (config.windows.length > 0) {
    const starts = `schedule: [${config.windows.map(formatWindowStart).join(', ')}]`;
    const ownRuns = [
      ...(wanted.guests ? [formatEntry('nightly', [starts, hasMachines ? 'stages: [guests]' : 'stages: [guests, machines]'])] : []),
      ...(backupServers.length > 0 && (hasMachines || !wanted.guests) ? [formatEntry('backup-servers', [starts, serverTargets])] : []),
    ];
    const entries = wanted.nodes ? [formatEntry('in-window', [starts])] : ownRuns;
    return formatSection('schedules', ['# Runs start when your maintenance windows open.', ...entries]);
  }
  const { hour, isClear, windowHours } = chooseNight({ cluster, config, jobs });
  const [night, opens, closes] = [hour, hour + 1, hour + 1 + windowHours].map((one) => `${`${one % 24}`.padStart(2, '0')}:00`);
  const { isMonthly, limitsNights } = chooseNodeRhythm({ cluster, config });
  const limits = limitsNights && wanted.nodes ? ['upgrade: security'] : [];
  const joinsNightly = backupServers.length > 0 && wanted.guests && !hasMachines;
  const ownRun = formatEntry('backup-servers', [`schedule: [daily ${night?.replace(':00', ':30')}]`, serverTargets, ...limits]);
  const nightly = [
    `# Guests get their ${limits.length > 0 ? 'security ' : ''}updates every night, and restart if those need it.`,
    formatEntry('nightly', [`schedule: [daily ${night}]`, joinsNightly ? 'stages: [guests, machines]' : 'stages: [guests]', ...limits]),
  ];
  const nodeRun = [
    '# This run patches everything, and reboots the nodes that need it. To move it, change its window too.',
    ...(isMonthly ? ['# To approve its plan first, see docs/clusters.md.'] : []),
    formatEntry(nodeScheduleName(isMonthly ? 'monthly' : 'weekly'), [
      `schedule: [${isMonthly ? 'first sunday' : 'sun'} ${opens}]`,
      `windows: [sun ${opens}-${closes}]`,
    ]),
  ];
  const jobList = formatShortList(jobs.map(formatBackupJob));
  return formatSection('schedules', [
    ...(jobs.length === 0 ? [] : formatComment(`${isClear ? 'These times avoid' : 'Runs wait for'} your backup jobs: ${jobList}.`)),
    ...(wanted.guests ? nightly : []),
    ...(backupServers.length > 0 && !joinsNightly ? [ownRun] : []),
    ...(wanted.nodes ? nodeRun : []),
  ]);
}

/** The guests' run starts at `hour`, and the window of the nodes opens an hour later. */
export function chooseNight({ cluster, config, jobs }: Omit<SiteFacts, 'restrictions'>): {
  readonly hour: number;
  readonly isClear: boolean;
  readonly windowHours: number;
} {
  const windowHours = Math.min(12, Math.max(4, cluster.nodes.length));
  return { ...chooseStartHour(jobs, 1 + windowHours, config.time_zone), windowHours };
}

/** A window such as `sat,sun 04:00-08:00` names its days as a schedule does. */
function formatWindowStart(window: string): string {
  return JSON.stringify(/^.*?\d\d?:\d\d/.exec(window)?.[0] ?? window);
}

function hasHaOnSharedStorage(cluster: ClusterState): boolean {
  const shared = new Set(valueOrDefault(cluster.storages, []).flatMap((row) => (row.shared ? row.storage : [])));
  return valueOrDefault(cluster.guests, []).some(
    (guest) =>
      isHaManagedGuest(guest, cluster) &&
      guest.config.known &&
      guest.config.value.volumes.some(({ use, storage = '' }) => use === 'disk' && shared.has(storage)),
  );
}

/** Chooses the start of `lengthHours` that meet the fewest backups. Every job counts as daily, because the nightly run is. */
export function chooseStartHour(
  jobs: readonly Pick<BackupJob, 'schedule' | 'nextRunAtMs'>[],
  lengthHours: number,
  timeZone: string,
): { readonly hour: number; readonly isClear: boolean } {
  const starts = jobs.flatMap((job) => listStartHours(job, timeZone));
  const hoursBetween = (from: number, to: number): number => (((to - from) % 24) + 24) % 24;
  const conflicts = preferredHours.map(
    (hour) => starts.filter((start) => hoursBetween(hour, start) < lengthHours || hoursBetween(start, hour) < assumedBackupHours).length,
  );
  const fewest = Math.min(...conflicts);
  return { hour: preferredHours[conflicts.indexOf(fewest)] ?? 0, isClear: fewest === 0 };
}

/** Proxmox VE reports only a job's next start. A list such as `2,22:30` gives the others, and any other repetition counts as hourly. */
function listStartHours({ schedule, nextRunAtMs }: Pick<BackupJob, 'schedule' | 'nextRunAtMs'>, timeZone: string): readonly number[] {
  const next = (createWallClock(timeZone)(nextRunAtMs) % 1440) / 60;
  const time = schedule.split(/\s+/).find((word) => /:|^[\d*,./]+$|^(hour|minute)ly$/.test(word)) ?? '0:00';
  const hours = (time.split(':')[0] ?? '').split(',').map(Number);
  // A time without a colon, such as `0/15`, gives the minutes of every hour.
  if (!time.includes(':') || hours.some(Number.isNaN)) return Array.from({ length: 24 }, (_, hour) => hour);
  const nextOnNode = Math.floor((createWallClock('local')(nextRunAtMs) % 1440) / 60);
  return hours.length === 1 ? [next] : hours.map((hour) => next + hour - nextOnNode);
}
