/** Renders advice for the web UI and the HTML report. Each command has a line of its own, which one click selects. */
import { separateDestructiveCommands, splitAdvice, splitLabelledAdvice, type AdvicePart } from '../../model/text/advice-parts.ts';
import { isDestructiveCommand } from '../../model/text/destructive-commands.ts';
import { markup, type SafeHtml } from './markup.ts';
import { capitalizeSentence } from '../terminal/text-layout.ts';

export function renderAdvice(advice: string): SafeHtml {
  return renderAdviceParts(splitAdvice(advice));
}

/** Capitalizes the advice, unless it begins with a command. */
export function renderAdviceAsSentence(advice: string): SafeHtml {
  return renderAdvice(splitAdvice(advice)[0]?.kind === 'command' ? advice : capitalizeSentence(advice));
}

/** Renders a text that may have advice after a label such as `next:`. */
export function renderLabelledAdvice(message: string): SafeHtml {
  return renderAdviceParts(splitLabelledAdvice(message));
}

export function renderAdviceParts(parts: readonly AdvicePart[]): SafeHtml {
  return markup`${separateDestructiveCommands(parts).map(({ kind, text }, index, all) => {
    if (kind === 'command') return markup` <code class="${isDestructiveCommand(text) ? 'command destructive' : 'command'}">${text}</code> `;
    return all[index - 1]?.kind === 'prose' ? markup`<br>${text}` : markup`${text}`;
  })}`;
}
