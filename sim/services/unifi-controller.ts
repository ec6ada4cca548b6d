/**
 * A simulated UniFi controller with the strictness and delays of a real one. A command is accepted immediately and executed
 * later, and a device's data is as old as its last report. A restarting switch disconnects everything plugged into it.
 */
import { listUnifiControllers } from '../../src/config/machine-settings.ts';
import type { CredentialsByConfigKey } from '../../src/model/network/credentials.ts';
import type { HttpResponse, HttpRequest } from '../../src/ports/http.ts';
import type { CommandResult, Argv } from '../../src/ports/shell.ts';
import type { Config } from '../../src/config/schema.ts';
import type { HttpFault } from '../runtime/http.ts';
import type { SimNode } from '../hosts/node.ts';
import { simulatedProxyManagerAccount } from './proxy-manager.ts';
import type { UnifiControllerSpec, UnifiDeviceSpec } from '../world/spec.ts';
import type { SimEnvironment } from '../world/environment.ts';

interface NetworkWorld extends SimEnvironment {
  findNode(name: string): SimNode | undefined;
  /** Disconnects or reconnects the node's network link. */
  cut(name: string, cut: boolean): void;
}

/** The simulated controller accepts this API key and this account. */
export const simulatedUnifiKey = 'simulated-unifi-key';
export const simulatedUnifiAccount = { user: 'proxroll', password: 'simulated-unifi-password' } as const;

/**
 * Returns working credentials for every service that the configuration names.
 *
 * @param own Credentials that override the simulated ones.
 */
export function buildSimulatedLogins(config: Config, own: CredentialsByConfigKey = {}): CredentialsByConfigKey {
  const controllerLogins = listUnifiControllers(config).map(([name, { login }]) => [
    `machines.${name}`,
    login === undefined ? { key: simulatedUnifiKey } : simulatedUnifiAccount,
  ]);
  const deviceLogins = listUnifiControllers(config).flatMap(([name, { ssh }]) =>
    ssh?.password === undefined ? [] : [[`machines.${name}.ssh`, simulatedUnifiAccount]],
  );
  const managerLogins = Object.keys(config.certificates).map((name) => [`certificates.${name}`, { ...simulatedProxyManagerAccount }]);
  // The simulated Prometheus needs no login.
  return {
    prometheus: {},
    ...(Object.fromEntries([...controllerLogins, ...deviceLogins, ...managerLogins]) as CredentialsByConfigKey),
    ...own,
  };
}

/** Devices report at this interval unless the spec sets another. */
const defaultReportIntervalMs = 25_000;
/** The controller shows a device as offline after this many missed reports. */
const lostAfterMissedReports = 2.5;
const maxLoginsPerMinute = 5;
const sessionMs = 2 * 3_600_000;
/** This marks a corosync link that does not pass through any device of this controller. */
const otherNetwork = '-';

interface DeviceBoot {
  readonly atMs: number;
  readonly version: string;
}

class SimUnifiDevice {
  readonly starts: DeviceBoot[];
  /** The periods in which the device was off or had no uplink. */
  readonly silences: { readonly fromMs: number; untilMs: number }[] = [];
  on = true;
  installs = false;
  ignored = 0;
  orders = 0;

  constructor(
    readonly mac: string,
    readonly spec: UnifiDeviceSpec,
    nowMs: number,
  ) {
    this.starts = [{ atMs: nowMs - 40 * 86_400_000, version: spec.version ?? '7.1.26.15869' }];
  }

  get name(): string {
    return this.spec.name ?? this.mac;
  }

  /** Returns the time of the last report that reached the controller. */
  getLastReportMs(nowMs: number, everyMs: number): number {
    let heard = Math.floor(nowMs / everyMs) * everyMs;
    for (const { fromMs, untilMs } of [...this.silences].reverse())
      if (heard >= fromMs && heard < untilMs) heard = Math.floor((fromMs - 1) / everyMs) * everyMs;
    return heard;
  }

  get isDeaf(): boolean {
    return this.spec.isDeaf === true && this.starts.length === 1;
  }

