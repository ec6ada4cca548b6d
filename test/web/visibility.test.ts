/** Tests every route with accounts that may audit only part of the cluster, from the ACL to the HTML. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { savePlanByDigest } from '../../src/engine/approval/saved-plans.ts';
import { toJournalEntries, plan, untilFinished, untilPaused, untilReboot } from '../report/run-fixtures.ts';
import { answering, type Answering } from './page-fixture.ts';
import { listActions } from './page-text.ts';
import { administrator, auditor, noAccess, createTicket, type Acl } from './fake-proxmox-login.ts';

const run = '20261122-0400-3fa9';
const user = 'eve@pve';
const freeText = 'pve1 pve2 pve3, vm 101 (db), vm 102 (mail), ct 200 (web): FREE-TEXT';

async function open(context: TestContext, entries: readonly JournalEntry[], acl: Acl, isServiceActive = true) {
  const accounts = { [user]: acl };
  const root = {
    holds: [{ state: 'active' as const, text: freeText }],
    requiresApproval: true,
    nextRunAtMs: Date.UTC(2026, 10, 29, 4),
    others: [{ name: 'pve3', address: '192.0.2.13' }],
  };
  const page = await answering(entries, { accounts, root, isServiceActive, answer: () => ({ refused: freeText, advice: freeText }) });
  context.after(() => page.close());
  return { ...page, accounts };
}

async function savePlan({ store, now }: Answering): Promise<string> {
  const finding = {
    check: 'quorum',
    severity: 'warning',
    subject: freeText,
    headline: freeText,
    evidence: freeText,
    advice: freeText,
  } as const;
  return savePlanByDigest(store, { ...plan, takenAtMs: now(), skippedMachines: [{ subject: freeText, why: freeText }] }, [finding]);
}

/** Reads the live stream until `onEvent` aborts it or the page ends it. */
async function watch({ answers, cookie }: Answering, onEvent: (event: string, data: string, abort: () => void) => void): Promise<void> {
  const answer = await answers({ method: 'GET', path: '/live', headers: { cookie: `PVEAuthCookie=${cookie(user)}` }, body: '', from: '' });
  assert.ok('live' in answer);
  const controller = new AbortController();
  await answer.live((event, data) => onEvent(event, data, () => controller.abort()), controller.signal);
}

async function readAllRoutes(page: Answering): Promise<string> {
  // An administrator's visit fills the caches that all accounts share.
  await page.get('/');
  await page.press({ wish: 'what-if', node: 'pve2' });
  let text = '';
  for (const path of ['/', '/packages', '/plan', '/runs', `/runs/${run}`]) {
    const { status, body } = await page.get(path, user);
    assert.equal(status, 200, path);
    text += body;
  }
  await watch(page, (event, data, abort) => {
    text += data;
    if (event === 'events') abort();
  });
  return text;
}

const names = ['pve1', 'pve2', 'pve3', 'vm 101 (db)', 'vm 102 (mail)', 'ct 200 (web)'];

const accounts: readonly (readonly [title: string, acl: Acl, shown: readonly string[]])[] = [
  ['NoAccess on one guest', { '/': auditor, '/vms/101': noAccess }, ['pve1', 'pve2', 'vm 102 (mail)', 'ct 200 (web)']],
  ['NoAccess on one node', { '/': administrator, '/nodes/pve2': noAccess }, ['pve1', 'vm 101 (db)', 'vm 102 (mail)', 'ct 200 (web)']],
  ['NoAccess on a pool', { '/': administrator, '/pool/office': noAccess }, ['pve1', 'pve2', 'vm 101 (db)']],
  ['one node', { '/nodes/pve1': auditor }, ['pve1']],
  ['all nodes and no guest', { '/nodes': auditor }, ['pve1', 'pve2']],
  ['one pool', { '/pool/office': auditor }, ['vm 102 (mail)', 'ct 200 (web)']],
];

for (const [title, acl, shown] of accounts)
  test(`shows an account with ${title} only what it may audit, in every state of a run`, async (context) => {
    for (const [story, isServiceActive] of [
      [untilReboot, true],
      [untilReboot, false],
      [untilPaused, false],
      [untilFinished, false],
    ] as const) {
      const page = await open(context, toJournalEntries(story), acl, isServiceActive);
      await savePlan(page);
      await page.store.write(`runs/${run}/report.html`, freeText);
      const text = await readAllRoutes(page);
      assert.deepEqual(
        names.filter((name) => text.includes(name)),
        shown,
      );
      assert.doesNotMatch(text, /FREE-TEXT|homelab|openssl|postfix|192\.0\.2\.13/);
      if (!shown.includes('vm 101 (db)')) assert.doesNotMatch(text, /\b101\b/);
    }
  });

test('shows everything to an account that may audit the whole cluster', async (context) => {
  const page = await open(context, toJournalEntries(untilFinished), { '/nodes': { 'Sys.Audit': 1 }, '/vms': { 'VM.Audit': 1 } });
  await savePlan(page);
  assert.match(await readAllRoutes(page), /FREE-TEXT[^]*postfix/);
});

