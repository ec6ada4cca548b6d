/** Reads shell code into the words that its programs receive, as far as that is possible without running it. */

/** Matches an escaped character or a quoted string. */
const quotingPattern = /\\([^])|\$'((?:\\[^]|[^'\\])*)'|'([^']*)'|"((?:\\[^]|[^"\\])*)"/g;
const wordPattern = new RegExp(`(?:${quotingPattern.source}|[^\\s;&|<>()\`])+`, 'g');

/** Matches the text in a command substitution, or the default in `${NAME:-default}`. Each has quotes of its own. */
const nestedCodePattern = /\$\(([^()]*)\)|`([^`]*)`|\$\{\w+:?[-=+?]([^{}]*)\}/g;

const controlCharacters: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

/** Lists the words of the code without their quotes and escapes. Of `NAME='value'`, only the value is listed. Variables are not expanded. */
export function listShellWords(code: string): readonly string[] {
  const nested = [...code.matchAll(nestedCodePattern)].map((match) => match.slice(1).join(''));
  // An apostrophe in a comment or a here-document opens no string, so each line is also read by itself.
  const words = [...new Set([code, ...code.split('\n'), ...nested])].flatMap((text) => text.match(wordPattern) ?? []);
  return words.map((word) => removeQuoting(word.replace(/^[A-Z_]+=(?=['"])/, '')));
}

function removeQuoting(word: string): string {
  return word.replace(quotingPattern, (_all, escaped?: string, ansiC?: string, single?: string, double?: string) => {
    if (escaped !== undefined) return escaped === '\n' ? '' : escaped;
    if (ansiC !== undefined) return decodeAnsiCEscapes(ansiC);
    return single ?? (double ?? '').replace(/\\(?:\n|([$`"\\]))/g, '$1');
  });
}

/** Decodes the contents of bash's `$'…'`. */
function decodeAnsiCEscapes(text: string): string {
  return text.replace(
    /\\(?:(x[\da-fA-F]{1,2}|u[\da-fA-F]{1,4})|([0-7]{1,3})|([nrt\\'"?]))/g,
    (_all, hex?: string, octal?: string, other: string = '') => {
      if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex.slice(1), 16));
      return octal === undefined ? (controlCharacters[other] ?? other) : String.fromCharCode(Number.parseInt(octal, 8));
    },
  );
}
