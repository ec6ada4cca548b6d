/**
 * The systemd sandbox of `proxroll.service` prevents proxroll from entering a container or loading a kernel. Such commands run in a
 * transient unit instead (`man systemd-run`).
 */
import type { Argv } from '../../ports/shell.ts';

/**
 * Returns a command that runs `argv` in its own unit and forwards its input, output and exit code. The unit has a fixed description, because
 * systemd would otherwise write the whole command line to the system log.
 */
export function wrapToRunOutsideSandbox(argv: Argv, timeoutS: number): Argv {
  const escaped = argv.map(escapeDollarSignsForSystemd);
  const options = ['--pipe', '--wait', '--quiet', '--collect', '--description=proxroll', `--property=RuntimeMaxSec=${timeoutS}`];
  return ['systemd-run', ...options, '--', ...escaped];
}

/**
 * Doubles each dollar sign, because systemd would otherwise expand `${NAME}` (`man systemd.service`, "Command lines"). Percent signs need no
 * escaping, because systemd does not expand specifiers in transient units.
 */
export function escapeDollarSignsForSystemd(word: string): string {
  return word.replaceAll('$', () => '$$');
}
