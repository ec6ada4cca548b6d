import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  isAnnouncedWithoutWork,
  isSameScheduledRunTime,
  markUpcomingRunAnnounced,
  runAnnouncementLeadTimeMs,
  wasUpcomingRunAnnounced,
} from '../../../src/engine/schedules/advance-notice.ts';
import { EngineHarness } from '../harness.ts';

const inJanuary = (day: number, hour: number, minute = 0): number => new Date(2026, 0, day, hour, minute).getTime();

test('announces a run one day ahead', () => assert.equal(runAnnouncementLeadTimeMs, 86_400_000));

test('remembers the announced run in the file that earlier releases read', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  assert.equal(await wasUpcomingRunAnnounced(store, inJanuary(11, 4)), false);
  await harness.drive(markUpcomingRunAnnounced(store, inJanuary(11, 4)));
  assert.equal(harness.disk.files.get('told-ahead'), `${inJanuary(11, 4)}\n`);
  assert.equal(await wasUpcomingRunAnnounced(store, inJanuary(11, 4, 20)), true);
  assert.equal(await wasUpcomingRunAnnounced(store, inJanuary(18, 4)), false);
});

const cases: readonly [what: string, firstMs: number, secondMs: number, isSame: boolean][] = [
  ['a start that was shifted past midnight', inJanuary(10, 23, 50), inJanuary(11, 0, 10), true],
  ['starts on the same day', inJanuary(11, 1), inJanuary(11, 23), true],
  ['starts on two days, just under twelve hours apart', inJanuary(10, 18), inJanuary(11, 5, 59), true],
  ['starts on two days, twelve hours apart', inJanuary(10, 18), inJanuary(11, 6), false],
];
for (const [what, firstMs, secondMs, isSame] of cases)
  test(`counts ${what} as ${isSame ? 'one run' : 'two runs'}`, () => assert.equal(isSameScheduledRunTime(firstMs, secondMs), isSame));

test('a notice stands for the retries of the next six and a half days', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  const isRetryAnnounced = (startsMs: number): Promise<boolean> => wasUpcomingRunAnnounced(store, startsMs, 'default', true);
  assert.equal(await isRetryAnnounced(inJanuary(11, 4)), false);
  await harness.drive(markUpcomingRunAnnounced(store, inJanuary(11, 4)));
  assert.deepEqual([await isRetryAnnounced(inJanuary(17, 15)), await isRetryAnnounced(inJanuary(17, 16))], [true, false]);
  assert.equal(await wasUpcomingRunAnnounced(store, inJanuary(12, 4)), false);
});

test('an empty plan is announced for a new kernel series or skipped work, but not for other warnings', () => {
  const warning = { severity: 'warning', subject: 'pve1', headline: '', evidence: '', advice: '' } as const;
  const announced = ['kernel-series', 'memory', 'skipped-work'].filter((check) => isAnnouncedWithoutWork({ ...warning, check }));
  assert.deepEqual(announced, ['kernel-series', 'skipped-work']);
});
