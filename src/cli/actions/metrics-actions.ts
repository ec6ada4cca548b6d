/** Implements the CLI actions that print, write and serve Prometheus metrics. */
import { once } from 'node:events';
import type { ClusterMetrics } from '../../model/metrics.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { formatPrometheusMetrics } from '../../metrics/prometheus-format.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import type { CliActions } from '../interfaces.ts';
import { collectCurrentMetrics, refreshRunMetrics } from '../../metrics/export.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { describeUnknownServiceActivity, readServiceActivity } from '../service/service-activity.ts';
import type { CliActionDependencies } from './action-dependencies.ts';
import { inspectAndSaveInventory } from '../../inventory/run-listener.ts';

/** Metrics are cached for this long, so that frequent Prometheus scrapes do not put load on the nodes. */
const metricsCacheMs = 5 * 60_000;

export function createMetricsActions(
  runtime: Runtime,
  isServiceActive: () => Promise<boolean>,
  {
    getStopSignal,
    writeTextfile,
    serveMetrics,
    warn,
    writesMetricsFile,
  }: Pick<CliActionDependencies, 'writesMetricsFile' | 'getStopSignal' | 'writeTextfile' | 'serveMetrics' | 'warn'>,
): Pick<CliActions, 'metrics' | 'writeMetrics' | 'inspectAfterRun' | 'listen'> {
  const { store, clock } = runtime.ports;
  const collect = async (only?: readonly string[]): Promise<ClusterMetrics> => {
    const activity = await readServiceActivity({ isServiceActive });
    if (!activity.known) warn(describeUnknownServiceActivity(activity.why));
    return collectCurrentMetrics(runtime, activity, only);
  };
  return {
    metrics: async () => formatPrometheusMetrics(await collect()),
    writeMetrics: async (only) => writeTextfile(await formatPrometheusMetrics(await collect(only))),
    inspectAfterRun: async () => {
      // A run that has been started or resumed meanwhile writes the metrics itself, and sees to the inventory when it ends.
      if (await isServiceActive()) return;
      if (writesMetricsFile !== true) return inspectAndSaveInventory(runtime);
      // Collecting the metrics also saves the inventory.
      const text = await formatPrometheusMetrics(await collect());
      if (!(await isServiceActive())) await writeTextfile(text);
    },
    listen: async (address, onReady) => {
      let cached: { readonly figures: ClusterMetrics; readonly atMs: number } | undefined;
      const renderMetrics = async () => {
        if (cached === undefined || clock.elapsed() - cached.atMs >= metricsCacheMs)
          cached = { figures: await collect(), atMs: clock.elapsed() };
        const isRunActive = valueOrDefault(await readServiceActivity({ isServiceActive }), false);
        return formatPrometheusMetrics(await refreshRunMetrics(cached.figures, store, isRunActive));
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
