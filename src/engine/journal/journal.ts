/**
 * The journal of a run: one JSON object a line, each with the hash of the line before it. A line is on the disk before the effect it announces
 * begins. A last line that was torn by a power cut is dropped; any other damage refuses the journal.
 */
import { createHash } from 'node:crypto';
import type { JournalEntry, RunEvent } from '../../model/run/event.ts';
import type { Clock } from '../../ports/clock.ts';
import { FileTooLargeError, DiskFullError, type StateStore } from '../../ports/store.ts';
import { createJournalReducer, applyJournalEntry, type RunState } from './run-state.ts';

/** Raised when an entry means something else than before. A journal of another version is refused. */
const journalVersion = 1;

type Listener = (entry: JournalEntry, state: RunState) => void;

export class Journal {
  #state: RunState;
  #seq: number;
  #hash: string;
  #last: Promise<void> = Promise.resolve();
  readonly #listeners: Listener[] = [];

  private constructor(
    private readonly store: StateStore,
    private readonly clock: Clock,
    read: ParsedJournal,
  ) {
    this.#state = read.state;
    this.#seq = read.entries.length;
    this.#hash = read.lastHash;
  }

  /** @param began its first event; durable when this resolves @throws DiskFullAtStartError */
  static async begin(store: StateStore, clock: Clock, began: RunEvent & { type: 'run.began' }): Promise<Journal> {
    const { line } = serializeEntry({ v: journalVersion, seq: 0, at: clock.now(), event: began }, '');
    try {
      await store.append(getJournalPath(began.run), line);
    } catch (error) {
      if (error instanceof DiskFullError) throw new DiskFullAtStartError(error.message, { cause: error });
      throw error;
    }
    return new Journal(store, clock, parseJournal(began.run, line));
  }

  /** Opens the journal of a run that is resumed. @throws JournalDamagedError */
  static async open(store: StateStore, clock: Clock, run: string): Promise<Journal> {
    const text = await readJournalText(store, run);
    if (text === undefined) throw new JournalDamagedError(run, 'it is missing');
    const read = parseJournal(run, text);
    // A torn last line must go before anything is appended behind it.
    if (read.tornBytes > 0) await store.write(getJournalPath(run), text.slice(0, text.length - read.tornBytes));
    return new Journal(store, clock, read);
  }

  get state(): RunState {
    return this.#state;
  }

  /** Called for every entry after it is durable; must not throw. */
  listen(listener: Listener): void {
    this.#listeners.push(listener);
  }

  /**
   * Appends one event, after those recorded before it. Durable when this resolves.
   * @throws DiskFullError when it is not durable; then what the event announces must not happen
   */
  record(event: RunEvent): Promise<void> {
    // One after the other: every line carries the hash of the one before it, and several machines record at once.
    const written = this.#last.then(() => this.#write(event));
    this.#last = written.catch(() => undefined);
    return written;
  }

  async #write(event: RunEvent): Promise<void> {
    const entry: JournalEntry = { v: journalVersion, seq: this.#seq, at: this.clock.now(), event };
    const next = applyJournalEntry(this.#state, entry);
    const { line, hash } = serializeEntry(entry, this.#hash);
    await this.store.append(getJournalPath(this.#state.run), line);
    this.#state = next;
    this.#seq += 1;
    this.#hash = hash;
    for (const listener of this.#listeners) listener(entry, next);
  }
}

export interface ParsedJournal {
  readonly state: RunState;
  readonly entries: readonly JournalEntry[];
  readonly lastHash: string;
  /** Characters of a last line that was never finished. */
  readonly tornBytes: number;
}

export function parseJournal(run: string, text: string): ParsedJournal {
  const end = text.lastIndexOf('\n') + 1;
  const known = lastRead?.run === run && text.startsWith(lastRead.text) ? lastRead : undefined;
  const entries: JournalEntry[] = [...(known?.entries ?? [])];
  let state = known?.state;
  const add = createJournalReducer(state);
  let lastHash = known?.lastHash ?? '';
  for (const line of text
    .slice(known?.text.length ?? 0, end)
    .split('\n')
    .slice(0, -1)) {
    const index = entries.length;
    try {
      const entry = parseLine(index, line, lastHash);
      state = add(entry);
      entries.push(entry);
    } catch (error) {
      const why = error instanceof DamagedLineError ? error.message : `contradicts the lines before it (${(error as Error).message})`;
      throw new JournalDamagedError(run, `line ${index + 1} ${why}`, state);
    }
    lastHash = hashLine(line);
  }
  if (state === undefined) throw new JournalDamagedError(run, 'it has no beginning');
  lastRead = { run, text: text.slice(0, end), state, entries, lastHash };
  return { state, entries, lastHash, tornBytes: text.length - end };
}

/** The whole lines read last. A process reads the same journal several times, and it only grows. */
let lastRead: (Omit<ParsedJournal, 'tornBytes'> & { readonly run: string; readonly text: string }) | undefined;

/** The journal cannot be trusted, so nothing is done by it. */
export class JournalDamagedError extends Error {
  override readonly name = 'JournalDamaged';
  constructor(
    readonly run: string,
    readonly detail: string,
    /** The state before the damage: good enough to look at the nodes it names, not to act on. */
    readonly before?: RunState | undefined,
  ) {
    super(`the journal of run ${run} cannot be used: ${detail}`);
  }
}

/** The disk is full, and no run has started: there is nothing to resume. */
export class DiskFullAtStartError extends DiskFullError {}

export function getJournalPath(run: string): string {
  return `runs/${run}/journal.jsonl`;
}

/**
 * @returns `undefined` if the run has no journal.
 * @throws JournalDamagedError if it is larger than any that a run writes.
 */
export async function readJournalText(store: StateStore, run: string): Promise<string | undefined> {
  try {
    return await store.read(getJournalPath(run));
  } catch (error) {
    throw error instanceof FileTooLargeError ? new JournalDamagedError(run, error.message) : error;
  }
}

class DamagedLineError extends Error {}

function parseLine(index: number, line: string, before: string): JournalEntry {
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    throw new DamagedLineError('is not JSON');
  }
  const entry = parsed as Partial<JournalEntry> & { before?: string };
  if (entry.v !== journalVersion)
    throw new DamagedLineError(
      `has version ${String(entry.v)}, this proxroll reads version ${journalVersion}; resume it with the release that wrote it, or cancel it there`,
    );
  if (entry.seq !== index || entry.before !== before) throw new DamagedLineError('does not follow the line before it');
  if (typeof entry.at !== 'number' || typeof entry.event !== 'object') throw new DamagedLineError('has no event');
  return { v: journalVersion, seq: index, at: entry.at, event: entry.event };
}

function serializeEntry({ v, seq, at, event }: JournalEntry, before: string): { line: string; hash: string } {
  const line = JSON.stringify({ v, seq, at, before, event });
  return { line: `${line}\n`, hash: hashLine(line) };
}

/** Half a SHA-256: enough to show a changed line, short enough to read. */
function hashLine(line: string): string {
  return createHash('sha256').update(line).digest('hex').slice(0, 32);
}
