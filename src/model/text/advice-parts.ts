/**
 * Splits a message into the sentences to read and the commands to paste.
 *
 * Journals of every release store advice as one line of text, so it is split when it is shown. Nothing is executed or decided from the
 * result. In advice, a command from the configuration must be quoted with `posixQuoteAll` and follow the words `by running:`.
 */
import { findCommandSpans } from './find-commands.ts';
import { isDestructiveCommand } from './destructive-commands.ts';

export interface AdvicePart {
  readonly kind: 'prose' | 'command';
  readonly text: string;
}

/** A message that also states a cause begins its advice with a label or a kept copy. What precedes them may quote another program. */
const adviceLabelPattern = /\b(?:[Nn]ext|by hand|undo it with): |\b(?:snapshot \S+|its backup) was kept\b/;

/** Splits a text that is all advice. The punctuation that only separates a command from its sentence is left out. */
export function splitAdvice(advice: string): readonly AdvicePart[] {
  return splitFrom(advice, 0);
}

/** Splits a text such as `not rebooted; next: proxroll run`, in which only the part after the label is advice. */
export function splitLabelledAdvice(message: string): readonly AdvicePart[] {
  return splitFrom(message, adviceLabelPattern.exec(message)?.index ?? message.length);
}

/** Lists the commands that the advice asks the reader to run, in their order. */
export function listAdviceCommands(advice: string): readonly string[] {
  return splitAdvice(advice).flatMap(({ kind, text }) => (kind === 'command' ? [text] : []));
}

/** Puts words between a destructive command and the commands next to it, so that they do not form a block to paste. */
export function separateDestructiveCommands(parts: readonly AdvicePart[]): readonly AdvicePart[] {
  return parts.flatMap((part, index): AdvicePart[] => {
    const previous = parts[index - 1];
    if (part.kind !== 'command' || previous?.kind !== 'command') return [part];
    if (isDestructiveCommand(part.text)) return [{ kind: 'prose', text: 'then (this cannot be undone):' }, part];
    return isDestructiveCommand(previous.text) ? [{ kind: 'prose', text: 'once that has succeeded:' }, part] : [part];
  });
}

function splitFrom(text: string, adviceStart: number): readonly AdvicePart[] {
  const spans = adviceStart === text.length ? [] : findCommandSpans(text);
  const parts: AdvicePart[] = [];
  let position = 0;
  for (const { start, end } of spans.filter((span) => !span.isMention && span.start >= adviceStart)) {
    parts.push(
      { kind: 'prose', text: text.slice(position, start).replace(/["`]$/, '') },
      { kind: 'command', text: text.slice(start, end) },
    );
    const [punctuation = '', parenthesis] = /^["`]?(\))?[;,.:]?/.exec(text.slice(end, end + 3)) ?? [];
    if (parenthesis !== undefined) removeOpeningParenthesis(parts);
    position = end + punctuation.length;
  }
  return [...parts, { kind: 'prose', text: text.slice(position) } as const]
    .map((part) => ({ ...part, text: part.text.trim() }))
    .filter((part) => part.text !== '');
}

/** Turns `free up space (on pve1:` into `free up space; on pve1:`, and `free up space (` into `free up space:`. */
function removeOpeningParenthesis(parts: AdvicePart[]): void {
  const index = parts.map(({ kind, text }) => kind === 'prose' && /\([^()]*$/.test(text)).lastIndexOf(true);
  const part = parts[index];
  if (part === undefined) return;
  const text = part.text.replace(/ ?\(([^()]*)$/, (_, inside: string) => (inside === '' ? ':' : `; ${inside}`));
  parts[index] = { kind: 'prose', text: text.replace(/^[:;]/, '') };
}
