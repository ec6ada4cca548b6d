/** A question to a host: the command, and how its answer is read. Many questions are asked in one round trip. */
import { ShellFailure, type Answer, type Argv, type Command } from '../ports/shell.ts';
import { shortenLines } from '../model/long-lines.ts';
import { known, unknown, type Reading } from '../model/reading.ts';
import { withoutSecrets } from '../model/redact.ts';
import { CommandFailed, Unparsable, type At } from './at.ts';

export interface Query<T> {
  readonly command: Command;
  /** The output is JSON, or is kept as it is, so no pattern reads it and long lines must stay whole. */
  readonly keepsLongLines?: true;
  /** @throws CommandFailed if the command failed, Unparsable if its output has another form */
  parse(answer: Answer, host: string): T;
}

/** For errors: where a text came from. */
export interface Source {
  readonly host: string;
  readonly command: string;
}

export type Readings<Q> = { readonly [K in keyof Q]: Q[K] extends Query<infer T> ? Reading<T> : never };

/** @throws ShellFailure without an answer, CommandFailed, Unparsable */
export async function ask<T>(at: At, query: Query<T>): Promise<T> {
  return parsed(query, bounded(at, query, await at.shell.run(at.host, query.command)), at.host.name);
}

/** Asks several questions in one round trip. An answer that failed is unknown, with the reason. @throws ShellFailure if there is no answer at all */
export async function askAll<const Q extends readonly Query<unknown>[]>(at: At, queries: Q): Promise<Readings<Q>> {
  // For example one question a disk, and no disk.
  if (queries.length === 0) return [] as unknown as Readings<Q>;
  const answers = await at.shell.runAll(
    at.host,
    queries.map((query) => query.command),
  );
  const readings = queries.map((query, index) => {
    const answer = answers[index];
    return read(query, answer && bounded(at, query, answer), at.host.name);
  });
  return readings as unknown as Readings<Q>;
}

/** `askNamed(at, { bootId: bootIdQuery })` gives `{ bootId: Reading<string> }`. @throws ShellFailure */
export async function askNamed<const Q extends Readonly<Record<string, Query<unknown>>>>(at: At, queries: Q): Promise<Readings<Q>> {
  const names = Object.keys(queries);
  const readings = await askAll(at, Object.values(queries));
  return Object.fromEntries(names.map((name, index) => [name, readings[index]])) as Readings<Q>;
}

/** Unknown if it failed or had no answer. */
export async function attempt<T>(at: At, query: Query<T>): Promise<Reading<T>> {
  try {
    return read(query, bounded(at, query, await at.shell.run(at.host, query.command)), at.host.name);
  } catch (error) {
    if (error instanceof ShellFailure) return unknown(error.message);
    throw error;
  }
}

/** Nodes are trusted, and the files of their cluster have long lines. Guests, other machines and devices are not. */
function bounded({ host }: At, query: Query<unknown>, answer: Answer): Answer {
  if (host.through === undefined && host.ssh === undefined) return answer;
  const stdout = query.keepsLongLines === true ? answer.stdout : shortenLines(answer.stdout);
  return { ...answer, stdout, stderr: shortenLines(answer.stderr) };
}

export function read<T>(query: Query<T>, answer: Answer | undefined, host: string): Reading<T> {
  if (answer === undefined) return unknown(`${host}: \`${query.command.argv.join(' ')}\`: the batch gave no answer to it`);
  if (answer.failure !== undefined) return unknown(`${host}: \`${query.command.argv.join(' ')}\`: ${answer.failure}`);
  try {
    return known(parsed(query, answer, host));
  } catch (error) {
    return reasonOf(error);
  }
}

/** The last answer to each query and host, and its value. */
const lastRead = new WeakMap<Query<unknown>, Map<string, { readonly answer: Answer; readonly value: unknown }>>();

/** Longer answers are not kept: those of large sites would be in memory twice. */
const keptLength = 1_000_000;

/** Parsing shorter answers is as fast as finding them here. */
const worthKeeping = 200;

