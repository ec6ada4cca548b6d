/** Reads the current version of a generated file from the repository. */
import { readFileSync } from 'node:fs';

export function readRepositoryFile(path: string): string {
  return readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
}

/** Reads a file of Markdown in which each `### NAME` begins the details of one key or command. */
export function readDetailSections(path: string): ReadonlyMap<string, string> {
  const [, ...sections] = readRepositoryFile(path).split(/^### /m);
  return new Map(sections.map((text) => [text.slice(0, text.indexOf('\n')), text.slice(text.indexOf('\n')).trim()]));
}

/** Returns the existing file if the new text differs only in its numbers, so that small timing changes do not alter the docs. */
export function keepFileIfOnlyNumbersDiffer(path: string, generatedText: string): string {
  const existingText = readRepositoryFile(path);
  const maskNumbers = (text: string) => text.replaceAll(/\d+ min( \d+ s)?|[\d.]+/g, '#');
  return maskNumbers(generatedText) === maskNumbers(existingText) ? existingText : generatedText;
}
