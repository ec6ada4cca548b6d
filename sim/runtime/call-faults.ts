/**
 * Faults that affect a single shell call: it fails, returns the wrong output or hangs. A scenario arms the fault, and a shell
 * hook injects it.
 */
import type { CommandResult, Argv, ShellCommand, ShellErrorKind } from '../../src/ports/shell.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from './shell.ts';

/** A fault that affects the next matching call, or the next few. */
export interface CallFault {
  /** A description that is reported if the fault never triggers. */
  readonly title?: string;
  readonly host?: string;
  /** The text that the command line must contain, with arguments separated by spaces. */
  readonly command?: string;
  /** The position of the call, counted from 1. */
  readonly index?: number;
  /** The number of calls to affect. The default is 1. */
  readonly times?: number;
  readonly does:
    | { readonly kind: 'fails'; readonly as: ShellErrorKind; readonly when: 'before' | 'after' }
    | { readonly kind: 'exits'; readonly exitCode: number; readonly stdout: string; readonly stderr: string }
    /** The call returns the previous output of the same command, or the real output if there is none. */
    | { readonly kind: 'repeats' }
    | { readonly kind: 'slow'; readonly factor: number }
    | { readonly kind: 'never' }
    | { readonly kind: 'kills'; readonly when: 'before' | 'after'; readonly kill: () => void };
}

/** Injects call faults through shell hooks. If a call has several commands, only the one that the fault names gets the wrong output. */
export class CallFaultInjector implements ShellHooks {
  readonly #armed: { fault: CallFault; left: number }[] = [];
  /** The last real result of each command, by host and command line. */
  readonly #lastResults = new Map<string, Map<string, CommandResult>>();

  arm(fault: CallFault): void {
    this.#armed.push({ fault, left: fault.times ?? 1 });
  }

  /** The titles of the armed faults that never matched a call. */
  get untriggered(): readonly string[] {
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
        return { do: 'answer', answers: call.commands.map((command, index) => this.#alterResult(fault, call, command, answers[index])) };
      default:
        call.commands.forEach((command, index) => this.#remember(call, command, answers[index]));
        return undefined;
    }
  }

  #alterResult(fault: CallFault, call: ShellCall, command: ShellCommand, answer: CommandResult | undefined): CommandResult {
    if (answer === undefined) throw new Error(`no answer to ${command.argv.join(' ')}`);
    if (!matchesCommand(fault, command)) return answer;
    if (fault.does.kind === 'exits') return { ...buildExitResult(fault.does), tookMs: answer.tookMs };
    return this.#lastAnswer(call, command) ?? answer;
  }

  #lastAnswer({ host }: ShellCall, { argv }: ShellCommand): CommandResult | undefined {
    return this.#lastResults.get(host)?.get(formatCommandLine(argv));
  }

  #remember({ host }: ShellCall, { argv }: ShellCommand, answer: CommandResult | undefined): void {
    if (answer === undefined) return;
    let results = this.#lastResults.get(host);
    if (results === undefined) this.#lastResults.set(host, (results = new Map<string, CommandResult>()));
    results.set(formatCommandLine(argv), answer);
  }

  #take(call: ShellCall, when: 'before' | 'after'): CallFault | undefined {
    const armed = this.#armed.find(({ fault, left }) => left > 0 && getInjectionPoint(fault, call) === when && matchesCall(fault, call));
    if (armed === undefined) return undefined;
    armed.left--;
    return armed.fault;
  }
}

/** A fault that alters one of several results is injected after the call, when the other results are known. */
function getInjectionPoint({ does, command }: CallFault, { commands }: ShellCall): 'before' | 'after' {
  if (does.kind === 'fails' || does.kind === 'kills') return does.when;
  return (does.kind === 'exits' || does.kind === 'repeats') && command !== undefined && commands.length > 1 ? 'after' : 'before';
}

function buildExitResult({ exitCode, stdout, stderr }: Extract<CallFault['does'], { kind: 'exits' }>): Omit<CommandResult, 'tookMs'> {
  return { exitCode, stdout, stderr };
}

/** Most calls repeat the same few commands, so their joined command lines are cached. */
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
