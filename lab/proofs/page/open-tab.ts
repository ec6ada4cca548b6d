/** Keeps the overview open in Chromium, without ever reloading it. */
import { launchBrowser, logIn, openTab } from '../../../test/web/browser.ts';
import { createTicket } from '../../../test/web/fake-proxmox-login.ts';
import { stretchTimeoutMs } from '../../machine-load.ts';

export interface OpenTab {
  /** Waits for the result of a run, closes the browser, and lists what the tab has failed to do. */
  finish(): Promise<readonly string[]>;
}

export async function keepOverviewOpen(address: string, name: string): Promise<OpenTab> {
  const url = `https://${address}:8016`;
  const browser = await launchBrowser(address);
  const tab = await openTab(browser);
  await logIn(tab, url, encodeURIComponent(createTicket(name, Date.now())));
  await tab.goto(url);
  const appears = (selector: string, timeout: number) =>
    tab
      .locator(selector)
      .waitFor({ timeout })
      .then(
        () => true,
        () => false,
      );
  const wasOffline = appears('body.offline', 0);
  return {
    finish: async () => {
      const hasResult = await appears('body:not(.offline) #result', stretchTimeoutMs(60_000));
      await browser.close();
      return [...((await wasOffline) ? [] : ['it never said that it was offline']), ...(hasResult ? [] : ['it does not show the result'])];
    },
  };
}
