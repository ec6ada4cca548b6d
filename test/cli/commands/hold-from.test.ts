import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findFirstUnheldMs,
  formatHoldFile,
  formatHoldPeriods,
  isHoldActive,
  parseHoldPeriods,
} from '../../../src/model/holds-and-freezes/holds-and-freezes.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { TimerSite, toMs } from '../timer-site.ts';

const config = 'schedule: first sunday 04:00\nreboot: never\n';

test('a later hold skips only the starts in its period, and every view knows it', async () => {
  const site = await TimerSite.make(config);
  assert.match(
    await site.type('hold --cluster --from 2026-04-05 --until 1w'),
    /will be on hold from 2026-04-05 00:00 until 2026-04-12 00:00/,
  );
  assert.match(
    await site.type('status'),
    /^6: The update status is unknown\. The run of Sun 04:00 is on hold.*the cluster will be on hold/,
  );
  assert.match(await site.type('status --json'), /"holds": ?\[\].*"plannedHolds"/);
  assert.match(await site.type('approve --yes'), /next scheduled run on Sun 2026-05-03 04:00/);
  await site.advanceTo('04-04 12:00');
  assert.match(await site.type('notify plan'), /on hold/);
  await site.fire('04-05 04:00');
  assert.deepEqual([site.isPatched, site.messages], [false, []]);
  await site.type('hold --cluster --from 2026-05-04');
  assert.deepEqual([await site.fire('05-03 04:00'), site.isPatched], [0, true]);
});

test('the notice leaves out a node whose hold begins before the run', async () => {
  const site = await TimerSite.make(config);
  await site.type('hold pve1 --from 2026-04-05');
  await site.advanceTo('04-04 12:00');
  assert.match(await site.type('plan'), /To run exactly this plan/);
  assert.match(await site.type('notify plan'), /there is nothing to do/);
});

test('the hold in force and a later one are set and released separately', async () => {
  const site = await TimerSite.make(config);
  await site.type('hold --cluster --until 2026-04-06');
  assert.match(await site.type('hold --cluster --from 2026-12-18 --reason freeze'), /This hold stays: until: 2026-04-06/);
  assert.match(await site.type('hold --cluster --until 2026-04-07'), /previous hold: until: 2026-04-06.*This hold stays: from: 2026-12-18/);
  assert.match(await site.type('hold --cluster --from 2026-12-19'), /previous hold: from: 2026-12-18/);
  assert.match(await site.type('unhold --cluster'), /no longer on hold.*This hold stays: from: 2026-12-19/);
  assert.match(await site.type('unhold --cluster'), /will not be on hold/);
  assert.match(await site.type('unhold --cluster'), /was not on hold/);
});

test('the hint after a planned hold says what unhold would release', async () => {
  const site = await TimerSite.make(config);
  assert.match(await site.type('hold --cluster --from 2026-12-18'), /Release it with: proxroll unhold/);
  assert.match(await site.type('hold --cluster --from 2026-07-01 --until 1w'), /Release all planned holds with: proxroll unhold/);
  assert.match(await site.type('hold --cluster --until 2d'), /Release it with: proxroll unhold/);
  assert.match(await site.type('hold --cluster --from 2026-08-01 --until 1w'), /Once the current hold is over, release all planned/);
});

test('refuses wrong times, and never lifts a hand-written hold for a later one', async () => {
  const site = await TimerSite.make(config, { nodes: { pve1: { files: { '/etc/proxroll/hold': 'from: 2027-01-01\nask Anna' } } } });
  assert.match(await site.type('hold --cluster --from soon'), /give --from a value/);
  assert.match(await site.type('hold --cluster --from 2026-05-02 --until 2026-05-01'), /would end before it begins/);
  assert.match(await site.type('hold pve1 --from 2026-05-02 --force'), /nothing was changed: pve1 has a hand-written hold/);
});

test('a file holds during each of its periods, and its first expiry line, which 0.7.0 reads, ends none of them early', () => {
  const random = new SeededRandom(1);
  const dayMs = 86_400_000;
  const drawMs = (): number => (Number.parseInt(random.hex(1), 16) % 20) * dayMs;
  for (let round = 0; round < 200; round++) {
    const requests = [drawMs(), drawMs(), drawMs()].map((lengthMs) => {
      const fromMs = toMs('04-01 00:00') + drawMs();
      return { reason: '', fromMs, ...(lengthMs === 0 ? {} : { untilMs: fromMs + lengthMs }) };
    });
    const isHeld = (ms: number): boolean => requests.some(({ fromMs, untilMs = Infinity }) => fromMs <= ms && ms < untilMs);
    const text = formatHoldPeriods(requests.flatMap((request) => parseHoldPeriods(formatHoldFile(request))));
    const atMs = toMs('04-01 00:00') + drawMs() * 2;
    assert.equal(isHoldActive(text, atMs), isHeld(atMs), text);
    assert.ok(!isHeld(atMs) || isHoldActive(/^until:.*/m.exec(text)?.[0] ?? '', atMs), text);
    assert.equal(isHeld(findFirstUnheldMs({ known: true, path: '', text }, atMs, (ms) => ms + 1, [])), false, text);
  }
});
