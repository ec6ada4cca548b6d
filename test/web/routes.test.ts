import assert from 'node:assert/strict';
import { request } from 'node:https';
import { test } from 'node:test';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { computePlanDigest } from '../../src/model/plan/plan-digest.ts';
import { savePlanByDigest } from '../../src/engine/approval/saved-plans.ts';
import { began, toJournalEntries, plan, untilFinished, untilPaused, untilReboot } from '../report/run-fixtures.ts';
import { answering, startPageFixture, type Answering } from './page-fixture.ts';
import { getPageText } from './page-text.ts';
import { auditor, createTicket } from './fake-proxmox-login.ts';

const running = toJournalEntries(untilReboot);

async function on(
  entries: readonly JournalEntry[],
  inspect: (page: Answering) => Promise<void>,
  options: Parameters<typeof answering>[1] = {},
) {
  const page = await answering(entries, options);
  try {
    await inspect(page);
  } finally {
    page.close();
  }
}

test('shows a rejected user only the reason and what to do', () =>
  on(running, async ({ answers, asked, now }) => {
    const cases = {
      '': 'You are not logged in',
      'PVE:!tfa!%7B%7D:6B2C656C::SIGNATURE==': 'Your login is not complete',
      [createTicket('root@pam', now() - 3 * 3_600_000)]: 'Your session has expired',
      [createTicket('root@pam', now(), 'FORGED')]: 'Proxmox VE rejected your login',
      [createTicket('<b>x@pam', now())]: 'Proxmox VE rejected your login',
    };
    for (const [ticket, words] of Object.entries(cases))
      for (const path of ['/', '/plan', '/live', '/runs/20261122-0400-3fa9', '/wish']) {
        const headers = { host: 'pve1:8016', cookie: `PVEAuthCookie=${encodeURIComponent(ticket)}` };
        const answer = await answers({ method: path === '/wish' ? 'POST' : 'GET', path, headers, body: '', from: '' });
        assert.ok('status' in answer && answer.status === 401, `${words} ${path}`);
        assert.match(answer.body, new RegExp(words));
        assert.doesNotMatch(answer.body, /homelab|pve2/);
      }
    assert.deepEqual(asked, []);
  }));