  get isSilent(): boolean {
    return this.silences.at(-1)?.untilMs === Number.POSITIVE_INFINITY;
  }
}

export class SimUnifiController {
  readonly devices: readonly SimUnifiDevice[];
  /** Disconnects or reconnects a node. */
  cut: (node: string, isCut: boolean) => void;
  /** Returns the MAC address by which the controller knows a node's link. */
  macOf = getNodeMacAddress;
  /** Returns a device's IP address, which is derived from the last three bytes of its MAC address. */
  addressOf = (mac: string): string =>
    [
      '10',
      ...mac
        .split(':')
        .slice(-3)
        .map((byte) => Number.parseInt(byte, 16)),
    ].join('.');
  /** The MD5 fingerprint of the SSH host key, which all devices share. */
  hostKey = '9b:5e:00:12:34:56:78:9a:bc:de:f0:12:34:56:78:9a';
  #logins: number[] = [];
  #sessions = new Map<string, { readonly token: string; readonly untilMs: number }>();
  readonly #backupMs: number;
  readonly #everyMs: number;
  /** The controller is starting until this time and responds with an HTML error page. */
  #readyMs = 0;

  constructor(
    private readonly world: NetworkWorld,
    readonly host: string,
    readonly spec: UnifiControllerSpec,
  ) {
    const nowMs = world.timers.now();
    this.devices = Object.entries(spec.devices).map(([mac, item]) => new SimUnifiDevice(mac, item, nowMs));
    this.#everyMs = spec.reportsEveryMs ?? defaultReportIntervalMs;
    this.#backupMs = nowMs - (spec.backupAgeMs ?? 3_600_000);
    this.cut = (node, isCut) => world.cut(node, isCut);
    this.#connect();
  }

  /** Returns whether a program on the node can reach the controller. */
  reaches(node: SimNode): boolean {
    const here = this.spec.cables?.[node.name];
    return this.#console?.on !== false && (here === undefined || here.some((mac) => this.#hasUplink(mac)));
  }

