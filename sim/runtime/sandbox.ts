/** Simulates what the sandbox of `proxroll.service` refuses to proxroll's child processes (seen with systemd 257). */
import type { Argv, CommandResult } from '../../src/ports/shell.ts';
import { escapeDollarSignsForSystemd, reportExitCodeScript } from '../../src/clients/linux/systemd/sandbox.ts';

const escapedScript = escapeDollarSignsForSystemd(reportExitCodeScript);

export function findSandboxRefusal([program, verb, target = '']: Argv): Omit<CommandResult, 'tookMs'> | undefined {
  if (program === 'kexec') return { exitCode: 255, stdout: '', stderr: 'kexec_file_load failed: Operation not permitted\n' };
  // Every backup storage is taken to lie under /mnt.
  const isDeletion = program === 'pvesm' && verb === 'free';
  if (!isDeletion && !(program === 'pvesh' && verb === 'set' && target.includes('/content/'))) return undefined;
  return { exitCode: isDeletion ? 0 : 30, stdout: '', stderr: `could not change '${target}' - Read-only file system\n` };
}

/** Returns the command that a `systemd-run` of `createSandboxAwareShell` runs. */
export function findWrappedCommand(argv: Argv): Argv | undefined {
  const scriptIndex = argv.indexOf(escapedScript);
  const [program, ...args] = scriptIndex < 0 ? [] : argv.slice(scriptIndex + 4);
  return program === undefined ? undefined : [program, ...args];
}