/** Hosts often repeat their answer, which then need not be parsed again. Values are never changed. */
function parsed<T>(query: Query<T>, answer: Answer, host: string): T {
  const { length } = answer.stdout;
  if (length < worthKeeping || length > keptLength) return query.parse(answer, host);
  let hosts = lastRead.get(query);
  const last = hosts?.get(host);
  if (last !== undefined && saysTheSame(last.answer, answer)) return last.value as T;
  const value = query.parse(answer, host);
  if (hosts === undefined) lastRead.set(query, (hosts = new Map<string, { readonly answer: Answer; readonly value: unknown }>()));
  hosts.set(host, { answer, value });
  return value;
}

function saysTheSame(a: Answer, b: Answer): boolean {
  return a.exitCode === b.exitCode && a.stdout === b.stdout && a.stderr === b.stderr;
}

/** @throws the error itself if it is a bug */
export function reasonOf(error: unknown): { readonly known: false; readonly why: string } {
  if (error instanceof Unparsable || error instanceof CommandFailed || error instanceof ShellFailure) return unknown(error.message);
  throw error;
}

/** The command must exit 0. */
export function textQuery<T>(command: Command, parse: (stdout: string, source: Source) => T): Query<T> {
  return {
    command,
    parse(answer, host) {
      if (answer.exitCode !== 0) throw new CommandFailed(host, command.argv, answer);
      return parse(answer.stdout, new AnswerSource(command.argv, host));
    },
  };
}

/** Also reads the exit code. */
export function answerQuery<T>(command: Command, parse: (answer: Answer, source: Source, fail: () => CommandFailed) => T): Query<T> {
  return {
    command,
    parse: (answer, host) => parse(answer, new AnswerSource(command.argv, host), () => new CommandFailed(host, command.argv, answer)),
  };
}

/** Names host, command, field and the beginning of the text, without secrets. */
export function unparsable(source: Source, field: string, seen: string | undefined): Unparsable {
  const text = withoutSecrets(beginningOf(seen ?? '')).trim();
  const short = text.length > 200 ? `${text.slice(0, 200)}…` : text;
  return new Unparsable(source.host, source.command, field, short === '' ? 'nothing' : short);
}

/** More than is shown, because secrets are removed later. A word that would be cut is left out: half a secret is not recognised. */
function beginningOf(text: string): string {
  return text.length <= 4000 ? text : text.slice(0, 4000).replace(/(?<=\s)\S+$/, '');
}

type Parts = readonly [string, string, string, string, string, string];

/** @returns the groups of `shape`, '' for a missing one @throws Unparsable if `text` has another form */
export function partsOf(text: string, shape: RegExp, what: string, source: Source): Parts {
  const found = shape.exec(text);
  if (found === null) throw unparsable(source, what, text);
  return found.slice(1).map((part: string | undefined) => part ?? '') as unknown as Parts;
}

/** @param missing the value if the file does not exist */
export function unlessMissing<T, M>(command: Command, missing: M, parse: (stdout: string, source: Source) => T): Query<T | M> {
  return answerQuery(command, (answer, source, fail) => {
    if (saysMissing(answer)) return missing;
    if (answer.exitCode !== 0) throw fail();
    return parse(answer.stdout, source);
  });
}

export function filledLines(text: string): readonly string[] {
  return text.split('\n').filter((line) => line.trim() !== '');
}

/** The file does not exist; other errors do not count. Needs `LC_ALL=C`. */
export function saysMissing(answer: Answer): boolean {
  return answer.exitCode !== 0 && /No such file or directory/.test(answer.stderr);
}

/** Lines of the program itself on stderr: sudo may also write there, if it cannot resolve the host's name. */
export function complaintsOf(answer: Answer, program: string): readonly string[] {
  return filledLines(answer.stderr).filter((line) => line.startsWith(`${program}: `));
}

/** Joins the words of the command only for an error. */
class AnswerSource implements Source {
  constructor(
    private readonly argv: Argv,
    readonly host: string,
  ) {}

  get command(): string {
    return this.argv.join(' ');
  }
}
