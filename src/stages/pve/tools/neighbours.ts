/** Machines in the networks of a host, by IP address. */
import { reads, deadlines } from '../../../clients/at.ts';
import { filledLines, textQuery, type Query } from '../../../clients/query.ts';

/** @returns their hardware addresses. Source: `man proc_pid_net`, arp. @throws CommandFailed */
export const neighboursQuery: Query<ReadonlyMap<string, string>> = textQuery(reads(deadlines.file, 'cat', '/proc/net/arp'), (text) => {
  const known = filledLines(text).flatMap((line): [string, string][] => {
    const [address = '', , , mac = ''] = line.split(/\s+/);
    return /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(mac) ? [[address, mac]] : [];
  });
  return new Map(known);
});

/** The same for IPv6, which has no file below /proc. Source: `man ip-neighbour`. */
export const ipv6NeighboursQuery: Query<ReadonlyMap<string, string>> = textQuery(
  reads(deadlines.file, 'ip', '-6', 'neighbour', 'show'),
  (text) =>
    new Map(
      filledLines(text).flatMap((line): [string, string][] => {
        const words = line.split(' ');
        const mac = words.includes('lladdr') ? words[words.indexOf('lladdr') + 1] : undefined;
        return mac === undefined ? [] : [[words[0] ?? '', mac]];
      }),
    ),
);
