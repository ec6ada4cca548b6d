/**
 * Runs commands inside a guest through the node it is on, with `lxc-attach` for a container and the guest agent's socket for a VM.
 * `pct exec` and `qm guest exec` cost a second of CPU per call, so they are only a fallback.
 */
import {
  parseQmGuestExec,
  parseAgentSocketOutput,
  buildAgentSocketCommand,
  type GuestAgentExecResult,
} from '../../clients/proxmox/guests/guest-agent.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { formatDuration } from '../../model/text/format.ts';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';
import {
  getBatchDeadlineMs,
  ShellError,
  type CommandResult,
  type Argv,
  type ShellCommand,
  type Host,
  type Shell,
  type GuestExecRoute,
} from '../../ports/shell.ts';
import { wrapToRunOutsideSandbox } from '../../clients/linux/systemd/sandbox.ts';
import { getRemoteTimeoutS, DEFAULT_MAX_OUTPUT_BYTES } from './environment.ts';
import {
  CommandBatchOutputParser,
  DelimitedOutputParser,
  createRandomOutputDelimiter,
  buildOutputTooLargeResult,
  formatOutputLimitError,
  runAllCommandsInBatches,
  type NonEmptyCommandList,
} from './marked-output.ts';
import { buildCommandBatchScript, buildSingleCommandScript } from './remote-script.ts';

/** The program that enters the guest (such as `lxc-attach` or `qm guest exec`) gets this much time on top of the command's own timeout. */
const toolOverheadMs = 15_000;

/** A container is considered hung if it cannot start a shell within this time. */
const attachTimeoutS = 20;

const maxQuoteLength = 300;

/**
 * After a command in a guest times out, further read-only commands for that guest fail immediately during this period. Otherwise each later
 * inspection of the guest would wait for the full timeout again.
 */
const hungGuestBackoffMs = 60_000;

/**
 * This script runs a command in a container. It first tests whether a shell starts there, so that a hung container is detected without
 * waiting for the command's full timeout.
 */
const attachScript = `
timeout -s KILL ${attachTimeoutS} lxc-attach -n "$0" -- /bin/sh -c : </dev/null >/dev/null 2>&1
[ $? = 137 ] && { echo hangs; exit 1; }
exec lxc-attach -n "$0" -- "$@"`;

interface GuestScript extends Omit<ShellCommand, 'argv'> {
  readonly argv: Argv;
  readonly script: string;
  readonly mark: string;
  readonly maxOutputBytes: number;
}

/**
 * Creates the shell for guests. A guest counts as unreachable if it is stopped, no longer exists or has no running agent.
 *
 * @param runOnNode Runs a command on the guest's node.
 */
