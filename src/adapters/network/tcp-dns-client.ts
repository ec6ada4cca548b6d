/** Connections and DNS questions by Node's sockets. Node's own resolver cannot be told to ask over TCP. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIPv6, type Socket } from 'node:net';
import type { DetailedPeerCertificate } from 'node:tls';
import { decode, encode, streamDecode, streamEncode, type Packet } from 'dns-packet';
import { NetworkProbeError, type DnsQuestion, type NetworkProbe, type ServerAddress } from '../../ports/net.ts';
import type { RandomSource } from '../../ports/ports.ts';
import { openUnverifiedTlsSocket } from './http-client.ts';

export function createNetworkClient(random: RandomSource): NetworkProbe {
  return {
    connect: (server, deadlineMs) =>
      withTimeout(server, deadlineMs, (signal) => openTcpSocket(server, signal).then((socket) => void socket.destroy())),
    lookUp: (question, deadlineMs) =>
      withTimeout(question.server, deadlineMs, async (signal) => {
        const id = Number.parseInt(random.hex(2), 16);
        const { name, type } = question;
        const packet: Packet = { type: 'query', id, flags: recursionDesiredFlag, questions: [{ type, name }] };
        const answer = await (question.over === 'udp' ? queryOverUdp(question, packet, signal) : queryOverTcp(question, packet, signal));
        return { code: (answer as { readonly rcode?: string }).rcode ?? 'NOERROR', records: answer.answers?.length ?? 0 };
      }),
    fetchCertificateChain: (name, server, deadlineMs) =>
      withTimeout(server, deadlineMs, async (signal) => {
        const socket = await openUnverifiedTlsSocket(server, name, signal);
        const chain = formatCertificateChain(socket.getPeerCertificate(true));
        socket.destroy();
        return chain;
      }),
  };
}

/** In PEM. The root is its own issuer. */
function formatCertificateChain(own: DetailedPeerCertificate): string {
  const seen = new Set<DetailedPeerCertificate>();
  for (let here: DetailedPeerCertificate | undefined = own; here !== undefined && !seen.has(here); here = here.issuerCertificate)
    seen.add(here);
  const lines = ({ raw }: DetailedPeerCertificate): string => (raw.toString('base64').match(/.{1,64}/g) ?? []).join('\n');
  return [...seen].map((one) => `-----BEGIN CERTIFICATE-----\n${lines(one)}\n-----END CERTIFICATE-----\n`).join('');
}

/** RFC 1035, section 4.1.1. */
const recursionDesiredFlag = 1 << 8;

async function withTimeout<T>({ host, port }: ServerAddress, deadlineMs: number, ask: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const signal = AbortSignal.timeout(deadlineMs);
  try {
    return await ask(signal);
  } catch (error) {
    const why = signal.aborted ? `no answer within ${Math.round(deadlineMs / 1000)} s` : toError(error).message;
    throw new NetworkProbeError(`${host} port ${port}: ${why}`, { cause: error });
  }
}

function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** It is destroyed as soon as it is too late. */
async function openTcpSocket({ host, port }: ServerAddress, signal: AbortSignal): Promise<Socket> {
  const socket = connect({ host, port, signal });
  await once(socket, 'connect');
  return socket;
}

async function queryOverTcp({ server }: DnsQuestion, packet: Packet, signal: AbortSignal): Promise<Packet> {
  const socket = await openTcpSocket(server, signal);
  try {
    socket.write(streamEncode(packet));
    let heard = Buffer.alloc(0);
    for await (const chunk of socket) {
      heard = Buffer.concat([heard, chunk as Buffer]);
      if (heard.length >= 2 && heard.length >= 2 + heard.readUInt16BE(0)) return assertMatchingResponse(packet, streamDecode(heard));
    }
    throw new Error('it hung up without an answer');
  } finally {
    socket.destroy();
  }
}

async function queryOverUdp({ server: { host, port } }: DnsQuestion, packet: Packet, signal: AbortSignal): Promise<Packet> {
  const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', signal });
  try {
    return await new Promise<Packet>((resolve, reject) => {
      signal.addEventListener('abort', () => reject(new Error('too late')), { once: true });
      socket.once('error', reject);
      // A connected socket hears only the server, and reports a closed port.
      socket.connect(port, host, (error?: Error) => (error === undefined ? socket.send(encode(packet)) : reject(error)));
      socket.on('message', (message) => {
        try {
          resolve(assertMatchingResponse(packet, decode(message)));
        } catch (error) {
          reject(toError(error));
        }
      });
    });
  } finally {
    if (!signal.aborted) socket.close();
  }
}

function assertMatchingResponse({ id }: Packet, answer: Packet | null): Packet {
  if (answer?.type !== 'response' || answer.id !== id) throw new Error('what came is no answer to the question');
  return answer;
}
