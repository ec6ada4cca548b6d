/**
 * Validates and sanitizes text from other machines, so that it cannot become a command-line option, a forged log line or a terminal escape
 * sequence.
 */
import { fromTextParts, type RichText } from './rich-text.ts';

/**
 * Accepts Debian package names with an optional architecture, and rpm and apk names, which may also contain capitals, `_` and a leading
 * dot.
 */
export function isValidPackageName(text: string): boolean {
  return /^[A-Za-z0-9._][A-Za-z0-9.+_-]{0,199}(:[a-z0-9-]{1,32})?$/.test(text);
}

export function isValidPackageVersion(text: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9.+:~^_-]{0,199}$/.test(text);
}

/** Validates the name and both versions. `from` is missing for a newly installed package. */
export function isValidPackageChange({ name, from, to }: { readonly name: string; readonly from?: string; readonly to: string }): boolean {
  return isValidPackageName(name) && isValidPackageVersion(to) && (from === undefined || isValidPackageVersion(from));
}

/**
 * Matches characters that affect a display instead of being shown: control characters, line breaks, direction overrides and zero-width
 * characters.
 */
const controlCharacter = /(?![\ufe00-\ufe0f])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{DI}]/gu;
const controlCharacterRun = new RegExp(`(?:${controlCharacter.source})+`, 'gu');

/**
 * Detects binary data by its dense sequence of U+FFFD replacement characters. Text in a legacy encoding also contains such characters, but
 * never this close together.
 */
const binaryDataPattern = /\ufffd(?:[^\ufffd]{0,10}\ufffd){15,}[^\s\ufffd]{0,10}/gu;

/**
 * Sanitizes any text so that it fits into one line of output.
 *
 * @param maxLength - Longer text is truncated and ends with `…`.
 */
export function toSingleLine(text: string, maxLength = Number.POSITIVE_INFINITY): string {
  if (text.length > maxLength) return `${toSingleLine(text.slice(0, maxLength - 1))}…`;
  return removeUnprintable(text).trim();
}

/** Does the same for a text with commands, and keeps their marks. */
export function toSingleLineText(text: RichText): RichText {
  if (typeof text === 'string') return toSingleLine(text);
  return fromTextParts(text.parts.map((part) => ({ ...part, text: removeUnprintable(part.text) })));
}

function removeUnprintable(text: string): string {
  return stripControlCharacters(text).replace(binaryDataPattern, '(no text)');
}

/** The maximum length of an error reason that quotes a machine's output. The reason is copied into every plan, journal and e-mail. */
export const maxReasonLength = 2000;

/** Replaces each sequence of control characters with a single space. */
export function stripControlCharacters(text: string): string {
  return text.replace(controlCharacterRun, ' ');
}

/** Replaces control characters with JSON-style escapes such as `\u001b`. Line breaks are kept. */
export function escapeControlCharacters(text: string): string {
  return text.replace(controlCharacter, (char) =>
    char === '\n' ? char : char.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );
}
