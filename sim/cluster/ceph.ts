/** The parts of Ceph that matter to a rolling reboot: OSDs by host, cluster health, and the per-host noout flag. */
import type { SimNode } from '../hosts/node.ts';
import type { SimHosts } from '../world/environment.ts';

/** The total number of placement groups. By default they are clean again 20 seconds after the last OSD has returned. */
const placementGroupCount = 128;
export const defaultCephRecoveryMs = 20_000;

export class SimCeph {
  readonly present: boolean;
  readonly nooutHosts: Set<string>;
  /** Health checks that the scenario has raised, by code. */
  readonly checks: Map<string, { severity: string; message: string }>;
  readonly #world: SimHosts;
  readonly #spareHosts: number;

  constructor(world: SimHosts) {
    this.#world = world;
    const { ceph } = world.spec;
    this.present = ceph !== undefined || world.nodes.some(({ osds }) => osds.length > 0);
    this.nooutHosts = new Set(ceph?.nooutHosts ?? []);
    this.#spareHosts = ceph?.spareHosts ?? 1;
    const raised = Object.entries(ceph?.checks ?? {});
    this.checks = new Map(
      raised.map(([code, { severity, message }]) => [code, { severity: severity ?? 'HEALTH_WARN', message: message ?? code }]),
    );
  }

  /** The content of `/etc/pve/ceph.conf`. It has no `mon_host` line if no monitor has been created. */
  get config(): string | undefined {
    if (!this.present) return undefined;
    const began = '[global]\n\tauth_client_required = cephx\n';
    const monitors = this.#daemons(this.#world.spec.ceph?.monitors);
    return monitors.length === 0 ? began : `${began}\tmon_host = ${monitors.map(({ address }) => address).join(' ')}\n`;
  }

  /**
   * Returns whether the node runs a Ceph daemon. Only on such nodes does `/etc/ceph/ceph.conf` link to the cluster's file
   * (setup_pve_symlinks in PVE::Ceph::Tools).
   */
  hasDaemons(node: SimNode): boolean {
    const { monitors, managers } = this.#world.spec.ceph ?? {};
    return node.osds.length > 0 || this.#daemons(monitors).includes(node) || this.#daemons(managers).includes(node);
  }

  get hosts(): SimNode[] {
    return this.#world.nodes.filter(({ osds }) => osds.length > 0);
  }

  /** Returns whether the host's OSDs are up, which requires the host to be running and connected to the cluster. */
  up(host: SimNode): boolean {
    return host.alive && host.joined && !host.cut && !host.osdsDown;
  }

