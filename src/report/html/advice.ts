/** Renders advice for the web UI and the HTML report. Each command has a line of its own, which one click selects. */
import { separateDestructiveCommands, splitAdvice } from '../../model/text/advice-parts.ts';
import { isDestructiveCommand } from '../../model/text/destructive-commands.ts';
import { markup, type SafeHtml } from './markup.ts';
import { capitalizeSentence } from '../terminal/text-layout.ts';
import type { RichText, TextPart } from '../../model/text/rich-text.ts';

export function renderAdvice(advice: RichText): SafeHtml {
  return renderAdviceParts(splitAdvice(advice));
}

/** Capitalizes the advice, unless it begins with a command. */
export function renderAdviceAsSentence(advice: RichText): SafeHtml {
  return renderAdvice(capitalizeSentence(advice));
}

export function renderAdviceParts(parts: readonly TextPart[]): SafeHtml {
  return markup`${separateDestructiveCommands(parts).map(({ kind, text }, index, all) => {
    if (kind === 'command') return markup` <code class="${isDestructiveCommand(text) ? 'command destructive' : 'command'}">${text}</code> `;
    return all[index - 1]?.kind === 'prose' ? markup`<br>${text}` : markup`${text}`;
  })}`;
}
