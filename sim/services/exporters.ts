/**
 * Debian's Prometheus exporters on simulated machines, modelled on recordings: their arguments, their listening sockets and
 * their failures.
 */
import { exporterNames, getExporterPackageName, getDefaultExporterPort, type ExporterName } from '../../src/model/packages/exporter.ts';
import type { PackageSpec, PveMajor } from '../world/spec.ts';
import type { SimAptState } from '../packages/apt-state.ts';
import { portsByService } from './service-ports.ts';
import type { SimTimers } from '../runtime/timers.ts';

interface TimerWorld {
  readonly timers: SimTimers;
}

/** The parts of a host that an exporter depends on. */
interface ExporterHost {
  readonly pve: PveMajor;
  readonly apt: SimAptState;
  readonly files: Map<string, string>;
  readonly unitJournals: Map<string, string[]>;
  readonly alive: boolean;
  readonly bootId: string;
  readonly bootedAtMs: number;
  services: readonly string[];
  enabledServices: readonly string[];
  failedUnits: string[];
}

/** Returns the defaults file as the Debian package ships it (recorded). */
const getPackagedDefaults = (kind: ExporterName): string => `# Set the command-line arguments to pass to the server.
# Due to shell escaping, to pass backslashes for regexes, you need to double
# them (\\\\d for \\d). If running under systemd, you need to double them again
# (\\\\\\\\d to mean \\d), and escape newlines too.
ARGS="${kind === 'blackbox' ? '--config.file /etc/prometheus/blackbox.yml' : ''}"
`;

const exporterVersions: Readonly<Record<ExporterName, Readonly<Record<'8' | '9', string>>>> = {
  node: { 8: '1.5.0-1+b6', 9: '1.9.0-1+b4' },
  process: { 8: '0.7.10-3+b5', 9: '0.8.5-1' },
  blackbox: { 8: '0.23.0-4+b4', 9: '0.26.0-1' },
};

export const getExporterDefaultsPath = (kind: ExporterName): string => `/etc/default/${getExporterPackageName(kind)}`;
export const getExporterUnitName = (kind: ExporterName): string => `${getExporterPackageName(kind)}.service`;
const getDropInPath = (kind: ExporterName): string => `/etc/systemd/system/${getExporterUnitName(kind)}.d/proxroll.conf`;

/**
 * Returns the exporter that a unit runs.
 *
 * @param unit The unit name, with or without `.service`.
 */
export function findExporterByUnit(unit: string): ExporterName | undefined {
  return exporterNames.find((kind) => unit.replace(/\.service$/, '') === getExporterPackageName(kind));
}

/** Returns the exporter or guest agent package with this name, if the repository offers it. */
export function findExporterPackage(packageName: string, { pve }: Pick<ExporterHost, 'pve'>): PackageSpec | undefined {
  if (packageName === 'qemu-guest-agent')
    return { name: packageName, to: '1:10.0.6+ds-0+deb13u2', origin: 'Debian:stable', bytes: 500_000 };
  const kind = findExporterByUnit(packageName);
  return kind === undefined ? undefined : { name: packageName, to: exporterVersions[kind][pve], origin: 'Debian:stable', bytes: 4_700_000 };
}

/** This placeholder stands for the initial boot, whose ID is assigned later. */
const initialBootId = '';

interface ExporterStart {
  /** The arguments that the defaults file contained at the start. */
  readonly args: string;
  readonly bootId: string;
  readonly atMs: number;
}

/** The exporters that are running or restarting on each host. */
const startsByHost = new WeakMap<ExporterHost, Map<ExporterName, ExporterStart>>();

function getExporterStarts(node: ExporterHost): Map<ExporterName, ExporterStart> {
  const starts = startsByHost.get(node) ?? new Map<ExporterName, ExporterStart>();
  startsByHost.set(node, starts);
  return starts;
}

export function readExporterArgs(node: ExporterHost, kind: ExporterName): string {
  return /^ARGS="((?:\\.|[^"])*)"/m.exec(node.files.get(getExporterDefaultsPath(kind)) ?? '')?.[1]?.replaceAll('\\"', '"') ?? '';
}

/**
 * Simulates the package's postinst, which keeps existing settings and starts the service.
 *
 * @param world Omitted for an exporter that was installed before the simulation.
 */
export function setUpExporterPackage(node: ExporterHost, kind: ExporterName, world?: TimerWorld): void {
  if (!node.files.has(getExporterDefaultsPath(kind))) node.files.set(getExporterDefaultsPath(kind), getPackagedDefaults(kind));
  node.enabledServices = [...new Set([...node.enabledServices, getExporterUnitName(kind)])];
  if (world === undefined) {
    node.services = [...new Set([...node.services, getExporterUnitName(kind)])];
    getExporterStarts(node).set(kind, { args: readExporterArgs(node, kind), bootId: initialBootId, atMs: 0 });
  } else if (!node.services.includes(getExporterUnitName(kind))) startSimExporter(world, node, kind);
}

