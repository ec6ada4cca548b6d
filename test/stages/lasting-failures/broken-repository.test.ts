import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOpenProblems } from '../../../src/engine/records/record-store.ts';
import { app, FailingSite, fix } from './site.ts';
import { getHeadline } from '../../../src/model/notifications/layout.ts';

const expiredKey = 'The following signatures were invalid: EXPKEYSIG 0123456789ABCDEF';

async function createSite(config = ''): Promise<FailingSite> {
  const site = await FailingSite.create([{ pending: [{ ...app, origin: 'apt.example.org:stable' }, fix] }], 'snapshot: true', [], config);
  site.getSystem(110).apt.brokenRepositories.set('https://apt.example.org/', expiredKey);
  return site;
}

async function listProblems({ program }: FailingSite): Promise<readonly string[]> {
  return (await readOpenProblems(program.disk.open())).map(({ kind }) => kind);
}

test('installs from the working repositories, and keeps the broken one as a problem until it is repaired', async () => {
  const site = await createSite();
  assert.deepEqual(await site.passNights(2), ['110 libexpat1', '']);
  assert.deepEqual(await listProblems(site), ['repository']);
  site.getSystem(110).apt.brokenRepositories.clear();
  await site.print('updates', '--refresh');
  assert.deepEqual(await listProblems(site), []);
  assert.deepEqual(await site.passNights(1), ['110 app']);
});

for (const upgrade of ['full', 'security'])
  test(`does not call the guest up to date when nothing else is pending, with upgrade: ${upgrade}`, async () => {
    const site = await createSite(`upgrade: ${upgrade}`);
    site.getSystem(110).apt.pending = [];
    await site.passNights(1);
    for (const command of ['report', 'plan']) assert.match(await site.print(command), /apt.example.org stable could not be refreshed/);
  });

test('decides and reports the same in an approved run', async () => {
  const site = await createSite('timer: approved-plans');
  await site.print('approve', '--schedule', 'nightly', '--yes');
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
  assert.deepEqual(await listProblems(site), ['repository']);
  assert.match(await site.print('report'), /apt.example.org stable could not be refreshed/);
});

test('fails a guest that can use none of its repositories', async () => {
  const site = await createSite();
  const { apt, repositories } = site.getSystem(110);
  for (const { uri } of repositories) apt.brokenRepositories.set(uri, 'Temporary failure resolving the host');
  assert.deepEqual(await site.passNights(1), ['']);
  assert.match(await site.print('report', '--verbose'), /apt-get update failed on ct 110/);
});

test('an outage leaves the problem of a broken repository as it is', async () => {
  const site = await createSite();
  await site.passNights(1);
  const { apt, repositories } = site.getSystem(110);
  for (const { uri } of repositories) apt.brokenRepositories.set(uri, 'Temporary failure resolving the host');
  await site.print('updates', '--refresh');
  assert.deepEqual(await listProblems(site), ['unpatched', 'repository']);
  assert.match(await site.print('status'), /EXPKEYSIG/);
});

test('ends the problem when the guest is left to its update command', async () => {
  const site = await createSite();
  await site.passNights(1);
  site.program.config = site.program.config.replace('snapshot: true', 'upgrade: command, update: /usr/bin/update');
  await site.print('updates', '--refresh');
  assert.deepEqual(await listProblems(site), []);
});

test('says with the end of one problem that the same guest still needs repair', async () => {
  const site = await FailingSite.create([{ pending: [fix] }], 'snapshot: keep', ['libexpat1=1.1']);
  site.getSystem(110).apt.brokenRepositories.set('https://apt.example.org/', expiredKey);
  await site.passNights(1);
  site.getSystem(110).apt.brokenRepositories.clear();
  await site.print('updates', '--refresh');
  const message = site.nightly.messages.at(-1) ?? assert.fail('nothing was sent');
  assert.equal(getHeadline(message), 'web0 no longer has a broken package repository, but is down after its update');
  assert.equal(message.outcome, 'resolved: ct 110 (web0), formerly "broken repository"; remaining: ct 110 (web0), needs repair');
});
