import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UnfinishedRunFacts } from '../../../src/engine/schedules/due-starts.ts';
import { readUnfinishedRunFacts, recordResumeAttempt } from '../../../src/engine/schedules/unfinished-runs.ts';
import { at, ScheduleSite } from './schedule-site.ts';

const config = `windows: sun 04:00-05:00
schedules: { nodes: { schedule: sun 06:00, windows: [sun 06:00-07:00, sun 08:00-09:00] } }`;
const ofNodes = { trigger: 'timer', schedule: { name: 'nodes' } } as const;

async function read(site: ScheduleSite, ...keys: readonly (keyof UnfinishedRunFacts)[]): Promise<readonly unknown[]> {
  return (await site.clock.drive(readUnfinishedRunFacts(site.runtime))).map((facts) => keys.map((key) => facts[key]));
}

test("judges a paused run by its schedule's windows, not by those at the top level", async () => {
  const site = new ScheduleSite(config);
  await site.addRun('window.closed', ofNodes);
  assert.deepEqual(await read(site, 'isWindowOpen', 'resumesAtMs'), [[false, at('06:00')]]);
  await site.advanceTo('06:30');
  assert.deepEqual(await read(site, 'isWindowOpen', 'resumesAtMs'), [[true, at('06:00')]]);
  await site.advanceTo('07:30');
  assert.deepEqual(await read(site, 'isWindowOpen', 'resumesAtMs'), [[false, at('08:00')]]);
});

test('tries a run once in each window, and ignores an attempt that is dated in the future', async () => {
  const site = new ScheduleSite(config);
  const run = await site.addRun('window.closed', ofNodes);
  await site.advanceTo('06:30');
  await site.clock.drive(recordResumeAttempt(site.runtime.ports, run));
  assert.deepEqual(await read(site, 'resumesAtMs'), [[at('08:00')]]);
  site.files.set(`runs/${run}/resume-attempt`, `${at('08:30')}\n`);
  assert.deepEqual(await read(site, 'resumesAtMs'), [[at('06:00')]]);
});

test('sets no time for a run whose windows have been removed', async () => {
  const site = new ScheduleSite('');
  await site.addRun('window.closed');
  assert.deepEqual(await read(site, 'resumesAtMs', 'schedule', 'isStartedByTimer'), [[Infinity, 'default', false]]);
});

for (const state of ['asked', 'interrupted'] as const)
  test(`a run in the state "${state}" waits for no window and lets nothing pass`, async () => {
    const site = new ScheduleSite(config);
    await site.addRun(state, ofNodes);
    assert.deepEqual(await read(site, 'resumesAtMs', 'letsOthersPass', 'isStartedByTimer'), [[undefined, false, true]]);
  });

for (const [what, path, text] of [
  ['a cancellation', 'control', 'cancel\n'],
  ['stored options', 'request.env', 'PROXROLL_ARGS=--now\n'],
] as const)
  test(`only the newest run holds up the schedules because of ${what}`, async () => {
    const site = new ScheduleSite(config);
    const [older, newest] = [await site.addRun('window.closed', ofNodes), await site.addRun('window.closed')];
    assert.deepEqual(await read(site, 'letsOthersPass'), [[true], [true]]);
    site.files.set(path, text);
    assert.deepEqual(await read(site, 'run', 'letsOthersPass'), [
      [newest, false],
      [older, true],
    ]);
  });

test('a run that waits for its window holds up only its own schedule', async () => {
  const site = new ScheduleSite(`schedule: sun 04:00\n${config}`);
  await site.addRun('window.closed', ofNodes);
  assert.deepEqual(await read(site, 'heldSchedules', 'waitsForOtherRun'), [[['nodes'], false]]);
});
