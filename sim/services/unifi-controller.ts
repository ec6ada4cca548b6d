/**
 * Networks under a controller of UniFi, as strict and as late as the real ones: an order is accepted at once and followed later, and a
 * device is as it was when it was last heard of. A switch that restarts takes whoever hangs on it from the others.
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
  /** Cuts the node's link, or mends it. */
  cut(name: string, cut: boolean): void;
}

/** Of the simulated API key, and of the account. */
export const simulatedUnifiKey = 'simulated-unifi-key';
export const simulatedUnifiAccount = { user: 'proxroll', password: 'simulated-unifi-password' } as const;

/** What opens all that the configuration names. @param own in place of what opens the simulated ones */
export function buildSimulatedLogins(config: Config, own: CredentialsByConfigKey = {}): CredentialsByConfigKey {
  const ofControllers = listUnifiControllers(config).map(([name, { login }]) => [
    `machines.${name}`,
    login === undefined ? { key: simulatedUnifiKey } : simulatedUnifiAccount,
  ]);
  const ofDevices = listUnifiControllers(config).flatMap(([name, { ssh }]) =>
    ssh?.password === undefined ? [] : [[`machines.${name}.ssh`, simulatedUnifiAccount]],
  );
  const ofManagers = Object.keys(config.certificates).map((name) => [`certificates.${name}`, { ...simulatedProxyManagerAccount }]);
  // The simulated Prometheus answers without a login.
  return { prometheus: {}, ...(Object.fromEntries([...ofControllers, ...ofDevices, ...ofManagers]) as CredentialsByConfigKey), ...own };
}

/** A device reports so often, unless the world says otherwise. */
const defaultReportIntervalMs = 25_000;
/** It is called lost when so many of its reports are missing. */
const lostAfterMissedReports = 2.5;
const maxLoginsPerMinute = 5;
const sessionMs = 2 * 3_600_000;
/** A link of corosync that goes over nothing of this controller. */
const otherNetwork = '-';

interface DeviceBoot {
  readonly atMs: number;
  readonly version: string;
}

class SimUnifiDevice {
  readonly starts: DeviceBoot[];
  /** From when until when it was off, or had no way out. */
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

