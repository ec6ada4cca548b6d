/** Defines the HTTP request and response types that the web UI's routes use, independently of the HTTP server implementation. */

export interface WebUiRequest {
  readonly method: string;
  readonly path: string;
  /** The part of the URL after the question mark. */
  readonly query?: string;
  /** Header names are in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: string;
  /** The IP address of the browser. */
  readonly from: string;
}

export interface WebUiTextResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export type WebUiResponse =
  | WebUiTextResponse
  /** A live response streams server-sent events until the browser disconnects. */
  | { readonly live: (send: (event: string, data: string) => void, gone: AbortSignal) => Promise<void> };

/** These headers forbid content from other origins, embedding in frames, and caching. */
export const httpSecurityHeaders: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  // The stricter `no-referrer` cannot be used, because browsers would then send `Origin: null` when they submit the page's own forms.
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
};

export function buildHtmlResponse(status: number, body: string, headers: Readonly<Record<string, string>> = {}): WebUiTextResponse {
  return { status, headers: { ...httpSecurityHeaders, 'content-type': 'text/html; charset=utf-8', ...headers }, body };
}

export function buildJsonResponse(status: number, body: object, headers: Readonly<Record<string, string>> = {}): WebUiTextResponse {
  return { status, headers: { ...httpSecurityHeaders, 'content-type': 'application/json', ...headers }, body: `${JSON.stringify(body)}\n` };
}
