import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatGuestDowntimes } from '../../../src/report/run-report/guest-downtime.ts';
import { began, toRunState } from '../run-fixtures.ts';

function describeFailedMigration(result: { readonly restarted?: true }): readonly string[] {
  const guest = { vmid: 120, title: 'ct 120 (wiki)' };
  return formatGuestDowntimes(
    toRunState([
      began,
      [10, { type: 'guest.leaving', ...guest, kind: 'lxc', from: 'pve2', to: 'pve3', how: 'restart-migration' }],
      [100, { type: 'guest.stays', ...guest, on: 'pve2', detail: 'No space left on device', ...result }],
    ]),
  );
}

test('a failed migration is downtime only if it has stopped the container', () => {
  assert.deepEqual(describeFailedMigration({ restarted: true }), ['downtime: ct 120 (wiki) for 1 min 30 s plus its boot']);
  assert.deepEqual(describeFailedMigration({}), []);
});
