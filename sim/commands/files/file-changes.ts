/** Simulates the commands that change files, mainly under `/etc/pve`, where proxroll writes its cluster lock. */
import type { SimProcess } from '../../hosts/process.ts';
import { getNodeClockSeconds, type ErrnoMessage } from '../../cluster/pmxcfs.ts';
import { deleteArchiveAtPath } from '../../packages/archive-cache.ts';

export function simulateMkdir(process: SimProcess): number {
  return forEachPath(process, (path) => {
    const errno = isInPmxcfs(path) ? process.world.pmxcfs.mkdir(process.node, toPmxcfsPath(path)) : 'ok';
    const parents = process.argv.includes('-p') && errno === 'File exists';
    return errno === 'ok' || parents ? undefined : `mkdir: cannot create directory '${path}': ${errno}`;
  });
}

export function simulateRmdir(process: SimProcess): number {
  return forEachPath(process, (path) =>
    formatErrno('rmdir: failed to remove', path, process.world.pmxcfs.rmdir(process.node, toPmxcfsPath(path))),
  );
}

/** Simulates `touch PATH`. `-r FILE` and `-d @SECONDS` set the time, and `-c` does not create a missing file. */
export function simulateTouch(process: SimProcess): number {
  const { argv, world, node } = process;
  const { pmxcfs, timers } = world;
  const given = /^@(\d+)$/.exec(getOptionValue(argv, '-d') ?? '')?.[1];
  const like = getOptionValue(argv, '-r');
  const reference = like === undefined ? undefined : pmxcfs.made.get(toPmxcfsPath(like));
  if (like !== undefined && reference === undefined)
    return process.fail(1, `touch: failed to get attributes of '${like}': No such file or directory`);
  const mtimeS = given === undefined ? (reference?.mtimeS ?? getNodeClockSeconds(node, timers.now())) : Number(given);
  return forEachPath(process, (path) => {
    const exists = pmxcfs.made.has(toPmxcfsPath(path));
    if (argv.includes('-c') && !exists) return undefined;
    const errno = pmxcfs.touch(node, toPmxcfsPath(path), mtimeS);
    if (errno === 'ok') return undefined;
    return exists ? `touch: setting times of '${path}': ${errno}` : `touch: cannot touch '${path}': ${errno}`;
  });
}

function getOptionValue(argv: readonly string[], option: string): string | undefined {
  const index = argv.indexOf(option);
  return index === -1 ? undefined : argv[index + 1];
}

export function simulateRm(process: SimProcess): number {
  const force = process.argv.some((arg) => /^-r?f$/.test(arg));
  for (const path of process.argv.slice(1)) process.node.jobs.delete(path);
  return forEachPath(process, (path) => {
    if (!isInPmxcfs(path)) {
      deleteArchiveAtPath(process.node, path);
      const present = process.node.files.delete(path);
      return present || force ? undefined : formatErrno('rm: cannot remove', path, 'No such file or directory');
    }
    if (!force && !process.world.pmxcfs.made.has(toPmxcfsPath(path)))
      return formatErrno('rm: cannot remove', path, 'No such file or directory');
    return formatErrno('rm: cannot remove', path, process.world.pmxcfs.remove(process.node, toPmxcfsPath(path)));
  });
}

/** Simulates `install -m MODE /dev/null PATH`, which creates an empty file. */
export function simulateInstallCommand(process: SimProcess): number {
  process.node.files.set(process.argv.at(-1) ?? '', '');
  return 0;
}

/** Simulates `mv -f FROM TO`. */
export function simulateMv(process: SimProcess): number {
  const [from = '', to = ''] = process.argv.slice(-2);
  if (isInPmxcfs(from)) return moveInPmxcfs(process, from, to);
  const text = process.node.files.get(from);
  if (text === undefined) return process.fail(1, `mv: cannot stat '${from}': No such file or directory`);
  process.node.files.delete(from);
  process.node.files.set(to, text);
  return 0;
}

function moveInPmxcfs(process: SimProcess, from: string, to: string): number {
  const { world, node } = process;
  const text = world.pmxcfs.made.get(toPmxcfsPath(from))?.text;
  if (text === undefined) return process.fail(1, `mv: cannot stat '${from}': No such file or directory`);
  const errno = world.pmxcfs.write(node, toPmxcfsPath(to), text);
  if (errno !== 'ok') return process.fail(1, `mv: cannot move '${from}' to '${to}': ${errno}`);
  world.pmxcfs.remove(node, toPmxcfsPath(from));
  return 0;
}

/** Simulates `tee`, which writes stdin to each file and to stdout. */
export function simulateTee(process: SimProcess): number {
  process.write(process.stdin);
  return forEachPath(process, (path) => {
    if (!isInPmxcfs(path)) process.node.files.set(path, process.stdin);
    const errno = isInPmxcfs(path) ? process.world.pmxcfs.write(process.node, toPmxcfsPath(path), process.stdin) : 'ok';
    return errno === 'ok' ? undefined : `tee: ${path}: ${errno}`;
  });
}

function forEachPath(process: SimProcess, action: (path: string) => string | undefined): number {
  let exitCode = 0;
  const args = process.argv.slice(1);
  for (const [index, path] of args.entries()) {
    if (path.startsWith('-') || /^-[dr]$/.test(args[index - 1] ?? '')) continue;
    const error = action(path);
    if (error !== undefined) exitCode = process.fail(1, error);
  }
  return exitCode;
}

function formatErrno(start: string, path: string, errno: ErrnoMessage): string | undefined {
  return errno === 'ok' ? undefined : `${start} '${path}': ${errno}`;
}

function isInPmxcfs(path: string): boolean {
  return path.startsWith('/etc/pve/');
}

function toPmxcfsPath(path: string): string {
  return path.slice('/etc/pve/'.length);
}