export function createGuestShell(
  runOnNode: (node: Host, command: ShellCommand) => Promise<CommandResult>,
  random: RandomSource,
  clock: Clock,
): Shell {
  /** Records, per node and guest type, that direct access to guests failed and the slower `pct exec` or `qm guest exec` has to be used. */
  const needsPveTool = new Set<string>();
  const hungAt = new Map<number, number>();

  const createError = (host: Host, { argv }: GuestScript, kind: 'unreachable' | 'no-answer', detail: string) =>
    new ShellError(kind, host.name, argv, detail);

  const markHung = (host: Host, request: GuestScript, detail: string): ShellError => {
    hungAt.set(getGuestRoute(host).vmid, clock.elapsed());
    return createError(host, request, 'no-answer', detail);
  };

  /**
   * Runs a command that enters a guest without `pct` or `qm`. Returns `undefined` if sudo refuses the command, because the sudo rules may
   * still allow those two tools.
   */
  const tryDirectAccess = async (node: Host, command: ShellCommand): Promise<CommandResult | undefined> => {
    try {
      return await runOnNode(node, command);
    } catch (error) {
      if (error instanceof ShellError && error.kind === 'login') return undefined;
      throw error;
    }
  };

  const runInContainer = async (
    host: Host,
    { node, vmid }: GuestExecRoute,
    guestArgv: Argv,
    request: GuestScript,
  ): Promise<CommandResult> => {
    const { script, mark, argv: originalArgv, ...rest } = request;
    const deadlineMs = request.deadlineMs + toolOverheadMs;
    const command = (argv: Argv): ShellCommand => ({
      ...rest,
      argv: wrapInUnitIfLocal(node, argv, deadlineMs),
      deadlineMs,
    });
    const hasStarted = (result: CommandResult | undefined) => result?.stdout.includes(`${mark} 0\n`) === true;
    const accessKey = `${node.name} lxc`;
    if (!needsPveTool.has(accessKey)) {
      const direct = await tryDirectAccess(node, command(['sh', '-c', attachScript, `${vmid}`, ...guestArgv]));
      if (direct !== undefined && hasStarted(direct)) return direct;
      if (direct?.stdout === 'hangs\n') throw markHung(host, request, `the container did not start a shell within ${attachTimeoutS} s`);
    }
    const result = await runOnNode(node, command(['pct', 'exec', `${vmid}`, '--', ...guestArgv]));
    if (hasStarted(result)) needsPveTool.add(accessKey);
    return result;
  };

  const runInVm = async (host: Host, { node, vmid }: GuestExecRoute, guestArgv: Argv, request: GuestScript): Promise<CommandResult> => {
    const { effect, stdin, deadlineMs, maxOutputBytes } = request;
    const accessKey = `${node.name} qemu`;
    let outcome: GuestAgentExecResult | undefined;
    if (!needsPveTool.has(accessKey)) {
      const command = buildAgentSocketCommand(vmid, guestArgv, request, maxOutputBytes);
      const direct = await tryDirectAccess(node, { ...command, deadlineMs: deadlineMs + toolOverheadMs });
      outcome = direct === undefined ? undefined : parseAgentSocketOutput(direct);
    }
    if (outcome === undefined) {
      const options = ['--timeout', `${Math.ceil(deadlineMs / 1000)}`, ...(stdin === undefined ? [] : ['--pass-stdin', '1'])];
      const input = stdin === undefined ? {} : { stdin };
      const argv = wrapInUnitIfLocal(node, ['qm', 'guest', 'exec', `${vmid}`, ...options, '--', ...guestArgv], deadlineMs + toolOverheadMs);
      const result = await runOnNode(node, {
        argv,
        effect,
        deadlineMs: deadlineMs + toolOverheadMs,
        maxOutputBytes: 4 * maxOutputBytes,
        ...input,
      });
      // qm explains every refusal. Its unit fails silently if qm is killed, possibly after the command has started.
      if (node.own && result.stdout === '' && result.stderr === '')
        throw createError(host, request, 'no-answer', `qm ended without a result (exit code ${result.exitCode})`);
      outcome = parseQmGuestExec(result);
      if (outcome.kind === 'ended') needsPveTool.add(accessKey);
    }
    switch (outcome.kind) {
      case 'ended':
        return outcome.answer;
      case 'goes-on':
        throw markHung(host, request, `no answer within ${formatDuration(deadlineMs)}; the command will be killed inside the VM`);
      case 'forgotten':
        throw createError(
          host,
          request,
          'no-answer',
          'it is unknown whether the command succeeded, because the QEMU guest agent no longer has its result',
        );
      case 'cut':
        throw createError(host, request, 'no-answer', 'the command printed more output than the QEMU guest agent can return');
      case 'refused':
        throw createError(host, request, 'unreachable', outcome.why);
      default:
        return outcome satisfies never;
    }
  };

  const runInGuest = async (host: Host, request: GuestScript): Promise<CommandResult> => {
    const through = getGuestRoute(host);
    const hungSince = hungAt.get(through.vmid);
    if (request.effect === 'reads' && hungSince !== undefined && clock.elapsed() - hungSince < hungGuestBackoffMs)
      throw createError(
        host,
        request,
        'no-answer',
        'the command was skipped, because another command in this guest timed out less than a minute ago',
      );
    const guestArgv: Argv = ['env', '-i', '/bin/sh', '-c', request.script];
    try {
      const result = await (through.kind === 'lxc' ? runInContainer : runInVm)(host, through, guestArgv, request);
      hungAt.delete(through.vmid);
      return result;
    } catch (error) {
      // The error should name the guest and the caller's command, not the node and the wrapper script.
      if (!(error instanceof ShellError) || error.host === host.name) throw error;
      throw new ShellError(error.kind, host.name, request.argv, `on ${through.node.name}: ${error.detail}`, { cause: error });
    }
  };

  const runBatch = async (host: Host, commands: NonEmptyCommandList): Promise<readonly CommandResult[]> => {
    const mark = createRandomOutputDelimiter(random);
    const [{ argv }] = commands;
    // Each command has its own timeout inside the guest, but the node sees only the end of the whole batch.
    const deadlineMs = getBatchDeadlineMs(commands);
    const maxOutputBytes = Math.max(2 * DEFAULT_MAX_OUTPUT_BYTES, ...commands.map((command) => command.maxOutputBytes ?? 0));
    const script = buildCommandBatchScript(
      commands.map((command) => (command.isOptional === true ? command : extendTimeout(command))),
      'none',
    );
    const result = await runInGuest(host, { argv, script, mark, stdin: `${mark}\n`, effect: 'reads', deadlineMs, maxOutputBytes });
    const output = new CommandBatchOutputParser(mark, commands);
    const results = [...output.push('stdout', Buffer.from(result.stdout)), ...output.push('stderr', Buffer.from(result.stderr))];
    if (!output.hasStarted) throw createNotStartedError(host, argv, result);
    const current = commands[results.length];
    if (current !== undefined && output.tooLong) results.push(buildOutputTooLargeResult(current));
    else if (current !== undefined) {
      const detail = `the guest's shell exited after ${results.length} of ${commands.length} commands: ${output.trailingStderr}`;
      throw new ShellError('no-answer', host.name, current.argv, detail);
    }
    return results.map((item) => ({ ...item, tookMs: result.tookMs / results.length }));
  };

  return {
    async run(host, command) {
      const mark = createRandomOutputDelimiter(random);
      const { maxOutputBytes = DEFAULT_MAX_OUTPUT_BYTES } = command;
      const result = await runInGuest(host, {
        ...command,
        script: buildSingleCommandScript(extendTimeout(command), 'none', mark),
        mark,
        maxOutputBytes,
      });
      const [stdout, stderr] = [result.stdout, result.stderr].map((text) => {
        const output = new DelimitedOutputParser(mark, 1, () => maxOutputBytes);
        const started = output.push(Buffer.from(text)).length > 0;
        if (output.tooLong) throw new ShellError('no-answer', host.name, command.argv, formatOutputLimitError(command));
        return started ? output.rest().toString('utf8') : undefined;
      });
      if (stdout === undefined || stderr === undefined) throw createNotStartedError(host, command.argv, result);
      return { ...result, stdout, stderr };
    },
    runAll: (host, commands) => runAllCommandsInBatches(commands, (remaining) => runBatch(host, remaining)),
    disconnect: () => Promise.resolve(),
  };
}

