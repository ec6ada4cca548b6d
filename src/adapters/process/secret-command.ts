import { homedir } from 'node:os';
import { findFailureCauseInLog } from '../../clients/core/failure-cause.ts';
import { LocalProgramError, runLocalProgram } from './local-program.ts';

/**
 * Reads a secret from a program such as sops or pass. The program inherits proxroll's environment and home directory, so that it can find
 * its keys.
 *
 * @throws Error with the reason for the failure. The message never includes the program's stdout.
 */
export async function readSecretFromCommand(command: readonly string[], timeoutMs = 30_000): Promise<string> {
  const env = { ...process.env, HOME: homedir(), LC_ALL: 'C' };
  const { exitCode, stdout, stderr } = await runLocalProgram(command, { env, timeoutMs, foreground: true }).catch((error: unknown) => {
    throw error instanceof LocalProgramError ? new Error(error.detail) : error;
  });
  if (exitCode !== 0) throw new Error(findFailureCauseInLog(stderr));
  return stdout;
}
