/** Runs commands outside the sandbox of proxroll's units, each in a transient unit (`man systemd-run`). */
import { ShellError, type Argv, type CommandResult, type Host, type Shell, type ShellCommand } from '../../../ports/shell.ts';
import { worksInsideSandbox } from './sandbox-policy.ts';

/**
 * Takes a signal, a timeout and the command. It prints the exit code and succeeds, because the exit code of systemd-run does not distinguish
 * its own failures, is 0 after SIGTERM, and would show the health checks a failed unit.
 */
export const reportExitCodeScript = `export LC_ALL=C TERM=dumb HOME=/root
if command -v "$3" >/dev/null; then timeout -s "$@"; else printf '%s: not found\\n' "$3" >&2; (exit 127); fi
echo "proxroll-exit-code $?" >&2`;

/** The caller's own deadline has to pass first. */
const graceS = 5;
/** The helper of a FUSE mount must outlive the command that has activated its storage. The system log needs no line for each command. */
const commandUnitProperties = ['KillMode=process', 'LogLevelMax=err'];
const unitOptions = ['--pipe', '--wait', '--quiet', '--collect', '--description=proxroll'];
/** The system bus is down, or the node is shutting down. */
const notStartedPattern = /^Failed to (connect to [\w ]{0,20}bus|start transient service unit: Transaction )/m;

/** Wraps the local shell of a sandboxed process, so that only the commands that `worksInsideSandbox` names run as its children. */
export function createSandboxAwareShell(local: Shell): Shell {
  return {
    async run(host, command) {
      if (worksInsideSandbox(command)) return local.run(host, command);
      const result = await runInUnit(host, command, (next) => local.run(host, next));
      if (result.failure !== undefined) throw new ShellError('no-answer', host.name, command.argv, result.failure);
      return result;
    },
    async runAll(host, commands) {
      const runAlone = async (command: ShellCommand): Promise<CommandResult> => {
        const [result] = await local.runAll(host, [command]);
        if (result === undefined) throw new Error(`${command.argv[0]} has no result`);
        return result;
      };
      const results: CommandResult[] = [];
      for (const command of commands)
        results.push(await (worksInsideSandbox(command) ? runAlone(command) : runInUnit(host, command, runAlone)));
      return results;
    },
    disconnect: (host) => local.disconnect(host),
  };
}

async function runInUnit(
  host: Host,
  command: ShellCommand,
  run: (command: ShellCommand) => Promise<CommandResult>,
): Promise<CommandResult> {
  const timeoutS = Math.ceil(command.deadlineMs / 1000) + graceS;
  // A mutating command gets SIGTERM, so that it can clean up.
  const signal = command.effect === 'reads' ? 'KILL' : 'TERM';
  const script: Argv = ['sh', '-c', reportExitCodeScript, 'report-exit-code', signal, `${timeoutS}`, ...command.argv];
  const argv = wrapToRunOutsideSandbox(script, timeoutS + graceS, commandUnitProperties);
  const result = await run({ ...command, argv }).catch((error: unknown) => {
    throw error instanceof ShellError ? new ShellError(error.kind, host.name, command.argv, error.detail) : error;
  });
  const report = /proxroll-exit-code (\d{1,3})\n/.exec(result.stderr);
  // Nothing has run, and most commands also work inside.
  if (report === null && notStartedPattern.test(result.stderr)) return run(command);
  if (report === null)
    return { failure: result.stderr.trim() || 'its systemd unit was stopped', ...result, exitCode: Math.max(result.exitCode, 1) };
  const exitCode = Number(report[1]);
  const killedBy = { 137: 'SIGKILL', 143: 'SIGTERM' }[exitCode];
  const failure = killedBy === undefined ? {} : { failure: `the command was killed by ${killedBy}` };
  return { ...result, exitCode, stderr: result.stderr.slice(0, report.index), ...failure };
}

/**
 * Returns a command that runs `argv` in its own unit and forwards its input, output and exit code. The unit has a fixed description, because
 * systemd would otherwise write the whole command line to the system log.
 */
export function wrapToRunOutsideSandbox(argv: Argv, timeoutS: number, properties: readonly string[] = []): Argv {
  const escaped = argv.map(escapeDollarSignsForSystemd);
  return buildUnitArgv([`RuntimeMaxSec=${timeoutS}`, ...properties], escaped);
}

function buildUnitArgv(properties: readonly string[], argv: readonly string[]): Argv {
  return ['systemd-run', ...unitOptions, ...properties.map((property) => `--property=${property}`), '--', ...argv];
}

/** Starts a shell outside the sandbox, which reads its commands from stdin. */
export const unitShellArgv: Argv = buildUnitArgv(commandUnitProperties, ['sh']);

/** Reverses `wrapToRunOutsideSandbox`, and returns `undefined` for any other command. */
export function unwrapUnitCommand([program, ...args]: Argv): { readonly argv: readonly string[]; readonly timeoutS: number } | undefined {
  if (program !== 'systemd-run' || unitOptions.some((option, at) => args[at] !== option)) return undefined;
  const [, timeoutS] = /^--property=RuntimeMaxSec=(\d+)$/.exec(args[unitOptions.length] ?? '') ?? [];
  const argv = args.slice(args.indexOf('--') + 1).map((word) => word.replaceAll('$$', () => '$'));
  return timeoutS === undefined ? undefined : { argv, timeoutS: Number(timeoutS) };
}

/**
 * Doubles each dollar sign, because systemd would otherwise expand `${NAME}` (`man systemd.service`, "Command lines"). Percent signs need no
 * escaping, because systemd does not expand specifiers in transient units.
 */
export function escapeDollarSignsForSystemd(word: string): string {
  return word.replaceAll('$', () => '$$');
}
