/** pvescheduler's backup jobs. Each node starts a job for its own guests, and drops a start for which it was down (`run_jobs` in PVE::Jobs). */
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

  /** Returns the rows of `/cluster/backup`. */
  listRows(): readonly Readonly<Record<string, string | number | readonly string[] | undefined>>[] {
    return this.#jobs.map(({ storage, node, vmids, exclude, excludesPaths, schedule, findNextStartMs, isInCron }, index) => {
      const nextMs = findNextStartMs(this.#world.timers.now());
      return {
        ...{ id: `backup-${index}`, storage, node, enabled: 1 },
        ...(vmids === undefined ? { all: 1, exclude: exclude?.join() } : { vmid: vmids.join() }),
        ...(excludesPaths === true ? { 'exclude-path': ['/var/lib/docker'] } : {}),
        schedule: schedule ?? new Date(nextMs).toISOString().slice(11, 16),
        ...(isInCron ? {} : { type: 'vzdump', 'next-run': Math.floor(nextMs / 1000) }),
      };
    });
  }

  /** Returns jobs.cfg, without the options that proxroll reads through the API. */
  formatConfig(): string {
    return this.#jobs
      .map(({ storage, isInCron }, index) => (isInCron ? '' : `vzdump: backup-${index}\n\tenabled 1\n\tstorage ${storage}\n\n`))
      .join('');
  }

  /** Returns vzdump.cron, likewise without most options. */
  formatCrontab(): string {
    const lines = this.#jobs
      .filter(({ isInCron }) => isInCron)
      .map(({ storage, findNextStartMs }) => {
        const start = new Date(findNextStartMs(this.#world.timers.now()));
        return `${start.getUTCMinutes()} ${start.getUTCHours()} * * *           root vzdump --storage ${storage}\n`;
      });
    return lines.join('');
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
