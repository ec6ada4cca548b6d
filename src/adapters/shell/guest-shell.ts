/**
 * Commands inside a guest, through its present node: `lxc-attach` for a container, the socket of the guest agent for a VM. `pct exec` and `qm guest
 * exec` do the same but cost a second of a core, so they are used only if that does not work.
 */
import {
  parseQmGuestExec,
  parseAgentSocketOutput,
  buildAgentSocketCommand,
  type AgentExecResult,
} from '../../clients/proxmox/guests/guest-agent.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';
import {
  ShellError,
  type CommandResult,
  type Argv,
  type ShellCommand,
  type Host,
  type Shell,
  type GuestAccess,
} from '../../ports/shell.ts';
import { wrapToRunOutsideSandbox } from '../../clients/linux/sandbox.ts';
import { getRemoteTimeoutS, DEFAULT_MAX_OUTPUT_BYTES } from './environment.ts';
import {
  BatchOutputParser,
  MarkedOutputParser,
  createOutputMarker,
  buildOutputLimitResult,
  formatOutputLimitError,
  runBatchesUntilComplete,
  type NonEmptyCommandList,
} from './marked-output.ts';
import { buildBatchScript, buildSingleCommandScript } from './remote-script.ts';

/** What the tool on the node needs besides the command, in milliseconds. */
const toolOverheadMs = 15_000;

/** A container hangs if no shell starts in it within this time. */
const attachTimeoutS = 20;

const maxQuoteLength = 300;

/** A guest that hung is not asked again for so long: several stages look into the same one. */
const hungGuestBackoffMs = 60_000;

/** First tries whether a shell starts at all, so that a container that hangs does not cost the whole deadline. */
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
 * @param onNode runs a command on a node
 * @returns a shell for hosts with `through`. A guest that is down, gone or without its agent is unreachable
 */
