/** HTTP requests. Addresses, headers and bodies may hold secrets, so errors contain nothing of them but scheme, host and port. */

export interface HttpRequest {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly deadlineMs: number;
  /** A dry run refuses `changes`. */
  readonly effect: 'reads' | 'changes';
  /** PEM certificates to trust instead of the system's CAs: another CA, or the server's own certificate. */
  readonly trusts?: string;
  /** Trust only the certificate that a person has accepted for this address with `proxroll trust`. */
  readonly accepted?: true;
  /** In characters, if the answer may be longer than `longestBody`. */
  readonly maxBodyLength?: number;
  /** Accept any certificate: only for asking whether something answers, without secrets in the request. */
  readonly anyCertificate?: true;
}

export interface HttpResponse {
  readonly status: number;
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** Characters that are read of an answer: an endless one must not fill the memory. */
export const maxResponseBodyLength = 64 * 1024;

export interface Http {
  /**
   * Any status is an answer, not an error. A redirect is not followed: what is meant for one host must not go to another.
   * @throws HttpRequestError when there is no answer
   */
  send(request: HttpRequest): Promise<HttpResponse>;
}

/**
 * `unreachable`: no connection, nothing was sent. `certificate`: the server cannot be trusted, nothing was sent. `no-answer`: the deadline passed or
 * the connection broke; the request may have been heard. `dry-run`: a changing request under `--dry-run`; nothing was sent.
 */
export type HttpErrorKind = 'unreachable' | 'certificate' | 'no-answer' | 'dry-run';

export class HttpRequestError extends Error {
  override readonly name = 'HttpFailure';
  constructor(
    readonly kind: HttpErrorKind,
    readonly origin: string,
    readonly detail: string,
    options?: { readonly cause?: unknown },
  ) {
    super(`${origin}: ${detail}`, options);
  }
}

/** Scheme, host and port of an address, which are no secrets. */
export function getUrlOrigin(url: string): string {
  try {
    const { protocol, host } = new URL(url);
    return `${protocol}//${host}`;
  } catch {
    // The text itself may be a secret that was put in the wrong place.
    return 'an invalid address';
  }
}

export function createDryRunHttp(inner: Http): Http {
  return {
    send: (request) =>
      request.effect === 'changes'
        ? Promise.reject(new HttpRequestError('dry-run', getUrlOrigin(request.url), 'not sent, because this is a dry run'))
        : inner.send(request),
  };
}
