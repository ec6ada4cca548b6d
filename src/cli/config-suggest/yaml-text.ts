/** Formats the pieces of a suggested configuration. Guests choose some of this text, so none of it may begin a line of its own. */
import { escapeControlCharacters, toSingleLine } from '../../model/text/untrusted-text.ts';
import { wrapText } from '../../report/terminal/text-layout.ts';

const commentWidth = 94;

export function formatComment(text: string): readonly string[] {
  return wrapText(toSingleLine(text, 1000), commentWidth).map((line) => `# ${line}`);
}

/** Quotes a name if YAML would read it as something other than a string, such as `no`. */
export function quoteName(name: string): string {
  const isPlain = /^[a-z][\w.-]*$/i.test(name) && !/^(y|n|yes|no|on|off|true|false|null)$/i.test(name);
  return isPlain ? name : escapeControlCharacters(JSON.stringify(name));
}

export function formatEntry(key: string | number, settings: readonly string[]): string {
  return `${key}: { ${settings.join(', ')} }`;
}

export function formatSection(key: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`${key}:`, ...lines.map((line) => `  ${line}`)];
}
