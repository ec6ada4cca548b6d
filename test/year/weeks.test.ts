/** A few dense days on each site. `npm run year` draws a whole year from a seed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventName } from './calendar.ts';
import { withSiteTimeZone } from './local-time.ts';
import { simulateDays } from './simulate.ts';
import type { YearSiteName } from './sites.ts';
import { openYearSite } from './suggested-site.ts';
import { formatMisses, judgeYear } from './targets.ts';

type EventRow = readonly [name: EventName, subject: string, day: number, until: number];

function testDays(site: YearSiteName, firstDay: number, days: number, rows: readonly EventRow[]): void {
  test(`${days} days on ${site} reach every target`, async () => {
    const events = rows.map(([name, subject, day, until]) => ({ name, subject, day, until }));
    const seen = await simulateDays({ site: await openYearSite(site), seed: 0, events, firstDay, days });
    assert.deepEqual(await withSiteTimeZone(() => formatMisses(judgeYear(seen))), []);
    assert.ok(seen.changingRuns.size > 0, 'no run changed anything');
    assert.ok(seen.runsDuringBackup.size > 0, 'no run met the backup job');
    // The office's disks are qcow2 files on NFS, where no snapshot stays.
    assert.equal(seen.keptSnapshots.size > 0, site !== 'office');
    assert.ok(seen.rollbacks.length > 0, 'no guest was rolled back');
    if (site === 'stock-zfs')
      assert.ok(
        seen.rollbacks.some(({ machine }) => machine === 'ct 121'),
        'no backup was restored',
      );
  });
}

testDays('single-node', 0, 9, [
  ['guest-key-expires', '118', 0, 14],
  ['recipe-declines', '122', 1, 14],
  ['bad-release', '112', 1, 12],
  ['bad-release-without-snapshot', '121', 2, 12],
  ['recipe-fails', '110', 4, 9],
  ['recipe-fails', '111', 4, 9],
  ['guest-created', '', 7, 60],
]);

// These days lie between two node runs, because those are slow to simulate.
testDays('home-cluster', 3, 6, [
  ['bad-release-without-snapshot', '121', 3, 20],
  ['recipe-breaks', '112', 4, 9],
  ['bad-release', '113', 5, 15],
]);

// The monthly run skips a node on day 10, and patches it in the next window.
testDays('office', 5, 12, [
  ['guest-key-expires', '115', 5, 147],
  ['named-guest-deleted', '114', 7, 20],
  ['refuses-migration', '106', 9, 12],
  ['bad-release-without-snapshot', '112', 11, 13],
  ['bad-release', '111', 11, 20],
]);

testDays('stock-zfs', 3, 6, [
  ['bad-release-without-snapshot', '121', 3, 20],
  ['bad-release', '112', 4, 15],
]);

test('a stock server loses no write although its containers have no backup storage', async () => {
  const suggested = await openYearSite('stock-zfs');
  const site = { ...suggested, config: suggested.config.replace(/(type:ct: .*), backup: local/, '$1') };
  const events = [{ name: 'bad-release', subject: '112', day: 4, until: 15 }] as const;
  const seen = await simulateDays({ site, seed: 0, events, firstDay: 4, days: 2 });
  assert.deepEqual([seen.rollbacks.map(({ machine }) => machine), seen.brokenInvariants], [['ct 112'], []]);
});
