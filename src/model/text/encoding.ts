/** Reads text files that people have written, in any usual encoding. */

/** By the byte-order mark, or as UTF-8; every line ends in `\n`. Invalid bytes become U+FFFD: check values with `garbled`. */
export function decodeTextFile(bytes: Uint8Array): string {
  return decodeByByteOrderMark(bytes).replaceAll(/\r\n?/g, '\n');
}

function decodeByByteOrderMark(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return new TextDecoder('utf-16le').decode(bytes);
  if (first === 0xfe && second === 0xff) return new TextDecoder('utf-16le').decode(swapBytePairs(bytes));
  return new TextDecoder('utf-8').decode(bytes);
}

/** @returns the text as it can be added to a file that has these bytes */
export function encodeToMatchFile(bytes: Uint8Array, text: string): Uint8Array {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return Buffer.from(text, 'utf16le');
  return first === 0xfe && second === 0xff ? swapBytePairs(Buffer.from(text, 'utf16le')) : Buffer.from(text);
}

/** Not every Node.js knows utf-16be. */
function swapBytePairs(bytes: Uint8Array): Uint8Array {
  return bytes.map((_byte, index) => bytes[index ^ 1] ?? 0);
}

/** For a file that was read by a command as UTF-8: in UTF-16, plain letters are between zeros. */
export function normalizeFileReadAsUtf8(text: string): string {
  return (text.includes('\0') ? text.replaceAll(/[\0\ufffd]/g, '') : text).replace(/^\ufeff/, '').replaceAll(/\r\n?/g, '\n');
}

/** Why a value cannot be used, to be put behind its name. */
export function findEncodingProblem(text: string): string | undefined {
  if (text.includes('\0')) return 'is no text in UTF-8 (UTF-16 without a byte-order mark?): save it as UTF-8';
  if (text.includes('\ufffd')) return 'holds a letter that is not UTF-8 (Windows-1252 or Latin-1?): save it as UTF-8';
  return undefined;
}
