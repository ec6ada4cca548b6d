import assert from 'node:assert/strict';
import dns, { type LookupOptions } from 'node:dns';
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { createHttpClient } from '../../../src/adapters/network/http-client.ts';
import { HttpRequestError, maxResponseBodyLength, type HttpRequest } from '../../../src/ports/http.ts';
import { createSelfSignedCertificate } from '../../builders/certificate.ts';

const http = createHttpClient();
const secret = 'planted-secret-7';

const answers: RequestListener = (request, response) => {
  if (request.url?.startsWith('/silent') === true) return;
  if (request.url?.startsWith('/moved') === true) {
    response.writeHead(302, { location: '/elsewhere' }).end();
    return;
  }
  if (request.url?.startsWith('/endless') === true) {
    response.end('x'.repeat(maxResponseBodyLength * 3));
    return;
  }
  if (request.url?.startsWith('/broken') === true) {
    request.socket.destroy();
    return;
  }
  let body = '';
  request.on('data', (chunk: Buffer) => (body += chunk.toString()));
  request.on('end', () => {
    const { method, url, headers } = request;
    response.writeHead(201, { 'X-Seen': 'Yes' }).end(JSON.stringify({ method, url, type: headers['content-type'], body }));
  });
};

function to(url: string, more: Partial<HttpRequest> = {}): HttpRequest {
  return { method: 'POST', url, headers: { 'content-type': 'text/plain' }, body: 'grüße', deadlineMs: 2000, effect: 'changes', ...more };
}

async function failure(request: HttpRequest): Promise<HttpRequestError> {
  const error = await http.send(request).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof HttpRequestError, String(error));
  return error;
}

const { key, cert } = createSelfSignedCertificate();
const servers: readonly [name: string, server: Server, trusts: string | undefined][] = [
  ['over http', createServer(answers), undefined],
  ['over https with a certificate of its own', createTlsServer({ key, cert }, answers), cert],
];

for (const [name, server, trusts] of servers)
  describe(name, () => {
    let origin: string;
    const trust = trusts === undefined ? {} : { trusts };
    before(async () => {
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      origin = `${trusts === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    });
    after(() => {
      server.closeAllConnections();
      server.close();
    });

    test('sends the method, headers and body, and returns the status, headers and body', async () => {
      const answer = await http.send(to(`${origin}/a?b=c`, trust));
      assert.equal(answer.status, 201);
      assert.equal(answer.headers['x-seen'], 'Yes');
      assert.deepEqual(JSON.parse(answer.body), { method: 'POST', url: '/a?b=c', type: 'text/plain', body: 'grüße' });
    });

    test('returns a redirect without following it', async () => {
      const answer = await http.send(to(`${origin}/moved`, trust));
      assert.equal(answer.status, 302);
      assert.equal(answer.headers['location'], '/elsewhere');
    });

    test('stops reading an endless response at the limit', async () => {
      assert.equal((await http.send(to(`${origin}/endless`, trust))).body.length, maxResponseBodyLength);
    });

    test('fails at the deadline and names only the host and port', async () => {
      const { kind, message } = await failure(to(`${origin}/silent/${secret}`, { ...trust, deadlineMs: 100 }));
      assert.equal(kind, 'no-answer');
      assert.ok(message.startsWith(`${origin}: no answer within`));
      assert.ok(!message.includes(secret));
    });

    test('reports that a request on a broken connection may have been received', async () => {
      const { kind, message } = await failure(to(`${origin}/broken/${secret}`, trust));
      assert.equal(kind, 'no-answer');
      assert.ok(!message.includes(secret));
    });

    if (trusts !== undefined)
      test('rejects an untrusted certificate with a specific error', async () => {
        const { kind, message } = await failure(to(`${origin}/${secret}`));
        assert.equal(kind, 'certificate');
        assert.match(message, /self.signed certificate/);
        assert.ok(!message.includes(secret));
      });

    if (trusts !== undefined)
      test('rejects a trusted certificate for another name', async () => {
        const elsewhere = createSelfSignedCertificate(['elsewhere.example']);
        const other = createTlsServer(elsewhere, answers);
        await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
        const url = `https://127.0.0.1:${(other.address() as AddressInfo).port}/`;
        assert.equal((await failure(to(url, { trusts: elsewhere.cert }))).kind, 'certificate');
        other.close();
      });
  });

test('reports a closed port as unreachable', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  const { kind, message } = await failure(to(`http://127.0.0.1:${port}/${secret}`));
  assert.equal(kind, 'unreachable');
  assert.ok(message.startsWith(`http://127.0.0.1:${port}: `) && message.includes('ECONNREFUSED'), message);
  assert.ok(!message.includes(secret));
});

test('reports a host without an address as unreachable', async () => {
  assert.equal((await failure(to('http://nowhere.invalid/', { deadlineMs: 10_000 }))).kind, 'unreachable');
});

test('rejects an invalid address without echoing it', async () => {
  const { kind, message } = await failure(to(`not an address ${secret}`));
  assert.equal(kind, 'unreachable');
  assert.ok(!message.includes(secret));
});

/** Its accept queue is full for 600 ms, so the kernel completes the handshake only when it repeats the first packet after a second. */
const distantServer = `
const { parentPort, workerData: gate } = require('node:worker_threads');
const server = require('node:http').createServer((_request, response) => response.end('arrived'));
server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {
  parentPort.postMessage(server.address().port);
  Atomics.wait(gate, 0, 0);
  Atomics.wait(gate, 0, 1, 600);
});`;

test('reaches a server whose handshake takes a second, although its IPv6 address does not work', async (t) => {
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(distantServer, { eval: true, workerData: gate, execArgv: [] });
  const [port] = (await once(worker, 'message')) as [number];
  const queued = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')];
  t.after(async () => {
    for (const socket of queued) socket.destroy();
    await worker.terminate();
  });
  await Promise.all(queued.map((socket) => once(socket, 'connect')));
  const addresses = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  t.mock.method(dns, 'lookup', (_name: string, { all }: LookupOptions, done: (...result: unknown[]) => void) => {
    Atomics.store(gate, 0, 1);
    Atomics.notify(gate, 0);
    process.nextTick(() => (all === true ? done(null, addresses) : done(null, '127.0.0.1', 4)));
  });
  const { body } = await http.send({ method: 'GET', url: `http://ntfy.example.org:${port}/`, deadlineMs: 10_000, effect: 'reads' });
  assert.equal(body, 'arrived');
});
