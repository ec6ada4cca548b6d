/** Checks whether Prometheus scrapes an exporter successfully. */
import { isIP } from 'node:net';
import { WebServiceError } from '../../clients/core/web-service.ts';
import { getPrometheusConfig } from '../../config/sections/exporters.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { fetchPrometheusTargets, type PrometheusTarget } from './clients/prometheus.ts';
import { getExporterPackageName, type ExporterName } from '../../model/packages/exporter.ts';
import { isLoopbackAddress, formatSocketAddress } from '../../model/network/listen-address.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import type { ExporterRef } from '../../model/plan/step.ts';
import { getExporterListenAddress, type ExporterInstallationState } from './exporter-state.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export interface ExporterEndpoint {
  readonly kind: ExporterName;
  /** The hostname of the exporter's machine. */
  readonly name: string;
  /** The addresses of the exporter's machine, starting with the one that the exporter listens on. */
  readonly addresses: readonly string[];
  readonly port: number;
  readonly isOnPrometheusHost: boolean;
}

/**
 * Returns the hostname, addresses and port by which Prometheus may know this exporter.
 *
 * @param server The URL of Prometheus, as seen from the node that runs proxroll (`ownNode`).
 */
export function getExporterEndpoint(
  { kind, name, flags, on }: ExporterRef,
  setup: ExporterInstallationState,
  server: string,
  ownNode: string,
): ExporterEndpoint {
  const { address, port } = getExporterListenAddress(kind, flags, setup);
  const addresses = [...new Set([...(address === '' ? [] : [address]), ...setup.addresses])];
  const prometheusHost = new URL(server).hostname.replace(/^\[|\]$/g, '');
  const isLocal = isLoopbackAddress(prometheusHost) || prometheusHost === 'localhost';
  return {
    kind,
    name,
    addresses,
    port,
    isOnPrometheusHost: isLocal ? on === ownNode : setup.addresses.includes(prometheusHost) || matchesHostname(prometheusHost, name),
  };
}

/**
 * Returns the Prometheus targets that belong to this exporter. A target matches if it has the exporter's port and names the exporter's
 * machine by address or hostname.
 */
export function findTargetsOfExporter(
  { name, addresses, port, isOnPrometheusHost: isBeside }: ExporterEndpoint,
  targets: readonly PrometheusTarget[],
): readonly PrometheusTarget[] {
  const isOwnAddress = (address: string): boolean => {
    if (isLoopbackAddress(address) || address === 'localhost') return isBeside;
    return addresses.includes(address) || matchesHostname(address, name);
  };
  return targets.filter((target) => target.port === port && isOwnAddress(target.address));
}

/** Returns whether `host` is `name`, with or without a domain. */
export function matchesHostname(host: string, name: string): boolean {
  return isIP(host) === 0 && (host === name || host.startsWith(`${name}.`));
}

/** Explains why Prometheus is not scraping the exporter, or returns `undefined` if at least one of the exporter's targets is up. */
export function findPrometheusScrapeProblem(endpoint: ExporterEndpoint, targets: readonly PrometheusTarget[]): SkipReason | undefined {
  const ownTargets = findTargetsOfExporter(endpoint, targets);
  if (ownTargets.some(({ health }) => health === 'up')) return undefined;
  const [first] = ownTargets;
  const { kind, addresses, port } = endpoint;
  const socket = formatSocketAddress(addresses[0] ?? endpoint.name, port);
  if (first === undefined)
    return {
      blocker: 'scrape',
      why: `Prometheus has no scrape target for ${socket}`,
      remedy: `add this to scrape_configs and reload Prometheus: - { job_name: ${kind}, static_configs: [{ targets: ['${socket}'] }] }`,
    };
  if (first.health === 'unknown')
    return {
      blocker: 'scrape',
      why: 'Prometheus has not scraped the exporter yet',
      remedy: rich`check again in a few minutes: ${cmd`proxroll plan`}`,
    };
  const lastError = first.lastError === '' ? 'no error was reported' : first.lastError;
  return {
    blocker: 'scrape',
    why: `Prometheus cannot scrape the exporter: ${lastError}`,
    remedy: rich`check that no firewall blocks Prometheus, and run this on the exporter's machine: ${cmd`systemctl status ${getExporterPackageName(kind)}`}`,
  };
}

export interface PrometheusTargetList {
  readonly server: string;
  readonly all: readonly PrometheusTarget[];
}

/** Fetches the scrape targets from Prometheus. Call this only if the configuration names a Prometheus server. */
export async function readPrometheusTargets({ config, logins, ports }: Runtime): Promise<PrometheusTargetList | SkipReason> {
  const settings = getPrometheusConfig(config);
  const login = logins?.['prometheus'];
  if (settings === undefined || login === undefined || 'key' in login || 'user' in login)
    return { blocker: 'login', why: 'the credentials for Prometheus cannot be read', remedy: cmd`proxroll config check` };
  try {
    return { server: settings.server, all: await fetchPrometheusTargets({ server: settings.server, ...login }, ports.http) };
  } catch (error) {
    if (!(error instanceof WebServiceError)) throw error;
    return { blocker: 'unreadable', why: `cannot check whether Prometheus scrapes the exporter: ${error.message}`, remedy: error.advice };
  }
}
