/**
 * This is a real apt repository, built with dpkg-deb and apt-ftparchive and served over HTTP from the switch's address. An
 * upgrade is published by adding packages and rewriting the index.
 */
import { createReadStream } from 'node:fs';
import { chmod, cp, mkdir, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { basename, dirname, join, normalize } from 'node:path';
import type { Server } from 'node:http';
import { run } from '../command.ts';
import { switchAddress } from '../hosts/network.ts';
import { listProxmoxPackages } from './proxmox-packages.ts';
import type { DebianPackage, ReleaseName } from './proxmox-packages.ts';
import type { Suite } from '../suite.ts';
import { exists, type LabTools } from '../tools.ts';

const component = 'pve-no-subscription';

export class LabAptRepository {
  #server: Server | undefined;

  constructor(
    readonly suite: Suite,
    readonly folder: string,
    private readonly tools: LabTools,
  ) {}

  /**
   * The hosts' apt sources, in the format of their release. Like a real node they have a Proxmox and a Debian source, but the
   * latter offers no update unless a proof adds one.
   */
  get sources(): { readonly path: string; readonly text: string } {
    const entries = [
      [`http://${switchAddress}/debian`, this.suite, 'main'],
      [`http://${switchAddress}/debian-security`, `${this.suite}-security`, 'main'],
      [`http://${switchAddress}/debian/pve`, this.suite, component],
    ] as const;
    if (this.suite === 'bookworm') {
      const lines = entries.map(([uri, suite, part]) => `deb [trusted=yes] ${uri} ${suite} ${part}\n`);
      return { path: '/etc/apt/sources.list', text: lines.join('') };
    }
    const stanzas = entries.map(([uri, suite, part]) => `Types: deb\nURIs: ${uri}\nSuites: ${suite}\nComponents: ${part}\nTrusted: yes\n`);
    return { path: '/etc/apt/sources.list.d/proxmox.sources', text: stanzas.join('\n') };
  }

  /** Adds a release's packages, rewrites the index, and returns the paths of the .deb files. */
  publish(release: ReleaseName): Promise<readonly string[]> {
    return this.add(listProxmoxPackages(this.suite, release));
  }

  /** Builds and adds packages, rewrites the index, and returns the paths of the .deb files. */
  async add(packages: readonly DebianPackage[]): Promise<readonly string[]> {
    const pool = join(this.folder, 'debian/pve', this.#pool);
    await mkdir(pool, { recursive: true });
    await mkdir(join(this.folder, 'debian', this.#pool), { recursive: true });
    const archives: string[] = [];
    for (const spec of packages) archives.push(await buildDebArchive(spec, pool, join(this.folder, 'build')));
    await this.#writeIndex(join(this.folder, 'debian/pve'), component, 'Proxmox');
    if (!(await exists(join(this.folder, 'debian/dists', this.suite)))) {
      const securityPool = join(this.folder, 'debian-security', this.#pool);
      await mkdir(securityPool, { recursive: true });
      // apt keeps no list of an empty suite, so proxroll would not find these.
      const placeholder = { name: 'lab-never-installed', version: '1.0-1' };
      await this.addToDebian([placeholder]);
      await buildDebArchive(placeholder, securityPool, join(this.folder, 'build'));
      await this.#writeIndex(join(this.folder, 'debian-security'), 'main', 'Debian', `${this.suite}-security`);
    }
    return archives;
  }

  /** Takes packages out of the Proxmox source, and rewrites the index. */
  async remove(packages: readonly Pick<DebianPackage, 'name' | 'version'>[]): Promise<void> {
    const pool = join(this.folder, 'debian/pve', this.#pool);
    for (const file of await readdir(pool))
      if (packages.some(({ name, version }) => file.startsWith(`${name}_${version}_`))) await rm(join(pool, file));
    await this.#writeIndex(join(this.folder, 'debian/pve'), component, 'Proxmox');
  }

  /** Builds packages and offers them in the Debian source. A release must have been published before. */
  async addToDebian(packages: readonly DebianPackage[]): Promise<void> {
    for (const spec of packages) await buildDebArchive(spec, join(this.folder, 'debian', this.#pool), join(this.folder, 'build'));
    await this.#writeIndex(join(this.folder, 'debian'), 'main', 'Debian');
  }

  /** Builds a package and offers it in a third party's source, at `/vendor`. */
  async addToVendor(spec: DebianPackage): Promise<void> {
    const pool = join(this.folder, 'vendor', this.#pool);
    await mkdir(pool, { recursive: true });
    await buildDebArchive(spec, pool, join(this.folder, 'build'));
    await this.#writeIndex(join(this.folder, 'vendor'), 'main', 'Vendor');
  }

  /** Adds existing .deb files and rewrites the index. */
  async take(...archives: readonly string[]): Promise<void> {
    for (const archive of archives) await cp(archive, join(this.folder, 'debian/pve', this.#pool, basename(archive)));
    await this.#writeIndex(join(this.folder, 'debian/pve'), component, 'Proxmox');
  }

  /** Offers the .deb files of a folder in the Debian source. The folder is linked, not copied. */
  async addDebianPackages(folder: string): Promise<void> {
    await symlink(folder, join(this.folder, 'debian', this.#pool, basename(folder)));
    await this.#writeIndex(join(this.folder, 'debian'), 'main', 'Debian');
  }

  async serve(): Promise<void> {
    this.#server = createServer((request, response) => {
      const path = join(this.folder, normalize(decodeURIComponent(request.url ?? '/')));
      stat(path).then(
        ({ size }) => {
          // Last-Modified is omitted on purpose, or apt would miss an index that was published in the same second as the previous one.
          response.writeHead(200, { 'content-length': size });
          if (request.method === 'HEAD') response.end();
          else createReadStream(path).pipe(response);
        },
        () => response.writeHead(404).end(),
      );
    });
    const server = this.#server;
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(80, switchAddress, resolve);
    });
  }

  close(): void {
    this.#server?.close();
    this.#server?.closeAllConnections();
  }

  /** Each suite has its own pool, so that the repositories of two suites can share a folder. */
  get #pool(): string {
    return `pool/${this.suite}`;
  }

  async #writeIndex(root: string, part: string, origin: string, suite: string = this.suite): Promise<void> {
    const binary = join(root, 'dists', suite, part, 'binary-amd64');
    await mkdir(binary, { recursive: true });
    const env = { PATH: this.tools.path };
    const packages = await run(['apt-ftparchive', 'packages', this.#pool], { cwd: root, env });
    await writeFile(join(binary, 'Packages'), packages);
    const about = { Origin: origin, Label: origin, Suite: 'stable', Codename: suite, Components: part, Architectures: 'amd64' };
    const options = Object.entries(about).flatMap(([key, value]) => ['-o', `APT::FTPArchive::Release::${key}=${value}`]);
    const dist = join(root, 'dists', suite);
    await rm(join(dist, 'Release'), { force: true });
    await writeFile(join(dist, 'Release'), await run(['apt-ftparchive', ...options, 'release', dist], { env }));
  }
}

/** Builds a package and returns the path of its .deb file. */
export async function buildDebArchive(spec: DebianPackage, pool: string, scratch: string): Promise<string> {
  await rm(scratch, { recursive: true, force: true });
  const control = join(scratch, 'DEBIAN');
  await mkdir(control, { recursive: true });
  for (const file of spec.files ?? []) {
    const path = join(scratch, file.path);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, file.text);
    if (file.executable === true) await chmod(path, 0o755);
  }
  for (const [path, target] of spec.links ?? []) {
    await mkdir(dirname(join(scratch, path)), { recursive: true });
    await symlink(target, join(scratch, path));
  }
  await writeFile(join(control, 'control'), formatControlFile(spec));
  if (spec.conffiles !== undefined) await writeFile(join(control, 'conffiles'), spec.conffiles.map((path) => `${path}\n`).join(''));
  await writeMaintainerScript(join(control, 'preinst'), formatLogCommand(spec, 'begins'));
  await writeMaintainerScript(join(control, 'postinst'), formatPostinst(spec));
  const archive = join(pool, `${spec.name}_${spec.version}_amd64.deb`);
  await run(['dpkg-deb', '--root-owner-group', '-Zgzip', '--build', scratch, archive]);
  return archive;
}

function formatControlFile(spec: DebianPackage): string {
  const depends = spec.depends === undefined ? '' : `Depends: ${spec.depends.join(', ')}\n`;
  const conflicts = spec.conflicts === undefined ? '' : `Conflicts: ${spec.conflicts.join(', ')}\n`;
  const more = (spec.control ?? []).map((line) => `${line}\n`).join('');
  return `Package: ${spec.name}
Version: ${spec.version}
Architecture: amd64
Maintainer: Lab <lab@localhost>
Section: admin
Priority: optional
${depends}${conflicts}${more}Description: stand-in for ${spec.name} in the lab
`;
}

function formatPostinst(spec: DebianPackage): string {
  const configure =
    spec.configure === undefined ? '' : `if [ "$1" = configure ] && [ -d /run/systemd/system ]; then\n${spec.configure}\nfi\n`;
  return `${formatHangHook(spec)}${spec.always ?? ''}\n${configure}${formatFailureHook(spec)}${formatLogCommand(spec, 'done')}`;
}

/** The postinst script of a package fails if the package's name is listed in this file on the host. */
export const failingPackagesFile = '/etc/proxroll-lab-failing';

function formatFailureHook({ name }: DebianPackage): string {
  const message = `${name}: the lab makes this script fail`;
  return `if [ "$1" = configure ] && grep -sqx '${name}' ${failingPackagesFile}; then echo '${message}' >&2; exit 1; fi\n`;
}

/**
 * The postinst script of the package that this file names hangs before it does anything. It deletes the file first, so it hangs only once,
 * and a proof can tell that dpkg has reached it.
 */
export const hangingPackageFile = '/etc/proxroll-lab-hanging';

function formatHangHook({ name }: DebianPackage): string {
  return `if [ "$1" = configure ] && grep -sqx '${name}' ${hangingPackageFile}; then rm ${hangingPackageFile}; sleep infinity; fi\n`;
}

/** Returns a shell command that logs when the package changed. The proofs use this log to verify the order of the nodes. */
function formatLogCommand(spec: DebianPackage, what: 'begins' | 'done'): string {
  const log = '/var/log/proxroll-lab/packages.log';
  return `if [ -d /var/log/proxroll-lab ]; then echo "$(date +%s%3N) ${spec.name} ${spec.version} ${what}" >>${log}; fi\n`;
}

async function writeMaintainerScript(path: string, text: string): Promise<void> {
  await writeFile(path, `#!/bin/sh\nset -e\n${text}`);
  await chmod(path, 0o755);
}
