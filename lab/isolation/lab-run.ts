/**
 * While a lab runs, it has one folder and one cgroup on the machine, both named after the run. Its mounts, network devices and
 * processes are in private namespaces (see `namespaces.ts`) and disappear when its first process exits.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { exists, LabUnavailableError } from '../tools.ts';

const parent = process.env['PROXROLL_LAB_TMP'] ?? '/tmp';
const prefix = 'proxroll-lab-';

export interface LabRun {
  readonly name: string;
  readonly folder: string;
  /** The path of the run's cgroup. Inside the namespaces, the same tree is mounted on /sys/fs/cgroup. */
  readonly cgroup: string;
}

/** The process that owns a run. The start time distinguishes it from a later process with the same pid. */
interface Owner {
  readonly pid: number;
  readonly startTime: string;
}

export async function createLabRun(): Promise<LabRun> {
  const run = describeLabRun(`${prefix}${randomBytes(3).toString('hex')}`, await findCgroupMount());
  // The folder gets its final name only after owner.json exists, because a run without an owner counts as abandoned.
  const unnamed = join(parent, `.${run.name}`);
  await mkdir(unnamed, { mode: 0o755 });
  await writeFile(join(unnamed, 'owner.json'), JSON.stringify({ pid: process.pid, startTime: await readProcessStartTime(process.pid) }));
  await rename(unnamed, run.folder);
  await mkdir(run.cgroup);
  return run;
}

/** Returns the total CPU time that the run's processes have used. */
export async function readCpuTimeMs({ cgroup }: LabRun): Promise<number> {
  const [, microseconds = ''] = /^usage_usec (\d+)$/m.exec(await readFile(join(cgroup, 'cpu.stat'), 'utf8')) ?? [];
  return Number(microseconds) / 1_000;
}

/**
 * Kills the run's remaining processes and removes its folder and cgroup. The run may be active, dead or partly removed.
 *
 * @throws Error that names what could not be removed.
 */
export async function removeLabRun(run: LabRun): Promise<void> {
  if (await exists(run.cgroup)) {
    await writeFile(join(run.cgroup, 'cgroup.kill'), '1');
    await waitForEmptyCgroup(run.cgroup, 20_000);
    await removeCgroups(run.cgroup);
  }
  const mounted = (await readFile('/proc/self/mountinfo', 'utf8')).split('\n').filter((line) => line.includes(run.folder));
  if (mounted.length > 0) throw new Error(`not removed, still mounted on this machine: ${mounted.join('; ')}`);
  await rm(run.folder, { recursive: true, force: true });
}

/** Returns the runs whose owner process is still alive. */
export async function listActiveLabRuns(): Promise<readonly (LabRun & { readonly pid: number })[]> {
  const living = [];
  for (const run of await listLabRuns()) {
    const owner = await readOwner(run);
    if (owner !== undefined && (await isAlive(owner))) living.push({ ...run, pid: owner.pid });
  }
  return living;
}

/** Returns the runs whose owner process is gone, which is what a killed lab leaves behind. */
export async function listAbandonedLabRuns(): Promise<readonly LabRun[]> {
  const living = new Set((await listActiveLabRuns()).map((run) => run.name));
  return (await listLabRuns()).filter((run) => !living.has(run.name));
}

/**
 * Lists the runs by their folders. Cgroups are not listed, because they are shared with labs that use another temporary folder,
 * whose owners cannot be read from here. A run's folder is created before its cgroup and removed after it.
 */
async function listLabRuns(): Promise<readonly LabRun[]> {
  const mount = await findCgroupMount();
  const names = (await readdir(parent)).filter((name) => name.startsWith(prefix));
  return names.sort().map((name) => describeLabRun(name, mount));
}

function describeLabRun(name: string, mount: string): LabRun {
  return { name, folder: join(parent, name), cgroup: join(mount, name) };
}

async function readOwner(run: LabRun): Promise<Owner | undefined> {
  const path = join(run.folder, 'owner.json');
  if (!(await exists(path))) return undefined;
  const text = await readFile(path, 'utf8');
  const seen: unknown = text === '' ? undefined : JSON.parse(text);
  if (typeof seen !== 'object' || seen === null || !('pid' in seen) || !('startTime' in seen)) return undefined;
  return typeof seen.pid === 'number' && typeof seen.startTime === 'string' ? { pid: seen.pid, startTime: seen.startTime } : undefined;
}

async function isAlive(owner: Owner): Promise<boolean> {
  return (await readProcessStartTime(owner.pid)) === owner.startTime;
}

/** Returns field 22 of /proc/PID/stat, or an empty string if the process does not exist. */
async function readProcessStartTime(pid: number): Promise<string> {
  const path = `/proc/${pid}/stat`;
  if (!(await exists(path))) return '';
  const stat = await readFile(path, 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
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
