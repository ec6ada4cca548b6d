/** One ssh connection to one machine. It is not opened again after its end; `createSshShell` makes a new one. */
import { Socket } from 'node:net';
import ssh2 from 'ssh2';
import type { Client, ClientChannel, ParsedKey, PasswordAuthMethod, PublicKeyAuthMethod } from 'ssh2';
import type { ShellErrorKind } from '../../ports/shell.ts';
import { readFileUpTo } from '../files/bounded-file.ts';
import { listHostKeyAlgorithms, findHostKeyProblem, explainUnknownHostKey, type KnownHostKeys } from './host-keys.ts';

interface SshTarget {
  readonly address: string;
  readonly port: number;
  readonly user: string;
  readonly known: KnownHostKeys;
  readonly keys: PrivateKeys;
  /** Tried after the keys. */
  readonly password?: string;
  readonly allowSha1?: boolean;
  readonly connectTimeoutMs: number;
  readonly keepaliveMs: number;
  /** Unanswered keepalives after which the connection counts as lost. */
  readonly keepaliveCount: number;
}

export class SshConnectError extends Error {
  override readonly name = 'ConnectFailure';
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
  /** When aborted, the channel is closed, whatever the command does. */
  readonly signal: AbortSignal;
}

type ChannelEnd =
  | { readonly how: 'exit'; readonly exitCode: number }
  | { readonly how: 'signal'; readonly signal: string }
  /** The connection or the channel broke: the command may have run and may still be running. */
  | { readonly how: 'lost'; readonly detail: string }
  | { readonly how: 'not-started'; readonly detail: string }
  | { readonly how: 'given-up' };

export class SshConnection {
  readonly #client: Client;
  readonly #socket: Socket;
  #open = true;
  #trouble: string | undefined;
  #uses = 0;
  #endWhenIdle = false;

