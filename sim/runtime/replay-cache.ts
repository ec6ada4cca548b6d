/**
 * Rehearsals that differ only in their fault behave identically until the fault is injected. The command results up to that
 * point are therefore computed for the first rehearsal and replayed for the others.
 */
import type { CommandResult, ShellCommand } from '../../src/ports/shell.ts';

interface RecordedCall {
  readonly atMs: number;
  readonly host: string;
  readonly commands: readonly ShellCommand[];
}

export class CallReplayCache {
  readonly #recorded: (RecordedCall & { readonly answers: readonly CommandResult[] })[] = [];

  /** Returns a replayer for one more rehearsal, starting at its first call. */
  createReplayer(): CallReplayer {
    let calls = 0;
    return (call) => {
      if (call.commands.some(dependsOnEarlierCalls)) return { keep: () => undefined };
      const position = calls++;
      const recorded = this.#recorded[position];
      if (recorded !== undefined && isSameCall(recorded, call)) return { answers: recorded.answers };
      return { keep: (answers) => void (this.#recorded[position] = { ...call, answers }) };
    };
  }
}

/** Returns the cached results of a call, or a callback that stores them once they are known. */
export type CallReplayer = (
  call: RecordedCall,
) => { readonly answers: readonly CommandResult[] } | { readonly keep: (answers: readonly CommandResult[]) => void };

/** Returns whether a command must not be replayed. pmxcfs counts its changes when it is queried, and pvesh shuffles its rows. */
function dependsOnEarlierCalls({ argv: [program, path], effect }: ShellCommand): boolean {
  return effect === 'changes' || program === 'pvesh' || path === '/etc/pve/.version';
}

function isSameCall(a: RecordedCall, b: RecordedCall): boolean {
  const hasSameArgv = ({ argv }: ShellCommand, index: number): boolean =>
    argv === b.commands[index]?.argv || argv.join() === b.commands[index]?.argv.join();
  return a.atMs === b.atMs && a.host === b.host && a.commands.length === b.commands.length && a.commands.every(hasSameArgv);
}
