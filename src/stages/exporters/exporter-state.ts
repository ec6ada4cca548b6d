/** Reads the state of an exporter on a machine and works out what has to change. */
import { isIP } from 'node:net';
import type { HostShell } from '../../clients/core/command.ts';
import { getArgsFromDefaultsFile, getFlagFromDefaultsFile, setFlagsInDefaultsFile } from './clients/defaults-file.ts';
import {
  processCommandLineQuery,
  getExporterDefaultsPath,
  exporterServiceQuery,
  fileContentQuery,
  exporterMetricsQuery,
  exporterPackageQuery,
  exporterRestartDropInContent,
  getExporterRestartDropInPath,
  type ExporterMetricsResponse,
  type ExporterPackageState,
  type ExporterServiceState,
} from './clients/exporter-service.ts';
import { listeningPortsQuery, globalIpAddressesQuery, type ListeningPort } from '../../clients/linux/os-facts.ts';
import { runQueries, type QueryResults } from '../../clients/core/query.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { getExporterPackageName, getDefaultExporterPort, type ExporterName } from '../../model/packages/exporter.ts';
import { isLoopbackAddress, parseSocketAddress, formatSocketAddress, parseListenAddress } from '../../model/network/listen-address.ts';
import { combineQueryResults, knownValue, mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import type { ExporterRef } from '../../model/plan/step.ts';
import type { Config } from '../../config/schema.ts';
import { filterAddressesInNetwork } from '../../model/network/address.ts';
import type { SkipReason } from '../../model/plan/plan.ts';

export interface ExporterInstallationState {
  readonly package: ExporterPackageState;
  /**
   * `defaults` holds the content of the exporter's file in `/etc/default`. `patience` holds the content of the systemd drop-in with which
   * proxroll delays the service's restarts. Each is `undefined` if its file does not exist.
   */
  readonly defaults?: string;
  readonly patience?: string;
  readonly service: ExporterServiceState;
  readonly listeners: readonly ListeningPort[];
  readonly addresses: readonly string[];
}

export interface ExporterState extends ExporterInstallationState {
  /** The command line of the running exporter, or empty if it is not running. */
  readonly commandLine: string;
  readonly answer: ExporterMetricsResponse;
}

const noMetricsResponse: ExporterMetricsResponse = { status: 0, isExpectedExporter: false };
export const listenAddressFlag = 'web.listen-address';
export const textfileDirectoryFlag = 'collector.textfile.directory';

export async function readExporterInstallationState(
  hostShell: HostShell,
  kind: ExporterName,
): Promise<QueryResult<ExporterInstallationState>> {
  return toExporterInstallationState(await runQueries(hostShell, exporterInstallationQueries(kind)));
}

export function exporterInstallationQueries(kind: ExporterName) {
  return {
    package: exporterPackageQuery(kind),
    defaults: fileContentQuery(getExporterDefaultsPath(kind)),
    patience: fileContentQuery(getExporterRestartDropInPath(kind)),
    service: exporterServiceQuery(kind),
    listeners: listeningPortsQuery,
    addresses: globalIpAddressesQuery,
  };
}

export function toExporterInstallationState(
  readings: QueryResults<ReturnType<typeof exporterInstallationQueries>>,
): QueryResult<ExporterInstallationState> {
  return mapQueryResult(combineQueryResults(readings), ({ defaults, patience: dropIn, ...rest }) => ({
    ...rest,
    ...omitUndefined({ defaults, patience: dropIn }),
  }));
}

/**
 * Reads an exporter's installation and checks whether the exporter serves metrics.
 *
 * @param knownSetup The installation state, if the caller has just read it. Passing it avoids reading it again.
 * @throws ShellError
 */
export async function readExporterState(
  hostShell: HostShell,
  { kind, flags }: ExporterRef,
  knownSetup?: ExporterInstallationState,
): Promise<QueryResult<ExporterState>> {
  const setup = knownSetup === undefined ? await readExporterInstallationState(hostShell, kind) : knownValue(knownSetup);
  if (!setup.known) return setup;
  const { service } = setup.value;
  if (service.status !== 'running') return knownValue({ ...setup.value, commandLine: '', answer: noMetricsResponse });
  const { address, port } = getExporterListenAddress(kind, flags, setup.value);
  const runtimeFacts = await runQueries(hostShell, {
    commandLine: processCommandLineQuery(service.pid),
    answer: exporterMetricsQuery(kind, address === '' ? '127.0.0.1' : address, port),
  });
  return mapQueryResult(combineQueryResults(runtimeFacts), (values) => ({ ...setup.value, ...values }));
}

/**
 * Returns the address and port on which the exporter should listen. If the proxroll configuration has no `listen` setting, the exporter
 * keeps its current address. An empty address means all interfaces.
 */
export function getExporterListenAddress(
  kind: ExporterName,
  flags: ExporterRef['flags'],
  { defaults = '' }: Pick<ExporterInstallationState, 'defaults'>,
): { readonly address: string; readonly port: number } {
  return (
    parseSocketAddress(flags[listenAddressFlag] ?? getFlagFromDefaultsFile(defaults, listenAddressFlag) ?? '') ?? {
      address: '',
      port: getDefaultExporterPort(kind),
    }
  );
}

/** Returns text such as `port 9100` or `192.0.2.5:9100`. */
export function formatExporterListenAddress(...wanted: Parameters<typeof getExporterListenAddress>): string {
  const { address, port } = getExporterListenAddress(...wanted);
  return address === '' ? `port ${port}` : formatSocketAddress(address, port);
}

/**
 * Returns the files that have to change, as a map from path to new content. Existing settings that have the desired effect are left as the
 * administrator wrote them.
 */
export function getExporterFilesToWrite({ kind, flags }: ExporterRef, state: ExporterInstallationState): Readonly<Record<string, string>> {
  const { defaults = '' } = state;
  const wanted = setFlagsInDefaultsFile(defaults, flags);
  if (wanted === defaults) return {};
  const { address } = getExporterListenAddress(kind, flags, state);
  const bindsToLateAddress = flags[listenAddressFlag] !== undefined && address !== '' && !isLoopbackAddress(address);
  // The defaults file is written after the systemd drop-in. An up-to-date defaults file therefore proves that both files were written.
  return {
    ...(bindsToLateAddress && state.patience === undefined ? { [getExporterRestartDropInPath(kind)]: exporterRestartDropInContent } : {}),
    [getExporterDefaultsPath(kind)]: wanted,
  };
}

/**
 * Returns whether the running exporter uses the flags in its defaults file. Only the flags that proxroll manages are compared, because `ps`
 * loses the quoting of the others.
 */
export function exporterRunsWithConfiguredFlags(defaults: string, commandLine: string): boolean {
  return [listenAddressFlag, textfileDirectoryFlag].every((name) => {
    const value = getFlagFromDefaultsFile(defaults, name);
    const words = `${commandLine} `;
    if (value === undefined) return !new RegExp(` --?${name.replaceAll('.', '\\.')}[ =]`).test(words);
    return [`-${name}=${value} `, `-${name} ${value} `].some((argument) => words.includes(argument));
  });
}

/** Describes another program that uses the exporter's port, such as `nginx on *:9100`. */
export function findExporterPortConflict(
  { kind, flags }: Pick<ExporterRef, 'kind' | 'flags'>,
  state: Pick<ExporterInstallationState, 'defaults' | 'listeners'>,
): string | undefined {
  const wanted = getExporterListenAddress(kind, flags, state);
  const other = state.listeners.find(({ place, program }) => {
    const taken = parseSocketAddress(place);
    if (taken?.port !== wanted.port || isExporterProgram(kind, program)) return false;
    return taken.address === '' || wanted.address === '' || taken.address === wanted.address;
  });
  return other === undefined ? undefined : `${other.program ?? 'another program'} on ${other.place}`;
}

/** The kernel truncates process names to 15 characters. */
function isExporterProgram(kind: ExporterName, program: string | undefined): boolean {
  return program === getExporterPackageName(kind).slice(0, 15);
}

/** Returns why the exporter does not serve metrics, or `undefined` if it does. */
export function findExporterProblem({ kind, flags }: Pick<ExporterRef, 'kind' | 'flags'>, state: ExporterState): string | undefined {
  const { service, listeners, answer, defaults = '' } = state;
  const wanted = getExporterListenAddress(kind, flags, state);
  const where = formatExporterListenAddress(kind, flags, state);
  if (service.status === 'failed') return 'the exporter service has failed';
  if (service.status === 'trying') return 'the exporter service keeps crashing';
  if (service.status === 'down') return 'the exporter service is not running';
  const ownSockets = listeners
    .filter(({ program }) => isExporterProgram(kind, program))
    .flatMap(({ place }) => parseSocketAddress(place) ?? []);
  // A hostname cannot be compared with an address here, because only the machine itself can resolve it.
  const isName = wanted.address !== '' && isIP(wanted.address) === 0;
  if (!ownSockets.some(({ address, port }) => port === wanted.port && (isName || address === wanted.address)))
    return `the exporter is not listening on ${where}`;
  // An exporter that is configured with authentication or TLS rejects our plain HTTP request. That rejection still proves that the exporter
  // is running.
  if (/web\.config/.test(getArgsFromDefaultsFile(defaults)) && /^40[01]$/.test(`${answer.status}`)) return undefined;
  if (answer.status === 0) return `the exporter does not respond on ${where}`;
  if (answer.status !== 200) return `the exporter returns HTTP ${answer.status} on ${where}`;
  return answer.isExpectedExporter ? undefined : `the program that responds on ${where} is not the expected exporter`;
}

/** Debian's node exporter reads this folder by default, as observed on an installed package. */
const defaultTextfileFolder = '/var/lib/prometheus/node-exporter';

/**
 * Returns the flags that the exporter should run with, or the reason why the configured settings cannot work on this machine.
 *
 * @param isLocalNode True if the exporter's machine is the node on which proxroll runs and writes its own metrics.
 */
export function getDesiredExporterFlags(
  kind: ExporterName,
  isLocalNode: boolean,
  { exporters, metrics }: Pick<Config, 'exporters' | 'metrics'>,
  state: Pick<ExporterInstallationState, 'addresses' | 'defaults'>,
): ExporterRef['flags'] | SkipReason {
  const listen = exporters[kind]?.listen;
  const address = listen === undefined ? undefined : resolveListenAddress(kind, listen, state.addresses);
  if (typeof address === 'object') return address;
  const folder = metrics.textfile_folder;
  const usesDefaultFolder =
    folder === defaultTextfileFolder && getFlagFromDefaultsFile(state.defaults ?? '', textfileDirectoryFlag) === undefined;
  return {
    ...(address === undefined ? {} : { [listenAddressFlag]: address }),
    ...(kind !== 'node' || !isLocalNode || usesDefaultFolder ? {} : { [textfileDirectoryFlag]: folder }),
  };
}

function resolveListenAddress(kind: ExporterName, text: string, ownAddresses: readonly string[]): string | SkipReason {
  const { at, port = getDefaultExporterPort(kind) } = parseListenAddress(text) ?? { at: text };
  const isEverywhere = at === '0.0.0.0' || at === '::';
  const [address] =
    isIP(at) === 0
      ? (filterAddressesInNetwork(at, ownAddresses) ?? [])
      : isEverywhere || isLoopbackAddress(at) || ownAddresses.includes(at)
        ? [at]
        : [];
  if (address !== undefined) return formatSocketAddress(address, port);
  const where = `exporters.${kind}.listen`;
  const addressList = ownAddresses.length === 0 ? 'none except loopback' : ownAddresses.join(', ');
  if (isIP(at) === 0)
    return {
      blocker: 'settings',
      why: `the machine has no address in ${at}, the subnet set in ${where}; its addresses are: ${addressList}`,
      remedy: `correct ${where}`,
    };
  return {
    blocker: 'settings',
    why: `${at} from ${where} is not an address of this machine; its addresses are: ${addressList}`,
    remedy: `specify a subnet instead of a single address, such as ${where}: ${at.replace(/\.\d+$/, '.0/24')}`,
  };
}
