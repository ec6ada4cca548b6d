/** Removes a command's arguments from its output, because programs repeat them in usage texts, traces and error messages. */
import { createRedactor, type Redact } from './redact.ts';
import { findShellProgram, isRecipeCall, toPublicArgv } from './public-form.ts';
import { listShellWords } from './shell-words.ts';

/** Each pattern splits an argument further, because a program may print only a part of it, such as the password of `user:password`. */
const separatorPatterns: readonly RegExp[] = [/\s*['"]\s*/, /[\s'"]+/, /[\s'"`\\;&|<>()=]+/, /[\s'"`\\;&|<>()=:@,/?#]+/];

/** Hiding words such as `up`, `pull` or `--force` would make the output unreadable. */
const ordinaryWordPattern = /^(?:.{0,3}|[a-z]{0,7}|--[a-z-]+|\w+=)$/s;

/** Match the value in `-pPASSWORD`, in `--key=VALUE`, and in each parameter of a query. */
const valuePatterns: readonly RegExp[] = [/(?<=^-[A-Za-z]).+$/g, /(?<==)\S+$/g, /(?<==)[^&#\s]+/g];

/** An argument may be shell code again, as in `ssh HOST "sh -c '…'"`. */
const maxShellDepth = 4;

/** Lists the parts of these texts that may be a secret, both as they are written and as a program may decode them. */
export function listPrivateWords(texts: readonly string[]): readonly string[] {
  const words = texts.flatMap((text) => [text, ...separatorPatterns.flatMap((pattern) => text.split(pattern))]);
  const values = [...new Set(words)].flatMap((word) => [word, ...valuePatterns.flatMap((pattern) => word.match(pattern) ?? [])]);
  const decoded = values.flatMap((value) => [value, decodePercentEscapes(value), decodePercentEscapes(value.replaceAll('+', ' '))]);
  return [...new Set(decoded)].filter((word) => !ordinaryWordPattern.test(word));
}

/** Unlike `decodeURIComponent`, this keeps a `%` that begins no escape. */
function decodePercentEscapes(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll('%', ''), 'hex').toString());
}

/** Any argument may be code for a shell, which passes its words on without their quotes and escapes. */
function addShellWords(texts: readonly string[], depth = maxShellDepth): readonly string[] {
  return depth === 0 ? texts : addShellWords([...new Set([...texts, ...texts.flatMap(listShellWords)])], depth - 1);
}

/** A shell's trace writes an apostrophe as `'\''`. */
function createWordMask(words: readonly string[]): Redact {
  return createRedactor(words.flatMap((word) => [word, word.replaceAll("'", "'\\''")]));
}

export function createArgvMask(...commands: readonly (readonly string[])[]): Redact {
  const args = commands.flatMap((argv) => (toPublicArgv(argv)[0] === argv[0] ? argv.slice(1) : argv));
  return createWordMask(listPrivateWords(addShellWords(args)));
}

/** @param checks - The URLs that the machine must answer. Its application knows their keys, and may print them. */
export function createShellCodeMask(code: string, checks: readonly string[] = []): Redact {
  const program = findShellProgram(code);
  const queries = checks.flatMap((url) => /\?(.+)/.exec(url)?.[1] ?? []);
  return createWordMask(
    listPrivateWords([...addShellWords(isRecipeCall(code) ? [] : [code.trim()]), ...queries]).filter((word) => !program.includes(word)),
  );
}
