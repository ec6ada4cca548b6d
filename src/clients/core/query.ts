/** A query pairs a command with the parser for its output. Several queries can be sent to a host in one round trip. */
import { abbreviateCommandLine, ShellError, type CommandResult, type Argv, type ShellCommand } from '../../ports/shell.ts';
import { truncateLongLines } from '../../model/text/long-lines.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { CommandFailedError, UnparsableOutputError, type HostShell } from './command.ts';

export interface Query<T> {
  readonly command: ShellCommand;
  /**
   * Disables the truncation of long lines. Lines are normally truncated to keep regular expressions fast, so set this only if the output is
   * parsed as JSON or stored verbatim.
   */
  readonly keepsLongLines?: true;
  /**
   * Converts the command's result to the value of the query.
   *
   * @throws CommandFailedError if the command failed.
   * @throws UnparsableOutputError if the output has an unexpected format.
   */
  parse(result: CommandResult, host: string): T;
}

/** Identifies the host and the command that produced some output, for use in error messages. */
export interface CommandOutputOrigin {
  readonly host: string;
  readonly command: string;
}

export type QueryResults<Q> = { readonly [K in keyof Q]: Q[K] extends Query<infer T> ? QueryResult<T> : never };

/**
 * Runs a query's command on a host and returns the parsed output.
 *
 * @throws ShellError, CommandFailedError or UnparsableOutputError.
 */
export async function runQuery<T>(hostShell: HostShell, query: Query<T>): Promise<T> {
  return parseWithCache(
    query,
    limitLineLengths(hostShell, query, await hostShell.shell.run(hostShell.host, query.command)),
    hostShell.host.name,
  );
}

/**
 * Runs several queries in one round trip. A query that fails yields an unknown value with the reason.
 *
 * @throws ShellError if the host does not respond at all.
 */
export async function runQueryList<const Q extends readonly Query<unknown>[]>(hostShell: HostShell, queries: Q): Promise<QueryResults<Q>> {
  // Callers may pass an empty list, for example if they build one query per disk and the host has no disks.
  if (queries.length === 0) return [] as unknown as QueryResults<Q>;
  const results = await hostShell.shell.runAll(
    hostShell.host,
    queries.map((query) => query.command),
  );
  const queryResults = queries.map((query, index) => {
    const result = results[index];
    return parseQueryCommandResult(query, result && limitLineLengths(hostShell, query, result), hostShell.host.name);
  });
  return queryResults as unknown as QueryResults<Q>;
}

/**
 * Runs named queries in one round trip: `{ bootId: bootIdQuery }` yields `{ bootId: QueryResult<string> }`.
 *
 * @throws ShellError if the host does not respond at all.
 */
export async function runQueries<const Q extends Readonly<Record<string, Query<unknown>>>>(
  hostShell: HostShell,
  queries: Q,
): Promise<QueryResults<Q>> {
  const names = Object.keys(queries);
  const results = await runQueryList(hostShell, Object.values(queries));
  return Object.fromEntries(names.map((name, index) => [name, results[index]])) as QueryResults<Q>;
}

/** Runs a query like `runQuery`, but returns an unknown value instead of throwing if it fails. */
export async function tryQuery<T>(hostShell: HostShell, query: Query<T>): Promise<QueryResult<T>> {
  try {
    return parseQueryCommandResult(
      query,
      limitLineLengths(hostShell, query, await hostShell.shell.run(hostShell.host, query.command)),
      hostShell.host.name,
    );
  } catch (error) {
    if (error instanceof ShellError) return unknownValue(error.message);
    throw error;
  }
}

/**
 * Truncates long output lines from guests, standalone machines and devices, which are untrusted. Nodes are trusted, and their cluster files
 * legitimately have long lines.
 */
function limitLineLengths({ host }: HostShell, query: Query<unknown>, result: CommandResult): CommandResult {
  if (host.through === undefined && host.ssh === undefined) return result;
  const stdout = query.keepsLongLines === true ? result.stdout : truncateLongLines(result.stdout);
  return { ...result, stdout, stderr: truncateLongLines(result.stderr) };
}

export function parseQueryCommandResult<T>(query: Query<T>, result: CommandResult | undefined, host: string): QueryResult<T> {
  if (result === undefined) return unknownValue(describeMissingResult(host, query, 'no result was returned'));
  if (result.failure !== undefined) return unknownValue(describeMissingResult(host, query, result.failure));
  try {
    return knownValue(parseWithCache(query, result, host));
  } catch (error) {
    return errorToUnknownQueryResult(error);
  }
}

function describeMissingResult(host: string, { command }: Query<unknown>, reason: string): string {
  return `${host}: ${reason} (while running \`${abbreviateCommandLine(command.argv)}\`)`;
}

/** Caches the latest output and its parsed value for each query and host. */
const parseCache = new WeakMap<Query<unknown>, Map<string, { readonly answer: CommandResult; readonly value: unknown }>>();

/** Longer output is not cached, because a large cluster's data would be held in memory twice. */
const maxCachedLength = 1_000_000;

/** Shorter output is not cached, because parsing it is as fast as the cache lookup. */
const minCachedLength = 200;

