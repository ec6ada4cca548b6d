/** The interface for HTTP requests. URLs, headers and bodies may contain secrets, so errors include only the scheme, host and port. */

export interface HttpRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly deadlineMs: number;
  /** Whether the request only reads or also changes something. A dry run refuses requests that change something. */
  readonly effect: 'reads' | 'changes';
  /** PEM certificates to trust instead of the system's CAs. They can be a private CA's certificate or the server's own certificate. */
  readonly trusts?: string;
  /** If true, only the certificate that was accepted for this address with `proxroll trust` is trusted. */
  readonly accepted?: true;
  /** Overrides `maxResponseBodyLength` for a response that is expected to be larger. */
  readonly maxBodyLength?: number;
  /** If true, any certificate is accepted. Use it only for reachability checks whose request contains no secrets. */
  readonly anyCertificate?: true;
}

export interface HttpResponse {
  readonly status: number;
  /** The header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** Only this many characters of a response are read, so that an endless response cannot exhaust the memory. */
export const maxResponseBodyLength = 64 * 1024;

export interface HttpClient {
  /**
   * Sends the request and returns the response, whatever its HTTP status. Redirects are not followed, so that credentials never reach
   * another host.
   *
   * @throws HttpRequestError if there is no response.
   */
  send(request: HttpRequest): Promise<HttpResponse>;
}

/**
 * Explains why a request got no response.
 *
 * - `unreachable`: no connection could be made, so nothing was sent.
 * - `certificate`: the server is not trusted, so nothing was sent.
 * - `no-answer`: the request timed out or the connection broke, so the server may have received it.
 * - `dry-run`: the request would change something and was not sent.
 */
export type HttpErrorKind = 'unreachable' | 'certificate' | 'no-answer' | 'dry-run';

export class HttpRequestError extends Error {
  override readonly name = 'HttpRequestError';
  constructor(
    readonly kind: HttpErrorKind,
    readonly origin: string,
    readonly detail: string,
    options?: { readonly cause?: unknown },
  ) {
    super(`${origin}: ${detail}`, options);
  }
}

/** Returns the scheme, host and port of a URL, which are safe to log. */
export function getUrlOrigin(url: string): string {
  try {
    const { protocol, host } = new URL(url);
    return `${protocol}//${host}`;
  } catch {
    // The invalid text is not shown, because it may be a secret that was pasted into the wrong setting.
    return 'an invalid address';
  }
}

export function createDryRunHttp(inner: HttpClient): HttpClient {
  return {
    send: (request) =>
      request.effect === 'changes'
        ? Promise.reject(new HttpRequestError('dry-run', getUrlOrigin(request.url), 'not sent, because this is a dry run'))
        : inner.send(request),
  };
}
