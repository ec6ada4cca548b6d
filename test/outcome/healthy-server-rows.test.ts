/** Every view has a row for the guests that proxroll leaves alone, and none of them asks for attention. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { auditor } from '../web/fake-proxmox-login.ts';
import { getPageText } from '../web/page-text.ts';
import { serveProgramPages } from '../web/program-pages.ts';

test('a stopped container leaves a patched server green', async (context) => {
  const site = await NightlySite.create(
    { 101: buildContainer('wiki', { pending: [securityFix] }), 200: { ...buildContainer('minecraft'), status: 'stopped' } },
    'guests.patch: { type:ct: true }',
  );
  await site.passNights();
  const print = async (...argv: string[]): Promise<string> => (await site.program.calls(argv)).out;
  assert.match(
    await print('updates', '--refresh'),
    /^All 2 running machines are up to date\.[^]*\(wiki\) +up to date[^]*\(minecraft\) +stopped +- /,
  );
  assert.match(await print('status', '--json'), /"name": ?"minecraft"[^]*"status": ?"unknown"[^]*"coverage": ?"stopped"/);
  assert.match(await print('metrics'), /^proxroll_machine_coverage\{.*minecraft.*coverage="stopped".* 1$/m);
  const page = await serveProgramPages(site.program, { 'eve@pve': { '/vms/101': auditor } });
  context.after(() => page.close());
  const { body } = await page.get('/');
  assert.match(body, /<h1>All 2 running machines are up to date<[^]*badge neutral">Stopped[^]*id="outlook"/);
  assert.doesNotMatch(body, /class="[^"]*\b(warn|bad)"/);
  assert.doesNotMatch(getPageText(body), /cluster/i);
  assert.doesNotMatch(getPageText((await page.get('/', 'eve@pve')).body), /minecraft|stopped|running|Not checked/i);
});
