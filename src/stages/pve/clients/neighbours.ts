/** Reads a host's neighbour tables, which map IP addresses to MAC addresses. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

/**
 * Reads the MAC address of each IPv4 neighbour. Source: `man proc_pid_net`.
 *
 * @throws CommandFailedError
 */
export const arpTableQuery = createArpTableQuery(() => true);

/** A neighbour that no longer answers keeps its MAC address in the table, and only loses its flags. */
export const answeringArpTableQuery = createArpTableQuery((flags) => flags !== '0x0');

function createArpTableQuery(isWanted: (flags: string) => boolean): Query<ReadonlyMap<string, string>> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/net/arp'), (text) => {
    const entries = nonEmptyLines(text).flatMap((line): [string, string][] => {
      const [address = '', , flags = '', mac = ''] = line.split(/\s+/);
      return /^(?:[0-9a-f]{2}:){5}[0-9a-f]{2}$/.test(mac) && isWanted(flags) ? [[address, mac]] : [];
    });
    return new Map(entries);
  });
}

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
