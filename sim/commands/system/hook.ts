/**
 * Simulates hooks. A hook's program is a file of the node, in a small subset of the shell language:
 *
 * - `echo TEXT`, with `$NAME` for a variable; `sleep SECONDS`; `exit CODE`
 * - `yes`, which floods the output
 * - `sleep SECONDS &`, which leaves a child behind
 * - `test -e FILE || { touch FILE; exit CODE; }`, which ends only the first attempt
 */
import { getFileMode } from '../../hosts/paths.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** Simulates the script that supervises a hook inside its systemd unit. */
export async function simulateHookSupervisor(process: SimProcess): Promise<number> {
  const { node, world } = process;
  const [, , , , prefix = '', , seconds = '', program = ''] = process.argv;
  if (node.files.has(`${prefix}.result`)) return 1;
  const environment = node.units.get(`${prefix.slice('/run/'.length)}.service`)?.environment ?? {};
  const append = (suffix: string, line: string) =>
    node.files.set(`${prefix}.${suffix}`, `${node.files.get(`${prefix}.${suffix}`) ?? ''}${line}\n`);
  const finish = (...facts: readonly string[]): number => {
    for (const fact of facts) append('result', fact);
    world.log.record({ type: 'hook.ended', environment, succeeded: facts[0] === 'exit 0' });
    return 0;
  };
  node.files.set(`${prefix}.result`, '');
  world.log.record({ type: 'hook.started', environment });
  const leftovers: string[] = [];
  let leftMs = Number(seconds) * 1000;
  // Even an empty program takes a second, so that faults can strike while it runs.
  for (const line of ['sleep 1', ...(node.files.get(program) ?? 'exit 127').split('\n')]) {
    const [word, ...rest] = line.trim().split(' ');
    const [, marker, firstExitCode] = /^test -e (\S+) \|\| \{ touch \1; exit (\d+); \}$/.exec(line.trim()) ?? [];
    if (word === 'exit') return finish(`exit ${rest[0] ?? 0}`, ...leftovers);
    if (word === 'yes') {
      append('log', 'y\ny\ny');
      return finish('flood');
    }
    if (word === 'echo')
      append(
        'log',
        rest.join(' ').replaceAll(/\$(\w+)/g, (_, name: string) => environment[name] ?? ''),
      );
    if (marker !== undefined && !node.files.has(marker)) {
      node.files.set(marker, '');
      return finish(`exit ${firstExitCode ?? 0}`, ...leftovers);
    }
    if (word === 'sleep' && rest[1] === '&') leftovers.push('left sleep');
    else if (word === 'sleep') {
      const ms = Number(rest[0]) * 1000;
      if (!(await process.wait(Math.min(ms, leftMs)))) return 143;
      leftMs -= ms;
      if (leftMs < 0) return finish('timeout');
    }
  }
  return finish('exit 0', ...leftovers);
}

export function printHookFiles(process: SimProcess): number {
  const { files } = process.node;
  const prefix = process.argv[4] ?? '';
  const result = files.get(`${prefix}.result`);
  if (result !== undefined) process.write(`${result}\n${files.get(`${prefix}.log`) ?? ''}`);
  return 0;
}

/** Simulates `namei -l -- PATH`. Everything belongs to root, and only `/tmp` is writable by others. */
export function simulateNamei(process: SimProcess): number {
  const path = process.argv.at(-1) ?? '';
  const names = path.split('/').slice(1);
  process.out(`f: ${path}`, 'drwxr-xr-x root root /');
  for (const [index, name] of names.entries()) {
    const partial = `/${names.slice(0, index + 1).join('/')}`;
    const mode = getFileMode(process.node, partial);
    if (mode === undefined) {
      process.out(`                     ${name} - No such file or directory`);
      return 1;
    }
    const isFolder = (mode & 0o170000) === 0o40000;
    const permissions = partial === '/tmp' ? 'rwxrwxrwt' : (mode & 0o100) === 0 ? 'rw-r--r--' : 'rwxr-xr-x';
    process.out(`${isFolder ? 'd' : '-'}${permissions} root root ${name}`);
  }
  return 0;
}
