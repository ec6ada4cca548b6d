/** The parts of Ceph that matter to patching: where its daemons run, its health, its flags, and its `ok-to-stop` answers. */
import { cephDaemonTypes } from '../../src/model/cluster/ceph.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimHosts } from '../world/environment.ts';
import { SimCephDaemons, type SimCephDaemon } from './ceph-daemons.ts';

/** The total number of placement groups. By default they are clean again 20 seconds after the last OSD has returned. */
const placementGroupCount = 128;
export const defaultCephRecoveryMs = 20_000;

/** The real placement group states followed the OSD map with a delay of up to this long. */
const pgReportDelayMs = 7000;

export class SimCeph {
  readonly present: boolean;
  readonly daemons: SimCephDaemons;
  /** The CRUSH buckets and single OSDs (`osd.3`) that have the noout flag. */
  readonly nooutHosts: Set<string>;
  /** Health checks that the scenario has raised, by code. */
  readonly checks: Map<string, { severity: string; message: string }>;
  /** The balancer moves a placement group until this time. Health stays OK meanwhile. */
  rebalancesUntilMs: number;
  /** Until this time, `ceph -s` does not show that placement groups have become degraded. */
  #pgReportStaleUntilMs = 0;
  readonly #world: SimHosts;
  readonly #pools: readonly { readonly name: string; readonly size: number; readonly minSize: number; readonly erasureCoded?: boolean }[];

  constructor(world: SimHosts) {
    this.#world = world;
    const { ceph } = world.spec;
    this.present = ceph !== undefined || world.nodes.some(({ osds }) => osds.length > 0);
    this.daemons = new SimCephDaemons(world);
    this.nooutHosts = new Set(ceph?.nooutHosts ?? []);
    this.rebalancesUntilMs = world.timers.now() + (ceph?.rebalancingMs ?? 0);
    const pools = ceph?.pools ?? { vms: { size: 2 + (ceph?.spareHosts ?? 1), minSize: 2 } };
    this.#pools = Object.entries(pools).map(([name, pool]) => ({ name, ...pool }));
    const raised = Object.entries(ceph?.checks ?? {});
    this.checks = new Map(
      raised.map(([code, { severity, message }]) => [code, { severity: severity ?? 'HEALTH_WARN', message: message ?? code }]),
    );
  }

  /** The content of `/etc/pve/ceph.conf`. It has no `mon_host` line if no monitor has been created. */
  get config(): string | undefined {
    if (!this.present) return undefined;
    const began = '[global]\n\tauth_client_required = cephx\n';
    const monitors = this.daemons.ofType('mon');
    return monitors.length === 0 ? began : `${began}\tmon_host = ${monitors.map(({ node }) => node.address).join(' ')}\n`;
  }

  /**
   * Returns whether the node runs a Ceph daemon. Only on such nodes does `/etc/ceph/ceph.conf` link to the cluster's file
   * (setup_pve_symlinks in PVE::Ceph::Tools).
   */
  hasDaemons(node: SimNode): boolean {
    return this.daemons.on(node.name).length > 0;
  }

  get hosts(): SimNode[] {
    return this.#world.nodes.filter(({ osds }) => osds.length > 0);
  }

