/**
 * This file extracts the programs that build and boot hosts from their Debian packages into a cache folder. They are not
 * installed, because installing systemd-container would upgrade the machine's own systemd.
 */
import { createHash, randomBytes } from 'node:crypto';
import { access, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { run } from './command.ts';

/** File systems and tools are cached here between runs, each in a folder that is named after a hash of its inputs. */
export const cacheFolder = process.env['PROXROLL_LAB_CACHE'] ?? '/var/cache/proxroll-lab';

const packages = ['mmdebstrap', 'systemd-container', 'libsystemd-shared', 'apt-utils'];

/** The programs that must already be installed, each with the package that provides it. */
const requiredPrograms: readonly (readonly [program: string, debianPackage: string])[] = [
  ['apt-get', 'apt'],
  ['dpkg-deb', 'dpkg'],
  ['flock', 'util-linux'],
  ['ip', 'iproute2'],
  ['mount', 'mount'],
  ['nsenter', 'util-linux'],
  ['setpriv', 'util-linux'],
  ['ssh', 'openssh-client'],
  ['ssh-keygen', 'openssh-client'],
  ['unshare', 'util-linux'],
];

export interface LabTools {
  /** A PATH value that lists the extracted programs first. */
  readonly path: string;
  /** The LD_LIBRARY_PATH value for systemd-nspawn. No other program may use it. */
  readonly nspawnLibraries: string;
}

/** This error means that the lab cannot run on this machine. Its message says what is missing. */
export class LabUnavailableError extends Error {
  override readonly name = 'LabUnavailableError';
}

/**
 * Returns the cached tools. The first call needs network access.
 *
 * @throws LabUnavailableError if the machine lacks a requirement.
 */
export async function prepareTools(): Promise<LabTools> {
  await assertMachineCanRunLab();
  const release = await readFile('/etc/os-release', 'utf8');
  const folder = join(cacheFolder, `tools-${hashOf([release, ...packages])}`);
  if (!(await exists(folder))) await extractTools(folder);
  return {
    path: [join(folder, 'usr/bin'), process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin'].join(delimiter),
    nspawnLibraries: ['usr/lib/x86_64-linux-gnu/systemd', 'lib/x86_64-linux-gnu/systemd'].map((path) => join(folder, path)).join(':'),
  };
}

async function assertMachineCanRunLab(): Promise<void> {
  if (process.getuid?.() !== 0) throw new LabUnavailableError('the lab boots hosts and needs root');
  const folders = (process.env['PATH'] ?? '').split(delimiter).concat('/usr/sbin', '/sbin');
  const missing: string[] = [];
  for (const [program, debianPackage] of requiredPrograms) {
    const found = await Promise.all(folders.map((folder) => exists(join(folder, program))));
    if (!found.includes(true)) missing.push(`${program} (package ${debianPackage})`);
  }
  if (missing.length > 0) throw new LabUnavailableError(`not on this machine: ${missing.join(', ')}`);
}

async function extractTools(folder: string): Promise<void> {
  const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
  const archives = join(fresh, 'archives');
  await mkdir(archives, { recursive: true });
  await downloadToolPackages(archives, join(fresh, 'lists'));
  for (const name of await readdir(archives)) {
    if (name.endsWith('.deb')) await run(['dpkg-deb', '-x', join(archives, name), fresh]);
  }
  await keep(fresh, folder);
}

/**
 * Tries the machine's package lists first. If they are empty or outdated, it fetches separate lists, so that the machine's stay
 * unchanged.
 */
async function downloadToolPackages(archives: string, lists: string): Promise<void> {
  const asRoot = ['-o', 'APT::Sandbox::User=root'];
  try {
    await run(['apt-get', ...asRoot, 'download', ...packages], { cwd: archives });
  } catch {
    const ownLists = [...asRoot, '-o', `Dir::State::Lists=${lists}`];
    await mkdir(join(lists, 'partial'), { recursive: true });
    await run(['apt-get', ...ownLists, 'update']);
    await run(['apt-get', ...ownLists, 'download', ...packages], { cwd: archives });
  }
}

/** Returns the cached folder for these inputs. If there is none, `build` fills an empty folder, which is deleted if it fails. */
export async function buildIntoCache(name: string, inputs: readonly string[], build: (fresh: string) => Promise<void>): Promise<string> {
  const folder = join(cacheFolder, `${name}-${hashOf(inputs)}`);
  if (await exists(folder)) return folder;
  const fresh = `${folder}.${randomBytes(4).toString('hex')}`;
  await mkdir(fresh, { recursive: true });
  try {
    await build(fresh);
  } catch (error) {
    await run(['rm', '-rf', '--one-file-system', fresh]);
    throw error;
  }
  await keep(fresh, folder);
  return folder;
}

/** Moves a finished folder into the cache. If another run was faster, that run's folder is kept and this one is deleted. */
export async function keep(fresh: string, folder: string): Promise<void> {
  try {
    await rename(fresh, folder);
  } catch (error) {
    await rm(fresh, { recursive: true, force: true });
    if (!(await exists(folder))) throw error;
  }
}

export function hashOf(parts: readonly string[]): string {
  return createHash('sha256').update(parts.join('\0')).digest('hex').slice(0, 12);
}

export async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