/**
 * On the local node, a guest is entered from a transient unit. The service's sandbox forbids entering a container, and `pct` or `qm` may
 * take too long to run as proxroll's one Perl tool (`limitConcurrentPerlTools`).
 */
function wrapInUnitIfLocal({ own }: Host, argv: Argv, deadlineMs: number): Argv {
  return own ? wrapToRunOutsideSandbox(argv, getRemoteTimeoutS(deadlineMs)) : argv;
}

function createNotStartedError(host: Host, argv: Argv, { stdout, stderr }: CommandResult): ShellError {
  const [why, output] = [toSingleLine(stderr, maxQuoteLength), toSingleLine(stdout, maxQuoteLength)];
  const detail =
    why ||
    (output === ''
      ? 'the command did not start, and there was no error message'
      : `the shell did not start in the guest; the output was: ${output}`);
  return new ShellError('unreachable', host.name, argv, detail);
}

/**
 * Makes the timeout inside the guest longer than the one on its node, so that the node times out first. Otherwise the partial output of a
 * command that was killed inside the guest would be mistaken for a result.
 */
function extendTimeout(command: ShellCommand): ShellCommand {
  return { ...command, deadlineMs: command.deadlineMs + toolOverheadMs };
}

function getGuestRoute({ name, through }: Host): GuestExecRoute {
  if (through === undefined) throw new Error(`${name} is not a guest`);
  return through;
}
