/**
 * This file emulates /etc/pve. Cluster-wide folders are shared, and each host has its own top-level folder because `.members`
 * names the node that reads it. The contents come from the simulated cluster, and locks expire as they do in pmxcfs. Unlike the
 * real file system, it stays writable without quorum, and top-level files that a host writes stay on that host.
 */
import { mkdir, readdir, rename, rm, rmdir, stat, symlink, utimes, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

const sharedFolders = ['nodes', 'priv', 'ha', 'mapping', 'sdn', 'firewall', 'virtual-guest'];

/** A lock that has not been refreshed for this long is removed when another process requests it. */
const lockExpiryMs = 120_000;

export class Pmxcfs {
  readonly shared: string;
  readonly #written = new Map<string, string>();
  /** The time at which each lock was last refreshed. Its mtime is not enough, because that may stay the same. */
  readonly #refreshed = new Map<string, number>();
  /** The ctime of each lock after this class rejected a request for it. */
  readonly #answered = new Map<string, number>();

  constructor(
    private readonly folder: string,
    private readonly hosts: readonly string[],
  ) {
    this.shared = join(folder, 'shared');
  }

  async prepare(): Promise<void> {
    for (const name of sharedFolders) await mkdir(join(this.shared, name), { recursive: true });
    for (const host of this.hosts) {
      const own = join(this.folder, host);
      for (const name of sharedFolders) await mkdir(join(own, name), { recursive: true });
      for (const kind of ['qemu-server', 'lxc']) {
        await mkdir(join(this.shared, 'nodes', host, kind), { recursive: true });
        await symlink(`nodes/${host}/${kind}`, join(own, kind));
      }
      await symlink(`nodes/${host}`, join(own, 'local'));
    }
    await mkdir(join(this.shared, 'priv/lock'), { recursive: true });
  }

  /** Returns the bind mounts of a host, in the order in which they must be mounted. */
  binds(host: string): readonly (readonly [outside: string, onHost: string])[] {
    return [[join(this.folder, host), '/etc/pve'], ...sharedFolders.map((name) => [join(this.shared, name), `/etc/pve/${name}`] as const)];
  }

  /** Writes the files that `filesOf` returns for each host, with paths relative to /etc/pve. Files written by others are kept. */
  async write(filesOf: (host: string) => ReadonlyMap<string, string>): Promise<void> {
    const wanted = new Map<string, string>();
    for (const host of this.hosts) for (const [path, text] of filesOf(host)) wanted.set(join(this.#place(host, path), path), text);
    for (const [path, text] of wanted) {
      if (this.#written.get(path) === text) continue;
      // The temporary file is hidden from the hosts, because the real pmxcfs never shows a partly written file either.
      await writeFileAtomically(join(this.folder, path), text, join(this.folder, 'fresh'));
      this.#written.set(path, text);
    }
    for (const path of [...this.#written.keys()].filter((known) => !wanted.has(known))) {
      await rm(join(this.folder, path), { force: true });
      this.#written.delete(path);
    }
  }

  /**
   * Processes lock requests, which a host makes by setting the mtime to 0. An expired lock is removed, and any other gets its
   * mtime back.
   */
  async keepLocks(now: number): Promise<void> {
    const locks = join(this.shared, 'priv/lock');
    for (const name of await readdir(locks)) {
      const path = join(locks, name);
      const stats = await stat(path).catch(() => undefined);
      if (stats === undefined) continue;
      if (stats.mtimeMs > 0) {
        if (stats.ctimeMs !== this.#answered.get(name)) this.#refreshed.set(name, stats.ctimeMs);
        continue;
      }
      const refreshed = this.#refreshed.get(name) ?? stats.ctimeMs;
      if (now - refreshed > lockExpiryMs) await rmdir(path);
      else {
        await utimes(path, refreshed / 1000, refreshed / 1000);
        this.#answered.set(name, (await stat(path)).ctimeMs);
      }
    }
  }

  #place(host: string, path: string): string {
    const [top] = path.split('/');
    return path.includes('/') && top !== undefined && sharedFolders.includes(top) ? 'shared' : host;
  }
}

/**
 * Replaces a file so that readers see either the old or the new text.
 *
 * @param temporaryPath A path on the same file system.
 */
export async function writeFileAtomically(
  path: string,
  text: string,
  temporaryPath = join(dirname(path), `.${basename(path)}.new`),
): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(temporaryPath, text);
  await rename(temporaryPath, path);
}
