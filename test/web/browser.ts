/** Headless Chromium for browser tests. Playwright drives the installed Debian package and downloads no browser of its own. */
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';
import { findOnPath } from '../support/required-programs.ts';

/** These flags keep Chromium off the network: it starts no background service. */
const offlineFlags = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-quic',
  '--disable-sync',
  '--no-first-run',
];

/** @param address - The only host besides localhost that it can reach. */
export async function launchBrowser(address = '127.0.0.1'): Promise<Browser> {
  const executablePath = findOnPath('chromium');
  if (executablePath === undefined) throw new Error('chromium is not on PATH: apt-get install chromium');
  return chromium.launch({
    executablePath,
    args: [`--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE ${address}`, ...offlineFlags, '--disable-gpu'],
  });
}

/** Opens a tab with its own cookies that accepts self-signed certificates. */
export async function openTab(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  return browser.newPage({ ignoreHTTPSErrors: true, ...options });
}

/** Sets the cookie that a login to Proxmox VE leaves in the browser. */
export async function logIn(tab: Page, url: string, ticket: string): Promise<void> {
  await tab.context().addCookies([{ url, name: 'PVEAuthCookie', value: ticket, secure: true, sameSite: 'Lax' }]);
}
