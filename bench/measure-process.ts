/** Runs Node programs as child processes and measures them. */
import { execFile, spawn } from 'node:child_process';
import { promisify } from 'node:util';

export interface ProcessUsage {
  readonly wallMs: number;
  /** The peak resident memory, as reported by the child process itself. */
  readonly peakBytes: number;
  readonly cpuMs: number;
}

/** The measured process preloads this module. At exit, it writes the peak memory and CPU time to the otherwise unused descriptor 3. */
const usageReporterModule = `data:text/javascript,${encodeURIComponent(
  "import{writeSync}from'node:fs';process.on('exit',()=>{const u=process.resourceUsage();writeSync(3,u.maxRSS+' '+(u.userCPUTime+u.systemCPUTime))})",
)}`;

export type ProcessTimes = Pick<ProcessUsage, 'wallMs' | 'cpuMs'>;

/**
 * Runs Node with these arguments and returns its times. bash measures them, because a preloaded module would slow down a short process.
 * @throws Error with the process's stderr if it fails.
 */
export async function timeNodeProcess(args: readonly string[]): Promise<ProcessTimes> {
  const script = 'TIMEFORMAT="%3R %3U %3S"; { time "$@" >/dev/null 2>&3; } 3>&2 2>&1';
  const env = { ...process.env, LC_ALL: 'C' };
  const { stdout } = await promisify(execFile)('bash', ['-c', script, 'bash', process.execPath, ...args], { env });
  const [wallS = Number.NaN, userS = Number.NaN, systemS = Number.NaN] = stdout.split(' ').map(Number);
  return { wallMs: wallS * 1000, cpuMs: (userS + systemS) * 1000 };
}

/**
 * Runs Node with these arguments and returns its elapsed time, CPU time and peak memory.
 * @param env Variables to add to the environment of this process.
 * @param launcher A command that replaces itself with Node. Its CPU time is included.
 * @param successCodes The exit codes with which the process has done its work.
 * @throws Error with the process's stderr if it fails.
 */
export function measureNodeProcess(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  launcher: readonly string[] = [],
  successCodes: readonly (number | null)[] = [0],
): Promise<ProcessUsage> {
  return new Promise((resolve, reject) => {
    const startedMs = performance.now();
    const [program = process.execPath, ...words] = [...launcher, process.execPath, '--import', usageReporterModule, ...args];
    const child = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe', 'pipe'], env: { ...process.env, ...env } });
    const texts = ['', ''];
    const [, , errors, report] = child.stdio;
    errors?.on('data', (data: Buffer) => (texts[0] += data.toString()));
    report?.on('data', (data: Buffer) => (texts[1] += data.toString()));
    child.on('error', reject);
    child.on('close', (code) => {
      const wallMs = performance.now() - startedMs;
      const [peakKib, cpuMicros] = (texts[1] ?? '').split(' ').map(Number);
      if (successCodes.includes(code))
        resolve({ wallMs, peakBytes: (peakKib ?? Number.NaN) * 1024, cpuMs: (cpuMicros ?? Number.NaN) / 1000 });
      else reject(new Error(`node ${args.join(' ')} ended with ${String(code)}: ${texts[0] ?? ''}`));
    });
  });
}

/** The state folder is fixed, so the program runs as root in a namespace of its own, in which this folder is `/var/lib`. */
export function buildStateFolderLauncher(folder: string): readonly string[] {
  return ['unshare', '--map-root-user', '--mount', 'sh', '-c', 'mount --bind "$0" /var/lib && exec "$@"', folder];
}
