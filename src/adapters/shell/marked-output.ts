/**
 * Parses the output of a script that runs one or more commands. After each command, the script prints a line with a random marker and the
 * exit code.
 */
import type { RandomSource } from '../../ports/ports.ts';
import type { CommandResult, ShellCommand } from '../../ports/shell.ts';
import { DEFAULT_MAX_OUTPUT_BYTES } from './environment.ts';

export function createRandomOutputDelimiter(random: RandomSource): string {
  return `proxroll-${random.hex(8)}`;
}

interface Section {
  readonly exitCode: number;
  readonly bytes: Buffer;
}

const NEWLINE = 0x0a;
/** The marker is followed by a space, up to three digits of exit code and a newline. */
const MARKER_SUFFIX_BYTES = 5;

/**
 * Splits an output stream into sections at the marker lines that follow each command. The parser works on bytes, because a chunk may end in
 * the middle of a UTF-8 character.
 */
export class DelimitedOutputParser {
  readonly #marker: Buffer;
  readonly #markerCount: number;
  readonly #getMaxBytes: (section: number) => number;
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  #sectionIndex = 0;
  #tooLong = false;

  /**
   * @param markerCount The number of markers to expect. Any further occurrence of the marker is treated as ordinary output, because it can
   * appear in a process list that shows the script.
   * @param getMaxBytes Returns the size limit of a section. Sections are numbered from 0.
   */
  constructor(marker: string, markerCount: number, getMaxBytes: (section: number) => number) {
    this.#markerCount = markerCount;
    this.#marker = Buffer.from(`${marker} `);
    this.#getMaxBytes = getMaxBytes;
  }

  /** This becomes true when the current section exceeds its limit. All further output is then dropped. */
  get tooLong(): boolean {
    return this.#tooLong;
  }

  /** Adds a chunk of output, and returns the sections that are now complete. */
  push(chunk: Buffer): readonly Section[] {
    const found: Section[] = [];
    let rest: Buffer | undefined = chunk;
    while (rest !== undefined && !this.#tooLong) {
      const ended = this.#consume(rest);
      if (ended !== undefined) found.push(ended.section);
      rest = ended?.remainder;
    }
    return found;
  }

