/** What can go wrong with one call across the shell: it fails, answers something else, or never; armed by a fault, struck by a hook. */
import type { CommandResult, Argv, ShellCommand, ShellErrorKind } from '../../src/ports/shell.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from './shell.ts';

/** A fault of one call, or of the next few that match. */
export interface CallFault {
  /** In words, for when it never struck. */
  readonly title?: string;
  readonly host?: string;
  /** The beginning of a command, its words separated by blanks. */
  readonly command?: string;
  /** The count of the call, from 1. */
  readonly index?: number;
  /** How often it strikes; once when missing. */
  readonly times?: number;
  readonly does:
    | { readonly kind: 'fails'; readonly as: ShellErrorKind; readonly when: 'before' | 'after' }
    | { readonly kind: 'exits'; readonly exitCode: number; readonly stdout: string; readonly stderr: string }
    /** The answer that the same question got before; the true one when it was never asked. */
    | { readonly kind: 'repeats' }
    | { readonly kind: 'slow'; readonly factor: number }
    | { readonly kind: 'never' }
    | { readonly kind: 'kills'; readonly when: 'before' | 'after'; readonly kill: () => void };
}

/** Faults of calls, as hooks of a shell. Of several commands in one call only the one that a fault names is told wrong. */
export class CallFaultInjector implements ShellHooks {
  readonly #armed: { fault: CallFault; left: number }[] = [];
  /** The last true answer to each question, by host and command. */
  readonly #answered = new Map<string, Map<string, CommandResult>>();

  arm(fault: CallFault): void {
    this.#armed.push({ fault, left: fault.times ?? 1 });
  }

  /** What was armed and met no call. */
  get unstruck(): readonly string[] {
    return this.#armed.flatMap(({ fault, left }) => (left === (fault.times ?? 1) ? [fault.title ?? fault.command ?? 'a call'] : []));
  }

  before(call: ShellCall): ShellHookVerdict | undefined {
    const does = this.#take(call, 'before')?.does;
    switch (does?.kind) {
      case undefined:
        return undefined;
      case 'fails':
        return { do: 'fail', kind: does.as, detail: 'the simulator refused it' };
      case 'exits':
        return { do: 'answer', answers: call.commands.map(() => buildExitResult(does)) };
      case 'repeats': {
        const earlier = call.commands.flatMap((command) => this.#lastAnswer(call, command) ?? []);
        return earlier.length < call.commands.length ? undefined : { do: 'answer', answers: earlier };
      }
      case 'slow':
        return { do: 'slow', factor: does.factor };
      case 'never':
        return { do: 'never' };
      case 'kills':
        does.kill();
        return { do: 'never' };
      default: {
        const other: never = does;
        return other;
      }
    }
  }

  after(call: ShellCall, answers: readonly CommandResult[]): ShellHookVerdict | undefined {
    const fault = this.#take(call, 'after');
    switch (fault?.does.kind) {
      case 'kills':
        fault.does.kill();
        return { do: 'never' };
      case 'fails':
        return { do: 'fail', kind: fault.does.as, detail: 'the simulator lost the answer' };
      case 'exits':
      case 'repeats':
        return { do: 'answer', answers: call.commands.map((command, at) => this.#twisted(fault, call, command, answers[at])) };
      default:
        call.commands.forEach((command, at) => this.#remember(call, command, answers[at]));
        return undefined;
    }
  }

  #twisted(fault: CallFault, call: ShellCall, command: ShellCommand, answer: CommandResult | undefined): CommandResult {
    if (answer === undefined) throw new Error(`no answer to ${command.argv.join(' ')}`);
    if (!matchesCommand(fault, command)) return answer;
    if (fault.does.kind === 'exits') return { ...buildExitResult(fault.does), tookMs: answer.tookMs };
    return this.#lastAnswer(call, command) ?? answer;
  }

  #lastAnswer({ host }: ShellCall, { argv }: ShellCommand): CommandResult | undefined {
    return this.#answered.get(host)?.get(formatCommandLine(argv));
  }

  #remember({ host }: ShellCall, { argv }: ShellCommand, answer: CommandResult | undefined): void {
    if (answer === undefined) return;
    let answered = this.#answered.get(host);
    if (answered === undefined) this.#answered.set(host, (answered = new Map<string, CommandResult>()));
    answered.set(formatCommandLine(argv), answer);
  }

  #take(call: ShellCall, when: 'before' | 'after'): CallFault | undefined {
    const armed = this.#armed.find(({ fault, left }) => left > 0 && getInjectionPoint(fault, call) === when && matchesCall(fault, call));
    if (armed === undefined) return undefined;
    armed.left--;
    return armed.fault;
  }
}

/** What twists one answer among several waits until the others are known. */
function getInjectionPoint({ does, command }: CallFault, { commands }: ShellCall): 'before' | 'after' {
  if (does.kind === 'fails' || does.kind === 'kills') return does.when;
  return (does.kind === 'exits' || does.kind === 'repeats') && command !== undefined && commands.length > 1 ? 'after' : 'before';
}

function buildExitResult({ exitCode, stdout, stderr }: Extract<CallFault['does'], { kind: 'exits' }>): Omit<CommandResult, 'tookMs'> {
  return { exitCode, stdout, stderr };
}

/** Nearly all questions are the same few, asked again and again. */
const commandLineCache = new WeakMap<Argv, string>();

function formatCommandLine(argv: Argv): string {
  let text = commandLineCache.get(argv);
  if (text === undefined) commandLineCache.set(argv, (text = argv.join(' ')));
  return text;
}

function matchesCall(fault: CallFault, call: ShellCall): boolean {
  const { host, index } = fault;
  if (host !== undefined && host !== call.host) return false;
  if (index !== undefined && index !== call.index) return false;
  return call.commands.some((command) => matchesCommand(fault, command));
}

function matchesCommand({ command }: CallFault, { argv }: ShellCommand): boolean {
  return command === undefined || `${formatCommandLine(argv)} `.includes(command);
}
