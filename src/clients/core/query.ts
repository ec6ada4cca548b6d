/** A question to a host: the command, and how its answer is read. Many questions are asked in one round trip. */
import { ShellError, type CommandResult, type Argv, type ShellCommand } from '../../ports/shell.ts';
import { truncateLongLines } from '../../model/text/long-lines.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { redactLikelySecrets } from '../../model/text/redact.ts';
import { CommandFailedError, UnparsableOutputError, type HostShell } from './command.ts';

export interface Query<T> {
  readonly command: ShellCommand;
  /** The output is JSON, or is kept as it is, so no pattern reads it and long lines must stay whole. */
  readonly keepsLongLines?: true;
  /** @throws CommandFailedError if the command failed, UnparsableOutputError if its output has another form */
  parse(answer: CommandResult, host: string): T;
}

/** For errors: where a text came from. */
export interface OutputOrigin {
  readonly host: string;
  readonly command: string;
}

export type QueryResults<Q> = { readonly [K in keyof Q]: Q[K] extends Query<infer T> ? QueryResult<T> : never };

/** @throws ShellError without an answer, CommandFailedError, UnparsableOutputError */
export async function runQuery<T>(at: HostShell, query: Query<T>): Promise<T> {
  return parseWithCache(query, limitLineLengths(at, query, await at.shell.run(at.host, query.command)), at.host.name);
}

/** Asks several questions in one round trip. An answer that failed is unknown, with the reason. @throws ShellError if there is no answer at all */
export async function runQueryList<const Q extends readonly Query<unknown>[]>(at: HostShell, queries: Q): Promise<QueryResults<Q>> {
  // For example one question a disk, and no disk.
  if (queries.length === 0) return [] as unknown as QueryResults<Q>;
  const answers = await at.shell.runAll(
    at.host,
    queries.map((query) => query.command),
  );
  const readings = queries.map((query, index) => {
    const answer = answers[index];
    return parseQueryResult(query, answer && limitLineLengths(at, query, answer), at.host.name);
  });
  return readings as unknown as QueryResults<Q>;
}

/** `askNamed(at, { bootId: bootIdQuery })` gives `{ bootId: Reading<string> }`. @throws ShellError */
export async function runQueries<const Q extends Readonly<Record<string, Query<unknown>>>>(
  at: HostShell,
  queries: Q,
): Promise<QueryResults<Q>> {
  const names = Object.keys(queries);
  const readings = await runQueryList(at, Object.values(queries));
  return Object.fromEntries(names.map((name, index) => [name, readings[index]])) as QueryResults<Q>;
}

/** Unknown if it failed or had no answer. */
export async function tryQuery<T>(at: HostShell, query: Query<T>): Promise<QueryResult<T>> {
  try {
    return parseQueryResult(query, limitLineLengths(at, query, await at.shell.run(at.host, query.command)), at.host.name);
  } catch (error) {
    if (error instanceof ShellError) return unknownValue(error.message);
    throw error;
  }
}

/** Nodes are trusted, and the files of their cluster have long lines. Guests, other machines and devices are not. */
function limitLineLengths({ host }: HostShell, query: Query<unknown>, answer: CommandResult): CommandResult {
  if (host.through === undefined && host.ssh === undefined) return answer;
  const stdout = query.keepsLongLines === true ? answer.stdout : truncateLongLines(answer.stdout);
  return { ...answer, stdout, stderr: truncateLongLines(answer.stderr) };
}

export function parseQueryResult<T>(query: Query<T>, answer: CommandResult | undefined, host: string): QueryResult<T> {
  if (answer === undefined) return unknownValue(`${host}: \`${query.command.argv.join(' ')}\`: the batch gave no answer to it`);
  if (answer.failure !== undefined) return unknownValue(`${host}: \`${query.command.argv.join(' ')}\`: ${answer.failure}`);
  try {
    return knownValue(parseWithCache(query, answer, host));
  } catch (error) {
    return errorToUnknownValue(error);
  }
}

/** The last answer to each query and host, and its value. */
const parseCache = new WeakMap<Query<unknown>, Map<string, { readonly answer: CommandResult; readonly value: unknown }>>();

/** Longer answers are not kept: those of large sites would be in memory twice. */
const maxCachedLength = 1_000_000;

/** Parsing shorter answers is as fast as finding them here. */
const minCachedLength = 200;

