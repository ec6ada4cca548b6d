/**
 * Simulates `grep` as proxroll uses it, mostly to print whole files with the file name before every line: `grep -sH ''
 * PATH...`, `grep -H . PATH...` and `grep -rsH '' /etc/pve/nodes --include=*.conf`.
 */
import { vzdumpLogFolder, buildVzdumpLogs } from '../../cluster/backup-logs.ts';
import type { SimGuest } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { printAptSourceFiles, printLinkFileNames } from '../packages/release-upgrade.ts';
import { printRepositoryUrls } from '../system/name-lookup.ts';
import { readSimHostFile } from './host-files.ts';

export function simulateGrep(process: SimProcess): number {
  if (process.argv.includes('/etc/yum.repos.d')) return printRepositoryUrls(process);
  if (process.argv.includes('/etc/apt/sources.list.d')) return printAptSourceFiles(process);
  if (process.argv.includes('/etc/systemd/network')) return printLinkFileNames(process);
  if (process.argv.includes('--include=*.postinst')) return printRebootRequestingScripts(process);
  // Simulated repositories have no signatures.
  if (process.argv.includes('--include=*InRelease')) return 1;
  const operands: string[] = [];
  const flags = new Set<string>();
  const included: string[] = [];
  for (const arg of process.argv.slice(1)) {
    if (arg.startsWith('--include=')) included.push(arg.slice('--include='.length));
    if (arg.startsWith('--')) continue;
    if (arg.startsWith('-') && arg.length > 1) for (const letter of arg.slice(1)) flags.add(letter);
    else operands.push(arg);
  }
  const [pattern = '', ...paths] = operands;
  let matched = false;
  let failed = false;
  for (const path of paths) {
    const files = flags.has('r') ? readFolder(process, path, included) : readOneFile(process, path);
    if (files === undefined) {
      failed = true;
      if (!flags.has('s')) process.err(`grep: ${path}: ${explainMissingFile(process, path)}`);
      continue;
    }
    for (const [name, text] of files) {
      const found = searchCached(name, text, pattern, flags.has('H') || (flags.has('r') && !flags.has('h')));
      if (found === '') continue;
      matched = true;
      process.write(found);
    }
  }
  // Without -q, real grep also exits with 2 for an unreadable file even if there was a match.
  return failed ? 2 : matched ? 0 : 1;
}

/** The installed version of a package has the same script as its pending one. Other packages are left out, because they are not upgraded. */
function printRebootRequestingScripts(process: SimProcess): number {
  const packages = process.node.apt.pending.filter(({ from, requestsReboot }) => from !== undefined && requestsReboot);
  process.out(...packages.map(({ name }) => `/var/lib/dpkg/info/${name}.postinst`));
  return packages.length === 0 ? 1 : 0;
}

function readOneFile(process: SimProcess, path: string): ReadonlyMap<string, string> | undefined {
  const file = readSimHostFile(process, path);
  return file.found ? new Map([[path, file.text]]) : undefined;
}

function explainMissingFile(process: SimProcess, path: string): string {
  const file = readSimHostFile(process, path);
  return file.found ? 'No such file or directory' : file.why;
}

function readFolder(process: SimProcess, path: string, included: readonly string[]): ReadonlyMap<string, string> | undefined {
  const { world, node } = process;
  if (path === vzdumpLogFolder) return new Map([...buildVzdumpLogs(node, world)].map(([name, { text }]) => [`${path}/${name}`, text]));
  if (path === '/run/qemu-server') return listPidFiles(path, world.guests.upOn(node.name));
  if (path === '/etc/network/interfaces') return readOneFile(process, path);
  if (path === '/etc/network/interfaces.d') return readOneFile(process, `${path}/sdn`) ?? new Map();
  if (path === '/etc/pve/.members') return readOneFile(process, path);
  if (!world.pmxcfs.mounted(node)) return undefined;
  const named = (folder: string) =>
    included.filter((name) => !name.startsWith('*')).flatMap((name) => [...(readOneFile(process, `${folder}/${name}`) ?? [])]);
  if (path === '/etc/pve/ha') return new Map(named(path));
  if (path !== '/etc/pve/nodes') return undefined;
  const configs = included.includes('*.conf') ? [...world.pmxcfs.configs()].map(([name, text]) => [`/etc/pve/${name}`, text] as const) : [];
  return new Map([...configs, ...world.nodes.flatMap(({ name }) => named(`${path}/${name}`))]);
}

/** A VM with a TPM has up to two more processes: the emulator and, if its state is a qcow2 image, the storage daemon. */
function listPidFiles(folder: string, up: readonly SimGuest[]): ReadonlyMap<string, string> {
  return new Map(
    up
      .filter(({ kind }) => kind === 'qemu')
      .flatMap((guest) => {
        const { vmid, pid } = guest;
        const tpm = guest.given('tpmstate0');
        return [
          [`${folder}/${vmid}.pid`, `${pid}\n`] as const,
          ...(tpm === undefined ? [] : [[`${folder}/${vmid}.swtpm.pid`, `${pid + 100_000}\n`] as const]),
          ...(tpm?.includes('.qcow2') === true ? [[`${folder}/qsd-${vmid}.pid`, `${pid + 200_000}\n`] as const] : []),
        ];
      }),
  );
}

/** The last result for each file is cached, because configurations are read often and rarely change. */
const matchCache = new Map<string, { readonly text: string; readonly found: string }>();

function searchCached(name: string, text: string, pattern: string, withName: boolean): string {
  if (pattern !== '' || !withName) return searchText(name, text, pattern, withName);
  const last = matchCache.get(name);
  if (last?.text === text) return last.found;
  const found = searchText(name, text, pattern, withName);
  matchCache.set(name, { text, found });
  return found;
}

/** JavaScript does not support this POSIX character class, so it is translated. */
const posixSpaceClass = '[[:space:]]';

function searchText(name: string, text: string, pattern: string, withName: boolean): string {
  const start = withName ? `${name}:` : '';
  const lines = text.endsWith('\n') ? text.slice(0, -1).split('\n') : text === '' ? [] : text.split('\n');
  const expression =
    pattern.includes(posixSpaceClass) || /^\^(UPID:|pool:|\(restoring )/.test(pattern)
      ? new RegExp(pattern.replaceAll(posixSpaceClass, '\\s'))
      : undefined;
  const isWanted = (line: string): boolean => expression?.test(line) ?? (pattern === '.' ? line !== '' : line.includes(pattern));
  const wanted = pattern === '' ? lines : lines.filter((line) => isWanted(line));
  return wanted.map((line) => `${start}${line}\n`).join('');
}
