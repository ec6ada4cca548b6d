/** Divides the lines of a message into sentences and commands. The result only affects the layout. */
import type { NotificationFact } from '../model/notifications/message.ts';
import { splitAdvice, splitLabelledAdvice, type AdvicePart } from '../model/text/advice-parts.ts';
import type { AdviceStep } from '../model/text/advice-steps.ts';
import { isDestructiveCommand } from '../model/text/destructive-commands.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';

/** The values with these names are all advice. Others may quote a program, which must not look like a command to paste. */
const adviceNamePattern = /^(next$|report$|holds up$|blocked by$|temporary change$|(to|or|if) )/;

export function splitFact({ name, value, steps }: NotificationFact): readonly AdvicePart[] {
  if (steps !== undefined) return separateDestructiveCommands(steps.flatMap(splitStep));
  const text = toSingleLine(value);
  if (name === 'seen') return [{ kind: 'prose', text }];
  return separateDestructiveCommands(adviceNamePattern.test(name) ? splitAdvice(text) : splitLabelledAdvice(text));
}

export function splitText(text: string): readonly AdvicePart[] {
  return separateDestructiveCommands(text.split('\n').flatMap(splitAdvice));
}

function splitStep({ text, command }: AdviceStep): readonly AdvicePart[] {
  return [
    ...(text === '' ? [] : [{ kind: 'prose', text: `${toSingleLine(text)}${command === undefined ? '' : ':'}` } as const]),
    ...(command === undefined ? [] : [{ kind: 'command', text: toSingleLine(command) } as const]),
  ];
}

/** Puts a word between a destructive command and its neighbours, so that they do not form a block to paste. */
function separateDestructiveCommands(parts: readonly AdvicePart[]): readonly AdvicePart[] {
  return parts.flatMap((part, index): readonly AdvicePart[] => {
    const previous = parts[index - 1];
    const isBlock = previous?.kind === 'command' && part.kind === 'command';
    return isBlock && [previous.text, part.text].some(isDestructiveCommand) ? [{ kind: 'prose', text: 'then:' }, part] : [part];
  });
}
