/** The output of a script that runs one or several commands, and prints a mark and an exit code as a line behind each. */
import type { RandomSource } from '../../ports/ports.ts';
import type { CommandResult, ShellCommand } from '../../ports/shell.ts';
import { DEFAULT_MAX_OUTPUT_BYTES } from './environment.ts';

export function createOutputMarker(random: RandomSource): string {
  return `proxroll-${random.hex(8)}`;
}

interface Section {
  readonly exitCode: number;
  readonly bytes: Buffer;
}

const NEWLINE = 0x0a;
/** Behind the mark: a blank, an exit code and the end of the line. */
const MARK_END_BYTES = 5;

/** One output stream, in sections. Works on bytes, as a piece may end inside a character. */
export class MarkedOutputParser {
  readonly #mark: Buffer;
  readonly #marks: number;
  readonly #mostBytes: (section: number) => number;
  #chunks: Buffer[] = [];
  #held = 0;
  #sections = 0;
  #tooLong = false;

  /**
   * @param marks how many there are: what follows the last one may contain the mark, such as a list of processes with the script in it
   * @param mostBytes of each section, counted from 0
   */
  constructor(mark: string, marks: number, mostBytes: (section: number) => number) {
    this.#marks = marks;
    this.#mark = Buffer.from(`${mark} `);
    this.#mostBytes = mostBytes;
  }

  /** The present section is longer than allowed; what comes after is dropped. */
  get tooLong(): boolean {
    return this.#tooLong;
  }

  /** @returns the sections that end in this piece */
  push(chunk: Buffer): readonly Section[] {
    const found: Section[] = [];
    let rest: Buffer | undefined = chunk;
    while (rest !== undefined && !this.#tooLong) {
      const ended = this.#take(rest);
      if (ended !== undefined) found.push(ended.section);
      rest = ended?.behind;
    }
    return found;
  }

  rest(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  #take(chunk: Buffer): { readonly section: Section; readonly behind: Buffer } | undefined {
    // A mark may have begun in an earlier piece: only that much of it is searched again.
    const overlap = this.#lastBytes(this.#mark.length + MARK_END_BYTES);
    const seen = Buffer.concat([overlap, chunk]);
    const at = this.#sections < this.#marks ? seen.indexOf(this.#mark) : -1;
    const end = at < 0 ? -1 : seen.indexOf(NEWLINE, at);
    const length = this.#held - overlap.length + (at < 0 ? seen.length : at);
    // The last bytes may be those of a mark.
    if (length > this.#mostBytes(this.#sections) + (at < 0 ? this.#mark.length : 0)) {
      this.#tooLong = true;
      return undefined;
    }
    this.#chunks.push(chunk);
    this.#held += chunk.length;
    if (end < 0) return undefined;
    const bytes = Buffer.concat(this.#chunks).subarray(0, length);
    const exitCode = Number(seen.subarray(at + this.#mark.length, end).toString('latin1'));
    this.#chunks = [];
    this.#held = 0;
    this.#sections += 1;
    return { section: { exitCode, bytes }, behind: seen.subarray(end + 1) };
  }

  #lastBytes(length: number): Buffer {
    const last: Buffer[] = [];
    for (let at = this.#chunks.length - 1, missing = length; at >= 0 && missing > 0; at--) {
      const part = this.#chunks[at]?.subarray(-missing) ?? Buffer.alloc(0);
      last.unshift(part);
      missing -= part.length;
    }
    return Buffer.concat(last);
  }
}

export type UntimedCommandResult = Omit<CommandResult, 'tookMs'>;

/** Both streams of several commands: gives an answer for each, as soon as both its outputs are there. */
export class BatchOutputParser {
  readonly #streams: Readonly<Record<'stdout' | 'stderr', { readonly output: MarkedOutputParser; readonly sections: Section[] }>>;
  /** The first section is what a login script printed. */
  #told = 1;

  constructor(mark: string, commands: readonly ShellCommand[]) {
    const most = (section: number) => commands[section - 1]?.maxOutputBytes ?? DEFAULT_MAX_OUTPUT_BYTES;
    const stream = () => ({ output: new MarkedOutputParser(mark, commands.length + 1, most), sections: [] });
    this.#streams = { stdout: stream(), stderr: stream() };
  }

  get begun(): boolean {
    return this.#streams.stdout.sections.length > 0;
  }

  get tooLong(): boolean {
    return this.#streams.stdout.output.tooLong || this.#streams.stderr.output.tooLong;
  }

  /** What stderr has behind the last answer: why a script ended early. */
  get complaint(): string {
    return this.#streams.stderr.output.rest().toString('utf8').trim() || 'it printed no reason';
  }

  push(stream: 'stdout' | 'stderr', chunk: Buffer): readonly UntimedCommandResult[] {
    const { output, sections } = this.#streams[stream];
    sections.push(...output.push(chunk));
    const answers: UntimedCommandResult[] = [];
    for (;;) {
      const [out, err] = [this.#streams.stdout.sections[this.#told], this.#streams.stderr.sections[this.#told]];
      if (out === undefined || err === undefined) return answers;
      this.#told += 1;
      const { exitCode } = out;
      answers.push({ exitCode, stdout: out.bytes.toString('utf8'), stderr: err.bytes.toString('utf8'), ...failureIfKilled(exitCode) });
    }
  }
}

/** A reading command is killed if it takes too long or memory is short: that is no answer. */
export function failureIfKilled(exitCode: number): Pick<CommandResult, 'failure'> {
  return exitCode === 137 ? { failure: 'was ended by SIGKILL' } : {};
}

/** For a command of a batch that printed too much. */
export function buildOutputLimitResult(command: ShellCommand): UntimedCommandResult {
  // 141: as a shell reports a program whose reader has gone.
  return { exitCode: 141, stdout: '', stderr: '', failure: formatOutputLimitError(command) };
}

export function formatOutputLimitError({
  maxOutputBytes: mostBytes = DEFAULT_MAX_OUTPUT_BYTES,
}: Pick<ShellCommand, 'maxOutputBytes'>): string {
  return `printed more than ${mostBytes} bytes`;
}

/** The commands of a batch are sent at once, whatever the first ones answer. @throws TypeError, for a bug of the caller */
export function assertReadOnlyCommands(commands: readonly ShellCommand[]): void {
  for (const { argv, effect, stdin } of commands) {
    if (effect !== 'reads') throw new TypeError(`\`${argv.join(' ')}\` changes something and cannot be part of a batch`);
    if (stdin !== undefined) throw new TypeError(`\`${argv.join(' ')}\` wants stdin and cannot be part of a batch`);
  }
}

export type NonEmptyCommandList = readonly [ShellCommand, ...ShellCommand[]];

/** @param ask answers at least the first command; the rest is asked again */
export async function runBatchesUntilComplete(
  commands: readonly ShellCommand[],
  ask: (some: NonEmptyCommandList) => Promise<readonly CommandResult[]>,
): Promise<readonly CommandResult[]> {
  assertReadOnlyCommands(commands);
  const answers: CommandResult[] = [];
  for (;;) {
    const [first, ...others] = commands.slice(answers.length);
    if (first === undefined) return answers;
    answers.push(...(await ask([first, ...others])));
  }
}