  /** When its controller last heard of it. */
  heardMs(nowMs: number, everyMs: number): number {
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
  /** Cuts a node off, or connects it again. */
  cut: (node: string, isCut: boolean) => void;
  /** By which hardware address it knows a link of a node. */
  macOf = getNodeMacAddress;
  /** The address of a device: its last three bytes. */
  addressOf = (mac: string): string =>
    [
      '10',
      ...mac
        .split(':')
        .slice(-3)
        .map((byte) => Number.parseInt(byte, 16)),
    ].join('.');
  /** The MD5 fingerprint of the ssh host key of each device. */
  hostKey = '9b:5e:00:12:34:56:78:9a:bc:de:f0:12:34:56:78:9a';
  #logins: number[] = [];
  #sessions = new Map<string, { readonly token: string; readonly untilMs: number }>();
  readonly #backupMs: number;
  readonly #everyMs: number;
  /** It answers with a page while it starts. */
  #readyMs = 0;

  constructor(
    private readonly world: NetworkWorld,
    readonly host: string,
    readonly spec: UnifiControllerSpec,
  ) {
    const nowMs = world.timers.now();
    this.devices = Object.entries(spec.devices).map(([mac, one]) => new SimUnifiDevice(mac, one, nowMs));
    this.#everyMs = spec.reportsEveryMs ?? defaultReportIntervalMs;
    this.#backupMs = nowMs - (spec.backupAgeMs ?? 3_600_000);
    this.cut = (node, isCut) => world.cut(node, isCut);
    this.#connect();
  }

  /** Whether a program on that node gets through to it. */
  reaches(node: SimNode): boolean {
    const here = this.spec.cables?.[node.name];
    return this.#console?.on !== false && (here === undefined || here.some((mac) => this.#reachesOut(mac)));
  }

  /** Whether a link of corosync connects the two now: each has a network of its own. */
  joins(one: SimNode, other: SimNode, link: number): boolean {
    const [from, to] = [one, other].map(({ name }) => this.spec.cables?.[name]?.[link]);
    if (from === undefined || to === undefined) return true;
    return this.#reached(one.name, [
      [one.name, [from]],
      [other.name, [to]],
    ]).has(other.name);
  }

  answer({ url, method, headers = {}, body }: HttpRequest): HttpResponse | HttpFault {
    const { world } = this;
    const nowMs = world.timers.now();
    if (nowMs < this.#readyMs) return { status: 502, headers: { 'content-type': 'text/html' }, body: '<html><body>502</body></html>' };
    const { pathname } = new URL(url);
    const given = (body === undefined ? {} : JSON.parse(body)) as Readonly<Record<string, unknown>>;
    const { classic = false } = this.spec;
    if (pathname === '/') return { status: classic ? 302 : 200, headers: { 'content-type': 'text/html' }, body: '<html></html>' };
    if (pathname === (classic ? '/api/login' : '/api/auth/login')) return this.#login(given, nowMs);
    const refused = this.#refused(headers, method, nowMs);
    if (refused !== undefined) return refused;
    if (pathname === '/api/system/reboot') return this.#ordered(this.#console, 'restart');
    const prefix = classic ? '' : '/proxy/network';
    const own = this.spec.site ?? 'default';
    if (pathname === `${prefix}/api/self/sites`)
      return rowsResponse([{ name: own, desc: 'Default', role: this.spec.readOnly === true ? 'readonly' : 'admin' }]);
    const [, site, path = ''] = pathname.startsWith(prefix) ? (/^\/api\/s\/([^/]+)\/(.*)$/.exec(pathname.slice(prefix.length)) ?? []) : [];
    if (site !== own) return errorResponse(401, 'api.err.NoSiteContext');
    if (path === 'stat/device') return rowsResponse(this.devices.map((device, at) => this.#row(device, at, nowMs)));
    if (path === 'stat/sta') return rowsResponse(this.#clients());
    if (path === 'cmd/backup') return this.#backup(given);
    if (path !== 'cmd/devmgr') return errorResponse(404, 'api.err.NotFound');
    if (this.spec.readOnly === true) return errorResponse(403, 'api.err.NoPermission');
    const device = this.devices.find(({ mac }) => mac === given['mac']);
    if (device === undefined) return errorResponse(400, 'api.err.UnknownDevice');
    return this.#ordered(device, given['cmd'] === 'upgrade' ? 'upgrade' : 'restart');
  }

  /** What a command prints on a device, whose shell is that of a small Linux; nothing if nobody gets in. */
  typed(address: string, argv: Argv): Omit<CommandResult, 'tookMs'> | undefined {
    const device = this.devices.find(({ mac }) => this.addressOf(mac) === address);
    if (device === undefined || device.spec.withoutSsh === true || !this.#reachesOut(device.mac)) return undefined;
    const line = argv.join(' ');
    const upS = (this.world.timers.now() - (device.starts.at(-1)?.atMs ?? 0)) / 1000;
    if (line === 'reboot') this.#restart(device, undefined);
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

  #refused(headers: Readonly<Record<string, string>>, method: string, nowMs: number): HttpResponse | undefined {
    if (headers['x-api-key'] !== undefined && this.spec.classic !== true)
      return headers['x-api-key'] === simulatedUnifiKey ? undefined : jsonResponse(401, { error: { code: 401, message: 'Unauthorized' } });
    const session = this.#sessions.get(/(?:^|; )(?:TOKEN|unifises)=([^;]+)/.exec(headers['cookie'] ?? '')?.[1] ?? '');
    if (session === undefined || session.untilMs < nowMs) return errorResponse(401, 'api.err.LoginRequired');
    if (this.spec.classic !== true && method !== 'GET' && headers['x-csrf-token'] !== session.token)
      return jsonResponse(403, { error: { code: 403, message: 'Forbidden' } });
    return undefined;
  }

  #ordered(device: SimUnifiDevice | undefined, what: 'restart' | 'upgrade'): HttpResponse | HttpFault {
    if (device === undefined) return jsonResponse(404, { error: { code: 404, message: 'Not Found' } });
    device.orders++;
    const isLost = device.orders <= (device.spec.losesOrders ?? 0);
    const isIgnored = device.orders <= (device.spec.ignoresOrders ?? 0);
    const { newer } = device.spec;
    if (!isLost && !isIgnored && (what === 'restart' || newer !== undefined)) this.#begin(device, what === 'upgrade' ? newer : undefined);
    return isLost || device.orders <= (device.spec.losesAnswers ?? 0) ? { fails: 'no-answer' } : rowsResponse([]);
  }

  /** It hears of the order when it reports, and restarts in its own time. */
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

  /** Who is heard of now, and which nodes still have each other. */
  #connect(): void {
    const nowMs = this.world.timers.now();
    for (const device of this.devices) {
      const isOut = !this.#reachesOut(device.mac);
      const last = device.silences.at(-1);
      if (isOut && !device.isSilent) device.silences.push({ fromMs: nowMs, untilMs: Number.POSITIVE_INFINITY });
      if (!isOut && last !== undefined && device.isSilent) last.untilMs = nowMs;
    }
    const groups = this.#groups();
    const largest = [...groups].sort((one, other) => other.length - one.length)[0] ?? [];
    for (const node of groups.flat()) this.cut(node, !largest.includes(node));
  }

  /** Nodes that reach each other over devices that are on. */
  #groups(): readonly (readonly string[])[] {
    const cables = Object.entries(this.spec.cables ?? {}).filter(([name]) => this.world.findNode(name) !== undefined);
    const left = new Set(cables.map(([name]) => name));
    const groups: string[][] = [];
    for (const name of left) {
      const near = this.#reached(name, cables);
      const group = [...left].filter((other) => near.has(other));
      for (const one of group) left.delete(one);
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

  #reachesOut(mac: string): boolean {
    const device = this.devices.find((one) => one.mac === mac);
    if (device === undefined) return mac === otherNetwork;
    return device.on && (device.spec.uplink === undefined || this.#reachesOut(device.spec.uplink));
  }

  #row(device: SimUnifiDevice, at: number, nowMs: number): object {
    const { mac, spec, starts, installs } = device;
    const heardMs = device.heardMs(nowMs, this.#everyMs);
    const start = starts.filter(({ atMs }) => atMs <= heardMs).at(-1) ?? starts[0];
    const isLost = device.isDeaf || nowMs - heardMs > lostAfterMissedReports * this.#everyMs;
    const uptime = Math.floor((heardMs - (start?.atMs ?? 0)) / 1000);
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
      last_seen: Math.floor(heardMs / 1000),
      next_interval: this.#everyMs / 1000,
      // Older ones only tell how long they run, and nothing of that is left while they are lost.
      ...(isLost ? {} : { uptime, ...(at % 2 === 0 ? { startup_timestamp: Math.floor((start?.atMs ?? 0) / 1000) } : {}) }),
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
    // A backup that is made on order is for download, and not in the list, which has those of the schedule.
    if (cmd === 'list-backups') return rowsResponse([{ filename: 'autobackup.unf', type: 'primary', time: this.#backupMs, size: 1 }]);
    return rowsResponse([{ url: '/dl/backup/now.unf' }]);
  }
}

/** The hardware address of a node, by the link of corosync that it is for. */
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
