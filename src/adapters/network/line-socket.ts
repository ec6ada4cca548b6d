/** Sends one line to a Unix socket and reads one line in response. */
import { connect } from 'node:net';
import type { Readable } from 'node:stream';

/** The longest expected response is a list of 10,000 guests, which takes up to 900 KB, depending on the length of the node names. */
const maxLineLength = 1024 * 1024;

/** @throws a Node.js system error if nothing listens on the socket. */
export async function requestOverUnixSocket(path: string, line: string): Promise<string> {
  const socket = connect(path);
  await new Promise<void>((resolve, reject) => socket.once('connect', resolve).once('error', reject));
  socket.write(`${line}\n`);
  return readFirstLine(socket);
}

/** @returns the partial line if the stream ends early or the line exceeds the limit. */
export async function readFirstLine(stream: Readable): Promise<string> {
  stream.setEncoding('utf8');
  let text = '';
  for await (const chunk of stream as AsyncIterable<string>) {
    text += chunk;
    if (text.includes('\n') || text.length > maxLineLength) break;
  }
  return text.split('\n')[0] ?? '';
}
