/** A run beside a backup job for VM 101 on pve1. The cluster is a literal, so that hours of polling cost almost nothing. */
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { HostRegistry } from '../../../src/engine/context/host-registry.ts';
import { Journal } from '../../../src/engine/journal/journal.ts';
import { createRunContext, type RunContext } from '../../../src/engine/context/run-context.ts';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { formatJobsOutput } from '../../builders/backup-jobs.ts';
import { clusterState, config } from '../../builders/cluster.ts';
import { createAnsweringHost } from '../../support/answering-host.ts';

export const backupTask = { upid: 'UPID:pve1', node: 'pve1', type: 'vzdump', id: '', user: 'root@pam', startedAtS: 1 };

export interface BackupSiteOptions {
  readonly config?: object;
  /** The settings of a run that no configuration file has. */
  readonly settings?: object;
  readonly cluster?: Partial<ClusterState>;
  readonly lacksJobs?: true;
  readonly trigger?: 'timer';
  readonly events?: readonly RunEvent[];
}

export class BackupSite {
  /** It starts on a Sunday at 04:00 UTC. */
  readonly clock = new VirtualClock();
  readonly answers: Record<string, string | number> = { '/cluster/tasks': '[]' };
  /** Each is `SUBJECT: HEADLINE`. */
  readonly warnings: string[] = [];
  context!: RunContext;

  /** The job is ten hours away, and so is the run's deadline. */
  static async create({
    config: keys,
    settings,
    cluster: facts,
    lacksJobs,
    trigger,
    events = [],
  }: BackupSiteOptions = {}): Promise<BackupSite> {
    const site = new BackupSite();
    const { clock } = site;
    const store = new SimDisk(clock).open();
    const ports: Partial<Runtime['ports']> = { clock, store, shell: createAnsweringHost('pve1', site.answers).shell };
    const runtime = {
      ports,
      config: { ...config({ time_zone: 'UTC', deadlines: { drain: 30, run: 600 }, ...keys }), ...settings },
    } as Runtime;
    const cluster: ClusterState = {
      ...clusterState({ takenAtMs: clock.now() }),
      ...(lacksJobs ? {} : { mayHaveBackupJobs: true }),
      ...facts,
    };
    const began = {
      run: '20260301-0400-0a84',
      node: 'pve1',
      bootId: 'b1',
      version: 'test',
      cluster: 'prod',
      only: [],
      ...(trigger && { trigger }),
    };
    const journal = await clock.drive(Journal.begin(store, clock, { type: 'run.began', ...began }));
    for (const event of events) await clock.drive(journal.record(event));
    journal.listen(({ event }) => void (event.type === 'warned' && site.warnings.push(`${event.subject}: ${event.headline}`)));
    site.context = createRunContext(runtime, journal, new HostRegistry('pve1'), new AbortController().signal, cluster, () =>
      Promise.resolve(cluster),
    );
    return site.scheduleJob(600);
  }

  get elapsedMinutes(): number {
    return Math.floor(this.clock.elapsed() / 60_000);
  }

  scheduleJob(inMinutes: number): this {
    const formatStart = (inS: number): string => `${new Date(this.clock.now() + inS * 1000).toISOString().slice(11, 19)} UTC`;
    this.answers['jobs.cfg'] = formatJobsOutput({
      other: { schedule: formatStart(40_000), vmid: '103' },
      own: { schedule: formatStart(inMinutes * 60), vmid: '101' },
    });
    return this;
  }

  runJob(minutes: number): this {
    this.answers['/cluster/tasks'] = JSON.stringify([{ ...backupTask, starttime: 1 }]);
    this.clock.after(minutes * 60_000, () => void (this.answers['/cluster/tasks'] = '[]'));
    return this;
  }
}
