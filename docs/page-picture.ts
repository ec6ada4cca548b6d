/**
 * Generates `docs/img/page.webp` when run as `node --import tsx docs/page-picture.ts`. It shows the web page on a phone during
 * a run, during a pause, and with a plan.
 */
import { writeFile } from 'node:fs/promises';
import type { JournalEntry } from '../src/model/run/event.ts';
import { savePlanByDigest } from '../src/engine/planning/saved-plans.ts';
import { startPageFixture } from '../test/web/page-fixture.ts';
import { launchBrowser, logIn, openTab } from '../test/web/browser.ts';
import { sampleRuns } from '../test/report/sample-runs.ts';

const phone = { width: 390, height: 720, apart: 20 };

const [finished = [], paused = []] = await Promise.all([sampleRuns['finished']?.(), sampleRuns['paused']?.()]);
const isUpgrade = ({ event }: JournalEntry) => event.type === 'step.started' && event.step === 'pve/pve3/upgrade';
const running = finished.slice(0, finished.findIndex(isUpgrade) + 1);
const plan = finished.flatMap(({ event }) => (event.type === 'plan.made' ? [event.plan] : []))[0];
const root = { holds: [], nextRunAtMs: (finished[0]?.at ?? 0) + 7 * 24 * 3_600_000 };

const browser = await launchBrowser();
try {
  const views: string[] = [];
  for (const [entries, path] of [
    [running, '/'],
    [paused, '/'],
    [finished, '/plan'],
  ] as const) {
    const page = await startPageFixture(entries, { root });
    if (plan !== undefined && path === '/plan') await savePlanByDigest(page.store, { ...plan, takenAtMs: page.now() }, []);
    const viewport = { width: phone.width, height: phone.height };
    const tab = await openTab(browser, { viewport, isMobile: true, colorScheme: path === '/plan' ? 'light' : 'dark' });
    await logIn(tab, page.url, page.cookie());
    await tab.goto(page.url + path);
    await tab.locator('[data-again]').waitFor({ state: 'detached' });
    views.push(`data:image/png;base64,${(await tab.screenshot()).toString('base64')}`);
    await tab.close();
    await page.close();
  }
  const images = views.map((view) => `<img src="${view}" style="border-radius:16px;border:1px solid #888">`).join('');
  const sheet = await openTab(browser, { viewport: { width: 3 * (phone.width + 2) + 2 * phone.apart, height: phone.height + 2 } });
  await sheet.setContent(`<body style="margin:0;display:flex;gap:${phone.apart}px;background:#fff">${images}`);
  // Playwright's own screenshots cannot be WebP.
  const devTools = await sheet.context().newCDPSession(sheet);
  const { data } = await devTools.send('Page.captureScreenshot', { format: 'webp', quality: 85 });
  await writeFile(new URL('img/page.webp', import.meta.url), Buffer.from(data, 'base64'));
} finally {
  await browser.close();
}
