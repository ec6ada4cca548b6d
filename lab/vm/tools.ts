/**
 * This file provides QEMU, its firmware, and the programs that create file system images. Like the lab's other tools, they are
 * extracted from Debian packages. The boot loaders come from the Debian release under test.
 */
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';
import { findDebianMirror } from '../rootfs.ts';
import type { Suite } from '../suite.ts';
import { buildIntoCache } from '../tools.ts';

const machinePackages = ['qemu-system-x86', 'ovmf', 'grub-common', 'mtools', 'dosfstools', 'btrfs-progs', 'fdisk', 'libfdisk1'];
const loaderPackages = ['grub-efi-amd64-bin', 'systemd-boot-efi'];
const asRoot = ['-o', 'APT::Sandbox::User=root'];

export interface EmulatorTools {
  /** The folder into which QEMU and the other programs were extracted. */
  readonly machine: string;
  /** The folder into which the boot loaders of the release were extracted. */
  readonly loaders: string;
  /** The environment that the programs in `machine` need. */
  readonly env: Readonly<Record<string, string>>;
}

/** Returns the cached tools. The first call needs network access. */
export async function prepareEmulatorTools(suite: Suite): Promise<EmulatorTools> {
  const machine = await extractIntoCache('machine', await readFile('/etc/os-release', 'utf8'), (archives) =>
    downloadEmulatorPackages(archives),
  );
  const loaders = await extractIntoCache(suite, suite, (archives) => downloadSuitePackages(archives, suite, loaderPackages));
  const libraries = ['usr/lib/x86_64-linux-gnu', 'lib/x86_64-linux-gnu'].map((path) => join(machine, path)).join(':');
  return { machine, loaders, env: { LD_LIBRARY_PATH: libraries, MTOOLS_SKIP_CHECK: '1' } };
}

/** cx16 is disabled because QEMU 7.2 sometimes corrupts the flags after cmpxchg16b, which crashes the kernel. */
const cpuModel = 'qemu64,-cx16';

/**
 * QEMU 7.2 omits the guest's memory barriers on a machine that can have only one CPU, which can lose a virtio notification. That is the
 * suspected cause of two hangs, but it has not been reproduced. The second CPU is never plugged in.
 */
const cpuCount = '1,maxcpus=2';

/** Returns the start of QEMU's command line: a PC with one emulated CPU and no devices but a serial port, which writes to a file. */
export function buildQemuCommand({ machine }: EmulatorTools, memoryMib: number, serialFile: string): readonly [string, ...string[]] {
  return [
    join(machine, 'usr/bin/qemu-system-x86_64'),
    ...['-L', join(machine, 'usr/share/qemu'), '-L', join(machine, 'usr/share/seabios')],
    ...['-machine', 'q35', '-accel', 'tcg', '-cpu', cpuModel, '-smp', cpuCount, '-m', String(memoryMib)],
    ...['-display', 'none', '-nodefaults', '-serial', `file:${serialFile}`],
  ];
}

function extractIntoCache(name: string, made: string, download: (archives: string) => Promise<void>): Promise<string> {
  return buildIntoCache(`loaders-${name}`, [made, ...machinePackages, ...loaderPackages], async (fresh) => {
    const archives = join(fresh, 'archives');
    await mkdir(archives);
    await download(archives);
    for (const archive of await readdir(archives))
      if (archive.endsWith('.deb')) await run(['dpkg-deb', '-x', join(archives, archive), fresh]);
    await rm(archives, { recursive: true });
  });
}

/** Downloads the emulator packages and those of their dependencies that are not installed on this machine. */
async function downloadEmulatorPackages(archives: string): Promise<void> {
  const simulated = await run(['apt-get', '-s', 'install', '--no-install-recommends', ...machinePackages]);
  const missing = [...simulated.matchAll(/^Inst (\S+)/gm)].map(([, name]) => name ?? '');
  await run(['apt-get', ...asRoot, 'download', ...new Set([...missing, ...machinePackages])], { cwd: archives });
}

/** Downloads packages of a Debian release, which may differ from this machine's. This needs network access. */
export async function downloadSuitePackages(archives: string, suite: Suite, packages: readonly string[]): Promise<void> {
  const lists = join(archives, 'lists');
  await mkdir(join(lists, 'partial'), { recursive: true });
  const sources = join(archives, 'sources.list');
  await writeFile(sources, `deb ${await findDebianMirror()} ${suite} main\n`);
  const own = [...asRoot, '-o', `Dir::Etc::SourceList=${sources}`, '-o', 'Dir::Etc::SourceParts=-', '-o', `Dir::State::Lists=${lists}`];
  // apt's binary caches belong to the machine, and are shared with other labs that download from another release.
  own.push('-o', 'Dir::Cache::pkgcache=', '-o', 'Dir::Cache::srcpkgcache=');
  await run(['apt-get', ...own, 'update']);
  await run(['apt-get', ...own, 'download', ...packages.map((name) => `${name}/${suite}`)], { cwd: archives });
}
