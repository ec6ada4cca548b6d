/**
 * While a lab runs, it has one folder and one cgroup on the machine, both named after the run. Its mounts, network devices and
 * processes are in private namespaces (see `namespaces.ts`) and disappear when its first process exits.
 *
 * The process that owns a run holds a lock on a file in its folder, and the kernel releases that lock when the process dies. A process id
 * could not tell whether a run is alive, because it means nothing in another PID namespace.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, open, readdir, readFile, rename, rm, rmdir, writeFile, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { exists, LabUnavailableError } from '../tools.ts';

const prefix = 'proxroll-lab-';
const lockFileName = 'owner.lock';

/** The two directories that contain the folders and the cgroups of runs. */
export interface LabDirectories {
  readonly folders: string;
  readonly cgroups: string;
}

export interface LabRun {
  readonly name: string;
  readonly folder: string;
  /** The path of the run's cgroup. Inside the namespaces, the same tree is mounted on /sys/fs/cgroup. */
  readonly cgroup: string;
}

/** Creates a run, calls `work` with it, and removes it afterwards. */
export async function withLabRun<T>(work: (run: LabRun) => Promise<T>, directories?: LabDirectories): Promise<T> {
  const location = directories ?? (await findLabDirectories());
  const run = describeLabRun(`${prefix}${randomBytes(6).toString('hex')}`, location);
  // The folder gets its final name only after it is locked, because an unlocked run counts as abandoned.
  const unnamed = join(location.folders, `.${run.name}`);
  await mkdir(unnamed, { mode: 0o755 });
  const lock = await open(join(unnamed, lockFileName), 'wx', 0o600);
  try {
    if (!(await tryLock(lock))) throw new Error(`another process has locked the new folder ${unnamed}`);
    // `shell` needs the pid. Labs of older checkouts also compare the start time, and would remove this run without it.
    await writeFile(join(unnamed, 'owner.json'), JSON.stringify({ pid: process.pid, startTime: await readOwnStartTime() }));
    await rename(unnamed, run.folder);
    await mkdir(run.cgroup);
    return await work(run).finally(() => removeLabRun(run));
  } finally {
    await lock.close();
  }
}

/** Returns the total CPU time that the run's processes have used. */
export async function readCpuTimeMs({ cgroup }: LabRun): Promise<number> {
  const [, microseconds = ''] = /^usage_usec (\d+)$/m.exec(await readFile(join(cgroup, 'cpu.stat'), 'utf8')) ?? [];
  return Number(microseconds) / 1_000;
}

/** Removes the runs whose owner is gone, which is what a killed lab leaves behind, and returns them. */
export async function removeAbandonedLabRuns(directories?: LabDirectories): Promise<readonly LabRun[]> {
  const removed: LabRun[] = [];
  for (const run of await listLabRuns(directories)) {
    const lock = await openLockFile(run);
    if (lock === undefined) continue;
    try {
      // The lock is kept during the removal, so that two labs that start together do not both remove the run. The previous holder may have
      // removed it since the file was opened.
      if (!(await tryLock(lock)) || (await lock.stat()).nlink === 0) continue;
      await removeLabRun(run);
      removed.push(run);
    } finally {
      await lock.close();
    }
  }
  return removed;
}

/** Returns the runs whose owner is alive, each with the pid that the owner has in its own PID namespace. */
export async function listActiveLabRuns(directories?: LabDirectories): Promise<readonly (LabRun & { readonly pid: number })[]> {
  const active = [];
  for (const run of await listLabRuns(directories)) {
    const lock = await openLockFile(run);
    if (lock === undefined || (await tryLock(lock).finally(() => lock.close()))) continue;
    const owner = await readFile(join(run.folder, 'owner.json'), 'utf8').catch(ignoreMissingFile);
    if (owner !== undefined) active.push({ ...run, pid: (JSON.parse(owner) as { readonly pid: number }).pid });
  }
  return active;
}

/**
 * Kills the run's remaining processes and removes its folder and cgroup. The caller must hold the run's lock.
 *
 * @throws Error that names what could not be removed.
 */