  rest(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  #consume(chunk: Buffer): { readonly section: Section; readonly remainder: Buffer } | undefined {
    // A marker may have started in an earlier chunk, so the end of the earlier data is searched again.
    const overlap = this.#lastBytes(this.#marker.length + MARKER_SUFFIX_BYTES);
    const searched = Buffer.concat([overlap, chunk]);
    const index = this.#sectionIndex < this.#markerCount ? searched.indexOf(this.#marker) : -1;
    const end = index < 0 ? -1 : searched.indexOf(NEWLINE, index);
    const length = this.#bufferedBytes - overlap.length + (index < 0 ? searched.length : index);
    // The last bytes may be the start of a marker, so they do not count towards the limit yet.
    if (length > this.#getMaxBytes(this.#sectionIndex) + (index < 0 ? this.#marker.length : 0)) {
      this.#tooLong = true;
      return undefined;
    }
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    if (end < 0) return undefined;
    const bytes = Buffer.concat(this.#chunks).subarray(0, length);
    const exitCode = Number(searched.subarray(index + this.#marker.length, end).toString('latin1'));
    this.#chunks = [];
    this.#bufferedBytes = 0;
    this.#sectionIndex += 1;
    return { section: { exitCode, bytes }, remainder: searched.subarray(end + 1) };
  }

  #lastBytes(length: number): Buffer {
    const last: Buffer[] = [];
    for (let index = this.#chunks.length - 1, missing = length; index >= 0 && missing > 0; index--) {
      const part = this.#chunks[index]?.subarray(-missing) ?? Buffer.alloc(0);
      last.unshift(part);
      missing -= part.length;
    }
    return Buffer.concat(last);
  }
}

export type CommandResultWithoutDuration = Omit<CommandResult, 'tookMs'>;

/** Parses stdout and stderr of a batch, and returns each command's result as soon as both of its streams are complete. */
export class CommandBatchOutputParser {
  readonly #streams: Readonly<Record<'stdout' | 'stderr', { readonly output: DelimitedOutputParser; readonly sections: Section[] }>>;
  /** Parsing starts at section 1, because section 0 holds what a login script printed before the first command. */
  #nextSection = 1;
  readonly #commands: readonly ShellCommand[];

  constructor(marker: string, commands: readonly ShellCommand[]) {
    this.#commands = commands;
    const getLimit = (section: number) => commands[section - 1]?.maxOutputBytes ?? DEFAULT_MAX_OUTPUT_BYTES;
    const stream = () => ({ output: new DelimitedOutputParser(marker, commands.length + 1, getLimit), sections: [] });
    this.#streams = { stdout: stream(), stderr: stream() };
  }

  get hasStarted(): boolean {
    return this.#streams.stdout.sections.length > 0;
  }

  get tooLong(): boolean {
    return this.#streams.stdout.output.tooLong || this.#streams.stderr.output.tooLong;
  }

  /** Returns what the script wrote to stderr after its last completed command. If the script ended early, this text gives the reason. */
  get trailingStderr(): string {
    return this.#streams.stderr.output.rest().toString('utf8').trim() || 'no error message';
  }

  push(stream: 'stdout' | 'stderr', chunk: Buffer): readonly CommandResultWithoutDuration[] {
    const { output, sections } = this.#streams[stream];
    sections.push(...output.push(chunk));
    const results: CommandResultWithoutDuration[] = [];
    for (;;) {
      const [out, err] = [this.#streams.stdout.sections[this.#nextSection], this.#streams.stderr.sections[this.#nextSection]];
      if (out === undefined || err === undefined) return results;
      const { exitCode } = out;
      // The `timeout` of uutils exits with 124 even after SIGKILL.
      const hasTimedOut = exitCode === 124 && this.#commands[this.#nextSection - 1]?.isOptional === true;
      this.#nextSection += 1;
      results.push({
        exitCode,
        stdout: out.bytes.toString('utf8'),
        stderr: err.bytes.toString('utf8'),
        ...(hasTimedOut ? { failure: 'the command timed out' } : getFailureIfKilledBySigkill(exitCode)),
      });
    }
  }
}

/**
 * Returns a failure if the exit code is 137 (SIGKILL). Such a command timed out or its host ran out of memory, so its output must not be
 * used.
 */
export function getFailureIfKilledBySigkill(exitCode: number): Pick<CommandResult, 'failure'> {
  return exitCode === 137 ? { failure: 'the command was killed by SIGKILL' } : {};
}

/** Creates the result for a command in a batch that exceeded its output limit. */
export function buildOutputTooLargeResult(command: ShellCommand): CommandResultWithoutDuration {
  // A shell reports exit code 141 (SIGPIPE) for a program whose reader has gone away.
  return { exitCode: 141, stdout: '', stderr: '', failure: formatOutputLimitError(command) };
}

export function formatOutputLimitError({ maxOutputBytes = DEFAULT_MAX_OUTPUT_BYTES }: Pick<ShellCommand, 'maxOutputBytes'>): string {
  return `the command printed more than ${maxOutputBytes} bytes`;
}

/**
 * Checks that no command in a batch changes anything or needs stdin. A batch must be read-only, because it continues after a command has
 * failed.
 *
 * @throws TypeError if a command breaks these rules, which is a bug in the caller.
 */
export function assertReadOnlyCommands(commands: readonly ShellCommand[]): void {
  for (const { argv, effect, stdin } of commands) {
    if (effect !== 'reads') throw new TypeError(`\`${argv.join(' ')}\` is not read-only, so it cannot run in a batch`);
    if (stdin !== undefined) throw new TypeError(`\`${argv.join(' ')}\` wants stdin and cannot be part of a batch`);
  }
}

export type NonEmptyCommandList = readonly [ShellCommand, ...ShellCommand[]];

/**
 * Runs batches of commands until every command has a result.
 *
 * @param runBatch Runs the given commands, and must return a result for at least the first one. It is called again with the commands that
 * have no result yet.
 */
export async function runAllCommandsInBatches(
  commands: readonly ShellCommand[],
  runBatch: (remaining: NonEmptyCommandList) => Promise<readonly CommandResult[]>,
): Promise<readonly CommandResult[]> {
  assertReadOnlyCommands(commands);
  const results: CommandResult[] = [];
  for (;;) {
    const [first, ...others] = commands.slice(results.length);
    if (first === undefined) return results;
    results.push(...(await runBatch([first, ...others])));
  }
}
