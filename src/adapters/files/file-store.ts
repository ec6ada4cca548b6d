/**
 * The state folder on a disk, for root only. Durable means fsync of the file and of its folder: otherwise a power cut could lose the name of a file
 * whose content is safe.
 */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { mkdir, open, readdir, rename, rm, stat, type FileHandle } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { DiskFullError, type StateStore, type StoreLock } from '../../ports/store.ts';
import { readFileUpTo } from './bounded-file.ts';
import { COMMAND_ENV } from '../shell/environment.ts';

const FOLDER_MODE = 0o700;
const FILE_MODE = 0o600;
/** Below a folder that its group may read: the page in the browser, where it is on. Folders inherit the group and the bit that makes them do so. */
const SHARED_FOLDER_MODE = 0o750;
const SHARED_FILE_MODE = 0o640;
/** The journal of a very large cluster has some tens of megabytes. */
const MAX_FILE_BYTES = 256 * 1024 ** 2;
// Files that are being replaced; a killed process may leave one.
const TEMPORARY = /^\..*\.tmp$/;

/**
 * @param folder made, with the folders above it, at the first write
 * @param onLockLost called when a lock is lost because its holder process was killed
 */
export function createFileStore(folder: string, onLockLost: (name: string) => void = () => {}): StateStore {
  const changes = new Map<string, Promise<void>>();

  /** One change of a file after the other, also after a failed one. */
  const inTurn = (path: string, change: () => Promise<void>): Promise<void> => {
    const mine = (changes.get(path) ?? Promise.resolve()).catch(() => {}).then(change);
    changes.set(path, mine);
    const forget = (): void => {
      if (changes.get(path) === mine) changes.delete(path);
    };
    mine.then(forget, forget);
    return mine;
  };

  return {
    append: (path, text) => inTurn(path, () => append(resolveInside(folder, path), text)),
    write: (path, text, passing) => inTurn(path, () => replaceFile(resolveInside(folder, path), text, passing === undefined)),
    read: (path) => defaultIfMissing(readFileUpTo(resolveInside(folder, path), MAX_FILE_BYTES).then(String), undefined),
    readPart: (path, part, bytes) => defaultIfMissing(readPart(resolveInside(folder, path), part, bytes), undefined),
    async list(path) {
      const names = await defaultIfMissing(readdir(path === '' ? folder : resolveInside(folder, path)), []);
      return names.filter((name) => !TEMPORARY.test(name)).sort();
    },
    async remove(path) {
      const target = resolveInside(folder, path);
      await rm(target, { recursive: true, force: true });
      await defaultIfMissing(syncFolder(dirname(target)), undefined);
    },
    async lock(name) {
      const file = resolveInside(folder, `${name}.lock`);
      await makeFolder(dirname(file));
      // flock would create it, too, but report a full disk in its own words.
      await detectFullDisk(file, async () => (await open(file, 'a', FILE_MODE)).close());
      return lockFile(file, () => onLockLost(name));
    },
  };
}

/** @throws TypeError for a path that leads outside the folder, a bug of the caller */
function resolveInside(folder: string, path: string): string {
  const names = path.split('/');
  if (path.includes('\0') || names.some((name) => name === '' || name === '.' || name === '..'))
    throw new TypeError(`not a path below the state folder: ${JSON.stringify(path)}`);
  return join(folder, ...names);
}

async function readPart(file: string, part: 'beginning' | 'end', bytes: number): Promise<string> {
  const handle = await open(file, 'r');
  try {
    const { size } = await handle.stat();
    const buffer = Buffer.alloc(Math.min(size, bytes));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, part === 'end' ? size - buffer.length : 0);
    return buffer.toString('utf8', 0, bytesRead);
  } finally {
    await handle.close();
  }
}

async function append(file: string, text: string): Promise<void> {
  await makeFolder(dirname(file));
  await detectFullDisk(file, async () => {
    const handle = await open(file, 'a', FILE_MODE);
    try {
      const { size } = await handle.stat();
      if (size === 0) await grantGroupRead(handle, file);
      try {
        await handle.writeFile(text);
        await handle.sync();
      } catch (error) {
        // Half a line must not stay.
        await cleanUpAndRethrow(error, () => truncateFile(handle, size));
      }
    } finally {
      await handle.close();
    }
    // Also for an old file: the process that created it may have ended before this.
    await syncFolder(dirname(file));
  });
}

async function truncateFile(handle: FileHandle, size: number): Promise<void> {
  await handle.truncate(size);
  await handle.sync();
}

