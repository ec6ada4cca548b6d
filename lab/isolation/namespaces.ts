/**
 * The lab runs inside its own mount, network and process namespaces. The network namespace contains the hosts' switch, so no
 * traffic leaves this machine. When the first process exits, the kernel removes all hosts, mounts and links.
 */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { LabRun } from './lab-run.ts';

const runVariable = 'PROXROLL_LAB_RUN';

/** Returns the run whose namespaces this process is in, or `undefined` if it is outside. */
export function getCurrentLabRun(): LabRun | undefined {
  const text = process.env[runVariable];
  if (text === undefined) return undefined;
  const [name, folder] = text.split('|');
  if (name === undefined || folder === undefined) throw new Error(`${runVariable} is not what namespaces.ts writes: ${text}`);
  return { name, folder, cgroup: `/sys/fs/cgroup/${name}` };
}

/**
 * Starts the lab's command line again inside new namespaces.
 *
 * @param output A file descriptor that receives the output. By default the output is inherited.
 * @returns The exit code, or 130 if `stop` fired.
 */
export function runInLabNamespaces(run: LabRun, args: readonly string[], stop: AbortSignal, output?: number): Promise<number> {
  const unshare = ['unshare', '--mount', '--propagation', 'private', '--net', '--pid', '--fork', '--kill-child=KILL', '--mount-proc'];
  const node = [process.execPath, ...process.execArgv, fileURLToPath(new URL('../index.ts', import.meta.url)), ...args];
  const argv = ['--pdeathsig', 'KILL', ...unshare, 'sh', fileURLToPath(new URL('inside.sh', import.meta.url)), run.name, ...node];
  return new Promise((resolve, reject) => {
    // The child gets its own process group, so that Ctrl-C reaches only the outer process, which then kills everything at once.
    const child = spawn('setpriv', argv, {
      stdio: output === undefined ? 'inherit' : ['ignore', output, output],
      detached: true,
      env: { ...process.env, [runVariable]: `${run.name}|${run.folder}` },
    });
    const kill = () => child.kill('SIGKILL');
    stop.addEventListener('abort', kill, { once: true });
    if (stop.aborted) kill();
    child.once('error', reject);
    child.once('exit', (code) => resolve(stop.aborted ? 130 : (code ?? 1)));
  });
}
