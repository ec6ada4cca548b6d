/** The commands as the program itself has them: the manual page and the completions are made from this. */
import type { Argument, Command } from 'commander';
import type { CliEnvironment } from '../src/cli/interfaces.ts';
import { buildCliProgram } from '../src/cli/program.ts';
import { CliSession } from '../src/cli/session.ts';

export interface CliCommandInfo {
  /** `history show`; empty for the program. */
  readonly path: string;
  readonly description: string;
  readonly arguments: readonly {
    readonly name: string;
    readonly description: string;
    readonly required: boolean;
    readonly variadic: boolean;
  }[];
  readonly options: readonly CliOptionInfo[];
  readonly commands: readonly CliCommandInfo[];
}

export interface CliOptionInfo {
  /** `-o`, `--output`. */
  readonly names: readonly string[];
  /** `<file>` where it takes a value. */
  readonly value?: string;
  readonly description: string;
}

export function buildCliCommandTree(): CliCommandInfo {
  const out = { colour: false, columns: () => 80, write: () => undefined };
  // What is built is only looked at: nothing else of the entrance is needed for that.
  const session = new CliSession({ version: '', out, err: out } as unknown as CliEnvironment);
  return describeCommand(buildCliProgram(session), '');
}

function describeCommand(command: Command, path: string): CliCommandInfo {
  const within = (name: string) => (path === '' ? name : `${path} ${name}`);
  return {
    path,
    description: command.description(),
    arguments: command.registeredArguments.map((argument: Argument) => ({
      name: argument.name(),
      description: argument.description,
      required: argument.required,
      variadic: argument.variadic,
    })),
    options: [
      ...command.options.filter((option) => !option.hidden).map(describeOption),
      { names: ['-h', '--help'], description: 'show this help' },
    ],
    // Those that only our own units call are hidden.
    commands: command
      .createHelp()
      .visibleCommands(command)
      .flatMap((child) => (command.commands.includes(child) ? [describeCommand(child, within(child.name()))] : [])),
  };
}

function describeOption({ flags, description }: { readonly flags: string; readonly description: string }): CliOptionInfo {
  const value = /<[^>]+>/.exec(flags)?.[0];
  return { names: flags.match(/--?[a-z][a-z-]*/g) ?? [], ...(value === undefined ? {} : { value }), description };
}

/** The program and everything below it. */
export function listCliCommands(command: CliCommandInfo = buildCliCommandTree()): readonly CliCommandInfo[] {
  return [command, ...command.commands.flatMap(listCliCommands)];
}
