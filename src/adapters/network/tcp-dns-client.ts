/** Probes TCP ports, DNS servers and TLS certificates. DNS queries use raw sockets, because Node's resolver cannot be forced to use TCP. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, isIPv6, type Socket } from 'node:net';
import type { DetailedPeerCertificate } from 'node:tls';
import { decode, encode, streamDecode, streamEncode, type Packet } from 'dns-packet';
import { NetworkProbeError, type DnsQuestion, type NetworkProbe, type ServerAddress } from '../../ports/net.ts';
import type { RandomSource } from '../../ports/ports.ts';
import { openUnverifiedTlsSocket } from './http-client.ts';

export function createNetworkProbeClient(random: RandomSource): NetworkProbe {
  return {
    connect: (server, deadlineMs) =>
      withTimeout(server, deadlineMs, (signal) => openTcpSocket(server, signal).then((socket) => void socket.destroy())),
    lookUp: (question, deadlineMs) =>
      withTimeout(question.server, deadlineMs, async (signal) => {
        const id = Number.parseInt(random.hex(2), 16);
        const { name, type } = question;
        const packet: Packet = { type: 'query', id, flags: recursionDesiredFlag, questions: [{ type, name }] };
        const response = await (question.transport === 'udp'
          ? queryOverUdp(question, packet, signal)
          : queryOverTcp(question, packet, signal));
        return { code: (response as { readonly rcode?: string }).rcode ?? 'NOERROR', records: response.answers?.length ?? 0 };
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

/** Returns the certificate chain in PEM format. It follows the issuers up to the root certificate, which is its own issuer. */
function formatCertificateChain(leaf: DetailedPeerCertificate): string {
  const seen = new Set<DetailedPeerCertificate>();
  for (
    let current: DetailedPeerCertificate | undefined = leaf;
    current !== undefined && !seen.has(current);
    current = current.issuerCertificate
  )
    seen.add(current);
  const lines = ({ raw }: DetailedPeerCertificate): string => (raw.toString('base64').match(/.{1,64}/g) ?? []).join('\n');
  return [...seen].map((certificate) => `-----BEGIN CERTIFICATE-----\n${lines(certificate)}\n-----END CERTIFICATE-----\n`).join('');
}

/** The "recursion desired" (RD) bit of the DNS header, from RFC 1035, section 4.1.1. */
const recursionDesiredFlag = 1 << 8;

async function withTimeout<T>({ host, port }: ServerAddress, deadlineMs: number, action: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const signal = AbortSignal.timeout(deadlineMs);
  try {
    return await action(signal);
  } catch (error) {
    const why = signal.aborted ? `no answer within ${Math.round(deadlineMs / 1000)} s` : toError(error).message;
    throw new NetworkProbeError(`${host} port ${port}: ${why}`, { cause: error });
  }
}

function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** The socket is destroyed when the signal aborts. */
async function openTcpSocket({ host, port }: ServerAddress, signal: AbortSignal): Promise<Socket> {
  const socket = connect({ host, port, signal });
  await once(socket, 'connect');
  return socket;
}

async function queryOverTcp({ server }: DnsQuestion, packet: Packet, signal: AbortSignal): Promise<Packet> {
  const socket = await openTcpSocket(server, signal);
  try {
    socket.write(streamEncode(packet));
    let received = Buffer.alloc(0);
    for await (const chunk of socket) {
      received = Buffer.concat([received, chunk as Buffer]);
      if (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0))
        return assertMatchingResponse(packet, streamDecode(received));
    }
    throw new Error('the server closed the connection without answering');
  } finally {
    socket.destroy();
  }
}

async function queryOverUdp({ server: { host, port } }: DnsQuestion, packet: Packet, signal: AbortSignal): Promise<Packet> {
  const socket = createSocket({ type: isIPv6(host) ? 'udp6' : 'udp4', signal });
  try {
    return await new Promise<Packet>((resolve, reject) => {
      signal.addEventListener('abort', () => reject(new Error('timed out')), { once: true });
      socket.once('error', reject);
      // Connecting the UDP socket filters out other senders, and makes a closed port raise an error.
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

function assertMatchingResponse({ id }: Packet, response: Packet | null): Packet {
  if (response?.type !== 'response' || response.id !== id) throw new Error('the response does not match the DNS query');
  return response;
}