/** Hosts often repeat their answer, which then need not be parsed again. Values are never changed. */
function parseWithCache<T>(query: Query<T>, answer: CommandResult, host: string): T {
  const { length } = answer.stdout;
  if (length < minCachedLength || length > maxCachedLength) return query.parse(answer, host);
  let hosts = parseCache.get(query);
  const last = hosts?.get(host);
  if (last !== undefined && isSameOutput(last.answer, answer)) return last.value as T;
  const value = query.parse(answer, host);
  if (hosts === undefined) parseCache.set(query, (hosts = new Map<string, { readonly answer: CommandResult; readonly value: unknown }>()));
  hosts.set(host, { answer, value });
  return value;
}

function isSameOutput(a: CommandResult, b: CommandResult): boolean {
  return a.exitCode === b.exitCode && a.stdout === b.stdout && a.stderr === b.stderr;
}

/** @throws the error itself if it is a bug */
export function errorToUnknownValue(error: unknown): { readonly known: false; readonly why: string } {
  if (error instanceof UnparsableOutputError || error instanceof CommandFailedError || error instanceof ShellError)
    return unknownValue(error.message);
  throw error;
}

/** The command must exit 0. */
export function textQuery<T>(command: ShellCommand, parse: (stdout: string, source: OutputOrigin) => T): Query<T> {
  return {
    command,
    parse(answer, host) {
      if (answer.exitCode !== 0) throw new CommandFailedError(host, command.argv, answer);
      return parse(answer.stdout, new LazyOutputOrigin(command.argv, host));
    },
  };
}

/** Also reads the exit code. */
export function rawQuery<T>(
  command: ShellCommand,
  parse: (answer: CommandResult, source: OutputOrigin, fail: () => CommandFailedError) => T,
): Query<T> {
  return {
    command,
    parse: (answer, host) =>
      parse(answer, new LazyOutputOrigin(command.argv, host), () => new CommandFailedError(host, command.argv, answer)),
  };
}

/** Names host, command, field and the beginning of the text, without secrets. */
export function unparsableOutput(source: OutputOrigin, field: string, seen: string | undefined): UnparsableOutputError {
  const text = redactLikelySecrets(truncateAtWord(seen ?? '')).trim();
  const short = text.length > 200 ? `${text.slice(0, 200)}…` : text;
  return new UnparsableOutputError(source.host, source.command, field, short === '' ? 'nothing' : short);
}

/** More than is shown, because secrets are removed later. A word that would be cut is left out: half a secret is not recognised. */
function truncateAtWord(text: string): string {
  return text.length <= 4000 ? text : text.slice(0, 4000).replace(/(?<=\s)\S+$/, '');
}

type MatchGroups = readonly [string, string, string, string, string, string];

/** @returns the groups of `shape`, '' for a missing one @throws UnparsableOutputError if `text` has another form */
export function matchOrThrow(text: string, shape: RegExp, what: string, source: OutputOrigin): MatchGroups {
  const found = shape.exec(text);
  if (found === null) throw unparsableOutput(source, what, text);
  return found.slice(1).map((part: string | undefined) => part ?? '') as unknown as MatchGroups;
}

/** @param missing the value if the file does not exist */
export function optionalFileQuery<T, M>(
  command: ShellCommand,
  missing: M,
  parse: (stdout: string, source: OutputOrigin) => T,
): Query<T | M> {
  return rawQuery(command, (answer, source, fail) => {
    if (isFileNotFound(answer)) return missing;
    if (answer.exitCode !== 0) throw fail();
    return parse(answer.stdout, source);
  });
}

export function nonEmptyLines(text: string): readonly string[] {
  return text.split('\n').filter((line) => line.trim() !== '');
}

/** The file does not exist; other errors do not count. Needs `LC_ALL=C`. */
export function isFileNotFound(answer: CommandResult): boolean {
  return answer.exitCode !== 0 && /No such file or directory/.test(answer.stderr);
}

/** Lines of the program itself on stderr: sudo may also write there, if it cannot resolve the host's name. */
export function listProgramErrors(answer: CommandResult, program: string): readonly string[] {
  return nonEmptyLines(answer.stderr).filter((line) => line.startsWith(`${program}: `));
}

/** Joins the words of the command only for an error. */
class LazyOutputOrigin implements OutputOrigin {
  constructor(
    private readonly argv: Argv,
    readonly host: string,
  ) {}

  get command(): string {
    return this.argv.join(' ');
  }
}
