/**
 * Implements the state folder on disk, accessible only to root. A durable write calls fsync on both the file and its folder, because a
 * power failure could otherwise lose the directory entry of a file whose content was saved.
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
/**
 * While the web UI is enabled, some state folders are readable by its group. Folders and files created inside them get these modes, and
 * subfolders inherit the group and the setgid bit.
 */
const SHARED_FOLDER_MODE = 0o750;
const SHARED_FILE_MODE = 0o640;
/** This size limit is generous: even the run journal of a very large cluster is only a few tens of megabytes. */
const MAX_FILE_BYTES = 256 * 1024 ** 2;
// Matches the temporary files used for atomic replacement. A killed process may leave one behind.
const TEMPORARY = /^\..*\.tmp$/;

/**
 * Creates a store that keeps proxroll's state in files below a folder.
 *
 * @param folder The state folder. It is created, with its parents, on the first write.
 * @param onLockLost Called if a lock is lost because the process holding it was killed.
 */
export function createFileStateStore(folder: string, onLockLost: (name: string) => void = () => {}): StateStore {
  const pendingWrites = new Map<string, Promise<void>>();

  /** Runs the writes to one file in order. A failed write does not block the next one. */
  const serialize = (path: string, change: () => Promise<void>): Promise<void> => {
    const queued = (pendingWrites.get(path) ?? Promise.resolve()).catch(() => {}).then(change);
    pendingWrites.set(path, queued);
    const forget = (): void => {
      if (pendingWrites.get(path) === queued) pendingWrites.delete(path);
    };
    queued.then(forget, forget);
    return queued;
  };

  return {
    append: (path, text) => serialize(path, () => append(resolveInside(folder, path), text)),
    write: (path, text, passing) => serialize(path, () => replaceFile(resolveInside(folder, path), text, passing === undefined)),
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
      // The lock file is created here instead of by `flock`, so that a full disk is recognised and reported as such.
      await detectFullDisk(file, async () => (await open(file, 'a', FILE_MODE)).close());
      return lockFile(file, () => onLockLost(name));
    },
  };
}

/**
 * Resolves a relative path inside the folder.
 *
 * @throws TypeError if the path leads outside the folder, which is a bug in the caller.
 */
function resolveInside(folder: string, path: string): string {
  const names = path.split('/');
  if (path.includes('\0') || names.some((name) => name === '' || name === '.' || name === '..'))
    throw new TypeError(`the path is not inside the state folder: ${JSON.stringify(path)}`);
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
        // The write failed, so the file is truncated to its previous size to remove any partly written line.
        await cleanUpAndRethrow(error, () => truncateFile(handle, size));
      }
    } finally {
      await handle.close();
    }
    // The folder is synced even if the file already existed, because the process that created the file may have died before syncing the
    // folder.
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

/** Cleans up after a failure and rethrows it. If the cleanup also fails, both errors are reported. */
async function cleanUpAndRethrow(error: unknown, undo: () => Promise<void>): Promise<never> {
  try {
    await undo();
  } catch (cleanupError) {
    throw Object.assign(
      new AggregateError([error, cleanupError], `${String(error)}; the cleanup afterwards also failed: ${String(cleanupError)}`),
      {
        code: (error as NodeJS.ErrnoException).code,
      },
    );
  }
  throw error;
}

/** Creates a folder and its parents, and syncs them to disk. */
async function makeFolder(folder: string): Promise<void> {
  await detectFullDisk(folder, async () => {
    const mode = (await isShared(dirname(folder))) ? SHARED_FOLDER_MODE : FOLDER_MODE;
    const first = await mkdir(folder, { recursive: true, mode });
    if (first === undefined) return;
    for (let created = folder; created.length >= first.length; created = dirname(created)) await syncFolder(dirname(created));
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

/**
 * Runs a file operation and converts out-of-space errors.
 *
 * @throws DiskFullError if the disk is full or a quota is exceeded.
 */
async function detectFullDisk<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code === 'ENOSPC' || code === 'EDQUOT')
      throw new DiskFullError(`not enough disk space to write ${path} (${code})`, { cause: error });
    throw error;
  }
}

async function defaultIfMissing<T, U>(work: Promise<T>, fallback: U): Promise<T | U> {
  try {
    return await work;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return fallback;
    throw error;
  }
}

/** `flock` is told to exit with this code if another process holds the lock. */
const BUSY_EXIT_CODE = 75;
const HELD = 'held\n';
// This script holds the file lock. It ignores SIGTERM, which systemd sends to all processes of a service, so that the lock is kept until
// proxroll itself exits.
const LOCK_SCRIPT = `trap '' HUP INT TERM; exec flock --nonblock --conflict-exit-code ${BUSY_EXIT_CODE} "$1" cat`;

/**
 * Takes a file lock that the kernel releases when this process ends, even after a crash. Node.js has no flock call, so the `flock` program
 * holds the lock while running a `cat` that reads from our pipe.
 *
 * @param onLost Called if someone else kills that process, which releases the lock.
 * @throws Error if flock cannot be run or cannot open the file.
 */
async function lockFile(file: string, onLost: () => void): Promise<StoreLock | 'busy'> {
  const holder = spawn('/bin/sh', ['-c', LOCK_SCRIPT, 'sh', file], { cwd: '/', env: COMMAND_ENV, detached: true, stdio: 'pipe' });
  const ended = new Promise<number>((resolve, reject) => {
    holder.once('error', reject);
    holder.once('close', (code) => resolve(code ?? -1));
  });
  let errorOutput = '';
  holder.stderr.on('data', (chunk: Buffer) => (errorOutput += chunk.toString()));
  // Writing to stdin fails if `flock` exits immediately. That error is only recorded, because the exit code of `flock` gives the real
  // reason.
  holder.stdin.on('error', (error) => (errorOutput += error.message));
  const outcome = await Promise.race([waitForEcho(holder), ended]);
  if (outcome === BUSY_EXIT_CODE) return 'busy';
  if (outcome !== 'held') throw new Error(`cannot lock ${file}: flock failed with exit code ${outcome}: ${errorOutput.trim()}`);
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

/**
 * Resolves when the `cat` run by `flock` echoes the line written to its stdin. The echo proves that the lock is held, because `flock` only
 * starts `cat` after acquiring the lock.
 */
function waitForEcho(holder: ChildProcessWithoutNullStreams): Promise<'held'> {
  return new Promise((resolve) => {
    let received = '';
    holder.stdout.on('data', (chunk: Buffer) => {
      received += chunk.toString();
      if (received === HELD) resolve('held');
    });
    holder.stdin.write(HELD);
  });
}

/** Sets whether the child process that holds the lock prevents Node.js from exiting. */
function keepAlive(holder: ChildProcessWithoutNullStreams, wait: boolean): void {
  for (const handle of [holder, holder.stdin, holder.stdout, holder.stderr]) {
    if (wait) (handle as unknown as Socket).ref();
    else (handle as unknown as Socket).unref();
  }
}
