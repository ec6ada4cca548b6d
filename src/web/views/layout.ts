/** Renders the HTML document and the navigation that surround every view. */
import { manualPagePath } from '../../model/network/address.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';

export interface PageLayoutOptions {
  readonly title: string;
  readonly accountName?: string;
  /** A line of text above the navigation. */
  readonly banner?: string;
  /** The path of the current view, which is highlighted in the navigation. */
  readonly currentPath?: string;
  /** If this is set, the browser reloads the page periodically, for example until the user has logged in. */
  readonly autoReload?: boolean;
  /** If this is set, the browser keeps the content current. */
  readonly follows?: boolean;
}

const navigationLinks = [
  ['/', 'Overview'],
  ['/packages', 'Packages'],
  ['/plan', 'Plan'],
  ['/runs', 'Runs'],
] as const;

const logo = markup`<svg viewBox="0 0 20 20" aria-hidden="true"><rect y="7" width="5" height="13" rx="1.5"/><rect x="7.5" width="5" height="13" rx="1.5" opacity=".5"/><rect x="15" y="7" width="5" height="13" rx="1.5"/></svg>`;

export function renderPageLayout(
  { title, accountName, currentPath, banner, autoReload = false, follows = false }: PageLayoutOptions,
  content: SafeHtml,
): string {
  const links = navigationLinks.map(
    ([path, name]) => markup`<a href="${path}"${path === currentPath ? markup` aria-current="page"` : emptyHtml}>${name}</a>`,
  );
  return markup`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        ${autoReload ? markup`<noscript><meta http-equiv="refresh" content="5" /></noscript>` : emptyHtml}
        <title>${title} - proxroll</title>
        <link rel="stylesheet" href="/style.css" />
        <script src="/script.js" defer></script>
      </head>
      <body>
        <header>${banner === undefined ? emptyHtml : markup`<p class="banner">${banner}</p>`}
          <nav><div class="brand">${logo}<span>proxroll</span></div>${accountName === undefined ? emptyHtml : markup`${links}<a href="${manualPagePath}" target="_blank">Manual</a><span class="account">${accountName}</span>`}</nav>
        </header>
        <main${currentPath === '/' ? emptyHtml : markup` class="narrow"`}${autoReload ? markup` data-awaits-login` : emptyHtml}${follows ? markup` data-follows` : emptyHtml}>${content}</main>
        <p id="toast" role="status"></p>
        <p id="offline-time" aria-hidden="true"></p>
      </body>
    </html> `.source;
}

/** Renders the page that tells a visitor why access is denied and what to do about it. */
export function renderAccessDeniedPage(
  login: 'none' | 'half' | 'over' | 'refused' | 'silent' | 'no-right',
  host: string,
  detail: string,
): string {
  const proxmox = markup`<a href="https://${host}:8006/" target="_blank">Proxmox VE</a>`;
  const texts: Readonly<Record<typeof login, readonly [title: string, text: SafeHtml]>> = {
    none: [
      'You are not logged in',
      markup`Log in to ${proxmox} under the same host name that you used for this page. This page will reload automatically.`,
    ],
    half: ['Your login is not complete', markup`Enter your second factor in ${proxmox}. This page will reload automatically.`],
    over: ['Your session has expired', markup`Open ${proxmox} again. This page will reload automatically.`],
    refused: ['Proxmox VE rejected your login', markup`Log in to ${proxmox} again, then reload this page.`],
    silent: [
      'Proxmox VE is not responding',
      markup`Your login cannot be verified: ${detail}. Check <code>systemctl status pvedaemon</code>. This page will reload automatically.`,
    ],
    'no-right': [
      'You do not have permission to view any node or guest',
      markup`${detail} needs Sys.Audit on a node or VM.Audit on a guest in Proxmox VE.`,
    ],
  };
  const [title, text] = texts[login];
  const autoReload = login !== 'refused' && login !== 'no-right';
  return renderPageLayout(
    { title, autoReload },
    markup`<h1>${title}</h1>
      <p>${text}</p>`,
  );
}
