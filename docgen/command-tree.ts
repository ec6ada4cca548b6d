/** Reads the command tree from the program itself. The man page and the shell completions are generated from it. */
import type { Argument, Command } from 'commander';
import type { CliEnvironment } from '../src/cli/interfaces.ts';
import { buildCliProgram } from '../src/cli/program.ts';
import { CliSession } from '../src/cli/session.ts';

export interface CliCommandInfo {
  /** The path is the command's full name, such as `history show`. It is empty for the program itself. */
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
  /** The names include their dashes, as in `-o` and `--output`. */
  readonly names: readonly string[];
  /** If the option takes a value, this is its placeholder, such as `<file>`. */
  readonly value?: string;
  readonly description: string;
}

/** @param hiddenCommands The hidden commands to list as well. */
export function buildCliCommandTree(hiddenCommands: readonly string[] = []): CliCommandInfo {
  const out = { colour: false, columns: () => 80, write: () => undefined };
  // The program is only inspected and never run, so it needs no other part of the environment.
  const session = new CliSession({ version: '', out, err: out } as unknown as CliEnvironment);
  const program = buildCliProgram(session);
  const tree = describeCommand(program, '');
  const hidden = program.commands.filter((command) => hiddenCommands.includes(command.name()));
  return { ...tree, commands: [...tree.commands, ...hidden.map((command) => describeCommand(command, command.name()))] };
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
    // Hidden commands are left out, because they are old names or only our own systemd units call them.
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

/** Returns the command and all of its subcommands as a flat list. */
export function listCliCommands(command: CliCommandInfo = buildCliCommandTree()): readonly CliCommandInfo[] {
  return [command, ...command.commands.flatMap(listCliCommands)];
}
