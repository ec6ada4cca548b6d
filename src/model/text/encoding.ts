/** Reads user-written text files, which are UTF-8. */

/** Drops a byte-order mark, and normalizes line endings to `\n`. Invalid bytes become U+FFFD, which `findTextEncodingProblem` detects. */
export function decodeTextFile(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes).replaceAll(/\r\n?/g, '\n');
}

/**
 * Normalizes file content that has already been decoded as UTF-8. If the file was really UTF-16, the decoded text has NUL characters
 * between its ASCII characters, and these are removed.
 */
export function normalizeUtf8DecodedText(text: string): string {
  return (text.includes('\0') ? text.replaceAll(/[\0\ufffd]/g, '') : text).replace(/^\ufeff/, '').replaceAll(/\r\n?/g, '\n');
}

/** The phrase has no subject, so the caller puts the name of the file or line first. */
export function findTextEncodingProblem(text: string): string | undefined {
  return /[\0\ufffd]/.test(text) ? 'is not UTF-8 text (UTF-16 or Latin-1?): save it as UTF-8' : undefined;
}
