/** Tests what the web UI shows about a drained node, from the journals of simulated runs. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { createDrainedProgram, powerOffDrainedNode, readLatestJournal, runCommand } from '../cli/drained-program.ts';
import { administrator, auditor, noAccess, type Acl } from './fake-proxmox-login.ts';
import { answering } from './page-fixture.ts';
import { getPageText, listActions } from './page-text.ts';
import { buildSampleInventory } from './sample-inventory.ts';

const program = await createDrainedProgram();
const drained = await readLatestJournal(program);
const user = 'eve@pve';

async function readPages(context: TestContext, entries: readonly JournalEntry[], acl: Acl, paths = ['/'], isServiceActive = false) {
  const page = await answering(entries, { accounts: { [user]: acl }, isServiceActive });
  context.after(() => page.close());
  const bodies = await Promise.all(paths.map(async (path) => (await page.get(path, user)).body));
  return { html: bodies.join(''), text: bodies.map(getPageText).join('') };
}

test('shows a drained node as maintenance, with its guests and the command that ends it, and offers no button', async (context) => {
  const { html, text } = await readPages(context, drained, { '/': administrator });
  assert.match(text, /Maintenance prod, drained since .* pve2 is drained and safe to work on/);
  assert.match(text, /When your work is done, run on pve1: proxroll undrain pve2/);
  assert.match(text, /Moved to other nodes 2 guests vm 101 \(db\) to pve[13], .* Shut down 1 guest ct 200 \(web\) Node updates Suspended/);
  assert.doesNotMatch(html, /(badge|node) bad|class="paused"/);
  assert.deepEqual(listActions(html), []);
});

test('offers to cancel a drain that is in progress, but not to pause it', async (context) => {
  const moving = drained.slice(0, drained.findIndex(({ event }) => event.type === 'guest.leaving') + 1);
  const { html, text } = await readPages(context, moving, { '/': administrator }, ['/'], true);
  assert.match(text, /Draining pve2/);
  assert.doesNotMatch(text, /safe to work on|patched/);
  assert.deepEqual(listActions(html), ['cancel']);
});

test('promises no node a next run during the drain, and says where a moved guest is', async (context) => {
  const page = await answering(drained, { accounts: { [user]: { '/vms/101': auditor } }, isServiceActive: false });
  context.after(() => page.close());
  await writeInventory(page.store, buildSampleInventory(page.now()));
  assert.match(getPageText((await page.get('/')).body), /suspended until the drain ends pve1 node .* suspended until the drain ends web /);
  for (const name of [undefined, user]) assert.match(getPageText((await page.get('/machines/guest/101', name)).body), /included/i);
  assert.match(getPageText((await page.get('/', user)).body), /vm 101 \(db\) is away from its usual node/);
});

const allPaths = ['/', '/plan', '/runs', '/runs/20260301-0400-a601'];

test('hides the drained node from an account that may not audit it', async (context) => {
  const { html, text } = await readPages(context, drained, { '/': administrator, '/nodes/pve2': noAccess }, allPaths);
  assert.match(text, /A node is drained for maintenance .* Scheduled runs patch no node/);
  assert.doesNotMatch(html, /pve2/);
  assert.deepEqual(listActions(html), []);
});

test('hides other nodes and the guests from an account that may audit only the drained node', async (context) => {
  const { html, text } = await readPages(context, drained, { '/nodes/pve2': auditor }, allPaths);
  assert.match(text, /pve2 is drained for maintenance .*proxroll undrain pve2/);
  assert.doesNotMatch(html, /pve1|pve3|\(db\)|\(mail\)|\(web\)|0 packages/);
});

test('shows why an undrain has paused, and then that the node is back', async (context) => {
  powerOffDrainedNode(program);
  await runCommand(program, 'undrain pve2', 4);
  const paused = await readPages(context, await readLatestJournal(program), { '/': administrator });
  assert.match(paused.text, /Action needed .* pve2 is still drained pve2 is offline.*proxroll undrain pve2/);
  assert.deepEqual(listActions(paused.html), []);

  program.world.nodeCameUp('pve2');
  await runCommand(program, 'undrain pve2');
  const { text } = await readPages(context, await readLatestJournal(program), { '/': administrator });
  assert.match(text, /Last run: pve2 is back in service after 3\d min/);
});
