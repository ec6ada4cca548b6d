/**
 * Generates `docs/img/dashboard.svg` when run as `node --import tsx docgen/dashboard.ts`. The picture shows the shipped dashboard
 * after two simulated runs a week apart, the second of which has paused. A real Prometheus (Debian's `prometheus`) answers the
 * queries, but our own code draws the panels, not Grafana.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { aptFaults } from '../sim/faults/apt.ts';
import type { FaultContext } from '../sim/faults/fault.ts';
import { fiveNodeWorld, packageSets } from '../sim/world/presets.ts';
import { SimulatedProgram } from '../test/cli/simulated-program.ts';
import { freePort, got, ran, started } from '../test/monitoring/programs.ts';
import { renderDashboardSvg, type PanelQueryResults, type GrafanaPanel } from './dashboard-svg.ts';

const dashboardFile = new URL('../share/grafana/proxroll.json', import.meta.url);
const pictureFile = new URL('../docs/img/dashboard.svg', import.meta.url);
const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** Prometheus would scrape node_exporter about this often. */
const scrapeIntervalMs = 120_000;

/** Simulates a successful run, six days of hourly metrics with new packages appearing, and then a run that pauses. */
async function simulateTwoRuns(): Promise<SimulatedProgram['figures']> {
  const service = await SimulatedProgram.make({
    world: fiveNodeWorld,
    ownNode: 'pve1',
    config: 'guests: { policy: { "111": shutdown } }\n',
  });
  const scene = { world: service.world } as FaultContext;
  const wait = async (hours: number): Promise<void> => {
    for (let hour = 0; hour < hours; hour++) {
      await service.clock.pass(hourMs);
      await service.calls(['metrics', '--textfile']);
    }
  };
  await service.calls(['metrics', '--textfile']);
  await wait(6);
  if ((await service.runs()) !== 0) throw new Error(service.log);
  await wait(5 * 24);
  aptFaults.published(['pve1', 'pve2', 'pve3', 'pve4', 'pve5'], listNextVersions()).inject(scene);
  await wait(30);
  aptFaults.failingPostinst('pve3', 'qemu-server').inject(scene);
  if ((await service.runs()) !== 4) throw new Error(service.log);
  await wait(8);
  return service.figures;
}

/** Returns the same packages again, each with a higher version. */
function listNextVersions() {
  return (packageSets['month-9'] ?? []).map(({ to, ...rest }) => ({ ...rest, from: to, to: `${to}.1` }));
}

/** Returns the results that Prometheus gives for each panel's queries. */
async function queryPanels(panels: readonly GrafanaPanel[], samples: SimulatedProgram['figures']): Promise<readonly PanelQueryResults[]> {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-dashboard-'));
  const [first, last] = [samples[0]?.atMs ?? 0, samples.at(-1)?.atMs ?? 0];
  try {
    writeFileSync(join(folder, 'figures'), formatOpenMetrics(samples, first, last));
    const backfill = ran('promtool', ['tsdb', 'create-blocks-from', 'openmetrics', join(folder, 'figures'), join(folder, 'tsdb')]);
    if (backfill.exit !== 0) throw new Error(backfill.out);
    writeFileSync(join(folder, 'prometheus.yml'), '{}');
    const port = await freePort();
    const api = `http://127.0.0.1:${port}/api/v1`;
    const queryApi = async (path: string, parameters: Readonly<Record<string, string>>) =>
      (JSON.parse(await got(`${api}/${path}?${new URLSearchParams(parameters).toString()}`)) as { data: { result: PanelQueryResults } })
        .data.result;
    const prometheus = await started(
      'prometheus',
      [
        `--config.file=${join(folder, 'prometheus.yml')}`,
        `--storage.tsdb.path=${join(folder, 'tsdb')}`,
        '--storage.tsdb.retention.time=100y',
        `--web.listen-address=127.0.0.1:${port}`,
      ],
      () => got(`${api}/status/buildinfo`),
    );
    try {
      const cluster = fiveNodeWorld.name ?? '';
      return await Promise.all(
        panels.map(async ({ type, targets }) =>
          (
            await Promise.all(
              targets.map(({ expr }) => {
                const query = expr.replaceAll('$cluster', cluster);
                const [start, end] = [String(first / 1000), String(last / 1000)];
                return type === 'timeseries'
                  ? queryApi('query_range', { query, start, end, step: '1800' })
                  : queryApi('query', { query, time: end });
              }),
            )
          ).flatMap((result, at) => result.map((one) => ({ ...one, target: at }))),
        ),
      );
    } finally {
      await prometheus.stop();
    }
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Builds one sample for each scrape from the metrics file as it was at that time. */
function formatOpenMetrics(samples: SimulatedProgram['figures'], firstMs: number, lastMs: number): string {
  const series = new Map<string, string[]>();
  for (let atMs = firstMs; atMs <= lastMs; atMs += scrapeIntervalMs) {
    const { text = '' } = samples.filter((one) => one.atMs <= atMs).at(-1) ?? {};
    for (const [, name = '', value = ''] of text.matchAll(/^(proxroll_\S*(?:\{.*\})?) (\S+)$/gm))
      series.set(name, [...(series.get(name) ?? []), `${name} ${value} ${(atMs / 1000).toFixed(3)}`]);
  }
  return `${[...series.values()].flat().join('\n')}\n# EOF\n`;
}

const { panels } = JSON.parse(readFileSync(dashboardFile, 'utf8')) as { panels: readonly GrafanaPanel[] };
const samples = await simulateTwoRuns();
writeFileSync(
  pictureFile,
  renderDashboardSvg(panels, await queryPanels(panels, samples), ((samples.at(-1)?.atMs ?? 0) - (samples[0]?.atMs ?? 0)) / dayMs),
);
