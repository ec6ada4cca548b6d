/** The state folder (`/var/lib/proxroll`). Paths are relative to it, with `/` between names. */
export interface StateStore {
  /** Creates the file and its folders if missing. When it resolves, the bytes are on the disk (fsync of file and folder). @throws DiskFullError */
  append(path: string, text: string): Promise<void>;
  /** Nothing if there is no such file. @throws FileTooLargeError */
  read(path: string): Promise<string | undefined>;
  /** So many bytes from its beginning or before its end; a character at the cut may be broken. */
  readPart(path: string, part: 'beginning' | 'end', bytes: number): Promise<string | undefined>;
  /**
   * Replaces the file at once: a reader sees the old text or the new. Durable when it resolves.
   * @param passing not durable, which costs the disk less: for what matters only now
   * @throws DiskFullError
   */
  write(path: string, text: string, passing?: 'passing'): Promise<void>;
  /** Names in a folder, sorted; empty if there is no such folder. */
  list(path: string): Promise<readonly string[]>;
  /** Removes a file or a folder with its content, if it exists. */
  remove(path: string): Promise<void>;
  /** Takes a lock on this machine, until it is released or this process ends, however it ends. @returns `busy` if another process has it */
  lock(name: string): Promise<StoreLock | 'busy'>;
}

export interface StoreLock {
  release(): Promise<void>;
}

/** The disk is full: nothing was written. */
export class DiskFullError extends Error {
  override readonly name = 'StoreFull';
}

/** It has a `code` and a `path`, so whatever reports errors of the operating system reports it too. */
export class FileTooLargeError extends Error {
  override readonly name = 'FileTooLargeError';
  readonly code = 'EFBIG';
  constructor(
    readonly path: string,
    maxBytes: number,
  ) {
    super(`it is larger than ${maxBytes / 1024 ** 2} MiB`);
  }
}

/** For what is only kept for readers: a full disk is reported by the journal, and ends nothing here. @returns whether there was room */
export async function ignoreDiskFull(written: Promise<void>): Promise<boolean> {
  try {
    await written;
    return true;
  } catch (error) {
    if (!(error instanceof DiskFullError)) throw error;
    return false;
  }
}