export function createGuestShell(
  onNode: (node: Host, command: ShellCommand) => Promise<CommandResult>,
  random: RandomSource,
  clock: Clock,
): Shell {
  /** Nodes on which only the tool of Proxmox VE works, by kind of guest. */
  const longWay = new Set<string>();
  const hungAt = new Map<number, number>();

  const failed = (host: Host, { argv }: GuestScript, kind: 'unreachable' | 'no-answer', detail: string) =>
    new ShellError(kind, host.name, argv, detail);

  const hangs = (host: Host, asked: GuestScript, detail: string): ShellError => {
    hungAt.set(getGuestRoute(host).vmid, clock.elapsed());
    return failed(host, asked, 'no-answer', detail);
  };

  /** @returns nothing if sudo does not allow this command: its rules may name others */
  const shortly = async (node: Host, command: ShellCommand): Promise<CommandResult | undefined> => {
    try {
      return await onNode(node, command);
    } catch (error) {
      if (error instanceof ShellError && error.kind === 'login') return undefined;
      throw error;
    }
  };

  const inContainer = async (host: Host, { node, vmid }: GuestAccess, words: Argv, asked: GuestScript): Promise<CommandResult> => {
    const { script, mark, argv: asCalled, ...rest } = asked;
    const deadlineMs = asked.deadlineMs + toolOverheadMs;
    const command = (argv: Argv): ShellCommand => ({
      ...rest,
      argv: node.own ? wrapToRunOutsideSandbox(argv, getRemoteTimeoutS(deadlineMs)) : argv,
      deadlineMs,
    });
    const isBegun = (answer: CommandResult | undefined) => answer?.stdout.includes(`${mark} 0\n`) === true;
    const way = `${node.name} lxc`;
    if (!longWay.has(way)) {
      const short = await shortly(node, command(['sh', '-c', attachScript, `${vmid}`, ...words]));
      if (short !== undefined && isBegun(short)) return short;
      if (short?.stdout === 'hangs\n') throw hangs(host, asked, `no shell starts in it within ${attachTimeoutS} s`);
    }
    const answer = await onNode(node, command(['pct', 'exec', `${vmid}`, '--', ...words]));
    if (isBegun(answer)) longWay.add(way);
    return answer;
  };

  const inVm = async (host: Host, { node, vmid }: GuestAccess, words: Argv, asked: GuestScript): Promise<CommandResult> => {
    const { effect, stdin, deadlineMs, maxOutputBytes: mostBytes } = asked;
    const way = `${node.name} qemu`;
    let said: AgentExecResult | undefined;
    if (!longWay.has(way)) {
      const command = buildAgentSocketCommand(vmid, words, asked, mostBytes);
      const short = await shortly(node, { ...command, deadlineMs: deadlineMs + toolOverheadMs });
      said = short === undefined ? undefined : parseAgentSocketOutput(short);
    }
    if (said === undefined) {
      const options = ['--timeout', `${Math.ceil(deadlineMs / 1000)}`, ...(stdin === undefined ? [] : ['--pass-stdin', '1'])];
      const input = stdin === undefined ? {} : { stdin };
      const argv: Argv = ['qm', 'guest', 'exec', `${vmid}`, ...options, '--', ...words];
      said = parseQmGuestExec(
        await onNode(node, { argv, effect, deadlineMs: deadlineMs + toolOverheadMs, maxOutputBytes: 4 * mostBytes, ...input }),
      );
      if (said.kind === 'ended') longWay.add(way);
    }
    switch (said.kind) {
      case 'ended':
        return said.answer;
      case 'goes-on':
        throw hangs(host, asked, `no answer within ${deadlineMs} ms; it is ended inside the VM`);
      case 'forgotten':
        throw failed(host, asked, 'no-answer', 'its guest agent does not say what became of it');
      case 'cut':
        throw failed(host, asked, 'no-answer', 'printed more than the guest agent keeps');
      case 'refused':
        throw failed(host, asked, 'unreachable', said.why);
      default:
        return said satisfies never;
    }
  };

  const inside = async (host: Host, asked: GuestScript): Promise<CommandResult> => {
    const through = getGuestRoute(host);
    const since = hungAt.get(through.vmid);
    if (asked.effect === 'reads' && since !== undefined && clock.elapsed() - since < hungGuestBackoffMs)
      throw failed(host, asked, 'no-answer', 'it gave no answer a moment ago');
    const words: Argv = ['env', '-i', '/bin/sh', '-c', asked.script];
    try {
      const answer = await (through.kind === 'lxc' ? inContainer : inVm)(host, through, words, asked);
      hungAt.delete(through.vmid);
      return answer;
    } catch (error) {
      // Names the guest and the command of the caller, not the node and the script.
      if (!(error instanceof ShellError) || error.host === host.name) throw error;
      throw new ShellError(error.kind, host.name, asked.argv, `on ${through.node.name}: ${error.detail}`, { cause: error });
    }
  };

  const batch = async (host: Host, commands: NonEmptyCommandList): Promise<readonly CommandResult[]> => {
    const mark = createOutputMarker(random);
    const [{ argv }] = commands;
    // Each command has its own deadline in the guest; all together may take no longer than the longest.
    const deadlineMs = Math.max(...commands.map((command) => command.deadlineMs));
    const mostBytes = Math.max(2 * DEFAULT_MAX_OUTPUT_BYTES, ...commands.map((command) => command.maxOutputBytes ?? 0));
    const script = buildBatchScript(commands.map(extendTimeout), 'none');
    const answer = await inside(host, { argv, script, mark, stdin: `${mark}\n`, effect: 'reads', deadlineMs, maxOutputBytes: mostBytes });
    const output = new BatchOutputParser(mark, commands);
    const printed = [...output.push('stdout', Buffer.from(answer.stdout)), ...output.push('stderr', Buffer.from(answer.stderr))];
    if (!output.begun) throw createNotStartedError(host, argv, answer);
    const underWay = commands[printed.length];
    if (underWay !== undefined && output.tooLong) printed.push(buildOutputLimitResult(underWay));
    else if (underWay !== undefined) {
      const detail = `the batch ended after ${printed.length} of ${commands.length} commands: ${output.complaint}`;
      throw new ShellError('no-answer', host.name, underWay.argv, detail);
    }
    return printed.map((one) => ({ ...one, tookMs: answer.tookMs / printed.length }));
  };

  return {
    async run(host, command) {
      const mark = createOutputMarker(random);
      const { maxOutputBytes: mostBytes = DEFAULT_MAX_OUTPUT_BYTES } = command;
      const answer = await inside(host, {
        ...command,
        script: buildSingleCommandScript(extendTimeout(command), 'none', mark),
        mark,
        maxOutputBytes: mostBytes,
      });
      const [stdout, stderr] = [answer.stdout, answer.stderr].map((text) => {
        const output = new MarkedOutputParser(mark, 1, () => mostBytes);
        const begun = output.push(Buffer.from(text)).length > 0;
        if (output.tooLong) throw new ShellError('no-answer', host.name, command.argv, formatOutputLimitError(command));
        return begun ? output.rest().toString('utf8') : undefined;
      });
      if (stdout === undefined || stderr === undefined) throw createNotStartedError(host, command.argv, answer);
      return { ...answer, stdout, stderr };
    },
    runAll: (host, commands) => runBatchesUntilComplete(commands, (some) => batch(host, some)),
    disconnect: () => Promise.resolve(),
  };
}

function createNotStartedError(host: Host, argv: Argv, { stdout, stderr }: CommandResult): ShellError {
  const [why, said] = [toSingleLine(stderr, maxQuoteLength), toSingleLine(stdout, maxQuoteLength)];
  const detail = why || (said === '' ? 'it was not started, for an unknown reason' : `something else than a shell answers: ${said}`);
  return new ShellError('unreachable', host.name, argv, detail);
}

/** The guest ends a command later than the node gives up on it: otherwise that end would be taken for an answer. */
function extendTimeout(command: ShellCommand): ShellCommand {
  return { ...command, deadlineMs: command.deadlineMs + toolOverheadMs };
}

function getGuestRoute({ name, through }: Host): GuestAccess {
  if (through === undefined) throw new Error(`${name} is no guest`);
  return through;
}
