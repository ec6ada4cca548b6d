/** Sends one line to a Unix socket and reads one line in response, after any that report progress. */
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

/**
 * The size limit of a response. The longest expected response is a list of 10,000 guests, which takes up to 900 KB, depending on the length
 * of the node names.
 */
const maxLineLength = 1024 * 1024;

/**
 * Sends one line to a Unix socket and returns the first line of the response.
 *
 * @param takeProgress - Returns true for a line that only reports progress, which is skipped.
 * @throws a Node.js system error if nothing listens on the socket.
 */
export async function requestOverUnixSocket(path: string, line: string, takeProgress?: (line: string) => boolean): Promise<string> {
  const socket = connect(path);
  await new Promise<void>((resolve, reject) => socket.once('connect', resolve).once('error', reject));
  socket.write(`${line}\n`);
  return readFirstLine(socket, takeProgress);
}

/**
 * Returns a function that sends a line and returns the answering line, over one connection that stays open between calls. Its result is
 * `undefined` if the connection fails or the answer is late. The next call then connects again.
 */
export function createLineClient(path: string, timeoutMs: number): (line: string) => Promise<string | undefined> {
  const open = () => {
    const socket = connect(path).unref();
    const waiting: ((answer: string | undefined) => void)[] = [];
    socket.on('error', () => socket.destroy());
    socket.once('close', () => waiting.splice(0).forEach((resolve) => resolve(undefined)));
    createInterface({ input: socket })
      .on('line', (answer) => waiting.shift()?.(answer))
      .on('error', () => socket.destroy());
    return { socket, waiting };
  };
  let connection: ReturnType<typeof open> | undefined;
  return (line) => {
    if (connection?.socket.writable !== true) connection = open();
    const { socket, waiting } = connection;
    const deadline = setTimeout(() => socket.destroy(), timeoutMs);
    socket.write(`${line}\n`);
    return new Promise<string | undefined>((resolve) => waiting.push(resolve)).finally(() => clearTimeout(deadline));
  };
}

/** Reads a stream up to its first line break. If the stream ends early or the line is too long, the text read so far is returned. */
export async function readFirstLine(stream: Readable, isSkipped: (line: string) => boolean = () => false): Promise<string> {
  stream.setEncoding('utf8');
  let text = '';
  for await (const chunk of stream as AsyncIterable<string>) {
    text += chunk;
    for (let end = text.indexOf('\n'); end >= 0 && isSkipped(text.slice(0, end)); end = text.indexOf('\n')) text = text.slice(end + 1);
    if (text.includes('\n') || text.length > maxLineLength) break;
  }
  return text.split('\n')[0] ?? '';
}