test('rejects an account without view permission, and shows a read-only account the reason instead of buttons', () =>
  on(
    running,
    async ({ get, press, asked }) => {
      const closed = await get('/', 'guest@pve');
      assert.equal(closed.status, 403);
      assert.match(getPageText(closed.body), /guest@pve needs Sys.Audit on a node or VM.Audit on a guest/);
      const { body } = await get('/', 'viewer@pve');
      assert.match(body, /Pause between machines&rdquo;, viewer@pve needs Sys.PowerMgmt on \/nodes\/pve2; /);
      assert.doesNotMatch(body, /id="do-/);
      assert.equal((await press({ wish: 'pause', run: '20261122-0400-3fa9' }, {}, 'viewer@pve')).status, 400);
      assert.deepEqual(asked, []);
    },
    { accounts: { 'viewer@pve': { '/': auditor }, 'guest@pve': {} } },
  ));

test('changes nothing for a foreign form or an unknown action', () =>
  on(running, async ({ press, asked }) => {
    const pause = { wish: 'pause', run: '20261122-0400-3fa9' };
    const wrong = [
      press(pause, { origin: 'https://pve1:9090' }),
      press(pause, { origin: 'null' }),
      press({ ...pause, token: 'guessed' }),
      press({ wish: 'pause', run: '../../etc/shadow' }),
      press({ ...pause, token: 'é'.repeat(32) }),
      press({ wish: 'destroy' }),
      press({ wish: 'facts' }),
      press({ wish: 'resources' }),
      press({ ...pause, more: 'x' }),
    ];
    for (const answer of await Promise.all(wrong)) {
      assert.equal(answer.status, 400);
      assert.match(getPageText(answer.body), /did not come from a form on this page/);
    }
    assert.deepEqual(asked, []);
    assert.equal((await press(pause)).status, 200);
    assert.equal(asked.length, 1);
  }));

test('rejects a plan that changed after it was shown, and explains what to do', () =>
  on(
    toJournalEntries(untilFinished),
    async ({ press }) => {
      const { status, body } = await press({ wish: 'start', plan: '0123456789ab' });
      assert.equal(status, 409);
      assert.match(getPageText(body), /the cluster is not as it was look at the plan again/);
    },
    { answer: () => ({ refused: 'the cluster is not as it was', advice: 'look at the plan again' }) },
  ));

test('escapes external names wherever they are shown', async () => {
  const evil = '<img src=x onerror=alert(1)>';
  const [, first] = began;
  for (const story of [untilPaused, untilFinished]) {
    const received = toJournalEntries([[0, { ...first, cluster: evil } as typeof first], ...story.slice(1)]);
    const text = JSON.stringify(received).replaceAll('vm 101 (db)', `vm 101 (${evil})`).replaceAll('look at the console', evil);
    await on(JSON.parse(text) as JournalEntry[], async ({ get, store, now }) => {
      await savePlanByDigest(store, { ...plan, takenAtMs: now(), skippedMachines: [{ subject: evil, why: evil }] }, [
        { check: evil, severity: 'blocker', subject: evil, headline: evil, evidence: evil, advice: evil },
      ]);
      for (const path of ['/', '/plan', '/runs', '/runs/20261122-0400-3fa9']) {
        const { status, body } = await get(path);
        assert.equal(status, 200, path);
        assert.doesNotMatch(body, /<img/, path);
      }
      assert.match((await get(story === untilPaused ? '/' : '/plan')).body, /&lt;img/);
    });
  }
});

test('rejects a viewer over the limit with a message, and keeps the others connected', () =>
  on(running, async ({ answers, cookie }) => {
    const gone = new AbortController();
    const headers = { host: 'pve1:8016', cookie: `PVEAuthCookie=${cookie()}` };
    const watching: Promise<void>[] = [];
    let refused = 0;
    for (let watcher = 0; watcher < 100; watcher++) {
      const answer = await answers({ method: 'GET', path: '/live', headers, body: '', from: '' });
      if ('live' in answer) watching.push(answer.live(() => undefined, gone.signal));
      else if (answer.status === 503 && answer.body.includes('Too many live connections')) refused += 1;
    }
    gone.abort();
    await Promise.all(watching);
    assert.deepEqual([watching.length, refused], [20, 80]);
  }));

test('closes the event stream and sends nothing more when a login expires', () =>
  on(running, async ({ answers, cookie, skip }) => {
    const answer = await answers({ method: 'GET', path: '/live', headers: { cookie: `PVEAuthCookie=${cookie()}` }, body: '', from: '' });
    assert.ok('live' in answer);
    const received: string[] = [];
    await answer.live((event) => {
      received.push(event);
      if (event === 'events') skip(2 * 3_600_000);
    }, new AbortController().signal);
    assert.deepEqual(
      received.filter((event) => event !== 'alive'),
      ['inventory', 'now', 'cluster', 'machines', 'events', 'outlook', 'login'],
    );
  }));

test('cuts off an endless request body', async () => {
  const page = await startPageFixture(running);
  try {
    const status = await new Promise<number | undefined>((resolve, reject) => {
      const asking = request(`${page.url}/wish`, { method: 'POST', rejectUnauthorized: false }, (response) => resolve(response.statusCode));
      asking.on('error', reject);
      // It never ends.
      asking.write('x'.repeat(5000));
    });
    assert.equal(status, 413);
  } finally {
    await page.close();
  }
});

test('shows the outage, urgency, cause and next step for each run state', async () => {
  const stories: readonly (readonly [entries: readonly JournalEntry[], options: Parameters<typeof answering>[1], words: RegExp])[] = [
    [
      toJournalEntries(untilPaused),
      {},
      /Action needed homelab, paused since .* pve2 has not rejoined the cluster 2 of 3 members present .* then: proxroll resume What to do Resume .* Down as of 04:25 pve2 \(down or not healthy yet\) Action needed Now/,
    ],
    [running, {}, /Running homelab, .* 0 of 2 nodes done Pause between machines Cancel run.* Down now pve2 .* Action needed None/],
    [running, { isServiceActive: false }, /Interrupted homelab, .* The run was interrupted after 2026-11-22 04:03 .* Resume/],
    [toJournalEntries(untilFinished), {}, /Last run: 2 nodes patched in 6 min 43 s pve1: postfix.service has failed/],
    [[], {}, /The update status is unknown .* Check for updates/],
  ];
  for (const [entries, options, words] of stories)
    await on(entries, async ({ get }) => assert.match(getPageText((await get('/')).body), words), options);
});

test('names who approved the plan, with a space before the name', () =>
  on(
    toJournalEntries(untilFinished),
    async ({ get, store, now, skip }) => {
      await savePlanByDigest(store, { ...plan, takenAtMs: now() }, []);
      await get('/plan');
      skip(2000);
      assert.match(getPageText((await get('/plan')).body), /Approved by anna@pam for the timer\./);
    },
    { root: { holds: [], approved: { digest: computePlanDigest(plan), by: 'anna@pam' } } },
  ));

test('shows the steps and blockers of a plan, and which plan is approved', () =>
  on(
    toJournalEntries(untilFinished),
    async ({ get, store, now, press, skip }) => {
      const old = { ...plan, takenAtMs: now() - 3_600_000, nodePlans: plan.nodePlans.slice(0, 1) };
      await savePlanByDigest(store, old, []);
      const digest = await savePlanByDigest(store, { ...plan, takenAtMs: now() }, [
        {
          check: 'quorum',
          severity: 'blocker',
          subject: 'cluster',
          headline: 'one vote is missing',
          evidence: '2 of 3',
          advice: 'bring pve3 back',
        },
      ]);
      // Data that only root can read arrives a moment later.
      await get('/plan');
      skip(2000);
      const text = getPageText((await get('/plan')).body);
      assert.match(text, /2 nodes, 4 packages, 2 reboots.* An earlier plan is approved\. .* \d+ differences from the approved plan of/);
      assert.match(text, /A run cannot start: 1 check failed One vote is missing \[quorum\] 2 of 3 bring pve3 back.* Guest downtime None/);
      assert.match(
        text,
        /Approve for Sun 04:00.* Approve this plan for Sun 04:00\? A failed check blocks this plan.* Approve the plan Withdraw the approval Check for updates Nodes, one at a time pve2 about 7 min 2 packages, 2 of them security Moves 3 guests/,
      );
      assert.doesNotMatch(text, /Start now/);
      assert.equal((await press({ wish: 'approve', plan: digest })).status, 200);
    },
    {
      root: {
        holds: [],
        approved: { digest: computePlanDigest({ ...plan, nodePlans: plan.nodePlans.slice(0, 1) }), by: 'anna@pam' },
        requiresApproval: true,
        nextRunAtMs: Date.UTC(2026, 10, 29, 4),
      },
    },
  ));

test('shows the plan of an unfinished run and allows no other start', () =>
  on(running, async ({ get, store, now }) => {
    await savePlanByDigest(store, { ...plan, takenAtMs: now() }, []);
    const { body } = await get('/plan');
    assert.match(getPageText(body), /2 nodes, 4 packages, 2 reboots.* This is the plan of the current run.* Nodes, one at a time pve2/);
    assert.doesNotMatch(body, /id="do-/);
  }));

test('shows a pending request with its requester, and does not offer it again', () =>
  on(
    running,
    async ({ get, skip }) => {
      // The page does not wait for data that only root can read. That data appears in the next view.
      await get('/');
      skip(1000);
      const { body } = await get('/');
      assert.match(getPageText(body), /The run will pause at its next safe point \(requested by anna@pam\)/);
      assert.doesNotMatch(body, /value="pause"/);
      assert.match(body, /value="cancel"/);
    },
    { root: { holds: [], asked: { wish: 'pause', by: 'anna@pam', atMs: Number.MAX_SAFE_INTEGER } } },
  ));

test('shows a rehearsal next to the plan, including its limitations', async () => {
  const said = 'a run would pause\nseen: no answer\nnext: look at its console';
  await on(
    toJournalEntries([]),
    async ({ store, get, press, skip }) => {
      await savePlanByDigest(store, plan, []);
      assert.match((await get('/plan')).body, /<option>pve2<\/option>/);
      assert.equal((await press({ wish: 'what-if', node: 'pve2' })).status, 200);
      skip(1000);
      assert.match(
        getPageText((await get('/plan')).body),
        /If pve2 does not come back A run would pause Seen: no answer Next: look at its console/,
      );
    },
    { answer: () => ({ said }) },
  );
});
