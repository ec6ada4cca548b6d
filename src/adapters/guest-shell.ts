/**
 * Commands inside a guest, through its present node: `lxc-attach` for a container, the socket of the guest agent for a VM. `pct exec` and `qm guest
 * exec` do the same but cost a second of a core, so they are used only if that does not work.
 */
import { agentAnswer, socketAnswer, throughSocket, type AgentSaid } from '../clients/guest-agent.ts';
import { oneLine } from '../model/foreign.ts';
import type { Clock } from '../ports/clock.ts';
import type { Random } from '../ports/ports.ts';
import { ShellFailure, type Answer, type Argv, type Command, type Host, type Shell, type Through } from '../ports/shell.ts';
import { outsideSandbox } from '../clients/sandbox.ts';
import { endsAfterS, USUAL_OUTPUT_BYTES } from './environment.ts';
import { BatchOutput, MarkedOutput, newMark, tooLongAnswer, tooLongText, untilAllAnswered, type SomeCommands } from './marked-output.ts';
import { batchScript, singleScript } from './remote-script.ts';

/** What the tool on the node needs besides the command, in milliseconds. */
const toolMs = 15_000;

/** A container hangs if no shell starts in it within this time. */
const entryS = 20;

const longestQuote = 300;

/** A guest that hung is not asked again for so long: several stages look into the same one. */
const hungMs = 60_000;

/** First tries whether a shell starts at all, so that a container that hangs does not cost the whole deadline. */
const entryScript = `
timeout -s KILL ${entryS} lxc-attach -n "$0" -- /bin/sh -c : </dev/null >/dev/null 2>&1
[ $? = 137 ] && { echo hangs; exit 1; }
exec lxc-attach -n "$0" -- "$@"`;

interface Asked extends Omit<Command, 'argv'> {
  readonly argv: Argv;
  readonly script: string;
  readonly mark: string;
  readonly mostBytes: number;
}

/**
 * @param onNode runs a command on a node
 * @returns a shell for hosts with `through`. A guest that is down, gone or without its agent is unreachable
 */
