/** Reads user-written text files in any common encoding. */

/**
 * Decodes a file according to its byte-order mark, or as UTF-8, and normalizes line endings to `\n`. Invalid bytes become U+FFFD, which
 * `findEncodingProblem` detects.
 */
export function decodeTextFile(bytes: Uint8Array): string {
  return decodeByByteOrderMark(bytes).replaceAll(/\r\n?/g, '\n');
}

function decodeByByteOrderMark(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return new TextDecoder('utf-16le').decode(bytes);
  if (first === 0xfe && second === 0xff) return new TextDecoder('utf-16le').decode(swapBytePairs(bytes));
  return new TextDecoder('utf-8').decode(bytes);
}

/** Encodes text so that it can be appended to a file with the given content. */
export function encodeToMatchFile(bytes: Uint8Array, text: string): Uint8Array {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return Buffer.from(text, 'utf16le');
  return first === 0xfe && second === 0xff ? swapBytePairs(Buffer.from(text, 'utf16le')) : Buffer.from(text);
}

/** UTF-16BE is decoded by swapping bytes, because not every Node.js build supports it. */
function swapBytePairs(bytes: Uint8Array): Uint8Array {
  return bytes.map((_byte, index) => bytes[index ^ 1] ?? 0);
}

/**
 * Cleans up a file that a command has already decoded as UTF-8. If the file was UTF-16, its ASCII characters are separated by NUL bytes.
 */
export function normalizeFileReadAsUtf8(text: string): string {
  return (text.includes('\0') ? text.replaceAll(/[\0\ufffd]/g, '') : text).replace(/^\ufeff/, '').replaceAll(/\r\n?/g, '\n');
}

/** Returns a phrase that explains a value's encoding problem. It is meant to follow the name of the value. */
export function findEncodingProblem(text: string): string | undefined {
  if (text.includes('\0')) return 'is not UTF-8 text (UTF-16 without a byte-order mark?): save it as UTF-8';
  if (text.includes('\ufffd')) return 'contains a character that is not valid UTF-8 (Windows-1252 or Latin-1?): save it as UTF-8';
  return undefined;
}
