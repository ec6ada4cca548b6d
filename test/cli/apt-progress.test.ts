/** Tests that apt's progress on a machine appears in the live view and in `proxroll status`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterMetrics } from '../../src/model/metrics.ts';
import { refreshRunMetrics } from '../../src/metrics/export.ts';
import { formatPrometheusMetrics } from '../../src/metrics/prometheus-format.ts';
import { buildRunStatusJson, formatRunStatus } from '../../src/report/status/status.ts';
import { readLatestAndUnfinishedRuns } from '../../src/engine/stored-runs/stored-runs.ts';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram, type SimulatedProgramOptions } from './simulated-program.ts';

/** Returns the status at the moment when the pattern first appeared on the screen, and the status at the end. */
async function watched(setting: Pick<SimulatedProgramOptions, 'world' | 'config'>, form: RegExp): Promise<readonly [string, string]> {
  const service = await SimulatedProgram.make({ ...setting, ownNode: 'pve1' });
  const statusNow = async () => {
    const [run] = await readLatestAndUnfinishedRuns(service.disk.open());
    assert.ok(run?.readable);
    return `${formatRunStatus(run.state, service.clock.now(), { width: 200, colour: false })}${JSON.stringify(buildRunStatusJson(run.state, service.clock.now()))}`;
  };
  let status: Promise<string> | undefined;
  const screen = {
    isTerminal: true,
    colour: false,
    columns: () => 200,
    rows: () => 40,
    onResize: () => () => undefined,
    write: (text: string) => {
      if (form.test(text)) status ??= statusNow();
    },
  };
  const person = { out: screen, err: screen, prompt: () => Promise.resolve(undefined), onInterrupt: () => () => undefined };
  await service.calls(['run', '--yes'], person);
  return [(await status) ?? 'it was never on the screen', await statusNow()];
}

const world = presetWorlds['three-nodes'] ?? { nodes: {} };

test('shows the current apt package and the total in the live view and status', async () => {
  const form = /pve\d: upgrading, \d+ of 11, (unpacking|setting up) [a-z][a-z0-9.+-]+ \(\d+:\d\d\)/;
  const [then, atEnd] = await watched({ world, config: '# nothing yet\n' }, form);
  assert.match(then, form);
  assert.match(then, /"doing":\[\{"machine":"pve\d","of":11,"action":"[a-z ]+","name":"[^"]+","count":\d+,"sinceMs":[\d.]+\}\]/);
  assert.doesNotMatch(atEnd, /upgrading, /);
});

test('streams the upgrade log to the run folder, complete and without duplicate lines', async () => {
  const service = await SimulatedProgram.make({ world, config: '{}\n', ownNode: 'pve1' });
  const grown: string[] = [];
  const running = service.runs();
  void (async () => {
    for (;;) {
      await service.clock.sleep(5000);
      const [run] = await readLatestAndUnfinishedRuns(service.disk.open());
      if (run?.readable === true) grown.push((await service.disk.open().read(`runs/${run.run}/upgrade-pve3.log`)) ?? '');
    }
  })();
  await running;
  const whole = grown.at(-1) ?? '';
  const parts = [...new Set(grown)].filter((text) => text !== '' && text !== whole);
  assert.ok(parts.length > 1, `${parts.length}`);
  for (const part of parts) assert.ok(whole.startsWith(part.trimEnd()), part);
});

test('names a package while its script hangs, also on other machines', async () => {
  const nas = {
    name: 'nas',
    product: 'omv',
    pending: [{ name: 'openmediavault', from: '8.5.6-1', to: '8.5.7-1' }],
    services: ['smbd.service'],
    hanging: ['openmediavault'],
  } as const;
  const form =
    /nas: setting up openmediavault, no progress for 10 min; a package script may be stuck; check on that machine: journalctl -u proxroll-upgrade-/;
  const config = 'machines: { nas: { kind: omv, host: 192.0.2.5 } }\n';
  const [then] = await watched({ world: { nodes: { pve1: {} }, machines: { '192.0.2.5': nas } }, config }, form);
  assert.match(then, form);
});

test('exports apt progress per machine only while the run is active', async () => {
  const aptIn = (text: string) => text.match(/^proxroll_apt_\w+\{.*$/gm) ?? [];
  const apt = [{ stage: 'pve', machine: 'pve1', action: 'unpacking', count: 1, of: 2, sinceMs: 0 }] as const;
  const lastRun = {
    beganAtMs: 0,
    tookMs: 0,
    outcome: 'running',
    machines: [],
    result: 'running',
    movedBytes: 0,
    guestsInterrupted: 0,
    temporaryChanges: [],
    apt,
  } as const;
  const old: ClusterMetrics = { version: '1', cluster: 'prod', nodes: [], lastRun };
  const scrapes: Promise<string>[] = [];
  /** The metrics are scraped each time apt's progress is read. */
  const scrape: ShellHooks = {
    before: ({ commands }) => {
      if (commands.some(({ argv }) => argv[0] === 'awk'))
        scrapes.push(refreshRunMetrics(old, service.disk.open(), true).then(formatPrometheusMetrics));
      return undefined;
    },
  };
  const service = await SimulatedProgram.make({ world, config: '{}', ownNode: 'pve1', hooks: [scrape] });
  await service.runs();
  const written = service.metricsTexts.map(({ text }) => aptIn(text));
  const labels = String.raw`\{stage="pve",machine="pve3",action="(downloading|unpacking|setting up)",cluster="prod"\}`;
  for (const reported of [written.flat(), (await Promise.all(scrapes)).flatMap(aptIn)]) {
    assert.match(reported.join('\n'), new RegExp(String.raw`^proxroll_apt_packages${labels} 11$`, 'm'));
    assert.match(reported.join('\n'), new RegExp(String.raw`^proxroll_apt_packages_done${labels} \d+$`, 'm'));
    assert.match(reported.join('\n'), new RegExp(String.raw`^proxroll_apt_package_since_timestamp_seconds${labels} [\d.]+$`, 'm'));
  }
  assert.deepEqual(written.at(-1), []);
  const after = await refreshRunMetrics(old, service.disk.open(), false);
  assert.deepEqual(aptIn(await formatPrometheusMetrics(after)), []);
});
