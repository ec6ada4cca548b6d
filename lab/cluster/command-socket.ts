/**
 * The stubs of the Proxmox programs forward their calls to this socket, which every host sees at
 * /run/proxroll-lab/cluster.sock. Calls of `lab-announce` come from the lab's own units. All other calls go to the simulated
 * cluster, whose output is streamed back. Both sides prefix each string with its length; the client is
 * `files/usr/local/lib/proxroll-lab/client`.
 */
import { mkdir } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { Server, Socket } from 'node:net';
import { readLengthPrefixedMessages } from '../length-prefixed.ts';

export interface CommandReply {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A program that was started on a host and is waiting for its reply. */
export interface CommandCaller {
  /** This signal fires if the program exits before it has received the reply. */
  readonly killed: AbortSignal;
  readonly stdin: string;
  /** Makes the program print output before the final reply. Resolves once the output has been sent. */
  print(stream: 'stdout' | 'stderr', bytes: Buffer): Promise<void>;
}

export interface CommandSocketListener {
  /** Is called when one of the lab's units reports an event on its host. */
  announced(host: string, words: readonly string[]): void;
  /** Is called when a Proxmox program is started on a host. */
  asked(host: string, argv: readonly [string, ...string[]], caller: CommandCaller): Promise<CommandReply>;
}

/**
 * Starts listening on the socket.
 *
 * @param folder The socket's folder. It is created here and must be bind-mounted on every host.
 */
export async function serveCommandSocket(folder: string, listener: CommandSocketListener): Promise<Server> {
  await mkdir(folder, { recursive: true });
  const server = createServer((socket) => {
    const killed = new AbortController();
    readLengthPrefixedMessages(socket, (request) => {
      handleRequest(request, listener, socket, killed.signal)
        .catch((error: unknown) => ({ exitCode: 255, stdout: '', stderr: `lab: ${String(error)}\n` }))
        .then(async ({ exitCode, stdout, stderr }) => {
          await sendOutput(socket, 'stdout', Buffer.from(stdout));
          await sendOutput(socket, 'stderr', Buffer.from(stderr));
          socket.end(buildFrameHeader('x', exitCode));
        })
        .catch(() => socket.destroy());
    });
    // It is safe to abort on every close, because nothing listens to the signal after the reply has been sent.
    socket.on('error', () => socket.destroy());
    socket.on('close', () => killed.abort());
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(join(folder, 'cluster.sock'), resolve);
  });
  return server;
}

async function handleRequest(
  request: readonly string[],
  listener: CommandSocketListener,
  socket: Socket,
  killed: AbortSignal,
): Promise<CommandReply> {
  const [host = '', stdin = '', program = '', ...words] = request;
  if (program !== 'lab-announce')
    return listener.asked(host, [program, ...words], { killed, stdin, print: (stream, bytes) => sendOutput(socket, stream, bytes) });
  listener.announced(host, words);
  return { exitCode: 0, stdout: '', stderr: '' };
}

/** Resolves when the output has been sent or the connection has closed. */
function sendOutput(socket: Socket, stream: 'stdout' | 'stderr', printed: Buffer): Promise<void> {
  return new Promise(
    (resolve) =>
      void socket.write(Buffer.concat([buildFrameHeader(stream === 'stdout' ? 'o' : 'e', printed.length), printed]), () => resolve()),
  );
}

function buildFrameHeader(what: 'o' | 'e' | 'x', number: number): Buffer {
  const bytes = Buffer.from(`${what}1234`);
  bytes.writeUInt32BE(number, 1);
  return bytes;
}
