/** Renders `docs/commands.md`: an entry for each command, with its description and options, and its part of `command-details.in`. */
import assert from 'node:assert/strict';
import { buildCliCommandTree, listCliCommands, type CliCommandInfo } from './command-tree.ts';
import { readDetailSections } from './existing-files.ts';

function renderUsage({ path, arguments: given, options }: CliCommandInfo): string {
  const words = given.map(({ name, required, variadic }) => {
    const word = `${name.toUpperCase()}${variadic ? '...' : ''}`;
    return required ? word : `[${word}]`;
  });
  const flags = options.flatMap(({ names }) => (names.includes('--help') ? [] : `[${names.at(-1)}]`));
  return ['proxroll', path, ...words, ...flags].join(' ');
}

function renderEntry(command: CliCommandInfo, details: string | undefined): string {
  const { path, description } = command;
  return [
    `### \`${path}\``,
    `${description.charAt(0).toUpperCase()}${description.slice(1)}.`,
    ['```sh', ...listCliCommands(command).map(renderUsage), '```'].join('\n'),
    ...(details === undefined ? [] : [details]),
  ].join('\n\n');
}

export function renderCommandsPage(): string {
  const details = readDetailSections('docgen/command-details.in');
  const commands = [...buildCliCommandTree().commands].sort((one, other) => one.path.localeCompare(other.path, 'en'));
  for (const name of details.keys())
    assert.ok(
      commands.some(({ path }) => path === name),
      `there is no command ${name}`,
    );
  return `# Commands

\`--help\` and \`man proxroll\` describe each option and its value. Type the commands on proxroll's node, as root. Those for a guest or its disks, such as \`pct\` and \`lvcreate\`, belong on the guest's node.

Every command takes a machine by its name, its VMID, or a form such as \`ct/103\`. If a node and a guest share a name, write \`node:NAME\` or the VMID.

## All commands

${commands.map((command) => renderEntry(command, details.get(command.path))).join('\n\n')}
`;
}
