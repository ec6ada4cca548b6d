/** Sends HTTP requests. It does without fetch, which supports no custom certificates and costs 16 MiB of memory. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { isIP, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { omitUndefined } from '../../model/omit-undefined.ts';
import {
  HttpRequestError,
  maxResponseBodyLength,
  getUrlOrigin,
  type HttpClient,
  type HttpResponse,
  type HttpErrorKind,
  type HttpRequest,
} from '../../ports/http.ts';
import type { ServerAddress } from '../../ports/net.ts';

declare module 'net' {
  /** Node.js has had this since 18.18, but the types for release 18 lack it. */
  function setDefaultAutoSelectFamilyAttemptTimeout(timeoutMs: number): void;
}

/**
 * Node.js 20 gives up each address of a server but the last after 250 ms, which a distant one cannot meet. This limit covers a handshake
 * that loses two packets, and leaves a notification time for the second address if the first is silent.
 */
const addressTimeoutMs = 5000;

/**
 * Creates the HTTP client.
 *
 * @param accepted Returns the certificate fingerprint that the administrator has trusted for an origin.
 */
export function createHttpClient(accepted: (origin: string) => Promise<string | undefined> = () => Promise.resolve(undefined)): HttpClient {
  setDefaultAutoSelectFamilyAttemptTimeout(addressTimeoutMs);
  return {
    async send(request) {
      const signal = AbortSignal.timeout(request.deadlineMs);
      try {
        if (request.accepted === true) {
          const socket = await connectWithPinnedCertificate(request, await accepted(getUrlOrigin(request.url)), signal);
          return await sendRequest(request, signal, { createConnection: () => socket });
        }
        return await sendRequest(request, signal);
      } catch (error) {
        if (error instanceof HttpRequestError) throw error;
        throw toHttpError(request, error, signal.aborted);
      }
    },
  };
}

/**
 * Opens a TLS connection and compares the server's certificate with the trusted fingerprint before any request data is sent.
 *
 * @throws HttpRequestError if the server presents a different certificate.
 */
async function connectWithPinnedCertificate({ url }: HttpRequest, accepted: string | undefined, signal: AbortSignal): Promise<TLSSocket> {
  const server = parseServer(url);
  const socket = await openUnverifiedTlsSocket(server, server.host, signal);
  const presented = socket.getPeerCertificate().fingerprint256;
  if (presented === accepted) return socket;
  socket.destroy();
  const expectation = accepted === undefined ? 'is not trusted yet' : `differs from the trusted one, ${accepted}`;
  throw new HttpRequestError(
    'certificate',
    getUrlOrigin(url),
    `its certificate ${presented} ${expectation}; verify the fingerprint, then run: proxroll trust ${server.host}`,
  );
}

function parseServer(url: string): ServerAddress {
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || '443') };
}

/**
 * Opens a TLS connection that accepts any certificate, so the caller has to check it.
 *
 * @param name The server name to send for SNI.
 */
export async function openUnverifiedTlsSocket(server: ServerAddress, name: string, signal: AbortSignal): Promise<TLSSocket> {
  const { connect } = await import('node:tls');
  const socket = connect({ ...server, rejectUnauthorized: false, ...(isIP(name) === 0 ? { servername: name } : {}) });
  const abort = (): void => void socket.destroy(new Error('the TLS connection timed out'));
  signal.addEventListener('abort', abort, { once: true });
  try {
    await once(socket, 'secureConnect');
    return socket;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

/** Returns the SHA-256 fingerprint in the format that browsers and openssl display. */
export async function fetchCertificateFingerprint(origin: string): Promise<string> {
  const server = parseServer(origin);
  const socket = await openUnverifiedTlsSocket(server, server.host, AbortSignal.timeout(10_000));
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

async function sendRequest(
  { method, url, headers, body, trusts, anyCertificate, maxBodyLength }: HttpRequest,
  signal: AbortSignal,
  connectionOptions: RequestOptions = { agent: false },
): Promise<HttpResponse> {
  const { request } = await (url.startsWith('http:') ? import('node:http') : import('node:https'));
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const tlsOptions = anyCertificate === true ? { rejectUnauthorized: false } : omitUndefined({ ca: trusts });
    // Some services, such as Discord, refuse a request that names no client.
    const clientRequest = request(url, {
      method,
      signal,
      ...connectionOptions,
      ...tlsOptions,
      headers: { 'user-agent': 'proxroll', ...headers },
    });
    clientRequest.once('response', resolve);
    clientRequest.once('error', reject);
    clientRequest.end(body);
  });
  const headerEntries = Object.entries(response.headers).map(([name, value]) => [
    name,
    Array.isArray(value) ? value.join(', ') : (value ?? ''),
  ]);
  return {
    status: response.statusCode ?? 0,
    headers: Object.fromEntries(headerEntries) as Record<string, string>,
    body: await readBody(response, maxBodyLength),
  };
}

async function readBody(chunks: AsyncIterable<unknown>, maxLength = maxResponseBodyLength): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of chunks) {
    text += decoder.decode(chunk as Uint8Array, { stream: true });
    if (text.length >= maxLength) return text.slice(0, maxLength);
  }
  return text + decoder.decode();
}

const connectErrorCodes = /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|EADDRNOTAVAIL|ENOTFOUND|EAI_\w+|ERR_INVALID_URL)$/;
/** OpenSSL and Node.js use these codes for certificate problems and for servers that do not speak TLS. */
const tlsErrorCodes = /CERT|SELF_SIGNED|UNABLE_TO_|ERR_TLS|ERR_SSL|HOSTNAME_MISMATCH|^EPROTO$|INVALID_CA|INVALID_PURPOSE/;

function toHttpError({ url, deadlineMs }: HttpRequest, error: unknown, timedOut: boolean): HttpRequestError {
  const origin = getUrlOrigin(url);
  if (timedOut) return new HttpRequestError('no-answer', origin, `no answer within ${Math.round(deadlineMs / 1000)} s`);
  const { code, message } = findRootCause(error);
  const kind: HttpErrorKind = tlsErrorCodes.test(code) ? 'certificate' : connectErrorCodes.test(code) ? 'unreachable' : 'no-answer';
  // The original message for an invalid URL is not used, because it quotes the URL, which may contain a secret.
  const detail = code === 'ERR_INVALID_URL' ? 'the URL is invalid' : [message, code].filter((part) => part !== '').join(', ');
  return new HttpRequestError(kind, origin, detail);
}

/** Finds the underlying error of a failed request. If the host has several addresses, it is the first entry of an AggregateError. */
function findRootCause(error: unknown): { readonly code: string; readonly message: string } {
  let current = error;
  for (;;) {
    if (!(current instanceof Error)) return { code: '', message: String(current) };
    const { code } = current as NodeJS.ErrnoException;
    const cause: unknown = current instanceof AggregateError ? current.errors[0] : current.cause;
    if (!(cause instanceof Error)) return { code: typeof code === 'string' ? code : '', message: current.message.split('\n')[0] ?? '' };
    current = cause;
  }
}
