/** Ceph's daemons as systemd units: their processes, the code that they run, and which manager and metadata server are active. */
import { cephDaemonTypes, formatCephDaemon, type CephDaemonType } from '../../src/model/cluster/ceph.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimHosts } from '../world/environment.ts';

export interface SimCephDaemon {
  readonly type: CephDaemonType;
  readonly id: string;
  readonly node: SimNode;
  readonly unit: string;
  state: 'active' | 'deactivating' | 'inactive' | 'failed';
  pid: number;
  /** True if the process started before its package was last replaced. */
  isOutdated: boolean;
  /** The time from which Ceph counts the running process as up. */
  upFromMs: number;
  /** True if the daemon crashes whenever it starts. */
  isBroken: boolean;
  /** True if systemd starts the daemon again once it has stopped. */
  isRestarting: boolean;
  /** The starts that count towards the unit's start limit. A boot and `systemctl reset-failed` clear them. */
  recentStartsMs: readonly number[];
}

const stopMs = 2000;
const startMs = 4000;
/** Ceph's units refuse to start more often than this within `startLimitIntervalMs`. */
const startLimits: Readonly<Record<CephDaemonType, number>> = { mon: 5, mgr: 3, osd: 3, mds: 3 };
const startLimitIntervalMs = 30 * 60_000;
/** The time that a standby metadata server needs to take over a file system. */
const mdsTakeoverMs = 4000;

export class SimCephDaemons {
  readonly all: readonly SimCephDaemon[];
  /** The time at which an OSD that was started by hand last came up. Recovery follows it. */
  lastOsdStartMs = Number.NEGATIVE_INFINITY;
  /** The time at which the active metadata server finishes its takeover. */
  mdsActiveFromMs = 0;
  readonly #world: SimHosts;
  readonly #active = new Map<CephDaemonType, SimCephDaemon | undefined>();

  constructor(world: SimHosts) {
    this.#world = world;
    const { monitors, managers, mds = [], outOsds = [], outdated = [] } = world.spec.ceph ?? {};
    const osdHosts = world.nodes.filter(({ osds }) => osds.length > 0);
    const named = (names: readonly string[] | undefined) =>
      (names?.map((name) => world.node(name)) ?? osdHosts).map((node) => ({ node, id: node.name }));
    const places = {
      mon: named(monitors),
      mgr: named(managers),
      osd: osdHosts.flatMap((node) => node.osds.map((id) => ({ node, id: String(id) }))),
      mds: named(mds),
    };
    this.all = cephDaemonTypes.flatMap((type) =>
      places[type].map(({ node, id }): SimCephDaemon => {
        const isBroken = type === 'osd' && outOsds.includes(Number(id));
        const isOutdated = outdated.includes(node.name) || outdated.includes(formatCephDaemon({ type, id }));
        const process = {
          state: isBroken ? 'inactive' : 'active',
          pid: isBroken ? 0 : this.#nextPid(),
          upFromMs: 0,
          isRestarting: false,
          recentStartsMs: [],
        } as const;
        return { type, id, node, unit: `ceph-${type}@${id}.service`, isBroken, isOutdated, ...process };
      }),
    );
    for (const { installed } of this.all.map(({ node }) => node.apt))
      if (!installed.has('ceph-base')) installed.set('ceph-base', installed.get('ceph-common') ?? '19.2.3-pve1');
    for (const { spec, repositories, codename, apt } of this.all.length === 0 ? [] : world.nodes) {
      const release = apt.installed.get('ceph-common')?.startsWith('18.') === true ? 'reef' : 'squid';
      const uri = `http://download.proxmox.com/debian/ceph-${release}/`;
      if (spec.repositories === undefined) repositories.push({ uri, suite: codename, component: 'no-subscription' });
    }
    for (const type of ['mgr', 'mds'] as const) this.#active.set(type, this.ofType(type)[0]);
    world.log.listen(({ event }) => {
      if (event.type === 'package.changed')
        for (const daemon of this.on(event.node)) if (event.name === `ceph-${daemon.type}`) daemon.isOutdated = true;
      if (event.type === 'node.down') for (const daemon of this.on(event.node)) this.#endProcess(daemon);
      if (event.type === 'node.up')
        for (const daemon of this.on(event.node)) {
          daemon.recentStartsMs = [];
          this.#startProcess(daemon, 0);
        }
    });
  }

  ofType(type: CephDaemonType): readonly SimCephDaemon[] {
    return this.all.filter((daemon) => daemon.type === type);
  }

  on(node: string): readonly SimCephDaemon[] {
    return this.all.filter((daemon) => daemon.node.name === node);
  }

