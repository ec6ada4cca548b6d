/** Lays advice out as sentences to read and commands to paste, each on a line of its own. */
import { isDestructiveCommand } from './destructive-commands.ts';
import { toSingleLine } from './untrusted-text.ts';
import { toTextParts, type RichText, type TextPart } from './rich-text.ts';

/** Leaves out the punctuation that only separates a command from its sentence. */
export function splitAdvice(advice: RichText): readonly TextPart[] {
  const parts: TextPart[] = [];
  for (const [index, { kind, text }] of toTextParts(advice).entries()) {
    const followsCommand = kind === 'prose' && index > 0;
    const [punctuation = '', parenthesis] = (followsCommand ? /^["`]?(\))?[;,.:]?/.exec(text) : undefined) ?? [];
    if (parenthesis !== undefined) removeOpeningParenthesis(parts);
    const precedesCommand = kind === 'prose' && index < toTextParts(advice).length - 1;
    const rest = text.slice(punctuation.length);
    parts.push({ kind, text: precedesCommand ? rest.replace(/["`]$/, '') : rest });
  }
  return parts.map((part) => ({ ...part, text: toSingleLine(part.text) })).filter((part) => part.text !== '');
}

/** Puts words between a destructive command and the commands next to it, so that they do not form a block to paste. */
export function separateDestructiveCommands(parts: readonly TextPart[]): readonly TextPart[] {
  return parts.flatMap((part, index): TextPart[] => {
    const previous = parts[index - 1];
    if (part.kind !== 'command' || previous?.kind !== 'command') return [part];
    if (isDestructiveCommand(part.text)) return [{ kind: 'prose', text: 'then (this cannot be undone):' }, part];
    return isDestructiveCommand(previous.text) ? [{ kind: 'prose', text: 'once that has succeeded:' }, part] : [part];
  });
}

/** Turns `free up space (on pve1:` into `free up space; on pve1:`, and `free up space (` into `free up space:`. */
function removeOpeningParenthesis(parts: TextPart[]): void {
  const index = parts.map(({ kind, text }) => kind === 'prose' && /\([^()]*$/.test(text)).lastIndexOf(true);
  const part = parts[index];
  if (part === undefined) return;
  const text = part.text.replace(/ ?\(([^()]*)$/, (_, inside: string) => (inside === '' ? ':' : `; ${inside}`));
  parts[index] = { kind: 'prose', text: text.replace(/^[:;]/, '') };
}