/** Returns the error that the exporter would print at startup, if any. */
function findStartupError(node: ExporterHost, kind: ExporterName): string | undefined {
  const args = readExporterArgs(node, kind);
  const unknownFlag = /(?:^|\s)-{1,2}(?!-)(?!(?:no-)?(?:collector|config|history|log|path|procnames|timeout|web)\b)([\w.-]+)/.exec(
    args,
  )?.[1];
  if (unknownFlag !== undefined) return `${getExporterPackageName(kind)}: error: unknown long flag '--${unknownFlag}', try --help`;
  const { address, port } = parseListenAddress(kind, args);
  const own = listListeningSockets(node).filter((socket) => socket.unit !== getExporterUnitName(kind));
  const isTaken = own.some((socket) => socket.port === port && (socket.address === '*' || address === '*' || socket.address === address));
  return isTaken ? `err="listen tcp ${address === '*' ? '' : address}:${port}: bind: address already in use"` : undefined;
}

export function startSimExporter(world: TimerWorld, node: ExporterHost, kind: ExporterName): void {
  const unit = getExporterUnitName(kind);
  stopSimExporter(node, kind);
  const why = findStartupError(node, kind);
  const journal = node.unitJournals.get(unit) ?? [];
  node.unitJournals.set(unit, journal);
  journal.push(`Started ${unit} - Prometheus exporter.`);
  const started = { args: readExporterArgs(node, kind), bootId: node.bootId, atMs: world.timers.now() };
  if (why === undefined) {
    getExporterStarts(node).set(kind, started);
    node.services = [...node.services, unit];
    return;
  }
  journal.push(why, `${unit}: Main process exited, code=exited, status=1/FAILURE`, `${unit}: Failed with result 'exit-code'.`);
  if (!node.files.has(getDropInPath(kind))) {
    journal.push(`${unit}: Start request repeated too quickly.`, `Failed to start ${unit} - Prometheus exporter.`);
    node.failedUnits = [...node.failedUnits, unit];
    return;
  }
  getExporterStarts(node).set(kind, started);
  world.timers.after(5_000, () => {
    if (getExporterStarts(node).get(kind) === started && node.bootId === started.bootId && node.alive) startSimExporter(world, node, kind);
  });
}

export function stopSimExporter(node: ExporterHost, kind: ExporterName): void {
  getExporterStarts(node).delete(kind);
  node.services = node.services.filter((name) => name !== getExporterUnitName(kind));
  node.failedUnits = node.failedUnits.filter((name) => name !== getExporterUnitName(kind));
}

export type SimExporterState = 'running' | 'trying' | 'failed' | 'down' | 'absent';

export function getSimExporterState(node: ExporterHost, kind: ExporterName): SimExporterState {
  if (!node.apt.installed.has(getExporterPackageName(kind))) return 'absent';
  if (node.services.includes(getExporterUnitName(kind))) return 'running';
  if (node.failedUnits.includes(getExporterUnitName(kind))) return 'failed';
  return getExporterStarts(node).get(kind)?.bootId === node.bootId ? 'trying' : 'down';
}

/** An exporter rereads its defaults file at every boot. */
function getCurrentStart(node: ExporterHost, kind: ExporterName): Pick<ExporterStart, 'args' | 'atMs'> {
  const first = getExporterStarts(node).get(kind);
  if (first?.bootId === initialBootId) getExporterStarts(node).set(kind, { ...first, bootId: node.bootId });
  const started = getExporterStarts(node).get(kind);
  return started?.bootId === node.bootId ? started : { args: readExporterArgs(node, kind), atMs: node.bootedAtMs };
}

/** Returns whether the running exporter uses the current defaults file. An exporter keeps its old settings until it restarts. */
export function isExporterConfigLoaded(node: ExporterHost, kind: ExporterName): boolean {
  return getCurrentStart(node, kind).args === readExporterArgs(node, kind);
}

export function getExporterPid(kind: ExporterName): number {
  return 700 + exporterNames.indexOf(kind);
}

export function getExporterCommandLine(node: ExporterHost, kind: ExporterName): string {
  return `/usr/bin/${getExporterPackageName(kind)} ${getCurrentStart(node, kind).args.replace(/["']/g, '')}`.trimEnd();
}

interface ListeningSocket {
  readonly unit: string;
  /** `*` means all addresses. */
  readonly address: string;
  readonly port: number;
  readonly sinceMs: number;
}

function parseListenAddress(kind: ExporterName, args: string): Pick<ListeningSocket, 'address' | 'port'> {
  const [, address = '', port] = /--?web\.listen-address[= ](\S*):(\d+)/.exec(args) ?? [];
  const isAll = /^(|0\.0\.0\.0|\[::\])$/.test(address);
  return { address: isAll ? '*' : address, port: port === undefined ? getDefaultExporterPort(kind) : Number(port) };
}

export function findExporterSocket(node: ExporterHost, kind: ExporterName): ListeningSocket | undefined {
  if (getSimExporterState(node, kind) !== 'running') return undefined;
  const { args, atMs } = getCurrentStart(node, kind);
  return { unit: getExporterUnitName(kind), ...parseListenAddress(kind, args), sinceMs: atMs };
}

function listListeningSockets(node: ExporterHost): readonly ListeningSocket[] {
  const others = node.services.flatMap((unit) => {
    const port = portsByService[unit];
    return port === undefined ? [] : [{ unit, address: '*', port, sinceMs: 0 }];
  });
  return [...others, ...exporterNames.flatMap((kind) => findExporterSocket(node, kind) ?? [])];
}