async function replaceFile(file: string, text: string, durable: boolean): Promise<void> {
  await makeFolder(dirname(file));
  await detectFullDisk(file, async () => {
    const temporary = join(dirname(file), `.${basename(file)}.${process.pid}.tmp`);
    try {
      const handle = await open(temporary, 'w', FILE_MODE);
      try {
        await grantGroupRead(handle, file);
        await handle.writeFile(text);
        if (durable) await handle.sync();
      } finally {
        await handle.close();
      }
      await rename(temporary, file);
    } catch (error) {
      await cleanUpAndRethrow(error, () => rm(temporary, { force: true }));
    }
    if (durable) await syncFolder(dirname(file));
  });
}

/** Cleans up after a failure and throws it again, with the failure of the clean-up, if there is one. */
async function cleanUpAndRethrow(error: unknown, undo: () => Promise<void>): Promise<never> {
  try {
    await undo();
  } catch (second) {
    throw Object.assign(new AggregateError([error, second], `${String(error)}; cleaning up after that failed too: ${String(second)}`), {
      code: (error as NodeJS.ErrnoException).code,
    });
  }
  throw error;
}

/** Creates a folder and those above it, durably. */
async function makeFolder(folder: string): Promise<void> {
  await detectFullDisk(folder, async () => {
    const mode = (await isShared(dirname(folder))) ? SHARED_FOLDER_MODE : FOLDER_MODE;
    const first = await mkdir(folder, { recursive: true, mode });
    if (first === undefined) return;
    for (let made = folder; made.length >= first.length; made = dirname(made)) await syncFolder(dirname(made));
  });
}

async function isShared(folder: string): Promise<boolean> {
  const mode = (await defaultIfMissing(stat(folder), undefined))?.mode ?? 0;
  return (mode & 0o2050) === 0o2050;
}

async function grantGroupRead(handle: FileHandle, file: string): Promise<void> {
  if (await isShared(dirname(file))) await handle.chmod(SHARED_FILE_MODE);
}

async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** @throws DiskFullError if the disk or a quota is full */
async function detectFullDisk<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code === 'ENOSPC' || code === 'EDQUOT') throw new DiskFullError(`no room to write ${path} (${code})`, { cause: error });
    throw error;
  }
}

async function defaultIfMissing<T, U>(work: Promise<T>, instead: U): Promise<T | U> {
  try {
    return await work;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return instead;
    throw error;
  }
}

/** The exit code of `flock` when somebody else has the lock. */
const BUSY_EXIT_CODE = 75;
const HELD = 'held\n';
// systemd sends SIGTERM to a whole service: the lock must outlive it for as long as we do.
const LOCK_SCRIPT = `trap '' HUP INT TERM; exec flock --nonblock --conflict-exit-code ${BUSY_EXIT_CODE} "$1" cat`;

/**
 * A lock on a file that the kernel releases when this process ends, however it ends. Node has no flock, so the `flock` tool holds it while a `cat`
 * runs whose stdin is a pipe from us.
 * @param onLost called when the holder was ended by somebody else: the lock is gone
 * @throws Error when flock cannot be run or cannot open the file
 */
async function lockFile(file: string, onLost: () => void): Promise<StoreLock | 'busy'> {
  const holder = spawn('/bin/sh', ['-c', LOCK_SCRIPT, 'sh', file], { cwd: '/', env: COMMAND_ENV, detached: true, stdio: 'pipe' });
  const ended = new Promise<number>((resolve, reject) => {
    holder.once('error', reject);
    holder.once('close', (code) => resolve(code ?? -1));
  });
  let complaint = '';
  holder.stderr.on('data', (chunk: Buffer) => (complaint += chunk.toString()));
  // The pipe breaks if the holder ends at once: its exit code says why.
  holder.stdin.on('error', (error) => (complaint += error.message));
  const outcome = await Promise.race([waitForEcho(holder), ended]);
  if (outcome === BUSY_EXIT_CODE) return 'busy';
  if (outcome !== 'held') throw new Error(`cannot lock ${file}: flock ended with ${outcome}: ${complaint.trim()}`);
  keepAlive(holder, false);
  let released = false;
  void ended.then(() => {
    if (!released) onLost();
  });
  return {
    async release() {
      released = true;
      keepAlive(holder, true);
      holder.stdin.end();
      await ended;
    },
  };
}

/** Resolves when a word comes back through `cat`, which flock starts only once it has the lock. */
function waitForEcho(holder: ChildProcessWithoutNullStreams): Promise<'held'> {
  return new Promise((resolve) => {
    let heard = '';
    holder.stdout.on('data', (chunk: Buffer) => {
      heard += chunk.toString();
      if (heard === HELD) resolve('held');
    });
    holder.stdin.write(HELD);
  });
}

/** Whether our process waits for the holder before it ends. */
function keepAlive(holder: ChildProcessWithoutNullStreams, wait: boolean): void {
  for (const handle of [holder, holder.stdin, holder.stdout, holder.stderr]) {
    if (wait) (handle as unknown as Socket).ref();
    else (handle as unknown as Socket).unref();
  }
}
