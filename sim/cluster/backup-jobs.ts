/** pvescheduler's backup jobs. Each node starts a job for its own guests, and drops a start for which it was down (`run_jobs` in PVE::Jobs). */
import { findNextEventMs, parseCalendarEvent } from '../../src/model/time/calendar-event.ts';
import { toLocalDate } from '../../src/model/time/time-zone.ts';
import type { Argv } from '../../src/ports/shell.ts';
import type { MigrationWorld } from '../guests/migration.ts';
import type { SimNode } from '../hosts/node.ts';
import type { BackupJobSpec } from '../world/spec.ts';

interface SchedulerWorld extends MigrationWorld {
  execute(node: SimNode, argv: Argv): Promise<unknown>;
}

interface SimBackupJob extends Omit<BackupJobSpec, 'afterMs' | 'everyMs'> {
  /** Returns the first start after this time. */
  readonly findNextStartMs: (afterMs: number) => number;
  /** True for a daily job in vzdump.cron, where Proxmox VE 7.0 and earlier stored them. */
  readonly isInCron?: true;
}

/** The scheduler wakes once a minute, so a job starts some seconds after Proxmox VE has begun to report its following start. */
const lagMs = 20_000;

export class SimBackupJobs {
  readonly #world: SchedulerWorld;
  readonly #jobs: SimBackupJob[] = [];

  constructor(world: SchedulerWorld) {
    this.#world = world;
    for (const { afterMs, everyMs = 86_400_000, ...job } of world.spec.backupJobs ?? []) {
      const firstMs = world.timers.now() + afterMs;
      this.add({ ...job, findNextStartMs: (atMs) => firstMs + Math.max(0, Math.floor((atMs - firstMs) / everyMs) + 1) * everyMs });
    }
  }

  add(job: SimBackupJob): void {
    this.#jobs.push(job);
    this.#schedule(job, this.#world.timers.now() - 1);
  }

  /** Returns jobs.cfg. Source: `write_config` in PVE::SectionConfig. */
  formatConfig(): string {
    const sections = this.#jobs.map((job, index) => {
      const options = [['schedule', this.#formatSchedule(job)], ...listOptions(job)].map(([key, value]) => `\t${key} ${value}\n`);
      return job.isInCron ? '' : `vzdump: backup-${index}\n${options.join('')}\n`;
    });
    return sections.join('');
  }

  /** Returns vzdump.cron. Source: `write_vzdump_cron_config` in PVE::VZDump::Common. */
  formatCrontab(): string {
    const lines = this.#jobs
      .filter(({ isInCron }) => isInCron)
      .map((job) => {
        const start = toLocalDate(job.findNextStartMs(this.#world.timers.now()));
        const options = listOptions(job).flatMap(([key, value]) =>
          key === 'enabled' ? [] : key === 'vmid' ? value.split(',') : `--${key} ${value}`,
        );
        return `${start.getUTCMinutes()} ${start.getUTCHours()} * * *           root vzdump ${options.join(' ')}\n`;
      });
    return lines.join('');
  }

  /** A simulated job may start at any times, so its schedule is rewritten whenever it would not lead to the next one. */
  #formatSchedule({ schedule = '', findNextStartMs }: SimBackupJob): string {
    const nowMs = this.#world.timers.now();
    const nextMs = findNextStartMs(nowMs);
    const local = toLocalDate(nextMs).toISOString();
    const fitting = [schedule, local.slice(11, 16), local.slice(11, 19)].find((text) => {
      const event = parseCalendarEvent(text);
      return event !== undefined && findNextEventMs(event, nowMs) === Math.floor(nextMs / 1000) * 1000;
    });
    return fitting ?? `${new Date(nextMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
  }

  #schedule(job: SimBackupJob, afterMs: number): void {
    const { timers, nodes } = this.#world;
    const dueMs = job.findNextStartMs(afterMs);
    timers.after(dueMs - timers.now(), () => {
      this.#schedule(job, dueMs);
      for (const node of nodes.filter(({ name }) => name === (job.node ?? name))) {
        const wasUp = node.power === 'up';
        timers.after(lagMs, () => this.#start(job, node, wasUp));
      }
    });
  }

  #start({ storage, vmids: only, exclude = [] }: SimBackupJob, node: SimNode, wasUp: boolean): void {
    const world = this.#world;
    const vmids = world.guests
      .on(node.name)
      .filter(({ vmid, template }) => !template && (only?.includes(vmid) ?? !exclude.includes(vmid)))
      .map(({ vmid }) => `${vmid}`);
    if (vmids.length === 0) return;
    if (!wasUp || node.power !== 'up') return world.log.record({ type: 'backup.skipped', node: node.name, storage });
    void world.log.withoutRecordingCommands(() => world.execute(node, ['vzdump', ...vmids, '--storage', storage, '--compress', 'zstd']));
  }
}

function listOptions({ storage, node, vmids, exclude = [], excludesPaths }: SimBackupJob): readonly (readonly [string, string])[] {
  const options = {
    all: vmids === undefined ? '1' : '',
    enabled: '1',
    exclude: vmids === undefined ? exclude.join() : '',
    'exclude-path': excludesPaths === true ? '/var/lib/docker' : '',
    node: node ?? '',
    storage,
    vmid: vmids?.join() ?? '',
  };
  return Object.entries(options).filter(([, value]) => value !== '');
}
