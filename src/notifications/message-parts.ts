/** Divides the lines of a message into sentences and commands. The result only affects the layout. */
import type { NotificationFact } from '../model/notifications/message.ts';
import { splitAdvice } from '../model/text/advice-parts.ts';
import type { AdviceStep } from '../model/text/advice-steps.ts';
import { isDestructiveCommand } from '../model/text/destructive-commands.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import { fromTextParts, toTextParts, type RichText, type TextPart } from '../model/text/rich-text.ts';

export function splitFact({ value, steps }: NotificationFact): readonly TextPart[] {
  return separateDestructiveCommands(steps?.flatMap(splitStep) ?? splitAdvice(value));
}

export function splitText(text: RichText): readonly TextPart[] {
  const lines: TextPart[][] = [[]];
  for (const part of toTextParts(text)) {
    const [first = '', ...rest] = part.kind === 'prose' ? part.text.split('\n') : [part.text];
    lines.at(-1)?.push({ ...part, text: first });
    lines.push(...rest.map((line) => [{ ...part, text: line }]));
  }
  return separateDestructiveCommands(lines.map(fromTextParts).flatMap(splitAdvice));
}

function splitStep({ text, command }: AdviceStep): readonly TextPart[] {
  return [
    ...(text === '' ? [] : [{ kind: 'prose', text: `${toSingleLine(text)}${command === undefined ? '' : ':'}` } as const]),
    ...(command === undefined ? [] : [{ kind: 'command', text: toSingleLine(command) } as const]),
  ];
}

/** Puts a word between a destructive command and its neighbours, so that they do not form a block to paste. */
function separateDestructiveCommands(parts: readonly TextPart[]): readonly TextPart[] {
  return parts.flatMap((part, index): readonly TextPart[] => {
    const previous = parts[index - 1];
    const isBlock = previous?.kind === 'command' && part.kind === 'command';
    return isBlock && [previous.text, part.text].some(isDestructiveCommand) ? [{ kind: 'prose', text: 'then:' }, part] : [part];
  });
}
