/**
 * The journal of a run has one JSON object per line, and each line contains the hash of the previous one. Each change is written to the
 * journal before it is made. An incomplete last line, as left by a power cut, is dropped; any other damage makes the journal unusable.
 */
import { createHash } from 'node:crypto';
import type { JournalEntry, RunEvent } from '../../model/run/event.ts';
import type { Clock } from '../../ports/clock.ts';
import { FileTooLargeError, type StateStore } from '../../ports/store.ts';
import type { RunState } from './run-state.ts';
import { createJournalReducer, applyJournalEntry } from './run-state-reducer.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { Timekeeper } from './timekeeper.ts';
import { JournalUpgrade } from '../../upgrade/journals/events.ts';
import { addCommandRanges, restoreCommands } from '../../model/text/command-ranges.ts';
import { type GuestIdentities, identifyNamedGuests, createGuestLookup, type GuestLookup } from '../../model/guests/guest-identities.ts';

/**
 * Increase this whenever a release adds a field or an event, because an earlier one would resume the run without obeying it. Later versions
 * are refused. An entry in memory and in JSON output always has version 1.
 */
const journalVersion = 6;

type Listener = (entry: JournalEntry, state: RunState) => void;

export class Journal {
  readonly timekeeper: Timekeeper;
  #state: RunState;
  #seq: number;
  #hash: string;
  #last: Promise<void> = Promise.resolve();
  readonly #listeners: Listener[] = [];

  private constructor(
    private readonly store: StateStore,
    clock: Clock,
    parsed: ParsedJournal,
  ) {
    this.timekeeper = new Timekeeper(
      clock,
      parsed.entries.map(({ at, clock: stamp }) => ({ atMs: at, stamp })),
    );
    this.#state = parsed.state;
    this.#seq = parsed.entries.length;
    this.#hash = parsed.lastHash;
  }

  /**
   * Creates the journal of a new run, and resolves once its first event is on disk.
   *
   * @throws DiskFullError
   */
  static async begin(store: StateStore, clock: Clock, began: RunEvent & { type: 'run.began' }, guests?: GuestIdentities): Promise<Journal> {
    const identities = identifyNamedGuests(began, createGuestLookup(began.plan, guests));
    const { line } = serializeEntry(
      { v: 1, seq: 0, at: clock.now(), event: began, ...identities, ...omitUndefined({ clock: clock.uptime?.() }) },
      '',
    );
    await store.append(getJournalPath(began.run), line);
    return new Journal(store, clock, parseJournal(began.run, line));
  }

  /**
   * Opens the journal of a run that is being resumed.
   *
   * @throws JournalDamagedError
   */
  static async open(store: StateStore, clock: Clock, run: string): Promise<Journal> {
    const text = await readJournalText(store, run);
    if (text === undefined) throw new JournalDamagedError(run, 'it is missing');
    const parsed = parseJournal(run, text);
    // An incomplete last line must be removed before anything is appended.
    if (parsed.tornBytes > 0) await store.write(getJournalPath(run), text.slice(0, text.length - parsed.tornBytes));
    return new Journal(store, clock, parsed);
  }

  get state(): RunState {
    return this.#state;
  }

  /** Registers a listener that is called for each entry once it is on disk. The listener must not throw. */
  listen(listener: Listener): void {
    this.#listeners.push(listener);
  }

  /**
   * Appends an event, and resolves once it is on disk.
   *
   * @param findGuest - Identifies the guests that the run has not named yet.
   * @throws DiskFullError if it could not be written. The caller must then not make the change that the event describes.
   */
  record(event: RunEvent, findGuest?: GuestLookup): Promise<void> {
    // Writes are serialized, because several machines record at once and each line needs the hash of the previous one.
    const written = this.#last.then(() => this.#write(event, findGuest));
    this.#last = written.catch(() => undefined);
    return written;
  }

