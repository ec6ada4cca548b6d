import { findCommandSpans } from '../../src/upgrade/advice/find-commands.ts';
import { isRichText, toTextParts } from '../../src/model/text/rich-text.ts';

/** Lists what a reader would take for commands to run, judged by the words alone. */
export function listApparentCommands(text: string): readonly string[] {
  return findCommandSpans(text).flatMap(({ start, end, isMention }) => (isMention ? [] : text.slice(start, end)));
}

/** Lists the apparent commands in the `advice` fields of a document that no view would offer, because they have lost their mark. */
export function listUnmarkedCommands(document: object): readonly string[] {
  return Object.entries(document).flatMap(([name, value]: [string, unknown]) => {
    if (!isRichText(value)) return typeof value === 'object' && value !== null ? listUnmarkedCommands(value) : [];
    return name === 'advice' ? toTextParts(value).flatMap(({ kind, text }) => (kind === 'prose' ? listApparentCommands(text) : [])) : [];
  });
}
