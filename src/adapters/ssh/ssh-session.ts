/** Runs a script over a pooled SSH connection, and handles the concurrency limit, the timeout and reconnecting. */
import { Semaphore } from 'async-mutex';
import type { Clock } from '../../ports/clock.ts';
import { ShellError, type Argv, type Host, type ShellErrorKind } from '../../ports/shell.ts';
import { startDeadline, type Deadline } from '../shell/deadline.ts';
import { SshConnectError, type SshConnection } from './ssh-connection.ts';

interface SessionRequest {
  readonly host: Host;
  readonly script: string;
  /**
   * The session's timeout. It starts when an SSH channel becomes available, and includes the time to connect. An output handler may extend
   * it.
   */
  readonly deadlineMs: number;
  readonly getCurrentArgv: () => Argv;
}

/** Receives a chunk of output. Calling `abortSession` ends the session with a `no-answer` error. */
export type OutputChunkHandler = (chunk: Buffer, abortSession: (reason: string) => void, deadline: Deadline) => void;

export interface SshSessionStreams {
  readonly stdin: string;
  readonly onStdout: OutputChunkHandler;
  readonly onStderr: OutputChunkHandler;
}

/**
 * Runs a script on a host over SSH.
 *
 * @returns the script's exit code.
 * @throws ShellError if the script could not be started or did not finish.
 */
export async function runSshSession(
  pool: SshConnectionPool,
  clock: Clock,
  request: SessionRequest,
  streams: SshSessionStreams,
): Promise<number> {
  const { host, script, deadlineMs, getCurrentArgv } = request;
  const releaseSlot = await pool.acquireSlot(host);
  const deadline = startDeadline(clock, deadlineMs);
  const stop = new AbortController();
  let failureReason = '';
  const abortSession = (reason: string): void => {
    failureReason ||= reason;
    stop.abort();
  };
  deadline.signal.addEventListener('abort', () => abortSession('the command timed out'));
  const fail = (kind: ShellErrorKind, detail: string, cause?: unknown): ShellError =>
    new ShellError(kind, host.name, getCurrentArgv(), detail, { cause });
  const attempt = async (connection: SshConnection): Promise<number | 'not-started'> => {
    const end = await connection.exec(script, {
      stdin: streams.stdin,
      onStdout: (chunk) => streams.onStdout(chunk, abortSession, deadline),
      onStderr: (chunk) => streams.onStderr(chunk, abortSession, deadline),
      signal: stop.signal,
    });
    switch (end.kind) {
      case 'exit':
        return end.exitCode;
      case 'signal':
        throw fail('no-answer', `the command was killed by ${end.signal}`);
      case 'lost':
        throw fail('no-answer', end.detail);
      case 'aborted':
        // The connection may be broken, so it is removed from the pool and the next command opens a new one.
        pool.retire(host, connection);
        throw fail('no-answer', failureReason);
      case 'not-started':
        pool.retire(host, connection);
        failureReason = end.detail;
        return end.kind;
    }
  };
  try {
    // A pooled connection may have died while idle. The script was then never sent, so it is safe to try once more.
    for (let attempts = 0; attempts < 2; attempts += 1) {
      const connection = await raceWithAbort(pool.connect(host), stop.signal);
      if (connection === undefined) throw fail('unreachable', 'the SSH connection timed out');
      const ended = await attempt(connection);
      if (ended !== 'not-started') return ended;
    }
    throw fail('unreachable', failureReason);
  } catch (error) {
    if (error instanceof SshConnectError) throw fail(error.kind, error.message, error);
    throw error;
  } finally {
    deadline.stop();
    releaseSlot();
  }
}

function raceWithAbort<T>(promise: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const stop = (): void => resolve(undefined);
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop);
    void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop));
  });
}

/**
 * Opens an SSH connection to a machine.
 *
 * @param signal Cancels a connection attempt that is no longer needed.
 */
type OpenConnection = (node: string, address: string, signal: AbortSignal) => Promise<SshConnection>;

interface PooledConnection {
  readonly address: string;
  readonly opened: Promise<SshConnection>;
  readonly abort: AbortController;
  ready: SshConnection | undefined;
}

/** Keeps one connection per machine, and limits how many commands run on it at once. */
export class SshConnectionPool {
  readonly #open: OpenConnection;
  readonly #semaphores = new Map<string, Semaphore>();
  readonly #connections = new Map<string, PooledConnection>();
  readonly #maxChannels: number;

  /** @param channels The maximum number of concurrent commands per machine. */
  constructor(channels: number, open: OpenConnection) {
    this.#open = open;
    this.#maxChannels = channels;
  }

  async acquireSlot({ name }: Host): Promise<() => void> {
    const semaphore = this.#semaphores.get(name) ?? new Semaphore(this.#maxChannels);
    this.#semaphores.set(name, semaphore);
    const [, release] = await semaphore.acquire();
    return release;
  }

  /** Returns the pooled connection, or opens a new one that concurrent callers share. After a failure, the next call tries again. */
  connect(host: Host): Promise<SshConnection> {
    const address = host.address ?? host.name;
    const current = this.#connections.get(host.name);
    if (current !== undefined && current.address === address && current.ready?.usable !== false) return current.opened;
    this.#connections.delete(host.name);
    current?.ready?.retire();
    const abort = new AbortController();
    const pooled: PooledConnection = { address, opened: this.#open(host.name, address, abort.signal), abort, ready: undefined };
    this.#connections.set(host.name, pooled);
    pooled.opened.then(
      (connection) => {
        pooled.ready = connection;
        // If the attempt was aborted just before the connection became ready, the pool no longer holds the connection, so it is closed
        // here.
        if (abort.signal.aborted) connection.end();
      },
      () => {
        if (this.#connections.get(host.name) === pooled) this.#connections.delete(host.name);
      },
    );
    return pooled.opened;
  }

  /** Closes the connection once its running commands have finished. */
  retire({ name }: Host, connection: SshConnection): void {
    if (this.#connections.get(name)?.ready === connection) this.#connections.delete(name);
    connection.retire();
  }

  /** Closes the connection immediately, even if it is still being established. */
  drop(name: string): void {
    const current = this.#connections.get(name);
    this.#connections.delete(name);
    current?.abort.abort();
    current?.ready?.end();
  }

  dropAll(): void {
    for (const name of [...this.#connections.keys()]) this.drop(name);
  }
}