export function guestShell(onNode: (node: Host, command: Command) => Promise<Answer>, random: Random, clock: Clock): Shell {
  /** Nodes on which only the tool of Proxmox VE works, by kind of guest. */
  const longWay = new Set<string>();
  const hungAt = new Map<number, number>();

  const failed = (host: Host, { argv }: Asked, kind: 'unreachable' | 'no-answer', detail: string) =>
    new ShellFailure(kind, host.name, argv, detail);

  const hangs = (host: Host, asked: Asked, detail: string): ShellFailure => {
    hungAt.set(throughOf(host).vmid, clock.elapsed());
    return failed(host, asked, 'no-answer', detail);
  };

  /** @returns nothing if sudo does not allow this command: its rules may name others */
  const shortly = async (node: Host, command: Command): Promise<Answer | undefined> => {
    try {
      return await onNode(node, command);
    } catch (error) {
      if (error instanceof ShellFailure && error.kind === 'login') return undefined;
      throw error;
    }
  };

  const inContainer = async (host: Host, { node, vmid }: Through, words: Argv, asked: Asked): Promise<Answer> => {
    const { script, mark, argv: asCalled, ...rest } = asked;
    const deadlineMs = asked.deadlineMs + toolMs;
    const command = (argv: Argv): Command => ({
      ...rest,
      argv: node.own ? outsideSandbox(argv, endsAfterS(deadlineMs)) : argv,
      deadlineMs,
    });
    const isBegun = (answer: Answer | undefined) => answer?.stdout.includes(`${mark} 0\n`) === true;
    const way = `${node.name} lxc`;
    if (!longWay.has(way)) {
      const short = await shortly(node, command(['sh', '-c', entryScript, `${vmid}`, ...words]));
      if (short !== undefined && isBegun(short)) return short;
      if (short?.stdout === 'hangs\n') throw hangs(host, asked, `no shell starts in it within ${entryS} s`);
    }
    const answer = await onNode(node, command(['pct', 'exec', `${vmid}`, '--', ...words]));
    if (isBegun(answer)) longWay.add(way);
    return answer;
  };

  const inVm = async (host: Host, { node, vmid }: Through, words: Argv, asked: Asked): Promise<Answer> => {
    const { effect, stdin, deadlineMs, mostBytes } = asked;
    const way = `${node.name} qemu`;
    let said: AgentSaid | undefined;
    if (!longWay.has(way)) {
      const command = throughSocket(vmid, words, asked, mostBytes);
      const short = await shortly(node, { ...command, deadlineMs: deadlineMs + toolMs });
      said = short === undefined ? undefined : socketAnswer(short);
    }
    if (said === undefined) {
      const options = ['--timeout', `${Math.ceil(deadlineMs / 1000)}`, ...(stdin === undefined ? [] : ['--pass-stdin', '1'])];
      const input = stdin === undefined ? {} : { stdin };
      const argv: Argv = ['qm', 'guest', 'exec', `${vmid}`, ...options, '--', ...words];
      said = agentAnswer(await onNode(node, { argv, effect, deadlineMs: deadlineMs + toolMs, mostBytes: 4 * mostBytes, ...input }));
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

  const inside = async (host: Host, asked: Asked): Promise<Answer> => {
    const through = throughOf(host);
    const since = hungAt.get(through.vmid);
    if (asked.effect === 'reads' && since !== undefined && clock.elapsed() - since < hungMs)
      throw failed(host, asked, 'no-answer', 'it gave no answer a moment ago');
    const words: Argv = ['env', '-i', '/bin/sh', '-c', asked.script];
    try {
      const answer = await (through.kind === 'lxc' ? inContainer : inVm)(host, through, words, asked);
      hungAt.delete(through.vmid);
      return answer;
    } catch (error) {
      // Names the guest and the command of the caller, not the node and the script.
      if (!(error instanceof ShellFailure) || error.host === host.name) throw error;
      throw new ShellFailure(error.kind, host.name, asked.argv, `on ${through.node.name}: ${error.detail}`, { cause: error });
    }
  };

  const batch = async (host: Host, commands: SomeCommands): Promise<readonly Answer[]> => {
    const mark = newMark(random);
    const [{ argv }] = commands;
    // Each command has its own deadline in the guest; all together may take no longer than the longest.
    const deadlineMs = Math.max(...commands.map((command) => command.deadlineMs));
    const mostBytes = Math.max(2 * USUAL_OUTPUT_BYTES, ...commands.map((command) => command.mostBytes ?? 0));
    const script = batchScript(commands.map(patient), 'none');
    const answer = await inside(host, { argv, script, mark, stdin: `${mark}\n`, effect: 'reads', deadlineMs, mostBytes });
    const output = new BatchOutput(mark, commands);
    const printed = [...output.push('stdout', Buffer.from(answer.stdout)), ...output.push('stderr', Buffer.from(answer.stderr))];
    if (!output.begun) throw notStarted(host, argv, answer);
    const underWay = commands[printed.length];
    if (underWay !== undefined && output.tooLong) printed.push(tooLongAnswer(underWay));
    else if (underWay !== undefined) {
      const detail = `the batch ended after ${printed.length} of ${commands.length} commands: ${output.complaint}`;
      throw new ShellFailure('no-answer', host.name, underWay.argv, detail);
    }
    return printed.map((one) => ({ ...one, tookMs: answer.tookMs / printed.length }));
  };

  return {
    async run(host, command) {
      const mark = newMark(random);
      const { mostBytes = USUAL_OUTPUT_BYTES } = command;
      const answer = await inside(host, { ...command, script: singleScript(patient(command), 'none', mark), mark, mostBytes });
      const [stdout, stderr] = [answer.stdout, answer.stderr].map((text) => {
        const output = new MarkedOutput(mark, 1, () => mostBytes);
        const begun = output.push(Buffer.from(text)).length > 0;
        if (output.tooLong) throw new ShellFailure('no-answer', host.name, command.argv, tooLongText(command));
        return begun ? output.rest().toString('utf8') : undefined;
      });
      if (stdout === undefined || stderr === undefined) throw notStarted(host, command.argv, answer);
      return { ...answer, stdout, stderr };
    },
    runAll: (host, commands) => untilAllAnswered(commands, (some) => batch(host, some)),
    disconnect: () => Promise.resolve(),
  };
}

function notStarted(host: Host, argv: Argv, { stdout, stderr }: Answer): ShellFailure {
  const [why, said] = [oneLine(stderr, longestQuote), oneLine(stdout, longestQuote)];
  const detail = why || (said === '' ? 'it was not started, for an unknown reason' : `something else than a shell answers: ${said}`);
  return new ShellFailure('unreachable', host.name, argv, detail);
}

/** The guest ends a command later than the node gives up on it: otherwise that end would be taken for an answer. */
function patient(command: Command): Command {
  return { ...command, deadlineMs: command.deadlineMs + toolMs };
}

function throughOf({ name, through }: Host): Through {
  if (through === undefined) throw new Error(`${name} is no guest`);
  return through;
}
