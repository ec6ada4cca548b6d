/** Reads user-written text files in any common encoding. */

/**
 * Decodes a file according to its byte-order mark, or as UTF-8, and normalizes line endings to `\n`. Invalid bytes become U+FFFD, which
 * `findTextEncodingProblem` detects.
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

/** Encodes `text` in the same encoding as the file content in `bytes`, so that the text can be appended to that file. */
export function encodeTextInFileEncoding(bytes: Uint8Array, text: string): Uint8Array {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return Buffer.from(text, 'utf16le');
  return first === 0xfe && second === 0xff ? swapBytePairs(Buffer.from(text, 'utf16le')) : Buffer.from(text);
}

/** UTF-16BE is decoded by swapping bytes, because not every Node.js build supports it. */
function swapBytePairs(bytes: Uint8Array): Uint8Array {
  return bytes.map((_byte, index) => bytes[index ^ 1] ?? 0);
}

/**
 * Normalizes file content that has already been decoded as UTF-8. If the file was really UTF-16, the decoded text has NUL characters
 * between its ASCII characters, and these are removed.
 */
export function normalizeUtf8DecodedText(text: string): string {
  return (text.includes('\0') ? text.replaceAll(/[\0\ufffd]/g, '') : text).replace(/^\ufeff/, '').replaceAll(/\r\n?/g, '\n');
}

/**
 * Describes what is wrong with the encoding of a text, if anything. The phrase has no subject, so the caller puts the value's name first.
 */
export function findTextEncodingProblem(text: string): string | undefined {
  if (text.includes('\0')) return 'is not UTF-8 text (UTF-16 without a byte-order mark?): save it as UTF-8';
  if (text.includes('\ufffd')) return 'contains a character that is not valid UTF-8 (Windows-1252 or Latin-1?): save it as UTF-8';
  return undefined;
}
