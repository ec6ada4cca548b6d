/** Checks over the network, from this node. */
import { reads, deadlines } from './at.ts';
import { textQuery, type Query } from './query.ts';
import type { ServiceCheck } from '../model/service-check.ts';
import { HttpFailure } from '../ports/http.ts';
import { NetFailure, type NameQuestion } from '../ports/net.ts';
import type { Ports } from '../ports/ports.ts';

const deadlineMs = 5_000;

type Asking = Pick<Ports, 'http' | 'net'>;

/** @param own the address of the machine @returns why the check fails; nothing if it succeeds */
export async function whyFailing(check: ServiceCheck, own: string | undefined, ports: Asking): Promise<string | undefined> {
  const host = check.host ?? own;
  if (host === undefined) return 'its address is not known';
  const { kind, port, wanted } = check;
  switch (kind) {
    case 'tcp':
      return whyNot(() => ports.net.connect({ host, port }, deadlineMs));
    case 'dns': {
      const question: NameQuestion = { server: { host, port }, name: wanted, type: 'A', over: 'udp' };
      return whyNot(async () => {
        const { code, records } = await ports.net.lookUp(question, deadlineMs);
        return code === 'NOERROR' && records > 0 ? undefined : `it says ${code} with ${records} records`;
      });
    }
    case 'http':
    case 'https': {
      const url = `${kind}://${host.includes(':') ? `[${host}]` : host}:${port}${wanted}`;
      return whyNot(async () => {
        const { status } = await ports.http.send({ method: 'GET', url, deadlineMs, effect: 'reads', anyCertificate: true });
        return status < 400 ? undefined : `it answers with ${status}`;
      });
    }
    default:
      return kind satisfies never;
  }
}

/** Asks for the root servers, which every DNS server can answer. */
export async function answersNames(host: string, over: NameQuestion['over'], { net }: Pick<Ports, 'net'>): Promise<boolean> {
  const question: NameQuestion = { server: { host, port: 53 }, name: '.', type: 'NS', over };
  return (await whyNot(async () => ((await net.lookUp(question, deadlineMs)).code === 'NOERROR' ? undefined : 'it refuses'))) === undefined;
}

async function whyNot(ask: () => Promise<string | undefined | void>): Promise<string | undefined> {
  try {
    return (await ask()) ?? undefined;
  } catch (error) {
    if (error instanceof HttpFailure) return error.detail;
    if (error instanceof NetFailure) return error.message;
    throw error;
  }
}

/** The DNS servers of this machine. Source: `man resolv.conf`. */
export const nameServersQuery: Query<readonly string[]> = textQuery(reads(deadlines.file, 'cat', '/etc/resolv.conf'), (text) =>
  [...text.matchAll(/^[ \t]*nameserver[ \t]+(\S+)/gm)].flatMap(([, address = '']) => (address === '' ? [] : [address])),
);
