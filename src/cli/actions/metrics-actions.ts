/** Implements the CLI actions that print, write and serve Prometheus metrics. */
import { once } from 'node:events';
import type { ClusterMetrics } from '../../model/metrics.ts';
import { formatPrometheusMetrics } from '../../metrics/prometheus-format.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { CliActions } from '../interfaces.ts';
import { collectCurrentMetrics, refreshRunMetrics } from '../../metrics/export.ts';
import { CommandRefusedError } from '../errors.ts';
import type { CliActionDependencies } from './action-dependencies.ts';

/** Metrics are cached for this long, so that frequent Prometheus scrapes do not put load on the nodes. */
const metricsCacheMs = 5 * 60_000;

export function createMetricsActions(
  runtime: Runtime,
  isServiceActive: () => Promise<boolean>,
  { getStopSignal, writeTextfile, serveMetrics }: Pick<CliActionDependencies, 'getStopSignal' | 'writeTextfile' | 'serveMetrics'>,
): Pick<CliActions, 'metrics' | 'writeMetrics' | 'listen'> {
  const { store, clock } = runtime.ports;
  return {
    metrics: async () => formatPrometheusMetrics(await collectCurrentMetrics(runtime, await isServiceActive())),
    writeMetrics: async () => writeTextfile(await formatPrometheusMetrics(await collectCurrentMetrics(runtime, await isServiceActive()))),
    listen: async (address, onReady) => {
      let cached: { readonly figures: ClusterMetrics; readonly atMs: number } | undefined;
      const renderMetrics = async () => {
        if (cached === undefined || clock.elapsed() - cached.atMs >= metricsCacheMs)
          cached = { figures: await collectCurrentMetrics(runtime, await isServiceActive()), atMs: clock.elapsed() };
        return formatPrometheusMetrics(await refreshRunMetrics(cached.figures, store, await isServiceActive()));
      };
      const server = await serveMetrics(address, renderMetrics).catch((error: NodeJS.ErrnoException) => {
        throw new CommandRefusedError(`cannot listen on ${address}`, error.message, 'use an address of this machine and a free port');
      });
      onReady(server.address);
      const stop = getStopSignal();
      if (!stop.aborted) await once(stop, 'abort');
      await server.close();
    },
  };
}