async function removeLabRun(run: LabRun): Promise<void> {
  if (await exists(run.cgroup)) {
    await writeFile(join(run.cgroup, 'cgroup.kill'), '1');
    await waitForEmptyCgroup(run.cgroup, 20_000);
    await removeCgroups(run.cgroup);
  }
  const mounted = (await readFile('/proc/self/mountinfo', 'utf8')).split('\n').filter((line) => line.includes(run.folder));
  if (mounted.length > 0) throw new Error(`not removed, still mounted on this machine: ${mounted.join('; ')}`);
  // The lock file goes last, so that the next lab can finish an interrupted removal.
  for (const name of await readdir(run.folder))
    if (name !== lockFileName) await rm(join(run.folder, name), { recursive: true, force: true });
  await rm(run.folder, { recursive: true });
}

/**
 * Lists the runs by their folders. Cgroups are not listed, because they are shared with labs that use another temporary folder,
 * whose locks cannot be found from here. A run's folder is created before its cgroup and removed after it.
 */
async function listLabRuns(directories: LabDirectories | undefined): Promise<readonly LabRun[]> {
  const location = directories ?? (await findLabDirectories());
  const entries = await readdir(location.folders, { withFileTypes: true });
  const names = entries.filter((entry) => entry.isDirectory() && entry.name.startsWith(prefix)).map(({ name }) => name);
  return names.sort().map((name) => describeLabRun(name, location));
}

function describeLabRun(name: string, { folders, cgroups }: LabDirectories): LabRun {
  return { name, folder: join(folders, name), cgroup: join(cgroups, name) };
}

/** Returns `undefined` if there is no lock file. The folder then only has a similar name, or its run has just ended. */
function openLockFile({ folder }: LabRun): Promise<FileHandle | undefined> {
  return open(join(folder, lockFileName), 'r+').catch(ignoreMissingFile);
}

function ignoreMissingFile(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}

/**
 * Locks the file until it is closed, and returns false if another holder has the lock. Node.js has no flock(2), so the `flock` program
 * locks the inherited descriptor. The lock belongs to the open file, and therefore outlives that program.
 */
async function tryLock({ fd }: FileHandle): Promise<boolean> {
  const child = spawn('flock', ['--exclusive', '--nonblock', '3'], { stdio: ['ignore', 'ignore', 'inherit', fd] });
  const [exitCode] = (await once(child, 'exit')) as [number | null];
  if (exitCode !== 0 && exitCode !== 1) throw new Error(`flock failed with exit code ${String(exitCode)}`);
  return exitCode === 0;
}

/** Returns field 22 of /proc/self/stat. */
async function readOwnStartTime(): Promise<string> {
  const stat = await readFile('/proc/self/stat', 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
}

async function findLabDirectories(): Promise<LabDirectories> {
  return { folders: process.env['PROXROLL_LAB_TMP'] ?? '/tmp', cgroups: await findCgroupMount() };
}

/** Returns the mount point of cgroup version 2: `/sys/fs/cgroup`, or `/sys/fs/cgroup/unified` on a hybrid machine. */
async function findCgroupMount(): Promise<string> {
  for (const line of (await readFile('/proc/self/mountinfo', 'utf8')).split('\n')) {
    const [before, after] = line.split(' - ');
    if (after?.startsWith('cgroup2 ') === true) {
      const path = before?.split(' ')[4];
      if (path !== undefined) return path;
    }
  }
  throw new LabUnavailableError('cgroup version 2 is not mounted on this machine');
}

async function waitForEmptyCgroup(cgroup: string, deadlineMs: number): Promise<void> {
  const until = Date.now() + deadlineMs;
  while ((await readFile(join(cgroup, 'cgroup.events'), 'utf8')).includes('populated 1')) {
    if (Date.now() > until) throw new Error(`processes in ${cgroup} do not end`);
    await delay(50);
  }
}

async function removeCgroups(cgroup: string): Promise<void> {
  for (const entry of await readdir(cgroup, { withFileTypes: true })) {
    if (entry.isDirectory()) await removeCgroups(join(cgroup, entry.name));
  }
  await rmdir(cgroup);
}