/** Skips parsing if a host returns the same output as last time, which is common. This is safe because parsed values are never mutated. */
function parseWithCache<T>(query: Query<T>, result: CommandResult, host: string): T {
  const { length } = result.stdout;
  if (length < minCachedLength || length > maxCachedLength) return query.parse(result, host);
  let hosts = parseCache.get(query);
  const cached = hosts?.get(host);
  if (cached !== undefined && isSameOutput(cached.answer, result)) return cached.value as T;
  const value = query.parse(result, host);
  if (hosts === undefined) parseCache.set(query, (hosts = new Map<string, { readonly answer: CommandResult; readonly value: unknown }>()));
  hosts.set(host, { answer: result, value });
  return value;
}

function isSameOutput(a: CommandResult, b: CommandResult): boolean {
  return a.exitCode === b.exitCode && a.stdout === b.stdout && a.stderr === b.stderr;
}

/**
 * Converts the error of a failed query to a result that says that the value is unknown, and why.
 *
 * @throws the original error if it is not a shell, command or parsing error, because that indicates a bug.
 */
export function errorToUnknownQueryResult(error: unknown): { readonly known: false; readonly why: string } {
  if (error instanceof UnparsableOutputError || error instanceof CommandFailedError || error instanceof ShellError)
    return unknownValue(error.message);
  throw error;
}

/** Creates a query that parses stdout and fails unless the exit code is 0. */
export function textQuery<T>(command: ShellCommand, parse: (stdout: string, source: CommandOutputOrigin) => T): Query<T> {
  return {
    command,
    parse(result, host) {
      if (result.exitCode !== 0) throw new CommandFailedError(host, command.argv, result);
      return parse(result.stdout, new LazyOutputOrigin(command.argv, host));
    },
  };
}

/** Creates a query whose parser also receives the exit code and stderr, and decides itself whether the command failed. */
export function rawQuery<T>(
  command: ShellCommand,
  parse: (result: CommandResult, source: CommandOutputOrigin, fail: () => CommandFailedError) => T,
): Query<T> {
  return {
    command,
    parse: (result, host) =>
      parse(result, new LazyOutputOrigin(command.argv, host), () => new CommandFailedError(host, command.argv, result)),
  };
}

/** Creates an error that names the host, the command and the field, and quotes the start of the output with secrets redacted. */
export function createUnparsableOutputError(source: CommandOutputOrigin, field: string, output: string | undefined): UnparsableOutputError {
  const text = redactLikelySecrets(truncateAtWord(output ?? '')).trim();
  const excerpt = text.length > 200 ? `${text.slice(0, 200)}…` : text;
  return new UnparsableOutputError(source.host, source.command, field, excerpt === '' ? 'nothing' : excerpt);
}

/**
 * Shortens output to a length at which redacting secrets is fast, but which is still far more than an error message shows. If the cut falls
 * inside a word, that word is dropped, because the redaction would not recognise half of a secret.
 */
function truncateAtWord(text: string): string {
  return text.length <= 4000 ? text : text.slice(0, 4000).replace(/(?<=\s)\S+$/, '');
}

type MatchGroups = readonly [string, string, string, string, string, string];

/**
 * Matches a command's output against a pattern.
 *
 * @returns the capture groups of `pattern`, with an empty string for each group that did not match.
 * @throws UnparsableOutputError if `text` does not match.
 */
export function matchOutputOrThrow(text: string, pattern: RegExp, field: string, source: CommandOutputOrigin): MatchGroups {
  const match = pattern.exec(text);
  if (match === null) throw createUnparsableOutputError(source, field, text);
  return match.slice(1).map((part: string | undefined) => part ?? '') as unknown as MatchGroups;
}

/**
 * Creates a query for a command that reads a file which may not exist.
 *
 * @param missing The value to return if the file does not exist.
 */
export function optionalFileQuery<T, M>(
  command: ShellCommand,
  missing: M,
  parse: (stdout: string, source: CommandOutputOrigin) => T,
): Query<T | M> {
  return rawQuery(command, (result, source, fail) => {
    if (isFileNotFound(result)) return missing;
    if (result.exitCode !== 0) throw fail();
    return parse(result.stdout, source);
  });
}

/** Makes a query yield `undefined` if its program is not installed, so that only a real failure is unknown. */
export function ifInstalled<T>(query: Query<T>): Query<T | undefined> {
  return { ...query, parse: (result, host) => (result.exitCode === 127 ? undefined : query.parse(result, host)) };
}

/** Marks a query that the caller can do without. If it blocks, it alone is unknown, and the machine does not count as unresponsive. */
export function optionalQuery<T>(query: Query<T>): Query<T> {
  return { ...query, command: { ...query.command, isOptional: true } };
}

export function nonEmptyLines(text: string): readonly string[] {
  return text.split('\n').filter((line) => line.trim() !== '');
}

/**
 * Returns whether a command failed because a file does not exist. The English error message is matched, so the command must run with
 * `LC_ALL=C`.
 */
export function isFileNotFound(result: CommandResult): boolean {
  return result.exitCode !== 0 && /No such file or directory/.test(result.stderr);
}

/** Returns only the program's own lines from stderr. sudo also writes there, for example if it cannot resolve the hostname. */
export function listProgramStderrLines(result: CommandResult, program: string): readonly string[] {
  return nonEmptyLines(result.stderr).filter((line) => line.startsWith(`${program}: `));
}

/** Joins the command's arguments only when an error message needs them. */
class LazyOutputOrigin implements CommandOutputOrigin {
  constructor(
    private readonly argv: Argv,
    readonly host: string,
  ) {}

  get command(): string {
    return this.argv.join(' ');
  }
}
