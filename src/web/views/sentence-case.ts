import type { RichText } from '../../model/text/rich-text.ts';
import { capitalize } from '../../model/text/sentences.ts';
import { capitalizeSentence } from '../../report/terminal/text-layout.ts';

/** Capitalizes a text, unless it begins with a program, a path, a package such as `apt-get`, or one of `names`. */
export function toSentenceCase(text: string, names?: readonly string[]): string;
export function toSentenceCase(text: RichText, names?: readonly string[]): RichText;
export function toSentenceCase(text: RichText, names?: readonly string[]): RichText {
  const [word = ''] = String(text).split(/[,:;]? |[.:;]$/, 1);
  return capitalize(word) === word ? text : capitalizeSentence(text, names);
}
