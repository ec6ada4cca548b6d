/** Serializes what `--json` prints and what `report.json` holds. */
import { escapeControlCharacters } from '../model/text/untrusted-text.ts';

export function formatJsonOutput(document: object): string {
  return `${escapeControlCharacters(JSON.stringify(document, undefined, 2))}\n`;
}