  async #write(event: RunEvent, findGuest: GuestLookup | undefined): Promise<void> {
    const findKnown = createGuestLookup(this.#state, 'plan' in event ? event.plan : undefined);
    const identities = identifyNamedGuests(event, (title) => findKnown(title) ?? findGuest?.(title));
    const reading = this.timekeeper.read();
    const entry: JournalEntry = {
      v: 1,
      seq: this.#seq,
      at: reading.atMs,
      event,
      ...identities,
      ...omitUndefined({ clock: reading.stamp }),
    };
    const next = applyJournalEntry(this.#state, entry);
    const { line, hash } = serializeEntry(entry, this.#hash);
    await this.store.append(getJournalPath(this.#state.run), line);
    this.timekeeper.confirm(reading);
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
  /** The length of an incomplete last line, or 0 if there is none. */
  readonly tornBytes: number;
  readonly upgrade: JournalUpgrade;
}

export function parseJournal(run: string, text: string): ParsedJournal {
  const { byRun, size } = parseCache;
  const lastRead = byRun.get(run);
  const cached = lastRead !== undefined && text.slice(0, lastRead.text.length) === lastRead.text ? lastRead : undefined;
  const prefix = parseFurtherLines(run, text, cached);
  byRun.delete(run);
  byRun.set(run, prefix);
  for (const older of [...byRun.keys()].slice(0, -size)) byRun.delete(older);
  const { text: parsedText, ...parsed } = prefix;
  return { ...parsed, tornBytes: text.length - parsedText.length };
}

const bytesPerSlice = 100_000;

/**
 * Parses a journal in slices, so that a server can answer requests in between. The cached journal stays.
 *
 * @throws JournalDamagedError
 */
export async function parseJournalInSlices(run: string, text: string, pause: () => Promise<void>): Promise<RunState> {
  let prefix: ParsedPrefix | undefined;
  const ends = Array.from({ length: Math.floor(text.length / bytesPerSlice) }, (_, at) => text.indexOf('\n', (at + 1) * bytesPerSlice));
  for (const end of ends.filter((one) => one >= 0)) {
    prefix = parseFurtherLines(run, text.slice(0, end + 1), prefix);
    await pause();
  }
  return parseFurtherLines(run, text, prefix).state;
}

type ParsedPrefix = Omit<ParsedJournal, 'tornBytes'> & { readonly text: string };

function parseFurtherLines(run: string, text: string, cached: ParsedPrefix | undefined): ParsedPrefix {
  const end = text.lastIndexOf('\n') + 1;
  const entries: JournalEntry[] = [...(cached?.entries ?? [])];
  let state = cached?.state;
  const reduce = createJournalReducer(state);
  let lastHash = cached?.lastHash ?? '';
  const upgrade = cached?.upgrade ?? new JournalUpgrade();
  for (const line of text
    .slice(cached?.text.length ?? 0, end)
    .split('\n')
    .slice(0, -1)) {
    const index = entries.length;
    try {
      const { version, entry: stored } = parseLine(index, line, lastHash);
      const entry =
        version === journalVersion ? stored : { ...stored, ...upgrade.convert(stored.event, version, line, state?.warnings ?? []) };
      state = reduce(entry);
      entries.push(entry);
    } catch (error) {
      const why = error instanceof DamagedLineError ? error.message : `contradicts the lines before it (${(error as Error).message})`;
      throw new JournalDamagedError(run, `line ${index + 1} ${why}`, state);
    }
    lastHash = hashLine(line);
  }
  if (state === undefined) throw new JournalDamagedError(run, 'it has no first entry');
  return { text: text.slice(0, end), state, entries, lastHash, upgrade };
}

/** The last parse result is cached, because a process reads the same journal repeatedly and a journal only grows. */
const parseCache = { size: 1, byRun: new Map<string, ParsedPrefix>() };

/** Trades memory for time. A simulation of many runs in one process would otherwise parse the earlier ones again for each. */
export function setJournalCacheSize(journals: number): void {
  parseCache.size = journals;
}

/** Thrown if a run's journal is corrupt or unreadable. The run must not be resumed or reverted based on such a journal. */
export class JournalDamagedError extends Error {
  override readonly name = 'JournalDamagedError';
  constructor(
    readonly run: string,
    readonly detail: string,
    /** The run's state up to the damaged line. It may be displayed, but must not be acted on. */
    readonly before?: RunState | undefined,
  ) {
    super(`the journal of run ${run} cannot be used: ${detail}`);
  }
}

export function getJournalPath(run: string): string {
  return `runs/${run}/journal.jsonl`;
}

/**
 * Returns `undefined` if the run has no journal.
 *
 * @throws JournalDamagedError if the file is larger than any run would write.
 */
export async function readJournalText(store: StateStore, run: string): Promise<string | undefined> {
  try {
    return await store.read(getJournalPath(run));
  } catch (error) {
    throw error instanceof FileTooLargeError ? new JournalDamagedError(run, error.message) : error;
  }
}

class DamagedLineError extends Error {}

function parseLine(index: number, line: string, before: string): { readonly version: number; readonly entry: JournalEntry } {
  let parsed: unknown;
  try {
    parsed = restoreCommands(JSON.parse(line));
  } catch {
    throw new DamagedLineError('is not JSON');
  }
  const entry = parsed as Partial<Omit<JournalEntry, 'v'>> & { v?: unknown; before?: string };
  const version = entry.v;
  if (typeof version !== 'number' || !Number.isInteger(version) || version < 1 || version > journalVersion)
    throw new DamagedLineError(
      `has version ${String(entry.v)}, but this proxroll only reads versions up to ${journalVersion}; resume it with the release that wrote it, or cancel it there`,
    );
  if (entry.seq !== index || entry.before !== before)
    throw new DamagedLineError('does not follow the line before it, so entries were lost, reordered or edited');
  if (typeof entry.at !== 'number' || typeof entry.event !== 'object') throw new DamagedLineError('has no event');
  return {
    version,
    entry: { v: 1, seq: index, at: entry.at, event: entry.event, ...omitUndefined({ identities: entry.identities, clock: entry.clock }) },
  };
}

function serializeEntry({ seq, at, event, identities, clock }: JournalEntry, before: string): { line: string; hash: string } {
  const line = JSON.stringify(addCommandRanges({ v: journalVersion, seq, at, before, event, identities, clock }));
  return { line: `${line}\n`, hash: hashLine(line) };
}

/** Half of a SHA-256 hash is enough to detect a changed line, and keeps the journal readable. */
function hashLine(line: string): string {
  // The hash does not cover the version.
  return createHash('sha256')
    .update(line.replace(/^\{"v":\d+,/, '{"v":1,'))
    .digest('hex')
    .slice(0, 32);
}
