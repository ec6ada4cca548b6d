/**
 * Limits how many connections the web UI accepts and how long each may stay open.
 *
 * Node's own `requestTimeout` cannot be used, because it only works on a server that listens on a port itself. Here, one TCP server listens
 * and hands each connection to either the HTTPS or the plain HTTP server.
 */
import type { Socket } from 'node:net';

export interface WebServerLimits {
  readonly maxConnections: number;
  readonly maxConnectionsPerAddress: number;
  /**
   * The time that a client has to send a complete request, counted from the start of the connection or from the end of the last response. A
   * client cannot extend this time by sending the request slowly.
   */
  readonly requestTimeoutMs: number;
  /** This limits how long a client may take to read a response. */
  readonly responseTimeoutMs: number;
}

export const defaultWebServerLimits: WebServerLimits = {
  maxConnections: 100,
  // This limit must exceed the 20 live event streams that the web UI allows, because behind a reverse proxy they all come from one address.
  maxConnectionsPerAddress: 30,
  requestTimeoutMs: 10_000,
  responseTimeoutMs: 60_000,
};

interface Connection {
  /** The connection's current socket: the TCP socket before the TLS handshake, and the TLS socket afterwards. */
  socket: Socket;
  readonly address: string | undefined;
  /** Counts the complete requests that are still being answered. */
  activeRequests: number;
  timer?: NodeJS.Timeout;
}

export class WebConnectionTracker {
  readonly #limits: WebServerLimits;
  /** Holds the open connections, ordered from oldest to newest. */
  readonly #connections = new Map<string, Connection>();

  constructor(limits: WebServerLimits) {
    this.#limits = limits;
  }

  /**
   * Accepts a new connection and starts its request timeout. If a connection limit is reached, the oldest idle connection is closed to make
   * room, so that idle clients cannot lock anybody out.
   *
   * @returns `false` if the connection was closed because there is no room for it.
   */
  admit(socket: Socket): boolean {
    const address = socket.remoteAddress;
    const all = [...this.#connections.values()].filter((other) => !other.socket.destroyed);
    const sameAddress = all.filter((other) => other.address === address);
    const isAddressFull = sameAddress.length >= this.#limits.maxConnectionsPerAddress;
    if (isAddressFull || all.length >= this.#limits.maxConnections) {
      const idle = (isAddressFull ? sameAddress : all).find(({ activeRequests }) => activeRequests === 0);
      (idle?.socket ?? socket).destroy();
      if (idle === undefined) return false;
    }
    const key = getKey(socket);
    const connection: Connection = { socket, address, activeRequests: 0 };
    this.#connections.set(key, connection);
    socket.once('close', () => {
      clearTimeout(connection.timer);
      if (this.#connections.get(key) === connection) this.#connections.delete(key);
    });
    setDeadline(connection, this.#limits.requestTimeoutMs);
    return true;
  }

  /**
   * Replaces a connection's TCP socket with its TLS socket, so that the TLS socket is closed later. On Node.js 18, closing only the
   * underlying TCP socket leaves a request pending forever.
   */
  upgradeToTls(socket: Socket): void {
    const connection = this.#connections.get(getKey(socket));
    if (connection !== undefined) connection.socket = socket;
  }

  /** Suspends the connection's timeout while a request is being answered, because a live event stream may stay open indefinitely. */
  async whileAnswering(socket: Socket, result: () => Promise<void>): Promise<void> {
    const connection = this.#connections.get(getKey(socket));
    if (connection === undefined) return;
    connection.activeRequests += 1;
    clearTimeout(connection.timer);
    try {
      await result();
    } finally {
      connection.activeRequests -= 1;
      setDeadline(connection, this.#limits.responseTimeoutMs);
    }
  }

  /** Starts the deadline for the next request, once a response has been sent. */
  awaitNextRequest(socket: Socket): void {
    const connection = this.#connections.get(getKey(socket));
    if (connection !== undefined) setDeadline(connection, this.#limits.requestTimeoutMs);
  }

  closeAll(): void {
    for (const { socket } of this.#connections.values()) socket.destroy();
  }
}

function setDeadline(connection: Connection, timeoutMs: number): void {
  clearTimeout(connection.timer);
  if (connection.activeRequests > 0 || connection.socket.destroyed) return;
  connection.timer = setTimeout(() => connection.socket.destroy(), timeoutMs);
}

/**
 * Identifies a connection by its addresses and remote port, so that a TLS socket and its underlying TCP socket get the same key. Node.js
 * has no public API that links the two sockets.
 */
function getKey({ remoteAddress, remotePort, localAddress }: Socket): string {
  return [remoteAddress, remotePort, localAddress].join(' ');
}
