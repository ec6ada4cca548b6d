/** A request of a browser and its answer, as the page sees them. */

export interface PageRequest {
  readonly method: string;
  readonly path: string;
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: string;
  /** The address of the browser. */
  readonly from: string;
}

export type PageResponse =
  | { readonly status: number; readonly headers: Readonly<Record<string, string>>; readonly body: string }
  /** Events that are sent as they happen, until the browser goes. */
  | { readonly live: (send: (event: string, data: string) => void, gone: AbortSignal) => Promise<void> };

/** Nothing from elsewhere gets in, no other page may show this one, and nothing of it is kept. */
export const securityHeaders: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  // With `no-referrer` browsers send `Origin: null` with our own forms.
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
};

export function buildHtmlResponse(status: number, body: string, headers: Readonly<Record<string, string>> = {}): PageResponse {
  return { status, headers: { ...securityHeaders, 'content-type': 'text/html; charset=utf-8', ...headers }, body };
}
