/**
 * The state folder, kept in memory. The disk outlives the process that writes to it. Killing the process tears the write in
 * progress and releases its locks, so the next process finds what a power failure would have left.
 */
import { DiskFullError } from '../../src/ports/store.ts';
import type { StateStore, StoreLock } from '../../src/ports/store.ts';
import type { SimTimers } from './timers.ts';

/** The content of each file by its path. Listings are cached, because a year leaves thousands of files. */
class SimFiles extends Map<string, string> {
  readonly #listings = new Map<string, readonly string[]>();

  override set(path: string, text: string): this {
    if (!this.has(path)) this.#forgetListings(path);
    return super.set(path, text);
  }

  override delete(path: string): boolean {
    this.#forgetListings(path);
    return super.delete(path);
  }

  override clear(): void {
    this.#listings.clear();
    super.clear();
  }

  list(prefix: string): readonly string[] {
    const cached = this.#listings.get(prefix);
    if (cached !== undefined) return cached;
    const names = new Set<string>();
    for (const path of this.keys()) if (path.startsWith(prefix)) names.add(path.slice(prefix.length).split('/', 1)[0] ?? '');
    const sorted = [...names].sort();
    this.#listings.set(prefix, sorted);
    return sorted;
  }

  #forgetListings(path: string): void {
    for (const prefix of this.#listings.keys()) if (path.startsWith(prefix)) this.#listings.delete(prefix);
  }
}

export class SimDisk {
  readonly files = new SimFiles();
  /** The free space in characters. Set it to 0 to simulate a full disk. */
  freeBytes = Number.POSITIVE_INFINITY;
  /** The number of writes and removals requested by all processes. */
  writes = 0;
  /** Receives the number of each write before it happens, so that a fault can be injected there. */
  onWrite: ((count: number) => void) | undefined;
  readonly #locks = new Map<string, SimStore>();

  constructor(
    readonly timers: SimTimers,
    /** The duration of one fsync. */
    readonly syncMs = 5,
  ) {}

  /** Opens the disk for one process. The store works until that process is killed. */
  open(): SimStore {
    return new SimStore(this, this.#locks);
  }
}

/** The file name limit of ext4, minus the suffix that the real store adds while it replaces a file. */
const maxFileNameBytes = 255 - '..1234567.tmp'.length;

interface DiskWrite {
  readonly path: string;
  readonly text: string;
  readonly append: boolean;
}

export class SimStore implements StateStore {
  readonly #disk: SimDisk;
  readonly #locks: Map<string, SimStore>;
  readonly #inFlight = new Set<DiskWrite>();
  #dead = false;

  constructor(disk: SimDisk, locks: Map<string, SimStore>) {
    this.#disk = disk;
    this.#locks = locks;
  }

  append(path: string, text: string): Promise<void> {
    return this.#write({ path, text, append: true });
  }

  write(path: string, text: string, passing?: 'passing'): Promise<void> {
    if (passing !== undefined) return this.#alive(() => this.#put({ path, text, append: false }));
    return this.#write({ path, text, append: false });
  }

  read(path: string): Promise<string | undefined> {
    return this.#alive(() => this.#disk.files.get(path));
  }

  readPart(path: string, part: 'beginning' | 'end', bytes: number): Promise<string | undefined> {
    return this.#alive(() => {
      const text = this.#disk.files.get(path);
      return part === 'end' ? text?.slice(-bytes) : text?.slice(0, bytes);
    });
  }

  list(path: string): Promise<readonly string[]> {
    return this.#alive(() => this.#disk.files.list(path === '' || path === '.' ? '' : `${path}/`));
  }

  remove(path: string): Promise<void> {
    this.#count();
    return this.#alive(() => {
      const { files } = this.#disk;
      const prefix = `${path}/`;
      files.delete(path);
      if (files.list(prefix).length > 0) for (const file of files.keys()) if (file.startsWith(prefix)) files.delete(file);
    });
  }

  lock(name: string): Promise<StoreLock | 'busy'> {
    return this.#alive(() => {
      if (this.#locks.has(name)) return 'busy';
      this.#locks.set(name, this);
      const release = (): Promise<void> =>
        this.#alive(() => {
          if (this.#locks.get(name) === this) this.#locks.delete(name);
        });
      return { release };
    });
  }

  /** Simulates the death of the process: appends in progress are torn, pending operations never settle, and locks are released. */
  kill(): void {
    if (this.#dead) return;
    this.#dead = true;
    for (const write of this.#inFlight) if (write.append) this.#put({ ...write, text: write.text.slice(0, write.text.length >> 1) });
    for (const [name, holder] of this.#locks) if (holder === this) this.#locks.delete(name);
  }

  #write(write: DiskWrite): Promise<void> {
    this.#count();
    if (this.#dead) return hangForever();
    if (write.path.split('/').some((name) => Buffer.byteLength(name) > maxFileNameBytes))
      return Promise.reject(Object.assign(new Error(`ENAMETOOLONG: name too long, open '${write.path}'`), { code: 'ENAMETOOLONG' }));
    if (write.text.length > this.#disk.freeBytes) return Promise.reject(new DiskFullError(`no space left for ${write.path}`));
    this.#inFlight.add(write);
    return new Promise((resolve) => {
      this.#disk.timers.after(this.#disk.syncMs, () => {
        if (this.#dead) return;
        this.#inFlight.delete(write);
        this.#put(write);
        resolve();
      });
    });
  }

  /** Counts a write. A fault may kill the process during this call. */
  #count(): void {
    if (this.#dead) return;
    this.#disk.writes++;
    this.#disk.onWrite?.(this.#disk.writes);
  }

  #put({ path, text, append }: DiskWrite): void {
    const { files } = this.#disk;
    files.set(path, append ? (files.get(path) ?? '') + text : text);
    this.#disk.freeBytes -= text.length;
  }

  #alive<T>(action: () => T): Promise<T> {
    return this.#dead ? hangForever() : Promise.resolve(action());
  }
}

/** Returns a promise that never settles, because a dead process gets neither a result nor an error. */
export function hangForever<T>(): Promise<T> {
  return new Promise<T>(() => undefined);
}
