/** Fetches the current page again without a visible reload. */
import { getElement, mergeNode, parseMainElement } from './dom.ts';

const loginPollIntervalMs = 5000;
/** A node that loses power does not close the connection. */
const responseTimeoutMs = 30_000;
let latestRequest = 0;

/**
 * Updates the page's content from the server.
 *
 * @param keep - Selects the elements that must not be changed.
 * @returns False if the server did not answer with the page.
 */
export async function refreshPage(keep?: string): Promise<boolean> {
  const request = ++latestRequest;
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(responseTimeoutMs) });
    if (response.status === 401 || response.status === 403) location.reload();
    // The page of a package is gone once its update is installed.
    if (!response.ok && response.status !== 404) return false;
    const main = parseMainElement(await response.text());
    // A slow response must not overwrite the result of a later request.
    if (request === latestRequest) mergeNode(getElement('main'), main, keep);
    return true;
  } catch {
    return false;
  }
}

/** Updates the page except for its live sections, for which the event stream may already have sent newer content. */
export function refreshStaticSections(): Promise<boolean> {
  return refreshPage('[data-live]');
}

/** Polls until the user has logged in to Proxmox VE in another tab. */
export function reloadOnceLoggedIn(): void {
  const check = async () => {
    const response = await fetch(location.href).catch(() => undefined);
    if (response !== undefined && response.status !== 401 && response.status !== 503) location.reload();
  };
  setInterval(() => void check(), loginPollIntervalMs);
  document.addEventListener('visibilitychange', () => void check());
}