  /** Returns the output of `ceph -s -f json`. */
  status(): Record<string, unknown> {
    const osds = this.daemons.ofType('osd');
    const nowMs = this.#world.timers.now();
    const isOsdMissing = this.#listMissingOsds().length > 0;
    const isDegraded = this.#isDegraded && nowMs >= this.#pgReportStaleUntilMs;
    const checks = this.#buildHealthChecks(isDegraded);
    const severities = Object.values(checks).flatMap(({ severity, muted }) => (muted ? [] : [severity]));
    const status = severities.includes('HEALTH_ERR') ? 'HEALTH_ERR' : severities.length > 0 ? 'HEALTH_WARN' : 'HEALTH_OK';
    const unsettled = isDegraded
      ? [buildPgState(isOsdMissing ? 'active+undersized+degraded' : 'active+recovery_wait+degraded', placementGroupCount / 2)]
      : nowMs < this.rebalancesUntilMs
        ? [buildPgState('active+remapped+backfilling', 1)]
        : [];
    const states = [buildPgState('active+clean', placementGroupCount - (unsettled[0]?.count ?? 0)), ...unsettled];
    const { active, standbys } = this.#describeMetadataServers();
    const ranks = active.map(({ name, state }) => ({ filesystem_id: 1, rank: 0, name, status: state }));
    return {
      fsid: '4f2c2f5e-9f3f-4b0e-8a3c-3b6e1d2a7c10',
      health: { status, checks, mutes: (this.#world.spec.ceph?.muted ?? []).map((code) => ({ code })) },
      quorum_names: this.#listUp('mon').map(({ id }) => id),
      monmap: { epoch: 3, num_mons: this.daemons.ofType('mon').length },
      osdmap: {
        epoch: 120,
        num_osds: osds.length,
        num_up_osds: this.#listUp('osd').length,
        num_in_osds: osds.filter((osd) => this.#isIn(osd)).length,
        num_remapped_pgs: 0,
      },
      pgmap: { pgs_by_state: states, num_pgs: placementGroupCount, num_pools: this.#pools.length },
      fsmap: {
        epoch: 6,
        ...(this.#hasCephFs ? { id: 1, up: ranks.length, in: 1, max: 1 } : {}),
        by_rank: ranks,
        'up:standby': standbys.length,
      },
    };
  }

  /** Call this before OSDs stop. Clean placement groups are still reported as clean for a while, even after a quick restart. */
  delayPgReport(): void {
    if (!this.#isDegraded) this.#pgReportStaleUntilMs = this.#world.timers.now() + pgReportDelayMs;
  }

  /** Returns the output of `ceph mgr stat -f json`. */
  managerStatus(): Record<string, unknown> {
    const active = this.daemons.getActive('mgr');
    return {
      epoch: 12,
      available: active !== undefined,
      active_name: active?.id ?? '',
      num_standby: Math.max(0, this.#listUp('mgr').length - 1),
    };
  }

  /** Returns the output of `ceph node ls -f json`, which lists managers and metadata servers only while they are up. */
  nodeList(): Record<string, unknown> {
    const groupByHost = (daemons: readonly SimCephDaemon[]) => {
      const byHost: Record<string, (string | number)[]> = {};
      for (const { type, id, node } of daemons) (byHost[node.name] ??= []).push(type === 'osd' ? Number(id) : id);
      return byHost;
    };
    return Object.fromEntries(
      cephDaemonTypes.map((type) => [type, groupByHost(type === 'mon' || type === 'osd' ? this.daemons.ofType(type) : this.#listUp(type))]),
    );
  }

  /** Returns the output of `ceph fs dump -f json`. There is one file system with one rank if there are metadata servers. */
  fsDump(): Record<string, unknown> {
    const { active, standbys } = this.#describeMetadataServers();
    const mdsmap = { fs_name: 'cephfs', max_mds: 1, in: [0], info: Object.fromEntries(active.map((server) => ['gid_4138', server])) };
    return { epoch: 6, standbys, filesystems: this.#hasCephFs ? [{ mdsmap, id: 1 }] : [] };
  }

  /** Returns the output of `ceph osd tree -f json`. */
  tree(): Record<string, unknown> {
    const hosts = this.hosts;
    const root = { id: -1, name: 'default', type: 'root', type_id: 11, children: hosts.map(({ id }) => -1 - id) };
    const buckets = hosts.map((host) => ({
      id: -1 - host.id,
      name: this.#getBucketName(host),
      type: 'host',
      type_id: 1,
      children: [...host.osds],
    }));
    const osds = this.daemons.ofType('osd').map((osd) => {
      const status = this.daemons.isUp(osd) ? 'up' : 'down';
      return { id: Number(osd.id), name: `osd.${osd.id}`, type: 'osd', type_id: 0, status, reweight: Number(this.#isIn(osd)), exists: 1 };
    });
    return { nodes: [root, ...buckets, ...osds], stray: [] };
  }

  /** Returns the output of `ceph osd dump -f json`. */
  dump(): Record<string, unknown> {
    const groupFlags = this.#getGroupFlags();
    const osds = this.daemons.ofType('osd').map((osd) => {
      const isUp = this.daemons.isUp(osd);
      const state = ['exists', ...(groupFlags.get(`osd.${osd.id}`) ?? []), ...(isUp ? ['up'] : [])];
      return { osd: Number(osd.id), up: Number(isUp), in: Number(this.#isIn(osd)), state };
    });
    const set = [...(this.#world.spec.ceph?.flags ?? []), 'sortbitwise', 'recovery_deletes', 'purged_snapdirs', 'pglog_hardlimit'];
    return {
      epoch: 120,
      flags: set.join(','),
      flags_set: [...set].sort(),
      require_osd_release:
        this.#world.nodes[0]?.pve === 8 && this.#world.nodes[0].apt.installed.get('ceph-common')?.startsWith('19.') !== true
          ? 'reef'
          : 'squid',
      pools: this.#pools.map(({ name, size, minSize, erasureCoded }) => ({
        pool_name: name,
        type: erasureCoded === true ? 3 : 1,
        size,
        min_size: minSize,
      })),
      osds,
      crush_node_flags: Object.fromEntries([...groupFlags].filter(([name]) => !name.startsWith('osd.'))),
      device_class_flags: {},
    };
  }

  /** Returns the output of `ceph osd ok-to-stop`. Every pool keeps one copy on each host, and must keep `minSize` of them. */
  okToStop(ids: readonly number[]): Record<string, unknown> & { ok_to_stop: boolean } {
    const safe = this.findReasonNotToStop(this.daemons.ofType('osd').filter(({ id }) => ids.includes(Number(id)))) === undefined;
    return {
      ok_to_stop: safe,
      osds: [...ids],
      num_ok_pgs: safe ? placementGroupCount : 0,
      num_not_ok_pgs: safe ? 0 : placementGroupCount,
      ...(safe ? { ok_become_degraded: ['1.0'] } : { bad_become_inactive: ['1.0'] }),
    };
  }

  /** Returns Ceph's reason for refusing to stop these daemons, which are all of one type, or `undefined` if they may stop. */
  findReasonNotToStop(stopping: readonly SimCephDaemon[]): string | undefined {
    const type = stopping[0]?.type;
    if (type === undefined || type === 'mgr') return undefined;
    const staying = this.#listUp(type).filter((daemon) => !stopping.includes(daemon));
    const formatIds = (daemons: readonly SimCephDaemon[]) => daemons.map(({ id }) => id).join(',');
    if (type === 'mon')
      return staying.length > this.daemons.ofType('mon').length / 2
        ? undefined
        : `not enough monitors would be available (${formatIds(staying)}) after stopping mons [${formatIds(stopping)}]`;
    if (type === 'mds') {
      const active = this.daemons.getActive('mds');
      if (active === undefined || !stopping.includes(active)) return undefined;
      if (this.#isMdsTakingOver) return 'one or more filesystems is currently degraded';
      return staying.length > 0 ? undefined : 'insufficent standby MDS daemons to stop active gids 4138 and/or standby gids ';
    }
    const hostsAway = new Set([...this.#listMissingOsds(), ...stopping.filter((osd) => this.#isIn(osd))].map(({ node }) => node));
    return this.#pools.every(({ size, minSize }) => size - hostsAway.size >= minSize) ? undefined : 'unsafe to stop osd(s) at this time';
  }

  /**
   * Sets or clears noout for a CRUSH bucket or an OSD.
   *
   * @returns False if there is no such bucket or OSD.
   */
  setNoout(target: string, on: boolean): boolean {
    const host = this.hosts.find((node) => this.#getBucketName(node) === target || node.osds.some((id) => `osd.${id}` === target));
    if (host === undefined) return false;
    if (this.nooutHosts.has(target) === on) return true;
    if (on) this.nooutHosts.add(target);
    else this.nooutHosts.delete(target);
    this.#world.log.record({ type: 'ceph.noout', host: host.name, on, ...(target === host.name ? {} : { target }) });
    return true;
  }

  get #isDegraded(): boolean {
    const { healingMs = defaultCephRecoveryMs } = this.#world.spec.ceph ?? {};
    const lastReturnMs = Math.max(this.daemons.lastOsdStartMs, ...this.hosts.map(({ metricsFromMs }) => metricsFromMs));
    return this.#listMissingOsds().length > 0 || this.#world.timers.now() - lastReturnMs < healingMs;
  }

  get #hasCephFs(): boolean {
    return this.daemons.ofType('mds').length > 0;
  }

  get #isMdsTakingOver(): boolean {
    return this.#world.timers.now() < this.daemons.mdsActiveFromMs;
  }

  #describeMetadataServers(): Record<'active' | 'standbys', readonly { name: string; rank: number; state: string }[]> {
    const active = this.daemons.getActive('mds');
    return {
      active: active === undefined ? [] : [{ name: active.id, rank: 0, state: this.#isMdsTakingOver ? 'up:replay' : 'up:active' }],
      standbys: this.#listUp('mds').flatMap((daemon) => (daemon === active ? [] : [{ name: daemon.id, rank: -1, state: 'up:standby' }])),
    };
  }

  #listUp(type: SimCephDaemon['type']): readonly SimCephDaemon[] {
    return this.daemons.ofType(type).filter((daemon) => this.daemons.isUp(daemon));
  }

  #isIn({ id }: SimCephDaemon): boolean {
    return this.#world.spec.ceph?.outOsds?.includes(Number(id)) !== true;
  }

  /** Lists the OSDs that are down although Ceph still places data on them. */
  #listMissingOsds(): readonly SimCephDaemon[] {
    return this.daemons.ofType('osd').filter((osd) => this.#isIn(osd) && !this.daemons.isUp(osd));
  }

  #getBucketName({ name }: SimNode): string {
    return this.#world.spec.ceph?.crushNames?.[name] ?? name;
  }

  #getGroupFlags(): ReadonlyMap<string, readonly string[]> {
    const flags = new Map(Object.entries(this.#world.spec.ceph?.groupFlags ?? {}));
    for (const target of [...this.nooutHosts].sort()) flags.set(target, [...(flags.get(target) ?? []), 'noout'].sort());
    return flags;
  }

  #buildHealthChecks(
    isDegraded: boolean,
  ): Record<string, { severity: string; summary: { message: string; count: number }; muted: boolean }> {
    const raised = new Map(this.checks);
    const warn = (code: string, message: string): void => void raised.set(code, { severity: 'HEALTH_WARN', message });
    const { flags = [], muted = [] } = this.#world.spec.ceph ?? {};
    if (flags.length > 0) warn('OSDMAP_FLAGS', `${flags.join(',')} flag(s) set`);
    const flagged = this.#getGroupFlags().size;
    if (flagged > 0) warn('OSD_FLAGS', `${flagged} OSDs or CRUSH {nodes, device-classes} have {NOUP,NODOWN,NOIN,NOOUT} flags set`);
    const missing = this.#listMissingOsds();
    if (missing.length > 0) warn('OSD_DOWN', `${missing.length} osds down`);
    const hostsDown = new Set(missing.map(({ node }) => node).filter((node) => this.#listUp('osd').every((osd) => osd.node !== node)));
    if (hostsDown.size > 0) warn('OSD_HOST_DOWN', `${hostsDown.size} host (${missing.length} osds) down`);
    const monitors = this.daemons.ofType('mon').length;
    if (this.#listUp('mon').length < monitors) warn('MON_DOWN', `${monitors - this.#listUp('mon').length}/${monitors} mons down`);
    if (isDegraded) warn('PG_DEGRADED', 'Degraded data redundancy');
    const hasNoMds = this.#hasCephFs && this.daemons.getActive('mds') === undefined;
    if (hasNoMds) raised.set('MDS_ALL_DOWN', { severity: 'HEALTH_ERR', message: '1 filesystem is offline' });
    if (hasNoMds || this.#isMdsTakingOver) warn('FS_DEGRADED', '1 filesystem is degraded');
    // Ceph wants a standby only for a file system that has had one.
    if (this.daemons.ofType('mds').length > 1 && this.#listUp('mds').length < 2)
      warn('MDS_INSUFFICIENT_STANDBY', 'insufficient standby MDS daemons available');
    return Object.fromEntries(
      [...raised].map(([code, { severity, message }]) => [code, { severity, summary: { message, count: 1 }, muted: muted.includes(code) }]),
    );
  }
}

function buildPgState(name: string, count: number): { state_name: string; count: number } {
  return { state_name: name, count };
}
