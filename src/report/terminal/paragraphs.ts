/** Lays out the paragraphs of a mail for the terminal. */
import { listStatementParts } from '../../model/notifications/layout.ts';
import { sortParagraphs, type Paragraph, type ParagraphLevel, type Statement } from '../../model/notifications/paragraph.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { createColourizer, type TerminalColour } from './terminal.ts';
import { layOutParts, wrapText, wrapWithIndent } from './text-layout.ts';

const levelColours: Readonly<Partial<Record<ParagraphLevel, TerminalColour>>> = { urgent: 'red', important: 'yellow', success: 'green' };

export function formatParagraphs(paragraphs: readonly Paragraph[], { width, colour }: TextOutputOptions): string {
  const colourize = createColourizer(colour);
  const formatBody = (indent: string, statement: Statement): readonly string[] => {
    const parts = listStatementParts(statement);
    return parts.length === 0 ? [] : layOutParts(indent, parts, width);
  };
  return sortParagraphs(paragraphs)
    .map((paragraph) => {
      const { level, headline, fullHeadline = headline, code, members = [] } = paragraph;
      const tone = levelColours[level];
      return [
        ...wrapText(`${fullHeadline}${code === undefined ? '' : ` [${code}]`}.`, width).map((line) =>
          tone === undefined ? line : colourize(tone, line),
        ),
        ...formatBody('  ', paragraph),
        ...members.flatMap((member) => [...wrapWithIndent('  ', `${member.headline}.`, width), ...formatBody('    ', member)]),
      ].join('\n');
    })
    .join('\n\n');
}
