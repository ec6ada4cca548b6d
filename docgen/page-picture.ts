/** Takes the pictures of the web UI in `docs/img` from the web demo. Run it as `node --import tsx docgen/page-picture.ts`. */
import { writeFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { launchBrowser, openTab } from '../test/web/browser.ts';
import { serveWebDemo } from '../test/demo/served-demo.ts';

const demo = await serveWebDemo({ speed: 8 });
const browser = await launchBrowser();
try {
  const tab = await openTab(browser, { viewport: { width: 1280, height: 1200 }, deviceScaleFactor: 1.5 });
  tab.setDefaultTimeout(300_000);
  await tab.goto(demo.url);
  await tab.getByText('Hold scheduled runs').waitFor();
  await savePicture(tab, 'page.webp', '.inventory tbody tr:nth-child(8)', 0);

  await tab.emulateMedia({ colorScheme: 'dark' });
  await tab.getByText('Start now').click();
  await tab.getByRole('button', { name: 'Start the run' }).click();
  await demo.runUntil(/1 of \d+ machines done/, /Down now Nothing/, /arriving from/);
  await tab.locator('.nodes:has(.node.good) .incoming').first().waitFor();
  await tab.getByText('Nothing', { exact: true }).waitFor();
  await savePicture(tab, 'page-run.webp', '.nodes', 12);
} finally {
  await browser.close();
  await demo.close();
}

/** The picture ends below `lastElement`, so that no line is cut in half. */
async function savePicture(tab: Page, name: string, lastElement: string, marginPx: number): Promise<void> {
  await tab.evaluate('scrollTo(0, 0)');
  const box = await tab.locator(lastElement).boundingBox();
  if (box === null) throw new Error(`the page shows no ${lastElement}`);
  const clip = { x: 0, y: 0, width: 1280, height: Math.floor(box.y + box.height) + marginPx, scale: 1.5 };
  // Playwright's own screenshots cannot be WebP.
  const devTools = await tab.context().newCDPSession(tab);
  const { data } = await devTools.send('Page.captureScreenshot', { format: 'webp', quality: 88, clip });
  await writeFile(new URL(`../docs/img/${name}`, import.meta.url), Buffer.from(data, 'base64'));
}
