/** Removes a command's arguments from its output, because programs repeat them in usage texts, traces and error messages. */
import { createRedactor, type Redact } from '../text/redact.ts';
import { findShellProgram, toPublicArgv } from './public-form.ts';

/** Each pattern splits an argument further, because a program may print only a part of it, such as the password of `user:password`. */
const separatorPatterns: readonly RegExp[] = [/\s*['"]\s*/, /[\s'"]+/, /[\s'"`\\;&|<>()=]+/, /[\s'"`\\;&|<>()=:@,/?#]+/];

/** Hiding words such as `up`, `pull` or `--force` would make the output unreadable. */
const ordinaryWordPattern = /^(?:.{0,3}|[a-z]{0,7}|--[a-z-]+|\w+=)$/s;

/** Lists the parts of these texts that may be a secret. */
export function listPrivateWords(texts: readonly string[]): readonly string[] {
  const words = texts.flatMap((text) => [text, ...separatorPatterns.flatMap((pattern) => text.split(pattern))]);
  // A short option may be followed directly by its value, as in `-pPASSWORD`.
  const values = words.flatMap((word) => /^-[A-Za-z](.+)$/.exec(word)?.[1] ?? []);
  return [...new Set([...words, ...values])].filter((word) => !ordinaryWordPattern.test(word));
}

export function createArgvMask(...commands: readonly (readonly string[])[]): Redact {
  return createRedactor(commands.flatMap((argv) => listPrivateWords(toPublicArgv(argv)[0] === argv[0] ? argv.slice(1) : argv)));
}

export function createShellCodeMask(code: string): Redact {
  const program = findShellProgram(code);
  return createRedactor(listPrivateWords([code.trim()]).filter((word) => !program.includes(word)));
}
