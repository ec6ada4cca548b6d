/** Takes the pictures of the web UI in `docs/img` from the web demo. Run it as `node --import tsx docs/page-picture.ts`. */
import { writeFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { launchBrowser, openTab } from '../test/web/browser.ts';
import { serveWebDemo } from '../test/demo/served-demo.ts';

const demo = await serveWebDemo({ speed: 8 });
const browser = await launchBrowser();
try {
  const tab = await openTab(browser, { viewport: { width: 1280, height: 900 }, deviceScaleFactor: 1.5 });
  await tab.goto(demo.url);
  await tab.getByText('Hold scheduled runs').waitFor();
  await savePicture(tab, 'page.webp');

  await tab.emulateMedia({ colorScheme: 'dark' });
  await tab.setViewportSize({ width: 1280, height: 760 });
  await tab.getByText('Start now').click();
  await tab.getByRole('button', { name: 'Start the run' }).click();
  await tab.locator('.nodes:has(.node.good) .incoming').first().waitFor({ timeout: 300_000 });
  await savePicture(tab, 'page-run.webp');
} finally {
  await browser.close();
  await demo.close();
}

async function savePicture(tab: Page, name: string): Promise<void> {
  await tab.evaluate('scrollTo(0, 0)');
  // Playwright's own screenshots cannot be WebP.
  const devTools = await tab.context().newCDPSession(tab);
  const { data } = await devTools.send('Page.captureScreenshot', { format: 'webp', quality: 88 });
  await writeFile(new URL(`img/${name}`, import.meta.url), Buffer.from(data, 'base64'));
}
