/** Keeps secrets out of all that is written for people. */

const replacement = '[secret]';

/**
 * Text that is a secret wherever it is, and never part of our own sentences. Each pattern checks the secret's first character before it looks back:
 * otherwise a long row of blanks would take quadratic time.
 */
const unambiguousPatterns: readonly RegExp[] = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g,
  // https://user:password@host; a password may hold an @ of its own.
  /(?<=:\/\/)[^\s/?#"'\\<>]+(?=@)/g,
  // Webhooks carry their secret in the path.
  /(?<=https?:\/\/[^\s/"'\\<>]+\/)(?:api\/webhooks|hooks|services|webhook)\/[^\s"'\\<>]+/g,
  /(?=\S)(?<=\bBearer\s+|\bPVEAPIToken=)[^\s"'\\,;<>]+/g,
];

/** Our own sentences may look like this too, so these are only for texts from outside. */
const aggressivePatterns: readonly RegExp[] = [
  // //user:password@server/share, as mounts write it.
  /(?<=(?:^|[\s"'=(])\/\/)[^\s/?#"'\\<>]+(?=@)/gm,
  /(?=\S)(?<=\bBasic\s+)[^\s"'\\,;]+/g,
  /(?=[^\s"'\\,;&)])(?<=(?:pass(?:word|wd|phrase)?|pwd|secret|token|api[-_]?key|auth(?:orization)?|credentials?|private[-_]?key)["'\\]*\s*[:=]\s*["'\\]*)(?!\[|Bearer\b|Basic\b)[^\s"'\\,;&)]+/gi,
];

export const secretPatterns: readonly RegExp[] = [...unambiguousPatterns, ...aggressivePatterns];

/** For texts from outside, such as output of a command: removes what looks like a secret. */
export function redactLikelySecrets(text: string): string {
  return redactPatterns(text, secretPatterns);
}

/**
 * @returns a function that removes these secrets, also in the form they have in a URL, a JSON string, a page or broken into lines, and what is
 * clearly a secret
 */
export function createRedactor(secrets: readonly string[]): (text: string) => string {
  const forms = new Set(
    secrets
      .filter((secret) => secret.trim() !== '')
      .flatMap((secret) => [secret, encodeURIComponent(secret), JSON.stringify(secret).slice(1, -1), escapeLikeHtml(secret)]),
  );
  // The longest first: one secret may be a part of another.
  const known = [...forms].sort((a, b) => b.length - a.length).map(toSecretPattern);
  const all = known.length === 0 ? undefined : new RegExp(known.join('|'), 'g');
  return (text) => redactPatterns(all === undefined ? text : text.replace(all, replacement), unambiguousPatterns);
}

/** Applies `redact` to every string in plain data. */
export function redactDeep<T>(value: T, redact: (text: string) => string): T;
export function redactDeep(value: unknown, redact: (text: string) => string): unknown {
  if (typeof value === 'string') return redact(value);
  if (Array.isArray(value)) return value.map((one: unknown) => redactDeep(one, redact));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, redactDeep<unknown>(one, redact)]));
}

function redactPatterns(text: string, shapes: readonly RegExp[]): string {
  return shapes.reduce((left, shape) => left.replace(shape, replacement), text);
}

/** As `report/page/markup.ts` writes it. */
function escapeLikeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;').replaceAll("'", '&#39;');
}

/** Texts are broken into lines at their blanks. */
function toSecretPattern(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&').replaceAll(/\s+/g, '\\s+');
}
