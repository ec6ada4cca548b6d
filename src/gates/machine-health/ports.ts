/** Compares listening sockets, each written as `ADDRESS:PORT`. */

function parseSocket(socket: string): { readonly port: string; readonly isLocal: boolean } {
  return { port: socket.slice(socket.lastIndexOf(':') + 1), isLocal: /^\[?(127\.|::1[\]:%]|::ffff:127\.)/.test(socket) };
}

/**
 * A port may move to another socket, as from `0.0.0.0:22` to `*:22` when `ssh.socket` takes over. A port that has moved to the loopback
 * address is closed to its clients.
 */
export function isPortStillOpen(socket: string, current: readonly string[]): boolean {
  const before = parseSocket(socket);
  return current.map(parseSocket).some(({ port, isLocal }) => port === before.port && (before.isLocal || !isLocal));
}

/** Every machine offers SSH, so that port says nothing about its purpose. */
export function mayOfferSameService(sockets: readonly string[], others: readonly string[]): boolean {
  return sockets.some((socket) => !parseSocket(socket).isLocal && parseSocket(socket).port !== '22' && isPortStillOpen(socket, others));
}
