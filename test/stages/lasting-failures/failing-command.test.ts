import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FailingSite, fix } from './site.ts';

for (const [what, breaks, expected] of [
  ['restarts a guest without a snapshot once it is known to survive its failing command', [], [0, 1, 1]],
  ['does not restart a guest without a snapshot that its failing command has broken', ['web.service'], [0, 0, 0]],
] as const)
  test(what, async () => {
    const system = { pending: [{ ...fix, name: 'libc6' }], updateCommand: { exitCode: 1, breaks } };
    const site = await FailingSite.create([system], 'snapshot: false, backup: usb, update: update-app');
    let starts = 0;
    site.program.world.log.listen(({ event }) => void (starts += Number(event.type === 'guest.runs')));
    for (const count of expected) {
      await site.passNights(1);
      assert.equal(starts, count);
    }
    assert.match(await site.print('status', '--verbose'), /update command .*failed.*proxroll rollback 110 --snapshot \S+110-2026_03_02/s);
  });

test('stops reporting why a guest was skipped once it has had a turn, although its command keeps failing', async () => {
  const fileSystems = { '/': { totalBytes: 8e9, freeBytes: 1e8 } };
  const system = { pending: [fix], updateCommand: { exitCode: 1 }, fileSystems };
  const site = await FailingSite.create([system], 'snapshot: true, update: update-app');
  await site.passNights(1);
  assert.match(await site.print('status', '--verbose'), /not patched.*99 % full/);
  site.getSystem(110).fileSystems['/'] = { totalBytes: 8e9, freeBytes: 6e9 };
  assert.deepEqual(await site.passNights(1), ['110 libexpat1, 110 update-app']);
  const status = await site.print('status', '--verbose');
  assert.match(status, /update failed/);
  assert.doesNotMatch(status, /not patched|% full/);
});
