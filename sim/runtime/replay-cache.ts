/**
 * Rehearsals that differ only in their fault go the same way until it strikes, to the byte. So what hosts say until then is worked out for the first
 * one that asks, and the others are told the same.
 */
import type { CommandResult, ShellCommand } from '../../src/ports/shell.ts';

interface RecordedCall {
  readonly atMs: number;
  readonly host: string;
  readonly commands: readonly ShellCommand[];
}

export class CallReplayCache {
  readonly #said: (RecordedCall & { readonly answers: readonly CommandResult[] })[] = [];

  /** For one more rehearsal, from its first call on. */
  again(): CallReplayer {
    let calls = 0;
    return (call) => {
      if (call.commands.some(dependsOnEarlierCalls)) return { keep: () => undefined };
      const place = calls++;
      const said = this.#said[place];
      if (said !== undefined && isSameCall(said, call)) return { answers: said.answers };
      return { keep: (answers) => void (this.#said[place] = { ...call, answers }) };
    };
  }
}

/** @returns the answers, or where to leave them once they are known */
export type CallReplayer = (
  call: RecordedCall,
) => { readonly answers: readonly CommandResult[] } | { readonly keep: (answers: readonly CommandResult[]) => void };

/** What it says depends on who has asked before: pmxcfs counts its changes when it is asked, and pvesh draws the order of its rows. */
function dependsOnEarlierCalls({ argv: [program, path], effect }: ShellCommand): boolean {
  return effect === 'changes' || program === 'pvesh' || path === '/etc/pve/.version';
}

function isSameCall(a: RecordedCall, b: RecordedCall): boolean {
  const isAsked = ({ argv }: ShellCommand, at: number): boolean =>
    argv === b.commands[at]?.argv || argv.join() === b.commands[at]?.argv.join();
  return a.atMs === b.atMs && a.host === b.host && a.commands.length === b.commands.length && a.commands.every(isAsked);
}
