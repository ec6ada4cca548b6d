/** Applies the server's event stream to the page, and reconnects after the server has been unreachable. */
import { getElement, mergeNode } from './dom.ts';
import { refreshPage, refreshStaticSections } from './page-refresh.ts';
import { showToast } from './toast.ts';

/** If no event arrives for this long, the stream counts as disconnected, because a node that loses power does not close the connection. */
const maxSilenceMs = 30_000;
const reconnectDelayMs = 3000;
const pollIntervalMs = 3000;

let stream: EventSource | undefined;
let lastEventAtMs = 0;
let offlineSinceMs: number | undefined;

export function followLiveUpdates(): void {
  lastEventAtMs = Date.now();
  connect();
  // The server accepts only a few event streams at a time, so a hidden browser tab closes its stream.
  document.addEventListener('visibilitychange', () => {
    disconnect();
    lastEventAtMs = Date.now();
    if (!document.hidden) connect();
  });
  setInterval(checkConnection, 1000);
}

/** Keeps a page without live sections current. */
export function pollPage(): void {
  lastEventAtMs = Date.now();
  const poll = async () => {
    if (!document.hidden) ((await refreshPage()) ? markOnline : markOffline)();
    setTimeout(() => void poll(), pollIntervalMs);
  };
  setTimeout(() => void poll(), pollIntervalMs);
}

function connect(): void {
  const source = new EventSource('/live');
  stream = source;
  const onEvent = (name: string, apply: (data: string) => void = () => undefined) =>
    source.addEventListener(name, ({ data }: MessageEvent<string>) => {
      markOnline();
      apply(data);
    });
  onEvent('open');
  onEvent('alive');
  onEvent('login', () => location.reload());
  onEvent('inventory', (version) => {
    if (version !== getElement('#inventory').dataset['version']) void refreshStaticSections();
  });
  for (const { id } of document.querySelectorAll('[data-live]')) onEvent(id, (html) => updateSection(id, html));
  source.addEventListener('error', () => void recover(source));
}

function disconnect(): void {
  stream?.close();
  stream = undefined;
}

function updateSection(id: string, html: string): void {
  const section = getElement(`#${id}`);
  const next = section.cloneNode(false) as HTMLElement;
  next.innerHTML = html;
  mergeNode(section, next);
  document.title = `${getElement('h1').textContent} - proxroll`;
}

async function recover(source: EventSource): Promise<void> {
  if (source.readyState !== EventSource.CLOSED) return markOffline();
  // The browser does not retry after an HTTP error, such as the one for too many streams, so the page is polled instead.
  if (await refreshPage()) markOnline();
  else markOffline();
  setTimeout(() => {
    if (stream === source) connect();
  }, reconnectDelayMs);
}

function checkConnection(): void {
  if (!document.hidden && offlineSinceMs === undefined && Date.now() - lastEventAtMs > maxSilenceMs) {
    disconnect();
    markOffline();
    connect();
  }
  if (offlineSinceMs === undefined) return;
  const seconds = Math.round((Date.now() - offlineSinceMs) / 1000);
  getElement('#offline-time').textContent = `offline for ${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

function markOnline(): void {
  lastEventAtMs = Date.now();
  if (offlineSinceMs === undefined) return;
  offlineSinceMs = undefined;
  document.body.classList.remove('offline');
  getElement('#offline-time').textContent = '';
  showToast('');
}

function markOffline(): void {
  if (offlineSinceMs !== undefined) return;
  offlineSinceMs = lastEventAtMs;
  document.body.classList.add('offline');
  const rebooting = document.querySelector<HTMLElement>('[data-rebooting-node]')?.dataset['rebootingNode'];
  const cause = rebooting === undefined ? `No response from ${location.hostname}.` : `${rebooting} is rebooting.`;
  showToast(`${cause} This page will reconnect automatically.`);
}
