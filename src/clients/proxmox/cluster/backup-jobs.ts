/** Reads the owner's backup jobs from the two files behind `/cluster/backup`. Source: `index` in PVE::API2::Backup. */
import type { BackupJob } from '../../../model/guests/backup-job.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { findNextEventMs, parseCalendarEvent } from '../../../model/time/calendar-event.ts';
import { splitAndSortList } from '../../core/lenient-json.ts';
import { createUnparsableOutputError, type Query } from '../../core/query.ts';
import { configFilesQuery } from './pmxcfs.ts';
import { getValue, isSet, parseSections, type Section } from './section-config.ts';

export type BackupJobSelection =
  | { readonly kind: 'pool'; readonly pool: string }
  | { readonly kind: 'only' | 'all-except'; readonly vmids: readonly number[] };

type ConfiguredBackupJob = Omit<BackupJob, 'vmids'> & { readonly selection: BackupJobSelection };

/** Lists the enabled jobs that have a next start. A schedule that cannot be understood fails the query, because its job may start at any time. */
export function backupJobsQuery(nowMs: number): Query<readonly ConfiguredBackupJob[]> {
  return configFilesQuery(['jobs.cfg', 'vzdump.cron'], (texts, source) =>
    listBackupJobSections(texts).flatMap((job) => {
      if (getValue(job, 'enabled') !== undefined && !isSet(job, 'enabled')) return [];
      const schedule = getValue(job, 'schedule') ?? '';
      const event = parseCalendarEvent(schedule);
      if (event === undefined)
        throw createUnparsableOutputError(source, `the schedule of backup job ${toSingleLine(job.id, 64)}`, schedule);
      const nextRunAtMs = findNextEventMs(event, nowMs);
      if (nextRunAtMs === undefined) return [];
      return {
        id: job.id,
        schedule: toSingleLine(schedule, 128),
        nextRunAtMs,
        selection: parseSelection(job),
        ...(getValue(job, 'exclude-path') === undefined ? {} : { excludesPaths: true as const }),
        ...omitUndefined({ storage: getValue(job, 'storage'), node: getValue(job, 'node') }),
      };
    }),
  );
}

/** @param texts - The lines of each file in `/etc/pve`. */
function listBackupJobSections(texts: ReadonlyMap<string, readonly string[]>): readonly Section[] {
  const cronJobs = (texts.get('vzdump.cron') ?? [])
    .flatMap(parseCronLine)
    .map((keys, index) => ({ type: 'vzdump', id: `cron:${index + 1}`, keys }));
  return [...cronJobs, ...parseSections(texts.get('jobs.cfg') ?? []).filter(({ type }) => type === 'vzdump')];
}

const weekdays = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

/** Proxmox VE 7.0 and earlier stored jobs as cron lines, and disabled one as `#vzdump`. Source: PVE::VZDump::Common. */
function parseCronLine(line: string): readonly Section['keys'][] {
  const [, minute, hour = '', days = '', args = ''] =
    /^(\d+)\s+(\d+)\s+\*\s+\*\s+(\S+)\s+root\s+(?:\/\S+\/)?vzdump(\s.*)?$/.exec(line) ?? [];
  if (minute === undefined) return [];
  const dayList = days.replaceAll('-', '..').replaceAll(/[0-7]/g, (day) => weekdays[Number(day) % 7] ?? day);
  const schedule = `${days === '*' ? '' : `${dayList} `}${hour.padStart(2, '0')}:${minute.padStart(2, '0')}`;
  const words = (args.match(/(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/g) ?? []).flatMap(
    (word) => /^(--?[\w-]+)=(.*)/.exec(word)?.slice(1) ?? word,
  );
  const isOption = (word = ''): boolean => word.startsWith('-');
  const unquote = (word = ''): string => word.replaceAll(/['"]/g, '');
  const options = words.flatMap((word, index) =>
    isOption(word) ? [[word.replace(/^--?/, ''), isOption(words[index + 1]) ? '' : unquote(words[index + 1])] as const] : [],
  );
  const vmids = words.filter((word, index) => !isOption(word) && !isOption(words[index - 1])).map(unquote);
  return [[['schedule', schedule], ...(vmids.length === 0 ? [] : [['vmid', vmids.join()] as const]), ...options]];
}

/** The precedence is that of `get_included_guests` in PVE::VZDump. `exclude` implies `all`. */
function parseSelection(job: Section): BackupJobSelection {
  const [pool, vmid, exclude] = ['pool', 'vmid', 'exclude'].map((key) => getValue(job, key));
  if (pool !== undefined) return { kind: 'pool', pool };
  const kind = vmid === undefined && (isSet(job, 'all') || exclude !== undefined) ? 'all-except' : 'only';
  return {
    kind,
    vmids: splitAndSortList(vmid ?? exclude)
      .map(Number)
      .filter(Number.isInteger),
  };
}