  /** Returns whether Ceph counts the daemon as up, which also requires its host to be running and connected to the cluster. */
  isUp({ type, node, state, upFromMs }: SimCephDaemon): boolean {
    const isReachable = node.alive && node.joined && !node.cut;
    return isReachable && state === 'active' && upFromMs <= this.#world.timers.now() && !(type === 'osd' && node.osdsDown);
  }

  /** Returns the active manager or metadata server. A standby takes over if the previous one is no longer up. */
  getActive(type: 'mgr' | 'mds'): SimCephDaemon | undefined {
    const current = this.#active.get(type);
    if (current !== undefined && this.isUp(current)) return current;
    const next = this.ofType(type).find((daemon) => this.isUp(daemon));
    this.#active.set(type, next);
    if (type === 'mds' && next !== undefined) this.mdsActiveFromMs = this.#world.timers.now() + mdsTakeoverMs;
    return next;
  }

  /** Simulates `ceph mgr fail` and `ceph mds fail`. The daemon comes back as a standby, with the same process and code. */
  failOver(daemon: SimCephDaemon): void {
    daemon.upFromMs = this.#world.timers.now() + stopMs;
    this.#record(daemon, 'failed over');
    this.#elect();
  }

  /**
   * Simulates `systemctl stop` and `systemctl restart`.
   *
   * @param unsafe Why Ceph would have refused, if it had been asked. The invariants read it from the log.
   */
  stop(daemon: SimCephDaemon, thenStart: boolean, unsafe?: string): void {
    daemon.isRestarting = thenStart;
    if (daemon.state === 'deactivating') return;
    if (daemon.state !== 'active') return thenStart ? this.start(daemon) : undefined;
    daemon.state = 'deactivating';
    this.#record(daemon, thenStart ? 'restarted' : 'stopped', unsafe);
    this.#elect();
    const { pid } = daemon;
    this.#world.timers.after(stopMs, () => {
      if (daemon.pid !== pid) return;
      const { isRestarting } = daemon;
      this.#endProcess(daemon);
      if (isRestarting) this.#startProcess(daemon, startMs);
    });
  }

  /** Simulates `systemctl start`. */
  start(daemon: SimCephDaemon): void {
    if (daemon.state === 'active' || (daemon.state === 'deactivating' && daemon.isRestarting)) return;
    this.#record(daemon, 'started');
    if (daemon.state === 'deactivating') daemon.isRestarting = true;
    else this.#startProcess(daemon, startMs);
  }

  /** Ends the process without a request. The unit stays failed until somebody starts it. */
  crash(daemon: SimCephDaemon): void {
    this.#endProcess(daemon);
    daemon.state = 'failed';
  }

  #endProcess(daemon: SimCephDaemon): void {
    Object.assign(daemon, { state: 'inactive', pid: 0, isRestarting: false });
    this.#elect();
  }

  #startProcess(daemon: SimCephDaemon, afterMs: number): void {
    const isOut = daemon.type === 'osd' && this.#world.spec.ceph?.outOsds?.includes(Number(daemon.id)) === true;
    if (daemon.isBroken) return void (daemon.state = isOut ? 'inactive' : 'failed');
    const nowMs = this.#world.timers.now();
    daemon.recentStartsMs = [...daemon.recentStartsMs.filter((atMs) => nowMs - atMs < startLimitIntervalMs), nowMs];
    if (daemon.recentStartsMs.length > startLimits[daemon.type]) return void (daemon.state = 'failed');
    Object.assign(daemon, { state: 'active', pid: this.#nextPid(), isOutdated: false, upFromMs: nowMs + afterMs });
    if (daemon.type === 'osd' && afterMs > 0) this.lastOsdStartMs = daemon.upFromMs;
  }

  #elect(): void {
    this.getActive('mgr');
    this.getActive('mds');
  }

  /** The process ids start far above those of other simulated processes, so that they never collide. */
  #lastPid = 700_000;

  #nextPid(): number {
    return ++this.#lastPid;
  }

  #record(daemon: SimCephDaemon, change: 'stopped' | 'started' | 'restarted' | 'failed over', unsafe?: string): void {
    const details = {
      daemon: formatCephDaemon(daemon),
      change,
      wasOutdated: daemon.isOutdated,
      ...(unsafe === undefined ? {} : { unsafe }),
    };
    if (change !== 'started') this.#world.log.recordCommand({ action: 'ceph-stop', machine: daemon.node.name, daemon: details.daemon });
    this.#world.log.record({ type: 'ceph.daemon', node: daemon.node.name, ...details });
  }
}
