/** Machines in the networks of a host, by IP address. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

/** @returns their hardware addresses. Source: `man proc_pid_net`, arp. @throws CommandFailedError */
export const arpTableQuery: Query<ReadonlyMap<string, string>> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/net/arp'),
  (text) => {
    const known = nonEmptyLines(text).flatMap((line): [string, string][] => {
      const [address = '', , , mac = ''] = line.split(/\s+/);
      return /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(mac) ? [[address, mac]] : [];
    });
    return new Map(known);
  },
);

/** The same for IPv6, which has no file below /proc. Source: `man ip-neighbour`. */
export const ipv6NeighboursQuery: Query<ReadonlyMap<string, string>> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ip', '-6', 'neighbour', 'show'),
  (text) =>
    new Map(
      nonEmptyLines(text).flatMap((line): [string, string][] => {
        const words = line.split(' ');
        const mac = words.includes('lladdr') ? words[words.indexOf('lladdr') + 1] : undefined;
        return mac === undefined ? [] : [[words[0] ?? '', mac]];
      }),
    ),
);
