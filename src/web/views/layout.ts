/** What is around every view. */
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';

export interface PageLayoutOptions {
  readonly title: string;
  readonly who?: string;
  /** The path of this view. */
  readonly at?: string;
  /** Something is missing that may be there any moment: the browser asks again by itself. */
  readonly waits?: boolean;
}

const navigationLinks = [
  ['/', 'proxroll'],
  ['/plan', 'Plan'],
  ['/runs', 'Runs'],
] as const;

export function renderPageLayout({ title, who, at, waits = false }: PageLayoutOptions, ...content: readonly SafeHtml[]): string {
  return markup`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        ${waits ? markup`<noscript><meta http-equiv="refresh" content="5" /></noscript>` : emptyHtml}
        <title>${title}</title>
        <link rel="stylesheet" href="/style.css" />
        <script src="/script.js" defer></script>
      </head>
      <body>
        <header>
          ${(who === undefined ? navigationLinks.slice(0, 1) : navigationLinks).map(([path, name]) => markup`<a href="${path}"${path === at ? markup` aria-current="page"` : emptyHtml}>${name}</a>`)}
          ${who === undefined ? emptyHtml : markup`<span class="soft who">${who}</span>`}
        </header>
        <main${at === '/' ? markup` class="wide"` : emptyHtml}${waits ? markup` data-waits` : emptyHtml}>${content}</main>
        <p id="said" role="status"></p>
        <p id="since" aria-hidden="true"></p>
      </body>
    </html> `.source;
}

/** For whoever cannot get in, with what to do next. */
export function renderAccessDeniedPage(
  login: 'none' | 'half' | 'over' | 'refused' | 'silent' | 'no-right',
  host: string,
  detail: string,
): string {
  const proxmox = markup`<a href="https://${host}:8006/" target="_blank">Proxmox VE</a>`;
  const texts: Readonly<Record<typeof login, readonly [title: string, text: SafeHtml]>> = {
    none: ['You are not logged in', markup`Log in to ${proxmox} on this address. This page continues by itself.`],
    half: ['Your login is not complete', markup`Enter your second factor in ${proxmox}. This page continues by itself.`],
    over: ['Your login is too old', markup`Open ${proxmox} again. This page continues by itself.`],
    refused: ['Proxmox VE refuses your login', markup`Log in to ${proxmox} again, then reload this page.`],
    silent: [
      'Proxmox VE does not answer',
      markup`It checks your login. Seen: ${detail}. Next: <code>systemctl status pvedaemon</code>. This page continues by itself.`,
    ],
    'no-right': ['You may not audit any node or guest', markup`${detail} needs Sys.Audit on a node or VM.Audit on a guest in Proxmox VE.`],
  };
  const [title, text] = texts[login];
  const waits = login !== 'refused' && login !== 'no-right';
  return renderPageLayout(
    { title, waits },
    markup`<h1>${title}</h1>
      <p>${text}</p>`,
  );
}
