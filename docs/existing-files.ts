/** Generated files as they are in the repository. */
import { readFileSync } from 'node:fs';

export function readRepositoryFile(path: string): string {
  return readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
}

/** @returns the file as it is when `made` differs from it in figures only: a second more or less is no other text */
export function keepFileIfOnlyNumbersDiffer(path: string, made: string): string {
  const before = readRepositoryFile(path);
  const withoutFigures = (text: string) => text.replaceAll(/\d+ min( \d+ s)?|[\d.]+/g, '#');
  return withoutFigures(made) === withoutFigures(before) ? before : made;
}
