/** Reads a host's neighbour tables, which map IP addresses to MAC addresses. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

/**
 * Reads the MAC address of each IPv4 neighbour. Source: `man proc_pid_net`.
 *
 * @throws CommandFailedError
 */
export const arpTableQuery: Query<ReadonlyMap<string, string>> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/net/arp'),
  (text) => {
    const entries = nonEmptyLines(text).flatMap((line): [string, string][] => {
      const [address = '', , , mac = ''] = line.split(/\s+/);
      return /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(mac) ? [[address, mac]] : [];
    });
    return new Map(entries);
  },
);

/** Reads the MAC address of each IPv6 neighbour. It uses `ip`, because /proc has no IPv6 neighbour table. Source: `man ip-neighbour`. */
export const ipv6NeighboursQuery: Query<ReadonlyMap<string, string>> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ip', '-6', 'neighbour', 'show'),
  (text) =>
    new Map(
      nonEmptyLines(text).flatMap((line): [string, string][] => {
        const fields = line.split(' ');
        const mac = fields.includes('lladdr') ? fields[fields.indexOf('lladdr') + 1] : undefined;
        return mac === undefined ? [] : [[fields[0] ?? '', mac]];
      }),
    ),
);
