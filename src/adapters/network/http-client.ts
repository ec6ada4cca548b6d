/**
 * HTTPS by Node's own fetch; by `node:https` if other certificates are to be trusted, which fetch does not offer. Without TLS by `node:http`: fetch
 * takes 16 MiB of memory once it is used.
 */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { omitUndefined } from '../../model/omit-undefined.ts';
import {
  HttpRequestError,
  maxResponseBodyLength,
  getUrlOrigin,
  type Http,
  type HttpResponse,
  type HttpErrorKind,
  type HttpRequest,
} from '../../ports/http.ts';
import type { ServerAddress } from '../../ports/net.ts';

/** @param accepted the fingerprint of the certificate that a person has accepted for an origin */
export function createHttpClient(accepted: (origin: string) => Promise<string | undefined> = () => Promise.resolve(undefined)): Http {
  return {
    async send(request) {
      const signal = AbortSignal.timeout(request.deadlineMs);
      try {
        if (request.accepted === true) {
          const socket = await connectWithPinnedCertificate(request, await accepted(getUrlOrigin(request.url)), signal);
          return await sendWithNodeRequest(request, signal, { createConnection: () => socket });
        }
        const isUsual = !request.url.startsWith('http:') && request.trusts === undefined && request.anyCertificate !== true;
        return isUsual ? await sendWithFetch(request, signal) : await sendWithNodeRequest(request, signal);
      } catch (error) {
        if (error instanceof HttpRequestError) throw error;
        throw toHttpError(request, error, signal.aborted);
      }
    },
  };
}

async function sendWithFetch(
  { method, url, headers, body, maxBodyLength: longest }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpResponse> {
  const response = await fetch(url, { method, signal, redirect: 'manual', ...omitUndefined({ headers, body }) });
  return {
    status: response.status,
    headers: Object.fromEntries(response.headers),
    body: response.body === null ? '' : await readBody(response.body, longest),
  };
}

/** Nothing is sent to a server with another certificate. @throws HttpRequestError */
async function connectWithPinnedCertificate({ url }: HttpRequest, accepted: string | undefined, signal: AbortSignal): Promise<TLSSocket> {
  const server = parseServer(url);
  const socket = await openUnverifiedTlsSocket(server, server.host, signal);
  const shown = socket.getPeerCertificate().fingerprint256;
  if (shown === accepted) return socket;
  socket.destroy();
  const instead = accepted === undefined ? 'it was never accepted' : `${accepted} was accepted`;
  throw new HttpRequestError(
    'certificate',
    getUrlOrigin(url),
    `it shows the certificate ${shown}, and ${instead}; compare it and accept it with: proxroll trust ${server.host}`,
  );
}

function parseServer(url: string): ServerAddress {
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || '443') };
}

/** A TLS connection that accepts any certificate. @param name the server name that is asked for */
export async function openUnverifiedTlsSocket(server: ServerAddress, name: string, signal: AbortSignal): Promise<TLSSocket> {
  const { connect } = await import('node:tls');
  const socket = connect({ ...server, rejectUnauthorized: false, ...(isIP(name) === 0 ? { servername: name } : {}) });
  const giveUp = (): void => void socket.destroy(new Error('no answer in time'));
  signal.addEventListener('abort', giveUp, { once: true });
  try {
    await once(socket, 'secureConnect');
    return socket;
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}

/** The fingerprint of the server's certificate, as browsers and openssl print it. */
export async function fetchCertificateFingerprint(origin: string): Promise<string> {
  const server = parseServer(origin);
  const socket = await openUnverifiedTlsSocket(server, server.host, AbortSignal.timeout(10_000));
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

async function sendWithNodeRequest(
  { method, url, headers, body, trusts, anyCertificate, maxBodyLength: longest }: HttpRequest,
  signal: AbortSignal,
  way: RequestOptions = { agent: false },
): Promise<HttpResponse> {
  const { request } = await (url.startsWith('http:') ? import('node:http') : import('node:https'));
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const trusting = anyCertificate === true ? { rejectUnauthorized: false } : omitUndefined({ ca: trusts });
    const sent = request(url, { method, signal, ...way, ...trusting, ...omitUndefined({ headers }) });
    sent.once('response', resolve);
    sent.once('error', reject);
    sent.end(body);
  });
  const named = Object.entries(response.headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(', ') : (value ?? '')]);
  return {
    status: response.statusCode ?? 0,
    headers: Object.fromEntries(named) as Record<string, string>,
    body: await readBody(response, longest),
  };
}

async function readBody(chunks: AsyncIterable<unknown>, longest = maxResponseBodyLength): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  for await (const chunk of chunks) {
    text += decoder.decode(chunk as Uint8Array, { stream: true });
    if (text.length >= longest) return text.slice(0, longest);
  }
  return text + decoder.decode();
}

const connectErrorCodes =
  /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|EADDRNOTAVAIL|ENOTFOUND|EAI_\w+|UND_ERR_CONNECT_TIMEOUT|ERR_INVALID_URL)$/;
/** Errors of OpenSSL and Node about certificates, and about a server that speaks no TLS. */
const tlsErrorCodes = /CERT|SELF_SIGNED|UNABLE_TO_|ERR_TLS|ERR_SSL|HOSTNAME_MISMATCH|^EPROTO$|INVALID_CA|INVALID_PURPOSE/;

function toHttpError({ url, deadlineMs }: HttpRequest, error: unknown, late: boolean): HttpRequestError {
  const origin = getUrlOrigin(url);
  if (late) return new HttpRequestError('no-answer', origin, `no answer within ${Math.round(deadlineMs / 1000)} s`);
  const { code, message } = findRootCause(error);
  const kind: HttpErrorKind = tlsErrorCodes.test(code) ? 'certificate' : connectErrorCodes.test(code) ? 'unreachable' : 'no-answer';
  // fetch repeats an address that it cannot read, and that may be a secret.
  const detail = code === 'ERR_INVALID_URL' ? 'this is not an address' : [message, code].filter((part) => part !== '').join(', ');
  return new HttpRequestError(kind, origin, detail);
}

/** fetch says `fetch failed` and has the reason as its cause; several addresses of one host are an AggregateError with the same code. */
function findRootCause(error: unknown): { readonly code: string; readonly message: string } {
  let here = error;
  for (;;) {
    if (!(here instanceof Error)) return { code: '', message: String(here) };
    const { code } = here as NodeJS.ErrnoException;
    const below: unknown = here instanceof AggregateError ? here.errors[0] : here.cause;
    if (!(below instanceof Error)) return { code: typeof code === 'string' ? code : '', message: here.message.split('\n')[0] ?? '' };
    here = below;
  }
}
