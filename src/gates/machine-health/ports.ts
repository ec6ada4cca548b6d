/** Compares listening sockets, each written as `ADDRESS:PORT`. */

interface Socket {
  readonly address: string;
  readonly port: number;
  /** True for a loopback or link-local address, which ordinary clients do not use. */
  readonly isLocal: boolean;
  readonly isWildcard: boolean;
  readonly acceptsIpv4: boolean;
}

export function getPortNumber(socket: string): number {
  return Number(socket.slice(socket.lastIndexOf(':') + 1));
}

/** `ss` writes a socket for both families as `*`, and one for IPv6 alone as `[::]`. `netstat` writes both as `::`. */
function parseSocket(socket: string): Socket {
  const address = socket.slice(0, socket.lastIndexOf(':')).replaceAll(/%.*|[[\]]|::ffff:(?=\d+\.)/g, '');
  return {
    address,
    port: getPortNumber(socket),
    isLocal: /^(127\.|::1$|fe80:|169\.254\.)/.test(address) || socket.includes('%lo:'),
    isWildcard: ['*', '0.0.0.0', '::'].includes(address),
    acceptsIpv4: !address.includes(':') || socket.startsWith(':::'),
  };
}

export interface CurrentAddresses {
  readonly all?: readonly string[] | undefined;
  /** Those that only the machine's own containers reach. */
  readonly internal?: readonly string[];
}

/** Docker gives its bridges these addresses by default. That decides only if the machine's interfaces cannot be read. */
const dockerGateway = /^172\.(1[7-9]|2\d|3[01])\.0\.1$/;

/**
 * A port may move to another socket that its clients reach, as from `0.0.0.0:22` to `*:22` when `ssh.socket` takes over. It may change its
 * address only if the machine has, as with a new DHCP lease, and only to one that the machine has on the LAN.
 */
export function isPortStillOpen(socket: string, current: readonly string[], { all, internal = [] }: CurrentAddresses = {}): boolean {
  if (current.includes(socket)) return true;
  const before = parseSocket(socket);
  const mayChangeAddress = before.isWildcard || all?.includes(before.address) === false;
  const isExternal = (address: string): boolean => !internal.includes(address) && (all?.includes(address) ?? !dockerGateway.test(address));
  const isReached = (now: Socket): boolean => {
    if (now.isLocal || (before.acceptsIpv4 && !now.acceptsIpv4)) return false;
    return now.isWildcard || now.address === before.address || (mayChangeAddress && isExternal(now.address));
  };
  return current.some((other) => getPortNumber(other) === before.port && (before.isLocal || isReached(parseSocket(other))));
}

/** Few servers have a fixed port from here upwards, and the ranges for random peer ports lie there. */
const firstPeerPort = 10_000;

/**
 * Says whether a program has opened another port in place of a closed one, given all its sockets. That is `random` if it has exchanged high
 * ports and kept its main one, as a BitTorrent client does.
 */
export function judgeReplacement(closed: string, before: readonly string[], now: readonly string[]): 'none' | 'moved' | 'random' {
  const [port, earlier, current] = [getPortNumber(closed), new Set(before.map(getPortNumber)), new Set(now.map(getPortNumber))];
  if (current.has(port) || current.size < earlier.size) return 'none';
  const added = [...current].filter((other) => !earlier.has(other));
  const keepsMainPort = [...earlier].some((other) => other < firstPeerPort && current.has(other));
  return keepsMainPort && [port, ...added].every((other) => other >= firstPeerPort) ? 'random' : 'moved';
}

/** RPC services choose their UDP ports at random from this one upwards, and resolvers from 1024. */
const firstRandomUdpPort = 600;
/** OpenVPN, RADIUS, STUN, IPsec, SIP and WireGuard. */
const higherUdpPorts = [1194, 1812, 1813, 3478, 4500, 5060, 51_820];

export function isWellKnownUdpPort(port: number): boolean {
  return port < firstRandomUdpPort || higherUdpPorts.includes(port);
}

export function isLocalSocket(socket: string): boolean {
  return parseSocket(socket).isLocal;
}

export function getSocketAddress(socket: string): string {
  return parseSocket(socket).address;
}
