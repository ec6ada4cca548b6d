/** Rolls a guest back from its page: first the root helper's part, then the page's. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseWebUiActionResult, type RollbackPreview } from '../../src/web/page-actions.ts';
import { app, FailingSite } from '../stages/lasting-failures/site.ts';
import { administrator, auditor } from './fake-proxmox-login.ts';
import { answering } from './page-fixture.ts';
import { getPageText, listActions } from './page-text.ts';

const accounts = {
  'root@pam': { '/': administrator },
  'owner@pve': { '/vms/110': { 'VM.Audit': 1, 'VM.PowerMgmt': 1, 'VM.Snapshot': 1 } },
  'neighbour@pve': { '/vms/110': { 'VM.Audit': 1, 'VM.PowerMgmt': 1 }, '/vms/111': { 'VM.Audit': 1, 'VM.PowerMgmt': 1, 'VM.Snapshot': 1 } },
  'auditor@pve': { '/': auditor },
} as const;

async function createSite(): Promise<FailingSite> {
  const site = await FailingSite.create([{ pending: [app] }, { pending: [{ ...app, name: 'other' }] }], 'snapshot: keep', [
    'app=4',
    'other=4',
  ]);
  await site.passNights(1);
  return site;
}

async function planRollback({ program }: FailingSite, target: string, name: keyof typeof accounts): Promise<RollbackPreview> {
  const line = JSON.stringify(await program.wishes({ wish: 'plan-rollback', target }, accounts[name], name));
  const answer = parseWebUiActionResult(line);
  return ('said' in answer ? answer.rollback : undefined) ?? assert.fail(line);
}

test('rolls back only what was shown, and only for an account that may roll that guest back', async () => {
  const site = await createSite();
  const { plan, snapshot } = await planRollback(site, '110', 'owner@pve');
  const other = await planRollback(site, '111', 'neighbour@pve');
  const start = { wish: 'rollback', target: '110', plan, snapshot } as const;
  for (const action of [{ wish: 'plan-rollback', target: '110' } as const, start, { ...start, plan: other.plan }])
    for (const name of ['neighbour@pve', 'auditor@pve'] as const)
      assert.match(
        JSON.stringify(await site.program.wishes(action, accounts[name], name)),
        /requires .*VM.Snapshot.Rollback on \/vms\/110/,
      );
  for (const change of [{ plan: other.plan }, { snapshot: 'older' }])
    assert.match(JSON.stringify(await site.program.wishes({ ...start, ...change })), /the plan of the rollback has changed/);

  assert.deepEqual(await site.program.wishes(start, accounts['owner@pve'], 'owner@pve'), { said: 'The rollback is starting' });
  assert.equal(await site.program.ends(), 0, await site.print('status'));
  assert.deepEqual([site.getSystem(110).apt.installed.get('app'), site.getSystem(111).apt.installed.get('other')], ['3', '4']);
  assert.match(await site.print('history', 'web0'), /rolled back on request: 1 package.* app 4 3 .*failed: 1 package.* app 3 4/);
});

test("shows a guest's history, and offers its rollback after the plan", async (context) => {
  const site = await createSite();
  await site.print('updates', '--refresh');
  const rollback = await planRollback(site, '110', 'root@pam');
  const guests = [110, 111].map((vmid) => ({ vmid, node: 'pve1' }));
  const page = await answering([], { accounts, guests, isServiceActive: false, answer: () => ({ said: 'Done', rollback }) });
  context.after(page.close);
  page.skip(site.program.clock.now() - page.now());
  for (const [path, text] of site.program.disk.files) await page.store.write(path, text);
  const read = async (name: string): Promise<string> => (await page.get('/machines/guest/110', name)).body;
  assert.match(getPageText(await read('auditor@pve')), /History .*2026-03-02 .*app 3 → 4 Failed/);
  assert.doesNotMatch(await read('neighbour@pve'), /app 3/);
  assert.deepEqual(listActions(await read('neighbour@pve')), []);
  assert.deepEqual(listActions(await read('owner@pve')), ['hold-machine', 'dismiss', 'plan-rollback']);

  const token = /name="token" value="(\w+)"/.exec(await read('owner@pve'))?.[1] ?? '';
  const press = async (fields: Record<string, string>): Promise<number> => (await page.press({ token, ...fields }, {}, 'owner@pve')).status;
  assert.equal(await press({ wish: 'plan-rollback', target: '111' }), 403);
  assert.equal(await press({ wish: 'plan-rollback', target: '110' }), 200);
  assert.match(getPageText(await read('owner@pve')), /Plan of the rollback .*app.* Roll back ct 110 \(web0\) now\? .* state of 2026-03-02/);
  assert.deepEqual(listActions(await read('auditor@pve')), []);
  const start = { wish: 'rollback', target: '110', plan: rollback.plan, snapshot: rollback.snapshot };
  assert.equal(await press(start), 200);
  assert.deepEqual(page.asked.at(-1)?.wish, start);
});
