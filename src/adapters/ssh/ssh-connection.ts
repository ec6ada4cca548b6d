/** Manages one SSH connection to one machine. A closed connection is never reopened; the connection pool creates a new one. */
import { isIPv6, Socket } from 'node:net';
import ssh2 from 'ssh2';
import type { Client, ClientChannel, ParsedKey, PasswordAuthMethod, PublicKeyAuthMethod } from 'ssh2';
import { formatDuration } from '../../model/text/format.ts';
import type { ShellErrorKind } from '../../ports/shell.ts';
import { readFileUpTo } from '../files/bounded-file.ts';
import { listHostKeyAlgorithms, findHostKeyProblem, explainUnknownHostKey, type KnownHostKeys } from './host-keys.ts';

interface SshTarget {
  readonly address: string;
  readonly port: number;
  readonly user: string;
  readonly known: KnownHostKeys;
  readonly keys: PrivateKeys;
  /** The password is tried after the private keys. */
  readonly password?: string;
  readonly allowSha1?: boolean;
  readonly connectTimeoutMs: number;
  readonly keepaliveMs: number;
  /** The connection is considered lost after this many unanswered keepalives. */
  readonly keepaliveCount: number;
}

export class SshConnectError extends Error {
  override readonly name = 'SshConnectError';
  constructor(
    readonly kind: Extract<ShellErrorKind, 'unreachable' | 'host-key' | 'login'>,
    detail: string,
    options?: { readonly cause?: unknown },
  ) {
    super(detail, options);
  }
}

interface ChannelOptions {
  readonly stdin: string;
  readonly onStdout: (chunk: Buffer) => void;
  readonly onStderr: (chunk: Buffer) => void;
  /** Aborting this signal closes the channel, even if the command is still running. */
  readonly signal: AbortSignal;
}

type ChannelEnd =
  | { readonly kind: 'exit'; readonly exitCode: number }
  | { readonly kind: 'signal'; readonly signal: string }
  /** The connection or the channel broke. The command may have run, and may still be running. */
  | { readonly kind: 'lost'; readonly detail: string }
  | { readonly kind: 'not-started'; readonly detail: string }
  | { readonly kind: 'aborted' };

export class SshConnection {
  readonly #client: Client;
  readonly #socket: Socket;
  #open = true;
  #errorMessage: string | undefined;
  #activeCommands = 0;
  #endWhenIdle = false;

  static async open(target: SshTarget, signal: AbortSignal): Promise<SshConnection> {
    const { known, keys, user: username, password } = target;
    const algorithms = listHostKeyAlgorithms(known, target.allowSha1);
    if (algorithms.length === 0) throw new SshConnectError('host-key', explainUnknownHostKey(known));
    if (keys.usable.length === 0 && password === undefined)
      throw new SshConnectError('login', `no usable SSH private key: ${keys.unusable.join(', ')}`);
    const socket = new Socket();
    const client = new ssh2.Client();
    const connection = new SshConnection(client, socket);
    await new Promise<void>((resolve, reject) => {
      let phase: Phase = 'connecting';
      let hostKeyProblem: string | undefined;
      const stopListening = (): void => {
        signal.removeEventListener('abort', abort);
        client.off('error', fail).off('close', closed);
      };
      const fail = (error: Error): void => {
        stopListening();
        socket.destroy();
        reject(toConnectError(target, phase, hostKeyProblem, error));
      };
      const abort = (): void => fail(new Error('the connection attempt was cancelled'));
      const closed = (): void => fail(new Error('the server closed the connection'));
      if (signal.aborted) return abort();
      signal.addEventListener('abort', abort);
      client.on('error', fail).on('close', closed);
      client.once('handshake', () => (phase = 'logging in'));
      client.once('ready', () => {
        stopListening();
        resolve();
      });
      socket.setNoDelay(true);
      client.connect({
        sock: socket,
        username,
        authHandler: [
          ...keys.usable.map(({ key }): PublicKeyAuthMethod => ({ type: 'publickey', username, key })),
          ...[password ?? []].flat().map((item): PasswordAuthMethod => ({ type: 'password', username, password: item })),
        ],
        algorithms: { serverHostKey: [...algorithms] },
        hostVerifier: (presentedKey: Buffer) => (hostKeyProblem = findHostKeyProblem(known, presentedKey)) === undefined,
        readyTimeout: target.connectTimeoutMs,
        keepaliveInterval: target.keepaliveMs,
        keepaliveCountMax: target.keepaliveCount,
      });
      socket.connect({ host: target.address, port: target.port });
    });
    return connection;
  }

