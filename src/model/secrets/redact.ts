/** Removes secrets from logs, reports and notifications. */
import { isRichText, replaceInText } from '../text/rich-text.ts';

export const secretPlaceholder = '[secret]';

export type Redact = (text: string) => string;

/**
 * Patterns that only match real secrets, so they are safe to apply to proxroll's own messages. A leading lookahead such as `(?=\S)` is
 * an optimization: without it, the lookbehind takes quadratic time on a long run of spaces.
 */
const unambiguousPatterns: readonly RegExp[] = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g,
  // This matches the credentials in https://user:password@host, where the password may itself contain an @.
  /(?<=:\/\/)[^\s/?#"'\\<>]+(?=@)/g,
  // Webhooks carry their secret in the path, and so do the ping URLs of healthchecks and Uptime Kuma.
  /(?<=https?:\/\/[^\s/"'\\<>]+\/)(?:api\/webhooks|hooks|services|webhook|ping|api\/push)\/[^\s"'\\<>]+/g,
  /(?<=\bhc-ping\.com\/)[^\s"'\\<>]+/g,
  /(?=\S)(?<=\bBearer\s+|\bPVEAPIToken=)[^\s"'\\,;<>]+/g,
];

/** Matches the text in front of a secret: a field such as `password=`, or an option such as `--password`. */
const secretField = String.raw`(?:pass(?:word|wd|phrase)?|pwd|secret|token|api[-_]?key|auth(?:orization)?|credentials?|private[-_]?key)["'\\]*\s*[:=]\s*`;
const secretOption = String.raw`(?<![\w-])--(?:[\w-]{0,40}[-_])?(?:pass(?:word|wd|phrase)?|secret|token|api[-_]?key) +`;

/** Matches the query of a URL without the punctuation that follows it. The public form of a check, `?… sha256:`, has no query. */
const urlQueryPattern = /(?<=\?)(?<=:\/\/[^\s?"'<>]{1,2000}\?)(?!\u2026|\[secret\])[^\s"'\\<>]*[^\s"'\\<>.,;:)]/g;

/** These patterns could also match proxroll's own messages, so they are applied only to external text. */
const aggressivePatterns: readonly RegExp[] = [
  urlQueryPattern,
  // This matches the credentials in //user:password@server/share, as used for CIFS mounts.
  /(?<=(?:^|[\s"'=(])\/\/)[^\s/?#"'\\<>]+(?=@)/gm,
  /(?=\S)(?<=\bBasic\s+)[^\s"'\\,;]+/g,
  // The value of this header begins with a scheme of any name.
  /(?<=\bAuthorization: ?[\w-]{1,30} )(?!\[)[^\s"'\\,;]+/gi,
  // A quoted secret may contain spaces. It does not begin with punctuation, because the quote would then be the end of a JSON string.
  new RegExp(String.raw`(?=[^\s"'\\,:[\]}])(?<=(?:${secretField}|${secretOption})\\*["'])(?!Bearer\b|Basic\b)[^"'\\\n]+(?=\\*["'])`, 'gi'),
  // What follows a path and a colon is an error, as in `/etc/passwd: Permission denied`.
  new RegExp(String.raw`(?=[^\s"'\\,;&)])(?<=${secretField}["'\\]*)(?<!\/[\w.-]{1,60}: )(?!\[|Bearer\b|Basic\b)[^\s"'\\,;&)]+`, 'gi'),
  new RegExp(String.raw`(?=[^\s"'\\[-])(?<=${secretOption})[^\s"'\\]+`, 'gi'),
  /(?<=\bcurl\b[^\n]{0,200} (?:-u|--user) ["']?[^\s:"']{1,100}:)(?!\[)[^\s"'\\]+/g,
];

export const secretPatterns: readonly RegExp[] = [...unambiguousPatterns, ...aggressivePatterns];

/** Removes anything that looks like a secret from external text, such as the output of a command. */
export function redactLikelySecrets(text: string): string {
  return redactPatterns(text, secretPatterns);
}

/** Removes only the queries of URLs, for text whose other parts must stay exact. */
export function redactUrlQueries(text: string): string {
  return text.replace(urlQueryPattern, secretPlaceholder);
}

const secretOptionPattern = /^--?(?:[\w-]*[-_])?(?:pass(?:word|wd|phrase)?|secret|token|api[-_]?key)$/i;

/** Hides what looks like a secret in a command's arguments, including the word after an option such as `--password`. */
export function redactArguments(argv: readonly string[]): readonly string[] {
  return argv.map((word, index) => (secretOptionPattern.test(argv[index - 1] ?? '') ? secretPlaceholder : redactLikelySecrets(word)));
}

/**
 * Creates a function that redacts the given secrets and anything else that is clearly a secret. The given secrets are also found when they
 * are URL-encoded, JSON-escaped, HTML-escaped or wrapped across lines.
 */
export function createRedactor(secrets: readonly string[]): (text: string) => string {
  const forms = new Set(
    secrets
      .filter((secret) => secret.trim() !== '')
      // The conversion to UTF-8 replaces half of a surrogate pair, on which `encodeURIComponent` would throw.
      .flatMap((secret) => [
        secret,
        encodeURIComponent(Buffer.from(secret).toString()),
        JSON.stringify(secret).slice(1, -1),
        escapeLikeHtml(secret),
      ]),
  );
  // Longer secrets are matched first, because one secret may contain another.
  const patterns = [...forms].sort((a, b) => b.length - a.length).map(toSecretPattern);
  const all = patterns.length === 0 ? undefined : new RegExp(patterns.join('|'), 'g');
  return (text) => redactPatterns(all === undefined ? text : text.replace(all, secretPlaceholder), unambiguousPatterns);
}

/** Redacts every secret that it has ever been given. Reading the configuration a second time therefore forgets none. */
export class GrowingRedactor {
  readonly #secrets = new Set<string>();
  #redact = createRedactor([]);

  add(secrets: readonly string[]): void {
    for (const secret of secrets) this.#secrets.add(secret);
    this.#redact = createRedactor([...this.#secrets]);
  }

  readonly redact: Redact = (text) => this.#redact(text);
}

/** Applies `redact` to every string in plain data. */
export function redactDeep<T>(value: T, redact: (text: string) => string): T;
export function redactDeep(value: unknown, redact: (text: string) => string): unknown {
  if (isRichText(value)) return replaceInText(value, redact);
  if (Array.isArray(value)) return value.map((item: unknown) => redactDeep(item, redact));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, redactDeep<unknown>(item, redact)]));
}

function redactPatterns(text: string, patterns: readonly RegExp[]): string {
  return patterns.reduce((redacted, pattern) => redacted.replace(pattern, secretPlaceholder), text);
}

/** This must escape the same characters as the `markup` template that builds HTML pages. */
export function escapeLikeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;').replaceAll("'", '&#39;');
}

/** Builds a regular expression for a secret. A space in the secret matches any whitespace, because the text may have been line-wrapped. */
function toSecretPattern(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&').replaceAll(/\s+/g, '\\s+');
}