  /** Returns whether one corosync link currently connects two nodes. Each link is a separate network. */
  joins(host: SimNode, other: SimNode, link: number): boolean {
    const [from, to] = [host, other].map(({ name }) => this.spec.cables?.[name]?.[link]);
    if (from === undefined || to === undefined) return true;
    return this.#reached(host.name, [
      [host.name, [from]],
      [other.name, [to]],
    ]).has(other.name);
  }

  answer({ url, method, headers = {}, body }: HttpRequest): HttpResponse | HttpFault {
    const { world } = this;
    const nowMs = world.timers.now();
    if (nowMs < this.#readyMs) return { status: 502, headers: { 'content-type': 'text/html' }, body: '<html><body>502</body></html>' };
    const { pathname } = new URL(url);
    const fields = (body === undefined ? {} : JSON.parse(body)) as Readonly<Record<string, unknown>>;
    const { classic = false } = this.spec;
    if (pathname === '/') return { status: classic ? 302 : 200, headers: { 'content-type': 'text/html' }, body: '<html></html>' };
    if (pathname === (classic ? '/api/login' : '/api/auth/login')) return this.#login(fields, nowMs);
    const refused = this.#checkAuthentication(headers, method, nowMs);
    if (refused !== undefined) return refused;
    if (pathname === '/api/system/reboot') return this.#handleCommand(this.#console, 'restart');
    const prefix = classic ? '' : '/proxy/network';
    const own = this.spec.site ?? 'default';
    if (pathname === `${prefix}/api/self/sites`)
      return rowsResponse([{ name: own, desc: 'Default', role: this.spec.readOnly === true ? 'readonly' : 'admin' }]);
    const [, site, path = ''] = pathname.startsWith(prefix) ? (/^\/api\/s\/([^/]+)\/(.*)$/.exec(pathname.slice(prefix.length)) ?? []) : [];
    if (site !== own) return errorResponse(401, 'api.err.NoSiteContext');
    if (path === 'stat/device') return rowsResponse(this.devices.map((device, index) => this.#row(device, index, nowMs)));
    if (path === 'stat/sta') return rowsResponse(this.#clients());
    if (path === 'cmd/backup') return this.#backup(fields);
    if (path !== 'cmd/devmgr') return errorResponse(404, 'api.err.NotFound');
    if (this.spec.readOnly === true) return errorResponse(403, 'api.err.NoPermission');
    const device = this.devices.find(({ mac }) => mac === fields['mac']);
    if (device === undefined) return errorResponse(400, 'api.err.UnknownDevice');
    return this.#handleCommand(device, fields['cmd'] === 'upgrade' ? 'upgrade' : 'restart');
  }

  /** Runs a command in a device's minimal shell. Returns `undefined` if the device cannot be reached over SSH. */
  runDeviceCommand(address: string, argv: Argv): Omit<CommandResult, 'tookMs'> | undefined {
    const device = this.devices.find(({ mac }) => this.addressOf(mac) === address);
    if (device === undefined || device.spec.withoutSsh === true || !this.#hasUplink(device.mac)) return undefined;
    const line = argv.join(' ');
    const upS = (this.world.timers.now() - (device.starts.at(-1)?.atMs ?? 0)) / 1000;
    if (line === 'reboot') {
      this.world.log.recordCommand({ action: 'device-restart', machine: device.name });
      this.#restart(device, undefined);
    }
    const isKnown = line === 'reboot' || line === 'cat /proc/uptime';
    return {
      exitCode: isKnown ? 0 : 127,
      stdout: line === 'cat /proc/uptime' ? `${upS.toFixed(2)} ${(upS * 0.9).toFixed(2)}\n` : '',
      stderr: isKnown ? '' : `sh: ${argv[0]}: not found\n`,
    };
  }

  get #console(): SimUnifiDevice | undefined {
    return this.devices.find(({ spec }) => spec.type === 'udm');
  }

  #login({ username, password }: Readonly<Record<string, unknown>>, nowMs: number): HttpResponse {
    const { classic = false } = this.spec;
    this.#logins = this.#logins.filter((atMs) => nowMs - atMs < 60_000);
    if (this.#logins.length >= maxLoginsPerMinute)
      return jsonResponse(429, {
        code: 'AUTHENTICATION_FAILED_LIMIT_REACHED',
        message: "You've reached the login attempt limit",
        level: 'debug',
      });
    if (username !== simulatedUnifiAccount.user || password !== simulatedUnifiAccount.password)
      return classic
        ? errorResponse(400, 'api.err.Invalid')
        : jsonResponse(401, { code: 'AUTHENTICATION_FAILED_INVALID_CREDENTIALS', message: 'Invalid username or password', level: 'debug' });
    if (this.spec.secondFactor === true)
      return jsonResponse(499, {
        code: 'MFA_AUTH_REQUIRED',
        message: 'MFA token required to authenticate to SSO',
        data: { required: '2fa' },
      });
    this.#logins.push(nowMs);
    const [session, token] = [this.world.random.stream('sessions').uuid(), this.world.random.stream('sessions').uuid()];
    this.#sessions.set(session, { token, untilMs: nowMs + sessionMs });
    if (classic) {
      const cookies = `unifises=${session}; Path=/; Secure; HttpOnly, csrf_token=${token}; Path=/; Secure`;
      return { ...rowsResponse([]), headers: { 'content-type': 'application/json', 'set-cookie': cookies } };
    }
    const answer = jsonResponse(200, { username, status: 'ACTIVE' });
    const cookie = `TOKEN=${session}; path=/; samesite=strict; secure; httponly; partitioned`;
    return { ...answer, headers: { ...answer.headers, 'set-cookie': cookie, 'x-csrf-token': token } };
  }

  #checkAuthentication(headers: Readonly<Record<string, string>>, method: string, nowMs: number): HttpResponse | undefined {
    if (headers['x-api-key'] !== undefined && this.spec.classic !== true)
      return headers['x-api-key'] === simulatedUnifiKey ? undefined : jsonResponse(401, { error: { code: 401, message: 'Unauthorized' } });
    const session = this.#sessions.get(/(?:^|; )(?:TOKEN|unifises)=([^;]+)/.exec(headers['cookie'] ?? '')?.[1] ?? '');
    if (session === undefined || session.untilMs < nowMs) return errorResponse(401, 'api.err.LoginRequired');
    if (this.spec.classic !== true && method !== 'GET' && headers['x-csrf-token'] !== session.token)
      return jsonResponse(403, { error: { code: 403, message: 'Forbidden' } });
    return undefined;
  }

  #handleCommand(device: SimUnifiDevice | undefined, what: 'restart' | 'upgrade'): HttpResponse | HttpFault {
    if (device === undefined) return jsonResponse(404, { error: { code: 404, message: 'Not Found' } });
    device.orders++;
    this.world.log.recordCommand({ action: 'device-restart', machine: device.name });
    const isLost = device.orders <= (device.spec.losesOrders ?? 0);
    const isIgnored = device.orders <= (device.spec.ignoresOrders ?? 0);
    const { newer } = device.spec;
    if (!isLost && !isIgnored && (what === 'restart' || newer !== undefined)) this.#begin(device, what === 'upgrade' ? newer : undefined);
    return isLost || device.orders <= (device.spec.losesAnswers ?? 0) ? { fails: 'no-answer' } : rowsResponse([]);
  }

  /** The device picks up the command with its next report, and restarts after any download. */
  #begin(device: SimUnifiDevice, version: string | undefined): void {
    const { timers } = this.world;
    device.installs = version !== undefined;
    const downloadMs = version === undefined ? 0 : (this.spec.downloadMs ?? 90_000);
    timers.after(this.world.around('devices', this.#everyMs / 2) + downloadMs, () => this.#restart(device, version));
  }

  #restart(device: SimUnifiDevice, version: string | undefined): void {
    const { timers } = this.world;
    if (!device.on) return;
    device.on = false;
    device.installs = false;
    this.world.log.record({ type: 'machine', machine: device.name, up: false });
    this.#connect();
    if (device.spec.neverReturns === true) return;
    timers.after(this.world.around('devices', device.spec.bootMs ?? 70_000), () => {
      device.on = true;
      device.starts.push({ atMs: timers.now(), version: version ?? device.starts.at(-1)?.version ?? '' });
      if (device === this.#console) this.#readyMs = timers.now() + 45_000;
      this.world.log.record({ type: 'machine', machine: device.name, up: true });
      this.#connect();
    });
  }

  /** Recomputes which devices reach the controller and which nodes reach each other. */
  #connect(): void {
    const nowMs = this.world.timers.now();
    for (const device of this.devices) {
      const isOut = !this.#hasUplink(device.mac);
      const last = device.silences.at(-1);
      if (isOut && !device.isSilent) device.silences.push({ fromMs: nowMs, untilMs: Number.POSITIVE_INFINITY });
      if (!isOut && last !== undefined && device.isSilent) last.untilMs = nowMs;
    }
    const groups = this.#groups();
    const largest = [...groups].sort((item, other) => other.length - item.length)[0] ?? [];
    for (const node of groups.flat()) this.cut(node, !largest.includes(node));
  }

  /** Groups the nodes that reach each other through running devices. */
  #groups(): readonly (readonly string[])[] {
    const cables = Object.entries(this.spec.cables ?? {}).filter(([name]) => this.world.findNode(name) !== undefined);
    const ungrouped = new Set(cables.map(([name]) => name));
    const groups: string[][] = [];
    for (const name of ungrouped) {
      const near = this.#reached(name, cables);
      const group = [...ungrouped].filter((other) => near.has(other));
      for (const candidate of group) ungrouped.delete(candidate);
      groups.push(group);
    }
    return groups;
  }

  #reached(from: string, cables: readonly (readonly [string, readonly string[]])[]): ReadonlySet<string> {
    const found = new Set([from]);
    for (const here of found) {
      for (const { mac, on, spec } of this.devices) {
        const above = this.devices.find((device) => device.mac === spec.uplink);
        if (!on || above?.on !== true) continue;
        if (mac === here) found.add(above.mac);
        if (above.mac === here) found.add(mac);
      }
      for (const [name, at] of cables) {
        const plugged = at.filter((mac) => mac === otherNetwork || this.devices.some((device) => device.mac === mac && device.on));
        if (name === here) plugged.forEach((mac) => found.add(mac));
        else if (plugged.includes(here)) found.add(name);
      }
    }
    return found;
  }

  #hasUplink(mac: string): boolean {
    const device = this.devices.find((device) => device.mac === mac);
    if (device === undefined) return mac === otherNetwork;
    return device.on && (device.spec.uplink === undefined || this.#hasUplink(device.spec.uplink));
  }

  #row(device: SimUnifiDevice, index: number, nowMs: number): object {
    const { mac, spec, starts, installs } = device;
    const lastReportMs = device.getLastReportMs(nowMs, this.#everyMs);
    const start = starts.filter(({ atMs }) => atMs <= lastReportMs).at(-1) ?? starts[0];
    const isLost = device.isDeaf || nowMs - lastReportMs > lostAfterMissedReports * this.#everyMs;
    const uptime = Math.floor((lastReportMs - (start?.atMs ?? 0)) / 1000);
    const version = start?.version ?? '';
    const newer = spec.newer === version ? undefined : spec.newer;
    return {
      _id: `5f${mac.replaceAll(':', '')}`,
      mac,
      name: spec.name,
      model: spec.model ?? 'U7PG2',
      type: spec.type,
      adopted: true,
      ip: this.addressOf(mac),
      x_has_ssh_hostkey: true,
      x_ssh_hostkey_fingerprint: this.hostKey,
      state: spec.state ?? (installs ? 4 : isLost ? 0 : 1),
      version,
      upgradable: newer !== undefined,
      ...(newer === undefined ? {} : { upgrade_to_firmware: newer }),
      rollupgrade: false,
      last_seen: Math.floor(lastReportMs / 1000),
      next_interval: this.#everyMs / 1000,
      // Older devices report only their uptime, and that field disappears while they are offline.
      ...(isLost ? {} : { uptime, ...(index % 2 === 0 ? { startup_timestamp: Math.floor((start?.atMs ?? 0) / 1000) } : {}) }),
      ...(spec.uplink === undefined ? {} : { uplink: { type: spec.mesh === true ? 'wireless' : 'wire', uplink_mac: spec.uplink } }),
    };
  }

  #clients(): readonly object[] {
    return Object.entries(this.spec.cables ?? {}).flatMap(([name, at]) => {
      const node = this.world.findNode(name);
      return at.flatMap((device, link) =>
        device === otherNetwork || link >= (this.spec.listedLinks ?? Number.POSITIVE_INFINITY)
          ? []
          : [
              {
                mac: node === undefined ? deriveMacAddress(name) : this.macOf(node, link),
                ip: node?.address ?? name,
                is_wired: true,
                sw_mac: device,
                sw_port: 1,
              },
            ],
      );
    });
  }

  #backup({ cmd }: Readonly<Record<string, unknown>>): HttpResponse {
    // A manual backup is only offered for download. The list contains only scheduled backups.
    if (cmd === 'list-backups') return rowsResponse([{ filename: 'autobackup.unf', type: 'primary', time: this.#backupMs, size: 1 }]);
    return rowsResponse([{ url: '/dl/backup/now.unf' }]);
  }
}

/** Returns the MAC address of a node's interface for one corosync link. */
export function getNodeMacAddress({ id }: SimNode, link: number): string {
  return `02:00:00:00:${`0${link}`.slice(-2)}:${`0${id.toString(16)}`.slice(-2)}`;
}

function deriveMacAddress(address: string): string {
  return `02:01:${address
    .split('.')
    .map((part) => `0${Number(part).toString(16)}`.slice(-2))
    .join(':')}`;
}

function jsonResponse(status: number, body: object): HttpResponse {
  return { status, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
}

function rowsResponse(data: readonly object[]): HttpResponse {
  return jsonResponse(200, { meta: { rc: 'ok' }, data });
}

function errorResponse(status: number, msg: string): HttpResponse {
  return jsonResponse(status, { meta: { rc: 'error', msg }, data: [] });
}
