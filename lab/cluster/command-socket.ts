/**
 * The socket behind Proxmox's own programs: every host has it at /run/proxroll-lab/cluster.sock. What is asked under the name
 * `lab-announce` comes from the lab's own units; all else is answered by the simulated cluster, piece by piece as it is printed.
 * Either side tells the length of a text before it: `files/usr/local/lib/proxroll-lab/client`.
 */
import { mkdir } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { Server, Socket } from 'node:net';

export interface CommandReply {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A program that was called on a host, and waits. */
export interface CommandCaller {
  /** Fires when it ends before it has the answer. */
  readonly killed: AbortSignal;
  readonly stdin: string;
  /** Has it print something before the answer. @returns when it is on its way */
  print(stream: 'stdout' | 'stderr', bytes: Buffer): Promise<void>;
}

export interface CommandSocketListener {
  /** A unit of the lab says something about its host. */
  announced(host: string, words: readonly string[]): void;
  /** A program of Proxmox was called. */
  asked(host: string, argv: readonly [string, ...string[]], caller: CommandCaller): Promise<CommandReply>;
}

/** @param folder made here; bind it on every host */
export async function serveCommandSocket(folder: string, listener: CommandSocketListener): Promise<Server> {
  await mkdir(folder, { recursive: true });
  const server = createServer((socket) => {
    const killed = new AbortController();
    let asked = Buffer.alloc(0);
    socket.on('data', (part: Buffer) => {
      asked = Buffer.concat([asked, part]);
      if (asked.length < 4 || asked.length < 4 + asked.readUInt32BE()) return;
      handleRequest(parseLengthPrefixedStrings(asked.subarray(4)), listener, socket, killed.signal)
        .catch((error: unknown) => ({ exitCode: 255, stdout: '', stderr: `lab: ${String(error)}\n` }))
        .then(async ({ exitCode, stdout, stderr }) => {
          await sendOutput(socket, 'stdout', Buffer.from(stdout));
          await sendOutput(socket, 'stderr', Buffer.from(stderr));
          socket.end(buildFrameHeader('x', exitCode));
        })
        .catch(() => socket.destroy());
    });
    // However the connection ends: once the answer is out, nobody listens to the signal any more.
    socket.on('error', () => socket.destroy());
    socket.on('close', () => killed.abort());
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(join(folder, 'cluster.sock'), resolve);
  });
  return server;
}

/** Each with its length before it. */
function parseLengthPrefixedStrings(bytes: Buffer): readonly string[] {
  const found: string[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 4 + bytes.readUInt32BE(at);
    found.push(bytes.toString('utf8', at + 4, end));
    at = end;
  }
  return found;
}

async function handleRequest(
  asked: readonly string[],
  listener: CommandSocketListener,
  socket: Socket,
  killed: AbortSignal,
): Promise<CommandReply> {
  const [host = '', stdin = '', program = '', ...words] = asked;
  if (program !== 'lab-announce')
    return listener.asked(host, [program, ...words], { killed, stdin, print: (stream, bytes) => sendOutput(socket, stream, bytes) });
  listener.announced(host, words);
  return { exitCode: 0, stdout: '', stderr: '' };
}

/** @returns when it is on its way, or nobody listens any more */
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