  static async open(target: SshTarget, signal: AbortSignal): Promise<SshConnection> {
    const { known, keys, user: username, password } = target;
    const algorithms = listHostKeyAlgorithms(known, target.allowSha1);
    if (algorithms.length === 0) throw new SshConnectError('host-key', explainUnknownHostKey(known));
    if (keys.usable.length === 0 && password === undefined)
      throw new SshConnectError('login', `no private key to log in with: ${keys.unusable.join(', ')}`);
    const socket = new Socket();
    const client = new ssh2.Client();
    const connection = new SshConnection(client, socket);
    await new Promise<void>((resolve, reject) => {
      let phase: Phase = 'connecting';
      let refused: string | undefined;
      const stopListening = (): void => {
        signal.removeEventListener('abort', abort);
        client.off('error', fail).off('close', closed);
      };
      const fail = (error: Error): void => {
        stopListening();
        socket.destroy();
        reject(toConnectError(target, phase, refused, error));
      };
      const abort = (): void => fail(new Error('the connection is no longer wanted'));
      const closed = (): void => fail(new Error('the other side closed the connection'));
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
          ...[password ?? []].flat().map((one): PasswordAuthMethod => ({ type: 'password', username, password: one })),
        ],
        algorithms: { serverHostKey: [...algorithms] },
        hostVerifier: (shown: Buffer) => (refused = findHostKeyProblem(known, shown)) === undefined,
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
    client.on('error', (error) => (this.#trouble ??= error.message));
    client.on('close', () => (this.#open = false));
    client.on('end', () => (this.#open = false));
  }

  /** If true, it may still be dead. */
  get usable(): boolean {
    return this.#open && !this.#endWhenIdle && this.#socket.writable;
  }

  /** Runs one command on a channel of its own. Never rejects. */
  async exec(script: string, use: ChannelOptions): Promise<ChannelEnd> {
    this.#uses += 1;
    try {
      return await this.#exec(script, use);
    } finally {
      this.#uses -= 1;
      if (this.#uses === 0 && this.#endWhenIdle) this.end();
    }
  }

  /** No new commands; those under way go on, and the connection ends with the last. */
  retire(): void {
    this.#endWhenIdle = true;
    if (this.#uses === 0) this.end();
  }

  /** Ends it now. Commands under way are lost. */
  end(): void {
    this.#trouble ??= 'the connection was closed by us';
    this.#open = false;
    this.#client.end();
    // `end` waits for the other side, which may be dead. The kernel still sends what it has.
    this.#socket.destroy();
  }

  #exec(script: string, { stdin, onStdout, onStderr, signal }: ChannelOptions): Promise<ChannelEnd> {
    return new Promise((resolve) => {
      let channel: ClientChannel | undefined;
      const finish = (end: ChannelEnd): void => {
        signal.removeEventListener('abort', giveUp);
        resolve(end);
      };
      const giveUp = (): void => {
        channel?.close();
        finish({ how: 'given-up' });
      };
      if (signal.aborted) return giveUp();
      signal.addEventListener('abort', giveUp);
      const opened = (error: Error | undefined, fresh: ClientChannel): void => {
        if (error !== undefined) return finish(this.#notOpened(error));
        channel = fresh;
        if (signal.aborted) return channel.close();
        let end: ChannelEnd | undefined;
        channel.on('exit', (code: number | null, name?: string) => {
          end = code === null ? { how: 'signal', signal: name ?? 'a signal' } : { how: 'exit', exitCode: code };
        });
        channel.on('error', (cause: Error) => (this.#trouble ??= cause.message));
        channel.on('data', onStdout);
        channel.stderr.on('data', onStderr);
        channel.on('close', () => finish(end ?? { how: 'lost', detail: this.#trouble ?? 'the connection broke before the command ended' }));
        channel.end(stdin);
      };
      try {
        this.#client.exec(script, opened);
      } catch (error) {
        finish({ how: 'not-started', detail: (error as Error).message });
      }
    });
  }

  #notOpened(error: Error): ChannelEnd {
    // The only error of ssh2 after the request was sent; all others come from opening the channel.
    if (error.message === 'Unable to exec') return { how: 'lost', detail: this.#trouble ?? 'the ssh server did not start the command' };
    return { how: 'not-started', detail: this.#trouble ?? error.message };
  }
}

type Phase = 'connecting' | 'logging in';

function toConnectError(target: SshTarget, phase: Phase, refused: string | undefined, error: Error): SshConnectError {
  const { address, port, user, known, keys } = target;
  const because = { cause: error };
  if (refused !== undefined) return new SshConnectError('host-key', refused, because);
  if (error.message.includes('no matching host key format')) {
    const types = known.trusted.map(({ type }) => type).join(', ');
    return new SshConnectError(
      'host-key',
      `it has no host key of a type that is known for it (${types} in ${known.files.join(', ')})`,
      because,
    );
  }
  const level = 'level' in error ? error.level : undefined;
  // A number is the reason of an SSH disconnect message, such as "Too many authentication failures".
  if (level === 'client-authentication' || (phase === 'logging in' && 'code' in error && typeof error.code === 'number')) {
    const files = [...keys.usable.map(({ file }) => file), ...(target.password === undefined ? [] : ['its password'])].join(', ');
    const next = known.advice.login(known.node);
    return new SshConnectError(
      'login',
      `${address} port ${port} does not let ${user} in with ${files} (${error.message}); ${next}`,
      because,
    );
  }
  const detail = level === 'client-timeout' ? `no ssh login within ${target.connectTimeoutMs} ms` : getErrorMessage(error);
  return new SshConnectError('unreachable', `no ssh connection to ${address} port ${port} (while ${phase}): ${detail}`, because);
}

/** Node reports failures of several addresses in an error without a message. */
function getErrorMessage(error: Error): string {
  if (error instanceof AggregateError)
    return error.errors.map((one: unknown) => (one instanceof Error ? one.message : String(one))).join(', ');
  return error.message;
}

/** root's cluster key, which every node accepts, and one that people may add. */
export const clusterPrivateKeyFiles: readonly string[] = ['/root/.ssh/id_rsa', '/root/.ssh/id_ed25519'];

export interface PrivateKeys {
  readonly usable: readonly { readonly file: string; readonly key: ParsedKey }[];
  /** The other files, each with the reason. */
  readonly unusable: readonly string[];
}

/** Read for each new connection: they may be replaced while we run. */
export async function readPrivateKeys(files: readonly string[]): Promise<PrivateKeys> {
  const read = await Promise.all(files.map(readPrivateKey));
  return {
    usable: read.flatMap((one) => ('key' in one ? [one] : [])),
    unusable: read.flatMap((one) => ('why' in one ? [`${one.file} (${one.why})`] : [])),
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
