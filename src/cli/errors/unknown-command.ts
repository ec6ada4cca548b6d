/** Suggests the one command that was most likely meant by an unknown one. */
import { findClosestMatch } from '../../config/parsing/did-you-mean.ts';
import { listTopLevelKeys } from '../../config/key-reference.ts';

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
 * @param commands The names of the commands that exist.
 */
export function formatUnknownCommand(word: string, commands: readonly string[]): string {
  const guess = guessedCommands.find(([guesses]) => guesses.split(' ').includes(word.toLowerCase()));
  const explainSetting = listTopLevelKeys().includes(word) ? `explain ${word}` : undefined;
  const [, command = findClosestMatch(word, commands) ?? explainSetting, note] = guess ?? [];
  const suggestion = command === undefined ? '' : `\n(Did you mean ${command}?${note === undefined ? '' : ` ${note}`})`;
  return `error: unknown command '${word}'${suggestion}`;
}