  private constructor(client: Client, socket: Socket) {
    this.#client = client;
    this.#socket = socket;
    // Without a listener, an error on an idle connection would end the process.
    client.on('error', (error) => (this.#errorMessage ??= error.message));
    client.on('close', () => (this.#open = false));
    client.on('end', () => (this.#open = false));
  }

  /**
   * True if the connection appears to be open and accepts new commands. The connection may still have been lost without that being detected
   * yet.
   */
  get usable(): boolean {
    return this.#open && !this.#endWhenIdle && this.#socket.writable;
  }

  /** Runs one command on its own channel. The promise never rejects. */
  async exec(script: string, options: ChannelOptions): Promise<ChannelEnd> {
    this.#activeCommands += 1;
    try {
      return await this.#exec(script, options);
    } finally {
      this.#activeCommands -= 1;
      if (this.#activeCommands === 0 && this.#endWhenIdle) this.end();
    }
  }

  /** Stops accepting new commands, and closes the connection once the running ones have finished. */
  retire(): void {
    this.#endWhenIdle = true;
    if (this.#activeCommands === 0) this.end();
  }

  /** Closes the connection immediately. The results of running commands are lost. */
  end(): void {
    this.#errorMessage ??= 'proxroll closed the connection';
    this.#open = false;
    this.#client.end();
    // The socket is destroyed rather than closed gracefully, because a graceful close waits for the peer, which may be down. The kernel
    // still sends any buffered data.
    this.#socket.destroy();
  }

  #exec(script: string, { stdin, onStdout, onStderr, signal }: ChannelOptions): Promise<ChannelEnd> {
    return new Promise((resolve) => {
      let channel: ClientChannel | undefined;
      const finish = (end: ChannelEnd): void => {
        signal.removeEventListener('abort', abortCommand);
        resolve(end);
      };
      const abortCommand = (): void => {
        channel?.close();
        finish({ kind: 'aborted' });
      };
      if (signal.aborted) return abortCommand();
      signal.addEventListener('abort', abortCommand);
      const opened = (error: Error | undefined, openedChannel: ClientChannel): void => {
        if (error !== undefined) return finish(this.#classifyOpenError(error));
        channel = openedChannel;
        if (signal.aborted) return channel.close();
        let end: ChannelEnd | undefined;
        channel.on('exit', (code: number | null, name?: string) => {
          end = code === null ? { kind: 'signal', signal: name ?? 'a signal' } : { kind: 'exit', exitCode: code };
        });
        channel.on('error', (cause: Error) => (this.#errorMessage ??= cause.message));
        channel.on('data', onStdout);
        channel.stderr.on('data', onStderr);
        channel.on('close', () =>
          finish(end ?? { kind: 'lost', detail: this.#errorMessage ?? 'the SSH connection was lost before the command finished' }),
        );
        channel.end(stdin);
      };
      try {
        this.#client.exec(script, opened);
      } catch (error) {
        finish({ kind: 'not-started', detail: (error as Error).message });
      }
    });
  }

  #classifyOpenError(error: Error): ChannelEnd {
    // "Unable to exec" is the only ssh2 error that occurs after the command was sent. All others occur while the channel is being opened.
    if (error.message === 'Unable to exec')
      return { kind: 'lost', detail: this.#errorMessage ?? 'the SSH server did not start the command' };
    return { kind: 'not-started', detail: this.#errorMessage ?? error.message };
  }
}

type Phase = 'connecting' | 'logging in';

function toConnectError(target: SshTarget, phase: Phase, hostKeyProblem: string | undefined, error: Error): SshConnectError {
  const { address, port, user, known, keys } = target;
  const errorOptions = { cause: error };
  const endpoint = `${isIPv6(address) ? `[${address}]` : address}:${port}`;
  if (hostKeyProblem !== undefined) return new SshConnectError('host-key', hostKeyProblem, errorOptions);
  if (error.message.includes('no matching host key format')) {
    const types = known.trusted.map(({ type }) => type).join(', ');
    return new SshConnectError(
      'host-key',
      `none of the host key types that the server offers is in known_hosts (${known.files.join(', ')} lists ${types})`,
      errorOptions,
    );
  }
  const level = 'level' in error ? error.level : undefined;
  // If the error has a numeric code, the server sent an SSH disconnect message, such as "Too many authentication failures".
  if (level === 'client-authentication' || (phase === 'logging in' && 'code' in error && typeof error.code === 'number')) {
    const files = [...keys.usable.map(({ file }) => file), ...(target.password === undefined ? [] : ['the password'])].join(', ');
    const advice = known.advice.login(known.node);
    return new SshConnectError(
      'login',
      `${endpoint} rejected the SSH login as ${user} with ${files} (${error.message}); ${advice}`,
      errorOptions,
    );
  }
  const outcome = level === 'client-timeout' ? `timed out after ${formatDuration(target.connectTimeoutMs)}` : describeSocketError(error);
  const attempt = phase === 'connecting' ? 'connection' : 'login';
  return new SshConnectError('unreachable', `SSH ${attempt} to ${endpoint} ${outcome}`, errorOptions);
}

const socketErrorOutcomes: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refused',
  EHOSTUNREACH: 'failed: no route to host',
  ENETUNREACH: 'failed: network is unreachable',
  ENOTFOUND: 'failed: the host name cannot be resolved',
  ETIMEDOUT: 'timed out',
};

function describeSocketError(error: NodeJS.ErrnoException): string {
  return socketErrorOutcomes[error.code ?? ''] ?? `failed: ${getErrorMessage(error)}`;
}

/**
 * Returns an error's message, or the joined messages of an AggregateError. Node.js throws an AggregateError with an empty message if all
 * addresses of a host fail.
 */
function getErrorMessage(error: Error): string {
  if (error instanceof AggregateError)
    return error.errors.map((item: unknown) => (item instanceof Error ? item.message : String(item))).join(', ');
  return error.message;
}

/**
 * The private keys for logging in to other nodes. Every node accepts root's RSA key. The Ed25519 key exists only if an administrator has
 * added it.
 */
export const clusterPrivateKeyFiles: readonly string[] = ['/root/.ssh/id_rsa', '/root/.ssh/id_ed25519'];

export interface PrivateKeys {
  readonly usable: readonly { readonly file: string; readonly key: ParsedKey }[];
  /** Lists the key files that cannot be used, each with the reason. */
  readonly unusable: readonly string[];
}

/** Reads SSH private keys from files. This is repeated for each new connection, because the keys may be replaced while proxroll runs. */
export async function readPrivateKeys(files: readonly string[]): Promise<PrivateKeys> {
  const results = await Promise.all(files.map(readPrivateKey));
  return {
    usable: results.flatMap((item) => ('key' in item ? [item] : [])),
    unusable: results.flatMap((item) => ('why' in item ? [`${item.file} (${item.why})`] : [])),
  };
}

const maxKeyFileBytes = 1024 ** 2;

async function readPrivateKey(file: string): Promise<PrivateKeys['usable'][number] | { readonly file: string; readonly why: string }> {
  let content: Buffer;
  try {
    content = await readFileUpTo(file, maxKeyFileBytes);
  } catch (error) {
    return { file, why: (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'missing' : (error as Error).message };
  }
  const key = ssh2.utils.parseKey(content);
  if (key instanceof Error) return { file, why: key.message };
  return key.isPrivateKey() ? { file, key } : { file, why: 'not a private key' };
}
