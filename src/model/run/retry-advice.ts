/** The advice of a pause is written for a run that will be resumed. This module adapts it to a run that goes on in another way. */
import type { PauseReason } from './pause.ts';
import { fromTextParts, toTextParts, type RichText, type TextPart } from '../text/rich-text.ts';

/** Replaces `proxroll resume`, and keeps its options. */
export function replaceRetryCommand(advice: RichText, command: RichText): RichText {
  const replace = ({ kind, text }: TextPart): TextPart => ({ kind, text: `${String(command)}${text.slice('proxroll resume'.length)}` });
  return fromTextParts(toTextParts(advice).map((part) => (isSubcommand(part, 'resume') ? replace(part) : part)));
}

/** Keeps the repair, and puts the command in place of all ways to continue the run. */
export function endAtRetryCommand(advice: RichText, command: RichText): RichText {
  const parts = toTextParts(advice);
  const index = parts.findIndex((part) => isSubcommand(part, 'resume') || isSubcommand(part, 'undrain'));
  return index === -1 ? advice : fromTextParts([...parts.slice(0, index), ...toTextParts(command)]);
}

function isSubcommand({ kind, text }: TextPart, name: string): boolean {
  return kind === 'command' && `${text} `.startsWith(`proxroll ${name} `);
}

/** Replaces the advice, together with the field from which a view would write it again. */
export function withAdvice({ nextWindow: _nextWindow, ...reason }: PauseReason, advice: RichText): PauseReason {
  return { ...reason, advice };
}
