/** Serves the web UI over TLS, on the socket that systemd passes to the process. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { WebUiResponse, WebUiRequest } from '../../web/http-messages.ts';
import { WebConnectionTracker, defaultWebServerLimits, type WebServerLimits } from './web-connections.ts';

const maxBodyBytes = 4096;
/** Every TLS connection starts with this byte, which distinguishes it from plain HTTP. */
const tlsHandshakeByte = 22;

export interface WebServer {
  readonly port: number;
  /** Resolves once there has been no request for `ms`. */
  idle(ms: number): Promise<void>;
  close(): Promise<void>;
}

/**
 * Starts the web UI's HTTPS server.
 *
 * @param socket Either a file descriptor that is already listening, or the address to listen on.
 */
export async function startWebServer(
  socket: { readonly fd: number } | { readonly host: string; readonly port: number },
  certificate: { readonly key: string; readonly cert: string },
  handleRequest: (request: WebUiRequest) => Promise<WebUiResponse>,
  onUnexpectedError: (error: unknown) => void,
  limits: WebServerLimits = defaultWebServerLimits,
): Promise<WebServer> {
  const [{ createServer }, { createServer: createHttpServer }, { createServer: createTcpServer }] = await Promise.all([
    import('node:https'),
    import('node:http'),
    import('node:net'),
  ]);
  let activeRequests = 0;
  let lastRequestAtMs = performance.now();
  const connections = new WebConnectionTracker(limits);
  const httpsServer = createServer({ ...certificate, minVersion: 'TLSv1.2' }, (request, response) => {
    const { socket: client } = request;
    activeRequests += 1;
    response.once('close', () => connections.awaitNextRequest(client));
    const handle = async (): Promise<void> => {
      const body = await readRequestBody(request);
      if (body === 'too-long') response.writeHead(413, { connection: 'close' }).end();
      else if (body !== 'aborted')
        await connections.whileAnswering(client, () => respondToRequest(request, body.text, response, handleRequest));
    };
    void handle()
      .catch((error: unknown) => {
        onUnexpectedError(error);
        if (!response.headersSent) response.writeHead(500, { 'content-type': 'text/plain' });
        response.end('Internal server error. For details, run this on the node: journalctl -u proxroll-page\n');
      })
      .finally(() => {
        activeRequests -= 1;
        lastRequestAtMs = performance.now();
      });
  });
  httpsServer.on('secureConnection', (client) => connections.upgradeToTls(client));
  // Plain HTTP is redirected to HTTPS, because users often type http:// or omit the scheme.
  const redirectServer = createHttpServer(({ headers: { host = '' }, url = '/' }, response) => {
    const isAddress = /^[\w.:[\]-]+$/.test(host) && url.startsWith('/');
    response.writeHead(isAddress ? 301 : 400, { connection: 'close', ...(isAddress ? { location: `https://${host}${url}` } : {}) }).end();
  });
  const server = createTcpServer((socket: Socket) => {
    socket.on('error', () => socket.destroy());
    if (!connections.admit(socket)) return;
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first);
      if (first[0] === tlsHandshakeByte) return httpsServer.emit('connection', socket);
      redirectServer.emit('connection', socket);
      return socket.resume();
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(socket, resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    idle: (ms) =>
      new Promise((resolve) => {
        const timer = setInterval(
          () => {
            if (activeRequests > 0 || performance.now() - lastRequestAtMs < ms) return;
            clearInterval(timer);
            resolve();
          },
          Math.min(ms, 1000),
        );
      }),
    close: () => {
      connections.closeAll();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}

export async function respondToRequest(
  request: IncomingMessage,
  body: string,
  response: ServerResponse,
  handleRequest: (request: WebUiRequest) => Promise<WebUiResponse>,
): Promise<void> {
  const headers = Object.fromEntries(
    Object.entries(request.headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(', ') : value]),
  );
  const [path = '', ...query] = (request.url ?? '').split('?');
  const reply = await handleRequest({
    method: request.method ?? '',
    path,
    query: query.join('?'),
    headers,
    body,
    // The socket accepts both IPv4 and IPv6, so IPv4 clients appear with the prefix `::ffff:`.
    from: request.socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? '',
  });
  if (!('live' in reply)) {
    response.writeHead(reply.status, reply.headers).end(reply.body);
    return;
  }
  const disconnected = new AbortController();
  // A disconnect is detected on the socket and not on the response, because the response to a pipelined request emits no `close` event.
  request.socket.once('close', () => disconnected.abort());
  // If the client disconnected while its login was being checked, the `close` event has already fired.
  if (request.socket.destroyed) return;
  response.writeHead(200, {
    connection: 'close',
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    'x-accel-buffering': 'no',
  });
  await reply.live((event, data) => {
    response.write(`event: ${event}\n${data.replaceAll(/^/gm, 'data: ')}\n\n`);
  }, disconnected.signal);
  response.end();
}

export async function readRequestBody(request: IncomingMessage): Promise<{ readonly text: string } | 'too-long' | 'aborted'> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of request as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxBodyBytes) return 'too-long';
      chunks.push(chunk);
    }
  } catch (error) {
    // The client has disconnected, or its deadline has passed.
    if ((error as NodeJS.ErrnoException).code === 'ECONNRESET') return 'aborted';
    throw error;
  }
  return { text: Buffer.concat(chunks).toString('utf8') };
}
