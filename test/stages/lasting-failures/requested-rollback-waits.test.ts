import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { buildContainer } from '../../engine/records/nightly-site.ts';
import { answering } from '../../web/page-fixture.ts';
import { getPageText } from '../../web/page-text.ts';
import { Repositories } from '../../year/repositories.ts';
import { app, FailingSite, fix } from './site.ts';

const hostFolder = { config: { mp0: '/srv/media,mp=/media' } };
const storages = { zfs: { type: 'lvmthin', content: 'rootdir' } } as const;
const failure = /\b(broke|broken|fail\w*|repair)\b/i;

/** Only `web0` has got the fix, and works with it. The others are offered it afterwards. */
async function updateFirstGuest(...others: readonly Partial<GuestSpec>[]): Promise<FailingSite> {
  const site = await FailingSite.create([{ pending: [fix] }], 'snapshot: if-possible', [], '', storages);
  const earlier = { ...app, name: 'nano' };
  for (const [index, spec] of others.entries())
    site.program.world.addGuest(111 + index, buildContainer(`web${index + 1}`, { pending: [earlier] }, spec));
  await site.passNights(1);
  const systems = others.map((_, index) => site.getSystem(111 + index));
  new Repositories(site.program.world).publish(systems, fix);
  await site.print('updates', '--refresh');
  return site;
}

async function rollBack(site: FailingSite, vmid: number): Promise<string> {
  const output = await site.print('rollback', `${vmid}`, '--yes');
  await site.program.ends();
  return output;
}

test("a rollback's plan names the guests that will wait, and they then do", async () => {
  const site = await updateFirstGuest(hostFolder, {}, hostFolder);
  site.program.world.addGuest(114, buildContainer('web4', { pending: [fix] }, hostFolder));
  await site.print('updates', '--refresh');
  const plan = await rollBack(site, 110);
  assert.match(plan, /on ct 111 \(web1\) and ct 113 \(web3\), the same update will wait until about 2026-04-01(?!,)/);
  assert.match(plan, /on ct 114 \(web4\), the same update will wait until about 2026-04-01, unless it gets an automatic rollback there/);
  assert.doesNotMatch(plan, /web2/);
  assert.match(
    await site.print('plan'),
    /web2\) 1 package.*an update with libexpat1 1.1 was rolled back on ct 110 \(web0\) at your request/,
  );
  assert.deepEqual(await site.passNights(1), ['112 libexpat1']);
});

test('no view calls a requested rollback a failure, and the wait has its cause and its end', async () => {
  const site = await updateFirstGuest(hostFolder, {});
  const { program, nightly } = site;
  program.config = program.config.replace('{ type:ct:', '{ web1: { snapshot: false }, type:ct:');
  nightly.messages.length = 0;
  const views = new Map([['rollback', await rollBack(site, 110)]]);
  await site.print('updates', '--refresh');
  program.nextStartMs = Date.UTC(2026, 2, 3, 3);
  const { config } = program;
  program.config += 'timer: approved-plans\n';
  await site.print('notify', 'plan');
  program.config = config;
  views.set('plan', await site.print('plan'));
  await site.passNights(1);
  for (const command of ['status', 'status --verbose', 'updates', 'updates 110', 'updates 111', 'history', 'report', 'reject'])
    views.set(command, await site.print(...command.split(' ')));
  for (const message of nightly.messages) views.set(message.kind, `${views.get(message.kind) ?? ''}${JSON.stringify(message)}`);
  const page = await answering([], { isServiceActive: false, sinceMs: program.clock.now() - Date.now() });
  try {
    for (const [path, text] of program.disk.files) await page.store.write(path, text, 'passing');
    for (const path of ['/', '/machines/guest/110', '/machines/guest/111']) views.set(path, getPageText((await page.get(path)).body));
  } finally {
    page.close();
  }
  for (const [name, text] of views) assert.doesNotMatch(text, failure, name);
  for (const name of ['plan', 'status', 'updates 111', 'planned', '/machines/guest/111'])
    assert.match(views.get(name) ?? '', /you rolled it back on (ct 110 \(web0\)|web0), .* until about 2026-04-01/, name);
});

test('two requested rollbacks make every guest wait, and still are no failure', async () => {
  const site = await FailingSite.create([{ pending: [app] }, { pending: [app] }], 'snapshot: if-possible', [], '', storages);
  await site.passNights(1);
  site.program.world.addGuest(112, buildContainer('web2', { pending: [app] }));
  await rollBack(site, 110);
  await site.print('updates', '--refresh');
  assert.match(await rollBack(site, 111), /on ct 112 \(web2\), the same update will wait until there is a newer version(?!,)/);
  const plan = await site.print('plan');
  assert.match(plan, /app 4 \(you rolled it back on ct 110 \(web0\)(,| and) ct 111 \(web1\), so it waits until there is a newer version\)/);
  assert.doesNotMatch(plan, failure);
});
