/** Turns a log record into the line that people read in the journal. */
import { escapeControlCharacters } from '../model/text/untrusted-text.ts';
import { posixQuoteAll } from '../model/text/posix-quote.ts';
import { redactArguments } from '../model/secrets/redact.ts';

/** Formats a record as a single line, such as `command (host=pve2 tookMs=12)`. */
export function formatLogLine({ msg, err, ...fields }: Readonly<Record<string, unknown>>): string {
  const pairs = Object.entries(fields).map(([name, value]) => `${name}=${formatField(name, value)}`);
  const message = [msg, formatError(err)].filter((part) => part !== undefined && part !== '').join(': ');
  const line = pairs.length === 0 ? message : `${message} (${pairs.join(' ')})`;
  // Line breaks and control characters are escaped, so that the output of another program cannot forge a log line or move the cursor.
  return escapeControlCharacters(joinLines(line.trim()));
}

/** Replaces each line break, and the white space around it, with ` / `. */
export function joinLines(text: string): string {
  return text.replace(/\s+/g, (space) => (/[\r\n]/.test(space) ? ' / ' : space));
}

function formatField(name: string, value: unknown): string {
  if (name === 'argv' && Array.isArray(value))
    return `\`${posixQuoteAll(redactArguments(value.map((word) => String(word).replaceAll('\0', ''))))}\``;
  if (name === 'tookMs' && typeof value === 'number') return String(Math.round(value));
  if (typeof value === 'string' && /^[^\s"=()]+$/.test(value)) return value;
  return JSON.stringify(value);
}

function formatError(err: unknown): string | undefined {
  if (err === undefined || err === null) return undefined;
  return typeof err === 'object' && 'message' in err && typeof err.message === 'string' ? err.message : JSON.stringify(err);
}
