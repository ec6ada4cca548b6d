import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import type { CliActions } from '../../../src/cli/interfaces.ts';
import { ProgressReporter } from '../../../src/cli/output/progress.ts';
import { isServiceStarting } from '../../../src/cli/service/service-start.ts';
import { proxrollServiceStartQuery } from '../../../src/clients/linux/systemd/proxroll-units.ts';
import { parseQueryCommandResult } from '../../../src/clients/core/query.ts';

async function report(workMs: number): Promise<readonly string[]> {
  const clock = new VirtualClock({});
  const lines: string[] = [];
  const progress = new ProgressReporter({ clock, progressDelayMs: 2000 }, (text) => lines.push(text));
  const work = progress.during('Planning', () => clock.sleep(workMs)).then(() => clock.sleep(100_000));
  await clock.drive(work, 3_600_000);
  return lines;
}

test('says nothing about quick work', async () => {
  assert.deepEqual(await report(1900), []);
});

test('reports slow work after two seconds, then every 30 seconds until it ends', async () => {
  assert.deepEqual(await report(70_000), ['Planning …', 'Planning (32 s so far) …', 'Planning (62 s so far) …']);
});

test('reminds of work with its own output only after 30 seconds without a line', async () => {
  const clock = new VirtualClock({});
  const lines: string[] = [];
  const beganMs = clock.elapsed();
  const progress = new ProgressReporter({ clock, progressDelayMs: 2000 }, (text) => lines.push(`${clock.elapsed() - beganMs} ${text}`));
  const work = async (): Promise<void> => {
    for (const [reminder, hasPrinted, ms] of [
      ['first', true, 20_000],
      ['second', true, 20_000],
      ['third', false, 50_000],
      [undefined, false, 100_000],
    ] as const) {
      progress.remind(reminder, hasPrinted);
      await clock.sleep(ms);
    }
  };
  await clock.drive(work(), 3_600_000);
  assert.deepEqual(lines, ['50000 third …', '80000 third …']);
});

for (const [stdout, phase, expected] of [
  ['InactiveExitTimestamp=@1700000100\n', 'finished', true],
  ['InactiveExitTimestamp=@1700000100\n', 'paused', true],
  ['InactiveExitTimestamp=@1700000000\n', 'finished', false],
  ['InactiveExitTimestamp=@1700000100\n', 'running', false],
  ['InactiveExitTimestamp=\n', 'finished', true],
] as const)
  test(`the service is ${expected ? '' : 'not '}starting with ${stdout.trim()} and a ${phase} run`, async () => {
    const start = parseQueryCommandResult(proxrollServiceStartQuery, { exitCode: 0, stdout, stderr: '', tookMs: 0 }, '');
    assert.ok(start.known);
    const actions = { readServiceStartMs: () => Promise.resolve(start.value) } as CliActions;
    assert.equal(await isServiceStarting(actions, { phase, lastAtMs: 1_700_000_100_500 } as RunState), expected);
  });
