/** Options that several commands share, and what commander has no way for. */
import { type Command, InvalidArgumentError } from 'commander';

/** What a plan or a run can be limited to. */
export interface RunScopeOptions {
  readonly node?: readonly string[];
  readonly stage?: readonly string[];
  readonly rebootOnly?: true;
  readonly renew?: true;
}

export function addNodeAndStageOptions(command: Command): Command {
  const stages = 'only this part: pve, guests, machines, unifi, certificates or exporters; may be given several times';
  return command
    .option('--node <name>', 'only this node; may be given several times', collectRepeatedOption)
    .option('--stage <name>', stages, collectRepeatedOption);
}

/** An option that may be given several times, as commander wants it told. */
export function collectRepeatedOption(value: string, before: readonly string[] = []): readonly string[] {
  return before.includes(value) ? before : [...before, value];
}

export function parseWholeNumberOption(text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new InvalidArgumentError('It must be a whole number.');
  return Number(text);
}

/** Where the command above has `--json` too, commander gives it to that one. */
export function hasJsonOption(command: Command): boolean {
  return command.optsWithGlobals<{ json?: true }>().json === true;
}
