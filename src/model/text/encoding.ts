/** Reads user-written text files, which are UTF-8. */

/** Drops a byte-order mark, and normalizes line endings to `\n`. Invalid bytes become U+FFFD, which `findTextEncodingProblem` detects. */
export function decodeTextFile(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes).replaceAll(/\r\n?/g, '\n');
}

/** The phrase has no subject, so the caller puts the name of the file or line first. */
export function findTextEncodingProblem(text: string): string | undefined {
  return /[\0\ufffd]/.test(text) ? 'is not UTF-8 text (UTF-16 or Latin-1?): save it as UTF-8' : undefined;
}
