/** Runs one script on another machine: place, connection, channel, deadline and failures. */
import type { Clock } from '../../ports/clock.ts';
import { ShellError, type Argv, type Host, type ShellErrorKind } from '../../ports/shell.ts';
import { createSemaphore } from '../../ports/semaphore.ts';
import { startDeadline, type Deadline } from '../shell/deadline.ts';
import { SshConnectError, type SshConnection } from './ssh-connection.ts';

interface SessionRequest {
  readonly host: Host;
  readonly script: string;
  /** From the moment there is a place, the connection included; a receiver may extend it. */
  readonly deadlineMs: number;
  readonly getCurrentArgv: () => Argv;
}

/** Takes a piece of output; `giveUp` ends the session as one without an answer. */
export type OutputChunkHandler = (chunk: Buffer, giveUp: (reason: string) => void, due: Deadline) => void;

export interface SshSessionStreams {
  readonly stdin: string;
  readonly onStdout: OutputChunkHandler;
  readonly onStderr: OutputChunkHandler;
}

/** @returns the exit code of the script @throws ShellError */
export async function runSshSession(
  peers: SshConnectionPool,
  clock: Clock,
  order: SessionRequest,
  use: SshSessionStreams,
): Promise<number> {
  const { host, script, deadlineMs, getCurrentArgv: underWay } = order;
  const giveBack = await peers.acquireSlot(host);
  const due = startDeadline(clock, deadlineMs);
  const stop = new AbortController();
  let why = '';
  const giveUp = (reason: string): void => {
    why ||= reason;
    stop.abort();
  };
  due.signal.addEventListener('abort', () => giveUp('no answer within its deadline'));
  const fail = (kind: ShellErrorKind, detail: string, cause?: unknown): ShellError =>
    new ShellError(kind, host.name, underWay(), detail, { cause });
  const attempt = async (connection: SshConnection): Promise<number | 'not-started'> => {
    const end = await connection.exec(script, {
      stdin: use.stdin,
      onStdout: (chunk) => use.onStdout(chunk, giveUp, due),
      onStderr: (chunk) => use.onStderr(chunk, giveUp, due),
      signal: stop.signal,
    });
    switch (end.how) {
      case 'exit':
        return end.exitCode;
      case 'signal':
        throw fail('no-answer', `was ended by ${end.signal}`);
      case 'lost':
        throw fail('no-answer', end.detail);
      case 'given-up':
        // The connection may be dead, so the next command makes a new one.
        peers.retire(host, connection);
        throw fail('no-answer', why);
      case 'not-started':
        peers.retire(host, connection);
        why = end.detail;
        return end.how;
    }
  };
  try {
    // Twice: a kept connection may have died while idle, and then the script was never sent.
    for (let tries = 0; tries < 2; tries += 1) {
      const connection = await raceWithAbort(peers.connect(host), stop.signal);
      if (connection === undefined) throw fail('unreachable', 'no ssh connection within the deadline of the command');
      const ended = await attempt(connection);
      if (ended !== 'not-started') return ended;
    }
    throw fail('unreachable', why);
  } catch (error) {
    if (error instanceof SshConnectError) throw fail(error.kind, error.message, error);
    throw error;
  } finally {
    due.stop();
    giveBack();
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

/** @param signal aborted when the connection is no longer wanted before it is there */
type OpenConnection = (node: string, address: string, signal: AbortSignal) => Promise<SshConnection>;

interface PooledConnection {
  readonly address: string;
  readonly opened: Promise<SshConnection>;
  readonly abort: AbortController;
  ready: SshConnection | undefined;
}

/** The kept connections, one for each machine, and the places for commands on them. */
export class SshConnectionPool {
  readonly #open: OpenConnection;
  readonly #takers = new Map<string, () => Promise<() => void>>();
  readonly #kept = new Map<string, PooledConnection>();
  readonly #channels: number;

  /** @param channels commands at once on one node */
  constructor(channels: number, open: OpenConnection) {
    this.#open = open;
    this.#channels = channels;
  }

  acquireSlot({ name }: Host): Promise<() => void> {
    let take = this.#takers.get(name);
    if (take === undefined) {
      take = createSemaphore(this.#channels).acquire;
      this.#takers.set(name, take);
    }
    return take();
  }

  /** The kept connection, or a new one that simultaneous callers share. After a failure the next call tries again. */
  connect(host: Host): Promise<SshConnection> {
    const address = host.address ?? host.name;
    const current = this.#kept.get(host.name);
    if (current !== undefined && current.address === address && current.ready?.usable !== false) return current.opened;
    this.#kept.delete(host.name);
    current?.ready?.retire();
    const abort = new AbortController();
    const kept: PooledConnection = { address, opened: this.#open(host.name, address, abort.signal), abort, ready: undefined };
    this.#kept.set(host.name, kept);
    kept.opened.then(
      (connection) => {
        kept.ready = connection;
        // It was dropped just before it was ready.
        if (abort.signal.aborted) connection.end();
      },
      () => {
        if (this.#kept.get(host.name) === kept) this.#kept.delete(host.name);
      },
    );
    return kept.opened;
  }

  /** Ends the connection after the commands that are under way. */
  retire({ name }: Host, connection: SshConnection): void {
    if (this.#kept.get(name)?.ready === connection) this.#kept.delete(name);
    connection.retire();
  }

  /** Ends the connection now, also one that is still being made. */
  drop(name: string): void {
    const current = this.#kept.get(name);
    this.#kept.delete(name);
    current?.abort.abort();
    current?.ready?.end();
  }

  dropAll(): void {
    for (const name of [...this.#kept.keys()]) this.drop(name);
  }
}
