/**
 * Text that comes from other machines. Parsers refuse what is not well formed, so that it cannot become an option of a command, a line of its own or
 * a code that a terminal obeys.
 */

/** Debian's names, with an architecture or without, and those of rpm and apk, which have capitals, `_` and a leading dot too. */
export function isValidPackageName(text: string): boolean {
  return /^[A-Za-z0-9._][A-Za-z0-9.+_-]{0,199}(:[a-z0-9-]{1,32})?$/.test(text);
}

export function isValidPackageVersion(text: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9.+:~^_-]{0,199}$/.test(text);
}

/** @param from missing for a package that is new */
export function isValidPackageChange({ name, from, to }: { readonly name: string; readonly from?: string; readonly to: string }): boolean {
  return isValidPackageName(name) && isValidPackageVersion(to) && (from === undefined || isValidPackageVersion(from));
}

/** Characters that are obeyed instead of shown: control characters, line breaks, changes of direction, and those without a width. */
const controlCharacter = /(?![\ufe00-\ufe0f])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{DI}]/gu;
const controlCharacterRun = new RegExp(`(?:${controlCharacter.source})+`, 'gu');

/** Binary data. Text in an old encoding has such characters too, but never so many so close to each other. */
const binaryDataPattern = /\ufffd(?:[^\ufffd]{0,10}\ufffd){15,}[^\s\ufffd]{0,10}/gu;

/** Makes any text part of one line. @param longest in characters; a longer text ends with `…` */
export function toSingleLine(text: string, longest = Number.POSITIVE_INFINITY): string {
  if (text.length > longest) return `${toSingleLine(text.slice(0, longest - 1))}…`;
  return stripControlCharacters(text).replace(binaryDataPattern, '(no text)').trim();
}

/** For a reason that quotes a machine: it is in every plan, journal and mail. */
export const maxReasonLength = 2000;

/** With a blank in place of such characters. */
export function stripControlCharacters(text: string): string {
  return text.replace(controlCharacterRun, ' ');
}

/** With such characters as JSON writes them, `\u001b`. Line breaks stay. */
export function escapeControlCharacters(text: string): string {
  return text.replace(controlCharacter, (char) =>
    char === '\n' ? char : char.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );
}
