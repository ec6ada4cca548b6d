/** Checks from the local node whether a service responds over TCP, DNS or HTTP. */
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { optionalFileQuery, type Query } from '../core/query.ts';
import type { ServiceCheck } from '../../model/network/service-check.ts';
import { HttpRequestError } from '../../ports/http.ts';
import { NetworkProbeError, type DnsQuestion, type ServerAddress } from '../../ports/net.ts';
import type { Ports } from '../../ports/ports.ts';

const checkTimeoutMs = 5_000;

type NetworkPorts = Pick<Ports, 'http' | 'net'>;

/**
 * Tests whether a service responds over TCP, DNS or HTTP.
 *
 * @param machineAddress The address to use if the check names no host.
 * @returns the reason for the failure, or `undefined` if the check passes.
 */
export async function probeServiceAndGetFailure(
  check: ServiceCheck,
  machineAddress: string | undefined,
  ports: NetworkPorts,
): Promise<string | undefined> {
  const host = check.host ?? machineAddress;
  if (host === undefined) return 'its address is unknown';
  const { kind, port, wanted } = check;
  switch (kind) {
    case 'tcp':
      return captureFailure(() => ports.net.connect({ host, port }, checkTimeoutMs));
    case 'dns': {
      const question: DnsQuestion = { server: { host, port }, name: wanted, type: 'A', transport: 'udp' };
      return captureFailure(async () => {
        const { code, records } = await ports.net.lookUp(question, checkTimeoutMs);
        return code === 'NOERROR' && records > 0 ? undefined : `the DNS response was ${code} with ${records} records`;
      });
    }
    case 'http':
    case 'https': {
      const url = `${kind}://${host.includes(':') ? `[${host}]` : host}:${port}${wanted}`;
      return captureFailure(async () => {
        const { status } = await ports.http.send({ method: 'GET', url, deadlineMs: checkTimeoutMs, effect: 'reads', anyCertificate: true });
        return status < 400 ? undefined : `HTTP status ${status}`;
      });
    }
    default:
      return kind satisfies never;
  }
}

/** Checks whether a DNS server responds. The query asks for the root name servers, because every resolver can answer that. */
export async function isDnsServerResponding(
  host: string,
  over: DnsQuestion['transport'],
  { net }: Pick<Ports, 'net'>,
  timeoutMs: number = checkTimeoutMs,
): Promise<boolean> {
  const question: DnsQuestion = { server: { host, port: 53 }, name: '.', type: 'NS', transport: over };
  return (
    (await captureFailure(async () => ((await net.lookUp(question, timeoutMs)).code === 'NOERROR' ? undefined : 'it refuses'))) ===
    undefined
  );
}

export async function isPortAnswering(server: ServerAddress, { net }: Pick<Ports, 'net'>): Promise<boolean> {
  return (await captureFailure(() => net.connect(server, checkTimeoutMs))) === undefined;
}

async function captureFailure(check: () => Promise<string | undefined | void>): Promise<string | undefined> {
  try {
    return (await check()) ?? undefined;
  } catch (error) {
    if (error instanceof HttpRequestError) return error.detail;
    if (error instanceof NetworkProbeError) return error.message;
    throw error;
  }
}

/** Lists the DNS servers that the machine uses. Source: `man resolv.conf`. */
export const nameServersQuery: Query<readonly string[]> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/resolv.conf'),
  [],
  (text) => [...text.matchAll(/^[ \t]*nameserver[ \t]+(\S+)/gm)].flatMap(([, address = '']) => (address === '' ? [] : [address])),
);
