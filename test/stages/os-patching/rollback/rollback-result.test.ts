import assert from 'node:assert/strict';
import { test } from 'node:test';
import { patchShop } from '../shop-run.ts';

import { listSimRejections } from '../../../../sim/cluster/rejections.ts';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';

const neverStarts = 'when: start, guest: 120, starts-late: cron.service, after: 9h';
const cases: readonly (readonly [title: string, options: Parameters<typeof patchShop>[0], isRejected: boolean])[] = [
  ['repairs the guest', { isBadUpdate: true }, true],
  ['repairs one of two services', { isBadUpdate: true, faults: [neverStarts] }, true],
  ['fails', { isBadUpdate: true, faults: ['when: start, guest: 120, fails-next: rollback, times: 2'] }, true],
  ['leaves the same service missing', { faults: [neverStarts] }, false],
  ['leaves it missing, in another process', { faults: [neverStarts, 'when: @roll-back done, kill: agent, restart-after: 10s'] }, false],
  ['leaves a container that does not start', { faults: ['when: @upgrade done, guest: 120, does: fails-to-start'] }, false],
];
for (const [title, options, isRejected] of cases)
  test(`rejects ${isRejected ? 'the update' : 'nothing, and says so,'} if the rollback ${title}`, async () => {
    const { world, report, rollbacks } = await patchShop(options);
    assert.ok(rollbacks > 0);
    assert.equal(
      listSimRejections(world).some((rejection) => rejection.package === 'libc6'),
      isRejected,
    );
    assert.equal(report.includes('the update was not the cause, and nothing was rejected'), !isRejected);
  });

test('names the saved log if the guest still fails after its rollback', async () => {
  assert.match((await patchShop({ faults: [neverStarts] })).report, /its log from before the rollback is .*journal-.*\.log/);
});

test('does not give a rollback that has failed as the reason for a rejection', async () => {
  const { world } = await patchShop({ isBadUpdate: true, faults: ['when: start, guest: 120, fails-next: rollback, times: 2'] });
  assert.match(listSimRejections(world)[0]?.reason ?? '', /^the guest stopped working/);
});

test('warns once of a guest that its failed rollback has left stopped', async () => {
  const guests = { 110: buildContainer('app', { pending: [securityFix] }) };
  const site = await NightlySite.create(guests, 'guests: { patch: { all: { snapshot: true } } }');
  site.breakAtNextUpgrade(110);
  site.program.world.guest(110).failingSnapshotOperations.set('rollback', 2);
  await site.passNights();
  const { out } = await site.program.calls(['status', '--verbose']);
  assert.equal(out.match(/is still stopped on/g)?.length, 1, out);
});
