/** Serves the page over TLS, on the socket that systemd hands over. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { PageResponse, PageRequest } from '../../web/http-messages.ts';
import { ConnectionTracker, defaultConnectionLimits, type ConnectionLimits } from './web-connections.ts';

const maxBodyBytes = 4096;
/** The first byte of every TLS connection. */
const tlsHandshakeByte = 22;

export interface WebServer {
  readonly port: number;
  /** Resolves once nobody has looked for so long. */
  idle(ms: number): Promise<void>;
  close(): Promise<void>;
}

/** @param socket a file descriptor that listens already, or where to listen */
export async function startWebServer(
  socket: { readonly fd: number } | { readonly host: string; readonly port: number },
  certificate: { readonly key: string; readonly cert: string },
  answer: (request: PageRequest) => Promise<PageResponse>,
  onBug: (error: unknown) => void,
  limits: ConnectionLimits = defaultConnectionLimits,
): Promise<WebServer> {
  const [{ createServer }, { createServer: createPlain }, { createServer: createDoor }] = await Promise.all([
    import('node:https'),
    import('node:http'),
    import('node:net'),
  ]);
  let underWay = 0;
  let lastAtMs = performance.now();
  const connections = new ConnectionTracker(limits);
  const secure = createServer({ ...certificate, minVersion: 'TLSv1.2' }, (request, response) => {
    const { socket: client } = request;
    underWay += 1;
    response.once('close', () => connections.awaitNextRequest(client));
    const handle = async (): Promise<void> => {
      const body = await readBody(request);
      if (body === 'too-long') response.writeHead(413, { connection: 'close' }).end();
      else if (body !== 'aborted') await connections.whileAnswering(client, () => respond(request, body.text, response, answer));
    };
    void handle()
      .catch((error: unknown) => {
        onBug(error);
        if (!response.headersSent) response.writeHead(500, { 'content-type': 'text/plain' });
        response.end('This page has failed. The reason is in the log of its node: journalctl -u proxroll-page\n');
      })
      .finally(() => {
        underWay -= 1;
        lastAtMs = performance.now();
      });
  });
  secure.on('secureConnection', (client) => connections.upgradeToTls(client));
  // People type http://, and some leave it away.
  const plain = createPlain(({ headers: { host = '' }, url = '/' }, response) => {
    const isAddress = /^[\w.:[\]-]+$/.test(host) && url.startsWith('/');
    response.writeHead(isAddress ? 301 : 400, { connection: 'close', ...(isAddress ? { location: `https://${host}${url}` } : {}) }).end();
  });
  const server = createDoor((socket: Socket) => {
    socket.on('error', () => socket.destroy());
    if (!connections.admit(socket)) return;
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first);
      if (first[0] === tlsHandshakeByte) return secure.emit('connection', socket);
      plain.emit('connection', socket);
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
            if (underWay > 0 || performance.now() - lastAtMs < ms) return;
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

async function respond(
  request: IncomingMessage,
  body: string,
  response: ServerResponse,
  answer: (request: PageRequest) => Promise<PageResponse>,
): Promise<void> {
  const headers = Object.fromEntries(
    Object.entries(request.headers).map(([name, value]) => [name, Array.isArray(value) ? value.join(', ') : value]),
  );
  const answered = await answer({
    method: request.method ?? '',
    path: (request.url ?? '').split('?')[0] ?? '',
    headers,
    body,
    // One socket listens for both kinds of addresses.
    from: request.socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '') ?? '',
  });
  if (!('live' in answered)) {
    response.writeHead(answered.status, answered.headers).end(answered.body);
    return;
  }
  const gone = new AbortController();
  // A pipelined response gets no event of its own when the connection closes.
  request.socket.once('close', () => gone.abort());
  // A client that has left during the login check causes no further event.
  if (request.socket.destroyed) return;
  response.writeHead(200, {
    connection: 'close',
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    'x-accel-buffering': 'no',
  });
  await answered.live((event, data) => {
    response.write(`event: ${event}\n${data.replaceAll(/^/gm, 'data: ')}\n\n`);
  }, gone.signal);
  response.end();
}

async function readBody(request: IncomingMessage): Promise<{ readonly text: string } | 'too-long' | 'aborted'> {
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