  /** Returns the output of `ceph -s -f json`. */
  status(): Record<string, unknown> {
    const hosts = this.hosts;
    const monitors = this.#daemons(this.#world.spec.ceph?.monitors);
    const osds = hosts.reduce((sum, { osds: own }) => sum + own.length, 0);
    const down = hosts.filter((host) => !this.up(host));
    const upOsds = hosts.filter((host) => this.up(host)).reduce((sum, { osds: own }) => sum + own.length, 0);
    const { healingMs = defaultCephRecoveryMs } = this.#world.spec.ceph ?? {};
    const isDegraded = down.length > 0 || hosts.some((host) => this.#world.timers.now() - host.metricsFromMs < healingMs);
    const checks = this.#buildHealthChecks(down, osds - upOsds, isDegraded);
    const severities = Object.values(checks).map(({ severity }) => severity);
    const status = severities.includes('HEALTH_ERR') ? 'HEALTH_ERR' : severities.length > 0 ? 'HEALTH_WARN' : 'HEALTH_OK';
    const states = isDegraded
      ? [
          buildPgState('active+clean', placementGroupCount / 2),
          buildPgState(down.length > 0 ? 'active+undersized+degraded' : 'active+recovery_wait+degraded', placementGroupCount / 2),
        ]
      : [buildPgState('active+clean', placementGroupCount)];
    return {
      fsid: '4f2c2f5e-9f3f-4b0e-8a3c-3b6e1d2a7c10',
      health: { status, checks, mutes: [] },
      quorum_names: monitors.filter(isHostReachable).map(({ name }) => name),
      monmap: { epoch: 3, num_mons: monitors.length },
      osdmap: { epoch: 120, num_osds: osds, num_up_osds: upOsds, num_in_osds: osds, num_remapped_pgs: 0 },
      pgmap: { pgs_by_state: states, num_pgs: placementGroupCount, num_pools: 2 },
    };
  }

  /** Returns the output of `ceph mgr dump -f json`. The first manager that is up is the active one. */
  managers(): Record<string, unknown> {
    const [active, ...standbys] = this.#daemons(this.#world.spec.ceph?.managers).filter(isHostReachable);
    return {
      epoch: 12,
      active_name: active?.name ?? '',
      available: active !== undefined,
      standbys: standbys.map(({ name }, gid) => ({ gid, name })),
    };
  }

  #daemons(names: readonly string[] | undefined): SimNode[] {
    return names === undefined ? this.hosts : names.map((name) => this.#world.node(name));
  }

  /** Returns the output of `ceph osd tree -f json`. */
  tree(): Record<string, unknown> {
    const hosts = this.hosts;
    const root = { id: -1, name: 'default', type: 'root', type_id: 11, children: hosts.map(({ id }) => -1 - id) };
    const nodes = hosts.flatMap((host) => [
      { id: -1 - host.id, name: host.name, type: 'host', type_id: 1, children: [...host.osds] },
      ...host.osds.map((id) => ({
        id,
        name: `osd.${id}`,
        type: 'osd',
        type_id: 0,
        status: this.up(host) ? 'up' : 'down',
        reweight: 1,
        exists: 1,
      })),
    ]);
    return { nodes: [root, ...nodes], stray: [] };
  }

  /** Returns the output of `ceph osd dump -f json`, which proxroll reads mainly for its flags. */
  dump(): Record<string, unknown> {
    const flags = Object.fromEntries([...this.nooutHosts].sort().map((host) => [host, ['noout']]));
    const osds = this.hosts.flatMap((host) => host.osds.map((osd) => ({ osd, up: this.up(host) ? 1 : 0, in: 1, state: ['exists', 'up'] })));
    const set = [...(this.#world.spec.ceph?.flags ?? []), 'sortbitwise', 'recovery_deletes', 'purged_snapdirs', 'pglog_hardlimit'];
    return {
      epoch: 120,
      flags: set.join(','),
      flags_set: [...set].sort(),
      osds,
      crush_node_flags: flags,
    };
  }

  /** Returns the output of `ceph osd ok-to-stop`. Stopping is safe if no more than `spareHosts` hosts would be down. */
  okToStop(ids: readonly number[]): Record<string, unknown> & { ok_to_stop: boolean } {
    const away = this.hosts.filter((host) => !this.up(host) || host.osds.some((osd) => ids.includes(osd)));
    const safe = away.length <= this.#spareHosts;
    return {
      ok_to_stop: safe,
      osds: [...ids],
      num_ok_pgs: safe ? placementGroupCount : 0,
      num_not_ok_pgs: safe ? 0 : placementGroupCount,
      ok_become_degraded: safe ? ['1.0'] : [],
      bad_become_inactive: safe ? [] : ['1.0'],
    };
  }

  /**
   * Sets or clears noout for one host.
   *
   * @returns False if the CRUSH map has no such host.
   */
  setNoout(host: string, on: boolean): boolean {
    if (!this.hosts.some(({ name }) => name === host)) return false;
    if (this.nooutHosts.has(host) === on) return true;
    if (on) this.nooutHosts.add(host);
    else this.nooutHosts.delete(host);
    this.#world.log.record({ type: 'ceph.noout', host, on });
    return true;
  }

  #buildHealthChecks(
    down: readonly SimNode[],
    downOsds: number,
    isDegraded: boolean,
  ): Record<string, { severity: string; summary: { message: string; count: number }; muted: boolean }> {
    const raised = new Map(this.checks);
    const warn = (code: string, message: string): void => void raised.set(code, { severity: 'HEALTH_WARN', message });
    const set = this.#world.spec.ceph?.flags ?? [];
    if (set.length > 0) warn('OSDMAP_FLAGS', `${set.join(',')} flag(s) set`);
    if (this.nooutHosts.size > 0)
      warn('OSD_FLAGS', `${this.nooutHosts.size} OSDs or CRUSH {nodes, device-classes} have {NOUP,NODOWN,NOIN,NOOUT} flags set`);
    if (down.length > 0) {
      warn('OSD_DOWN', `${downOsds} osds down`);
      warn('OSD_HOST_DOWN', `${down.length} host (${downOsds} osds) down`);
      warn('MON_DOWN', `${down.length}/${this.hosts.length} mons down`);
    }
    if (isDegraded) warn('PG_DEGRADED', 'Degraded data redundancy');
    return Object.fromEntries(
      [...raised].map(([code, { severity, message }]) => [code, { severity, summary: { message, count: 1 }, muted: false }]),
    );
  }
}

function buildPgState(name: string, count: number): { state_name: string; count: number } {
  return { state_name: name, count };
}

/** Monitors and managers need only their node, so the state of its OSDs does not matter. */
function isHostReachable(host: SimNode): boolean {
  return host.alive && host.joined && !host.cut;
}