test('shows nothing to an account whose privileges do not propagate', async (context) => {
  const page = await open(context, toJournalEntries(untilPaused), { '/nodes': { 'Sys.Audit': 0 }, '/vms': { 'VM.Audit': 0 } });
  for (const path of ['/', '/plan', '/runs', `/runs/${run}`, '/live']) assert.equal((await page.get(path, user)).status, 403, path);
});

for (const [title, acl] of [
  ['all privileges', {}],
  ['one guest', { '/': auditor, '/vms/101': noAccess }],
] as const)
  test(`ends an open live stream when the account loses ${title}`, { timeout: 20_000 }, async (context) => {
    const page = await open(context, toJournalEntries(untilReboot), { '/': auditor });
    const events: string[] = [];
    await watch(page, (event) => {
      if (event !== 'alive') events.push(event);
      if (event !== 'events') return;
      page.accounts[user] = acl;
      page.skip(30_000);
    });
    assert.deepEqual(events, ['inventory', 'now', 'cluster', 'machines', 'events', 'outlook', 'login']);
  });

const buttonsIn = ({ body }: { readonly body: string }) => listActions(body);

const pauser = { ...auditor, 'Sys.PowerMgmt': 1, 'VM.PowerMgmt': 1 } as const;
for (const [title, acl, running, paused, planned] of [
  ['an administrator', { '/': administrator }, ['pause', 'cancel'], ['resume', 'cancel'], ['start', 'approve', 'look', 'what-if']],
  [
    'an account with NoAccess on unaffected machines',
    { '/': administrator, '/nodes/pve3': noAccess, '/vms/300': noAccess },
    ['pause', 'cancel'],
    ['resume', 'cancel'],
    ['start', 'approve'],
  ],
  ['an account with NoAccess on an affected guest', { '/': administrator, '/vms/101': noAccess }, [], [], []],
  ['an account that may only pause', { '/': pauser }, ['pause'], [], []],
  [
    'an account whose Sys.PowerMgmt does not propagate',
    { '/': administrator, '/nodes': { ...administrator, 'Sys.PowerMgmt': 0 } },
    [],
    [],
    [],
  ],
] as const)
  test(`offers the matching buttons to ${title}`, async (context) => {
    assert.deepEqual(buttonsIn(await (await open(context, toJournalEntries(untilReboot), acl)).get('/', user)), running);
    assert.deepEqual(buttonsIn(await (await open(context, toJournalEntries(untilPaused), acl)).get('/', user)), paused);
    const page = await open(context, [], acl);
    await savePlan(page);
    await page.get('/');
    assert.deepEqual(buttonsIn(await page.get('/plan', user)), planned);
  });

test('refuses a form that the account was not offered, without asking the root process', async (context) => {
  const page = await open(context, toJournalEntries(untilReboot), { '/': pauser });
  const { status, body } = await page.press({ wish: 'cancel', run }, {}, user);
  assert.equal(status, 403);
  assert.match(body, /missing privileges: Sys.Modify on \/nodes\/pve2; Sys.Modify on \/nodes\/pve1; VM.Migrate on \/vms\/101; and 2 more/);
  assert.deepEqual(page.asked, []);
});

test('logs in an account whose name is not ASCII', async (context) => {
  const page = await answering([], { accounts: { 'jörg@pve': { '/': auditor } } });
  context.after(() => page.close());
  // The web interface of Proxmox VE encodes its cookie with JavaScript's `escape`.
  const cookie = `PVEAuthCookie=${createTicket('j%F6rg@pve', page.now()).replaceAll(':', '%3A')}`;
  const answer = await page.answers({ method: 'GET', path: '/', headers: { cookie }, body: '', from: '' });
  assert.ok('status' in answer);
  assert.equal(answer.status, 200);
  assert.match(answer.body, /jörg@pve/);
});

test('does not offer an approval that the timer does not need, even if no administrator has opened the page', async (context) => {
  const page = await answering([], { accounts: { [user]: { '/': administrator, '/vms/300': noAccess } } });
  context.after(() => page.close());
  await savePlan(page);
  assert.deepEqual(buttonsIn(await page.get('/plan', user)), ['start']);
});

const restricted: Acl = { '/': administrator, '/nodes/pve3': noAccess };
for (const [whose, by, aclThen, isShown] of [
  ['its own request', user, restricted, true],
  ["an administrator's request", undefined, restricted, false],
  ['the request of another restricted account', 'bob@pve', restricted, false],
  ['a request that it made while it could see everything', user, { '/': administrator }, false],
] as const)
  test(`${isShown ? 'shows' : 'does not show'} a restricted account the answer to ${whose}`, async (context) => {
    const page = await open(context, [], aclThen, false);
    Object.assign(page.accounts, { 'bob@pve': restricted });
    const digest = await savePlan(page);
    const [, token = ''] = /name="token" value="(\w+)"/.exec((await page.get('/plan', by)).body) ?? [];
    assert.equal((await page.press({ wish: 'start', plan: digest, token }, {}, by)).status, 409);
    page.accounts[user] = restricted;
    page.skip(30_000);
    assert.equal((await page.get('/', user)).body.includes('FREE-TEXT'), isShown);
  });
