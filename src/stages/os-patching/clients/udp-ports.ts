/** Lists the UDP ports of well-known services. Source: `man ss`, recorded with iproute2 6.1. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';
import type { ListeningPort } from '../../../clients/linux/os-facts.ts';

/** A client's UDP socket looks like a server's. RPC services choose theirs at random from this port upwards, and resolvers from 1024. */
const firstRandomPort = 600;
const dhcpClientPorts = [68, 546];
/** OpenVPN, RADIUS, STUN, IPsec and SIP. */
const higherServerPorts = [1194, 1812, 1813, 3478, 4500, 5060];

export const udpServerPortsQuery: Query<readonly ListeningPort[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ss', '-H', '-l', '-u', '-n', '-p'),
  (text, source) =>
    nonEmptyLines(text).flatMap((line) => {
      const [address, digits] = matchOutputOrThrow(line, /^UNCONN\s+\d+\s+\d+\s+(\S+):(\d+)\s/, 'a port', source);
      const port = Number(digits);
      const isServer = port < firstRandomPort ? !dhcpClientPorts.includes(port) : higherServerPorts.includes(port);
      return isServer ? { place: `${address}:${port}`, pids: [...line.matchAll(/,pid=(\d+),/g)].map(([, pid]) => Number(pid)) } : [];
    }),
);
