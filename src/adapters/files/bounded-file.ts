/** Reads files with a size limit, for files that could be arbitrarily large. */
import { open } from 'node:fs/promises';
import { FileTooLargeError } from '../../ports/store.ts';

const chunkBytes = 64 * 1024;

/**
 * Reads a whole file of at most `maxBytes`. The limit also applies to devices and pipes, which report no size.
 *
 * @throws FileTooLargeError, or the error of the operating system.
 */
export async function readFileUpTo(file: string, maxBytes: number): Promise<Buffer> {
  const handle = await open(file, 'r');
  try {
    const { size } = await handle.stat();
    const chunks: Buffer[] = [];
    let total = 0;
    while (Math.max(size, total) <= maxBytes) {
      const buffer = Buffer.allocUnsafe(Math.max(size - total, chunkBytes));
      const { bytesRead } = await handle.read(buffer, 0, buffer.length, null);
      if (bytesRead === 0) return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
      // If a read filled only part of the buffer, as is common with pipes, the data is copied so that the rest of the buffer can be freed.
      chunks.push(bytesRead === buffer.length ? buffer : Buffer.from(buffer.subarray(0, bytesRead)));
      total += bytesRead;
    }
    throw new FileTooLargeError(file, maxBytes);
  } finally {
    await handle.close();
  }
}
