/**
 * Makes the public form of the administrator's commands and URLs. Any argument and any query may be a secret, so plans, journals and messages
 * hold only a command's program and a URL's address. A hash identifies the rest.
 */
import { createHash } from 'node:crypto';
import { posixQuoteAll } from '../text/posix-quote.ts';
import { secretPlaceholder } from './redact.ts';
import { toSingleLine } from '../text/untrusted-text.ts';

const shownHashLength = 8;
const maxRecipeCallLength = 1000;

export function hashText(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

export function hashArgv(argv: readonly string[]): string {
  return hashText(JSON.stringify(argv));
}

function formatOmission(sha256: string): string {
  return `… sha256:${sha256.slice(0, shownHashLength)}`;
}

/** Returns the program, followed by one placeholder if it has arguments. A first word such as `KEY=value` is no program. */
export function toPublicArgv([program = '', ...args]: readonly string[]): readonly [string, ...string[]] {
  if (program.includes('=') && !program.startsWith('/')) return [secretPlaceholder];
  return args.length === 0 ? [program] : [program, secretPlaceholder];
}

/**
 * Describes a command, as in `/usr/bin/curl … sha256:5d41402a`. A program without arguments is shown as it is.
 *
 * @param sha256 - The hash of the real command, if `argv` is already in its public form.
 */
export function describeArgv(argv: readonly string[], sha256 = hashArgv(argv)): string {
  const shown = toPublicArgv(argv);
  const program = shown[0] === secretPlaceholder ? 'a command' : posixQuoteAll([shown[0]]);
  return shown.includes(secretPlaceholder) ? `${program} ${formatOmission(sha256)}` : program;
}

/** Matches leading assignments such as `KEY='a b' `. It stops at a substitution or a backslash, where only a shell finds the value's end. */
const assignmentsPattern = /^(?:[A-Za-z_]\w*=(?:'[^']*'|"[^"`$\\]*"|[^\s'"`$\\;&|<>()])*[\s;]+)*/;
const programPattern = /^(?:recipe:)?[\w./+-]{1,200}(?=[\s;&|]|$)/;

/** Returns the first program of shell code or the name of a recipe, or `sh` if the code does not clearly begin with one. */
export function findShellProgram(code: string): string {
  return programPattern.exec(code.trim().replace(assignmentsPattern, ''))?.[0] ?? 'sh';
}

/** The arguments of the shipped recipes are paths, and no secrets. */
export function isRecipeCall(code: string): boolean {
  return code.trim().startsWith('recipe:');
}

/** Describes shell code, as in `pihole … sha256:5d41402a`. The call of a recipe is shown as it is. The result is its own public form. */
export function describeShellCode(code: string, sha256: string): string {
  if (isRecipeCall(code)) return toSingleLine(code, maxRecipeCallLength);
  const program = findShellProgram(code);
  return code.trim() === program ? program : `${program} ${formatOmission(sha256)}`;
}

/** Removes the login, the query and the fragment. */
export function getUrlAddress(url: string): string {
  return url.replace(/[?#].*$/s, '').replace(/(?<=:\/\/)[^/]*@/, '');
}

/** Describes a URL, as in `http://:8989/health?… sha256:5d41402a`. A URL that is only an address is shown as it is. */
export function describeUrl(url: string): string {
  const address = getUrlAddress(url);
  return address === url || isShortened(url) ? url : `${address}?${formatOmission(hashText(url))}`;
}

/** Returns true if the description of a command or URL leaves something out, which only the configuration has. */
export function isShortened(text: string): boolean {
  return /\u2026 sha256:[0-9a-f]+$/.test(text);
}
