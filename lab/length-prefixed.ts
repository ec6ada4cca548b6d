/** The lab's Perl programs exchange lists of strings with it. Each list, and each string in it, starts with its length in four bytes. */
import type { Readable } from 'node:stream';

export function formatLengthPrefixed(strings: readonly (string | Buffer)[]): Buffer {
  return prefixLength(Buffer.concat(strings.map((each) => prefixLength(Buffer.from(each)))));
}

/** Calls `listener` with each list as soon as all of it has arrived. */
export function readLengthPrefixedMessages(stream: Readable, listener: (strings: readonly string[]) => void): void {
  let received = Buffer.alloc(0);
  stream.on('data', (part: Buffer) => {
    received = Buffer.concat([received, part]);
    while (received.length >= 4 && received.length >= 4 + received.readUInt32BE()) {
      const message = received.subarray(4, 4 + received.readUInt32BE());
      received = received.subarray(4 + message.length);
      listener(parseStrings(message));
    }
  });
}

function prefixLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

function parseStrings(bytes: Buffer): readonly string[] {
  const found: string[] = [];
  for (let position = 0; position < bytes.length;) {
    const end = position + 4 + bytes.readUInt32BE(position);
    found.push(bytes.toString('utf8', position + 4, end));
    position = end;
  }
  return found;
}
