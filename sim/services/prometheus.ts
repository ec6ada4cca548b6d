/** A simulated Prometheus that scrapes its targets periodically and reports their health (recorded from version 2.42). */
import { exporterNames } from '../../src/model/packages/exporter.ts';
import type { HttpResponse, HttpRequest } from '../../src/ports/http.ts';
import { findExporterSocket } from './exporters.ts';
import type { SimNode } from '../hosts/node.ts';
import type { PrometheusSpec } from '../world/spec.ts';
import type { SimHosts } from '../world/environment.ts';

interface ScrapeWorld extends SimHosts {
  readonly allMachines: readonly SimNode[];
}

const defaultScrapeIntervalMs = 15_000;

/** Returns the API response, or `undefined` if the request is for another host. */
export function handlePrometheusRequest({ url }: HttpRequest, world: ScrapeWorld): HttpResponse | undefined {
  const { prometheus } = world.spec;
  const { host, pathname } = new URL(url);
  if (prometheus === undefined || host !== prometheus.at) return undefined;
  if (pathname !== '/api/v1/targets') return { status: 404, headers: {}, body: '404 page not found\n' };
  const activeTargets = prometheus.targets.map((target) => buildTargetRow(target, prometheus, world));
  return { status: 200, headers: {}, body: JSON.stringify({ status: 'success', data: { activeTargets, droppedTargets: [] } }) };
}

function buildTargetRow(target: string, { everyMs = defaultScrapeIntervalMs }: PrometheusSpec, world: ScrapeWorld): object {
  const scrapeUrl = `http://${target}/metrics`;
  const lastMs = Math.floor(world.timers.now() / everyMs) * everyMs;
  const [, address = '', port = ''] = /^(.*):(\d+)$/.exec(target) ?? [];
  const machine = [...world.nodes, ...world.allMachines].find((host) => host.address === address);
  const isUp = machine !== undefined && isScrapeSuccessful(machine, address, Number(port), lastMs);
  return {
    discoveredLabels: { __address__: target, __metrics_path__: '/metrics', __scheme__: 'http', job: 'node' },
    labels: { instance: target, job: 'node' },
    scrapePool: 'node',
    scrapeUrl,
    globalUrl: scrapeUrl,
    lastError: isUp ? '' : `Get "${scrapeUrl}": dial tcp ${target}: connect: connection refused`,
    lastScrape: new Date(lastMs).toISOString(),
    lastScrapeDuration: 0.02,
    health: isUp ? 'up' : 'down',
    scrapeInterval: `${everyMs / 1000}s`,
    scrapeTimeout: '10s',
  };
}

function isScrapeSuccessful(machine: SimNode, address: string, port: number, atMs: number): boolean {
  if (!machine.alive || machine.power !== 'up') return false;
  return exporterNames.some((kind) => {
    const listening = findExporterSocket(machine, kind);
    return listening?.port === port && ['*', address].includes(listening.address) && listening.sinceMs <= atMs;
  });
}
