/** Suggests the one command that was most likely meant by an unknown one. */
import { findClosestMatch } from '../../config/parsing/did-you-mean.ts';
import { findExplainedKey, findKeyByDescription, listTopLevelKeys } from '../../config/key-reference.ts';
import { findByDescription, type Described } from '../../model/text/description-search.ts';

/** Other tools use these words for what proxroll's commands do. A similar spelling would mislead here: `update` installs nothing here. */
const guessedCommands: readonly (readonly [guesses: string, command: string, note?: string])[] = [
  ['update', 'updates', 'To install them: proxroll run'],
  ['list pending refresh outdated', 'updates'],
  ['upgrade patch apply start install', 'run'],
  ['log logs', 'report', 'For the service log: journalctl -u proxroll'],
  ['reboot', 'run --reboot-only'],
  ['init configure enable wizard', 'setup'],
  ['mute silence snooze acknowledge ack', 'dismiss'],
  ['dry-run preview', 'plan'],
  ['simulate', 'rehearse'],
  ['doctor test verify', 'check'],
  ['validate', 'config check'],
  ['settings configuration', 'config show', 'For one setting: proxroll explain KEY'],
  ['continue retry', 'resume'],
  ['abort', 'cancel'],
  ['watch progress info', 'status'],
  ['skip exclude', 'hold'],
  ['ui gui dashboard', 'web'],
  ['version', '--version'],
];

/**
 * Formats the usage error for an unknown command.
 *
 * @param commands - The commands that exist.
 * @param options - Their subcommands and options, each named as it is typed. They count only if no command fits.
 */
export function formatUnknownCommand(word: string, commands: readonly Described[], options: readonly Described[]): string {
  const guess = guessedCommands.find(([guesses]) => guesses.split(' ').includes(word.toLowerCase()));
  const [, command = findMeantCommand(word, commands, options), note] = guess ?? [];
  const suggestion = command === undefined ? '' : `\n(Did you mean ${command}?${note === undefined ? '' : ` ${note}`})`;
  return `error: unknown command '${word}'${suggestion}`;
}

function findMeantCommand(word: string, commands: readonly Described[], options: readonly Described[]): string | undefined {
  const names = commands.map(({ name }) => name);
  const named = findClosestMatch(word, names) ?? (listTopLevelKeys().includes(word) ? `explain ${word}` : undefined);
  const described = named ?? (findByDescription(word, commands) ?? findByDescription(word, options))?.name;
  const key = described === undefined ? findKeyByDescription(word) : undefined;
  return key === undefined ? described : `explain ${findExplainedKey(key.split('.'))}`;
}
