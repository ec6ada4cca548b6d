/** Builds the text that is appended to the configuration file, and reads the file as it would then be. */
import { formatConfigProblem, parseConfigText } from '../../config/load.ts';
import type { Config } from '../../config/schema.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { suggestionHeading } from '../../config/suggested-lines.ts';

export interface ConfigFileText {
  readonly file: string;
  readonly text: string;
}

export type Paragraph = readonly string[];

/** The text begins with a line break, because the file may not end with one. */
export function formatAddition(paragraphs: readonly Paragraph[], heading = suggestionHeading): string {
  const texts = paragraphs.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  return texts.length === 0 ? '' : `\n${[heading, ...texts].join('\n\n')}\n`;
}

/** @throws CommandRefusedError if the file is written in a way that allows no additions. */
export function parseWithAddition({ file, text }: ConfigFileText, paragraphs: readonly Paragraph[]): Config {
  const loaded = parseConfigText(`${text}${formatAddition(paragraphs)}`, file);
  if ('config' in loaded) return loaded.config;
  throw new CommandRefusedError(
    `nothing was suggested, because the lines could not be appended to ${file}`,
    loaded.problems.slice(0, 1).map(formatConfigProblem).join(''),
    'write each top-level key at the start of a line of its own, and use no YAML anchors for whole sections',
  );
}
