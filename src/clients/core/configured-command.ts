/** Runs a command line that contains one of the administrator's commands, and keeps its arguments out of the log and of errors. */
import { createArgvMask } from '../../model/secrets/echoed-arguments.ts';
import { toPublicArgv } from '../../model/secrets/public-form.ts';
import { ShellError, type CommandResult, type ShellCommand } from '../../ports/shell.ts';
import type { HostShell } from './command.ts';

/**
 * The output of a successful command is returned as it is, because it may be data such as a certificate.
 *
 * @param configured - The administrator's command, if `command` only starts it.
 * @throws ShellError
 */
export async function runConfiguredCommand(
  { shell, host }: HostShell,
  command: ShellCommand,
  configured: readonly string[] = command.argv,
): Promise<CommandResult> {
  const publicArgv = toPublicArgv(configured);
  const mask = createArgvMask(configured);
  try {
    const result = await shell.run(host, { ...command, publicArgv });
    return result.exitCode === 0 ? result : { ...result, stdout: mask(result.stdout), stderr: mask(result.stderr) };
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    throw new ShellError(error.kind, error.host, publicArgv, mask(error.detail), { isSudoRefusal: error.isSudoRefusal });
  }
}
