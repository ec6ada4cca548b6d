/** The sandbox of `proxroll.service` can neither enter a container nor load a kernel. A transient unit can (`man systemd-run`). */
import type { Argv } from '../../ports/shell.ts';

/** @returns a command that runs `argv` in its own unit, and passes on its input, output and exit code. */
export function wrapToRunOutsideSandbox(argv: Argv, timeoutS: number): Argv {
  // systemd expands `${NAME}`, and reads two dollars as one (`man systemd.service`, "Command lines").
  const escaped = argv.map((word) => word.replaceAll('$', () => '$$'));
  return ['systemd-run', '--pipe', '--wait', '--quiet', '--collect', `--property=RuntimeMaxSec=${timeoutS}`, '--', ...escaped];
}
