import assert from 'node:assert/strict';
import { decode, encode, streamDecode, streamEncode, type Packet } from 'dns-packet';
import { createSocket } from 'node:dgram';
import { createServer, type AddressInfo } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { createNetworkProbeClient } from '../../../src/adapters/network/tcp-dns-client.ts';
import { createSystemRandom } from '../../../src/adapters/process/system-clock.ts';
import { NetworkProbeError, type DnsQuestion } from '../../../src/ports/net.ts';

const net = createNetworkProbeClient(createSystemRandom());

/** This DNS server knows one name. It never answers for `silent`, and sends a mismatched response for `odd`. */
function answerTo(question: Packet): Packet | undefined {
  const name = question.questions?.[0]?.name ?? '';
  if (name === 'silent') return undefined;
  const found = name === 'known.example';
  const refused = found ? 0 : 3;
  return {
    type: 'response',
    id: name === 'odd' ? (question.id ?? 0) ^ 1 : (question.id ?? 0),
    flags: refused,
    questions: question.questions ?? [],
    answers: found ? [{ type: 'A', name, data: '192.0.2.7' }] : [],
  };
}

describe('a name server on this machine', () => {
  const udp = createSocket('udp4');
  const tcp = createServer((socket) => {
    socket.on('data', (bytes: Buffer) => {
      const question = streamDecode(bytes);
      const answer = question === null ? undefined : answerTo(question);
      // The response is sent in two pieces, because TCP may split it.
      if (answer === undefined) return;
      const whole = streamEncode(answer);
      socket.write(whole.subarray(0, 1));
      setImmediate(() => socket.end(whole.subarray(1)));
    });
    socket.on('error', () => undefined);
  });
  let port = 0;

  before(async () => {
    await new Promise<void>((resolve) => tcp.listen(0, '127.0.0.1', resolve));
    ({ port } = tcp.address() as AddressInfo);
    udp.on('message', (bytes, { port: from, address }) => {
      const answer = answerTo(decode(bytes));
      if (answer !== undefined) udp.send(encode(answer), from, address);
    });
    await new Promise<void>((resolve) => udp.bind(port, '127.0.0.1', resolve));
  });
  after(() => {
    udp.close();
    tcp.close();
  });

  const ask = (name: string, over: DnsQuestion['transport'], deadlineMs = 5000) =>
    net.lookUp({ server: { host: '127.0.0.1', port }, name, type: 'A', transport: over }, deadlineMs);

  for (const over of ['udp', 'tcp'] as const) {
    test(`must be heard over ${over}, also where it knows no such name`, async () => {
      assert.deepEqual(await ask('known.example', over), { code: 'NOERROR', records: 1 });
      assert.deepEqual(await ask('unknown.example', over), { code: 'NXDOMAIN', records: 0 });
    });

    test(`must not be believed over ${over} when it answers another question, nor be waited for without end`, async () => {
      await assert.rejects(
        ask('odd', over),
        (error) => error instanceof NetworkProbeError && /does not match the DNS query/.test(error.message),
      );
      await assert.rejects(
        ask('silent', over, 300),
        (error) => error instanceof NetworkProbeError && /no answer within/.test(error.message),
      );
    });
  }

  test('connects to an open port and reports a closed one', async () => {
    await net.connect({ host: '127.0.0.1', port }, 5000);
    const empty = createServer();
    await new Promise<void>((resolve) => empty.listen(0, '127.0.0.1', resolve));
    const free = (empty.address() as AddressInfo).port;
    await new Promise((resolve) => empty.close(resolve));
    await assert.rejects(net.connect({ host: '127.0.0.1', port: free }, 5000), /127\.0\.0\.1 port \d+: connect ECONNREFUSED/);
    await assert.rejects(
      net.lookUp({ server: { host: '127.0.0.1', port: free }, name: 'x', type: 'A', transport: 'udp' }, 5000),
      /ECONNREFUSED/,
    );
  });
});
