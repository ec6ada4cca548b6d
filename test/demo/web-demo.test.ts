import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { generousTimeoutMs } from '../adapters/manual-clock.ts';
import { runFakeCli, unusedPageHooks } from '../cli/fake-environment.ts';
import { runAxe } from '../report/html/axe.ts';
import { skipUnlessInstalled } from '../support/required-programs.ts';
import { launchBrowser, openTab } from '../web/browser.ts';
import { answering } from '../web/page-fixture.ts';
import { getPageText } from '../web/page-text.ts';
import { serveWebDemo } from './served-demo.ts';

// In a suite, the demo runs only during these tests, and not during those of the other files in this process.
describe('the web demo', { timeout: 6 * generousTimeoutMs }, () => {
  let demo: Awaited<ReturnType<typeof serveWebDemo>>;
  before(async () => void (demo = await serveWebDemo({ speed: 90 })));
  after(() => demo.close());

  async function send(method: string, path: string, headers: Readonly<Record<string, string>>, body = '') {
    const response = await demo.handleRequest({ method, path, headers, body, from: '127.0.0.1' });
    assert.ok('status' in response);
    return response;
  }

  test('serves a varied inventory on the loopback address without a login', async () => {
    assert.match(demo.url, /^http:\/\/127\.0\.0\.1:\d+$/);
    const text = getPageText((await send('GET', '/', { host: 'localhost:1234' })).body);
    for (const status of ['Out of support', 'Security updates', 'Not patched', 'Restart needed', 'Updates', 'Up to date', 'Not enrolled'])
      assert.match(text, new RegExp(`(node|on pve\\d|external machine) ${status} `));
  });

  test("shows an application's pending update, and the one of last week", async () => {
    const text = getPageText((await send('GET', '/machines/guest/125', { host: 'localhost:1234' })).body);
    assert.match(text, /gallery Helper-Script 1\.8\.2 updated .* ago 1\.9\.0 the next run updates it .* gallery 1\.8\.1 → 1\.8\.2/i);
  });

  test('does not send its visitor to a Proxmox VE that does not exist for the manual', async () => {
    const { status, body } = await send('GET', '/manual', { host: 'localhost:1234' });
    assert.equal(status, 200);
    assert.match(body, /The manual is not part of the demo/);
  });

  test('refuses requests from other websites', async () => {
    const host = '127.0.0.1:1234';
    assert.equal((await send('GET', '/', { host: 'localhost.example:1234' })).status, 403);
    const [, token] = /name="token" value="(\w+)"/.exec((await send('GET', '/', { host })).body) ?? [];
    const post = async (origin: string) => (await send('POST', '/wish', { host, origin }, `wish=withdraw&token=${token}`)).status;
    assert.deepEqual(
      [await post('http://site.example'), await post('http://127.0.0.1:1235'), await post(`http://${host}`)],
      [400, 400, 200],
    );
  });

  test('the real web UI rejects the ticket of the demo', async (context) => {
    const page = await answering([]);
    context.after(() => page.close());
    const response = await page.answers({
      method: 'GET',
      path: '/',
      headers: { cookie: 'PVEAuthCookie=PVE:root@pam:FFFFFFFF::demo' },
      body: '',
      from: '',
    });
    assert.equal('status' in response && response.status, 401);
  });

  test(
    'starts, pauses and resumes a simulated run in the browser, shows its rollback, and rolls a guest back on request',
    { skip: skipUnlessInstalled('chromium') },
    async (context) => {
      const browser = await launchBrowser();
      context.after(() => browser.close());
      const tab = await openTab(browser);
      tab.setDefaultTimeout(generousTimeoutMs);
      const problems: string[] = [];
      tab.on('pageerror', ({ message }) => problems.push(message));
      const press = async (name: string): Promise<void> => {
        await Promise.all([tab.waitForResponse('**/wish'), tab.getByRole('button', { name }).click()]);
      };
      await tab.goto(demo.url);
      await tab.getByText('Start now').click();
      await Promise.all([demo.runUntil(/0 of \d+ machines done Pause between machines/), press('Start the run')]);
      await press('Pause between machines');
      // The page has no button to pause until the run has been resumed.
      const resumed = demo.runUntil(/Pause between machines/);
      await tab.getByRole('heading', { name: 'The run is paused' }).waitFor();
      await Promise.all([resumed, press('Resume')]);
      await tab.locator('#now .badge', { hasText: 'Running' }).waitFor();
      await tab.locator('.node .guests').first().waitFor();
      await demo.runUntil(/Last run: .*Ended just now/, /pve2 node Up to date/);
      await tab.locator('#result', { hasText: /^Last run: .*3 nodes, \d+ guests and 1 external machine patched.*Ended/s }).waitFor();
      await tab.locator('#now', { hasText: /Next run: Sun/ }).waitFor();
      await tab.getByText('shop was rolled back and works').first().waitFor();
      await tab.locator('.inventory tr', { hasText: /^pve2 nodeUp to date/ }).waitFor();
      assert.deepEqual((await runAxe(tab)).violations, []);
      await tab.getByRole('link', { name: 'gallery', exact: true }).click();
      await tab.locator('tr', { hasText: /^gallery Helper-Script\s*1\.9\.0 updated .*Up to date/s }).waitFor();
      await tab.goBack();
      await tab.getByRole('link', { name: 'dns', exact: true }).click();
      await press('Plan a rollback');
      await tab.getByText('Roll back…').click();
      await Promise.all([demo.runUntil(/dns was rolled back on request/), press('Save and roll back')]);
      await tab.getByText('dns was rolled back on request').first().waitFor();
      assert.deepEqual([...problems, ...demo.errors], []);
    },
  );
});

test('the command prints the address, and stops the server on Ctrl-C', async () => {
  const calls: unknown[] = [];
  const { out, exit } = await runFakeCli(['demo', '--web'], {
    environment: {
      onInterrupt: (listener) => (queueMicrotask(listener), () => undefined),
      page: {
        ...unusedPageHooks,
        serveDemo: (options) => {
          calls.push(options);
          return Promise.resolve({ url: 'http://127.0.0.1:1234', close: () => Promise.resolve(void calls.push('closed')) });
        },
      },
    },
  });
  assert.deepEqual([out, exit, calls], ['Open http://127.0.0.1:1234 in your browser.\n', 0, [{ seed: 1, speed: 15 }, 'closed']]);
});
