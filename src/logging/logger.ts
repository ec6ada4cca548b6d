/** Creates the service log. pino builds the records, and each one is written as a single line of text with its secrets removed. */
import { pino, type Level, type Logger } from 'pino';
import { redactDeep } from '../model/secrets/redact.ts';
import type { Clock } from '../ports/clock.ts';
import { formatJournaldPriorityPrefix } from './journald.ts';
import { formatLogLine } from './log-line.ts';

export type { Logger } from 'pino';

export interface LoggerOptions {
  readonly clock: Clock;
  readonly level: 'info' | 'debug';
  /** Whether the lines go to journald, which wants a priority prefix and adds the time itself. */
  readonly journal: boolean;
  readonly write: (line: string) => void;
  /** Removes the configured secrets from a text. */
  readonly redact: (text: string) => string;
}

interface LogRecord {
  readonly level: Level;
  readonly time: number;
  readonly [field: string]: unknown;
}

/** Fields with these names are hidden even if their value is not one of the configured secrets. */
const secretFields = ['password', 'secret', 'token'];

/**
 * Creates the service logger. Callers should use constant messages and pass data as fields, as in `log.warn({ host }, 'connection lost')`.
 */
export function createLogger({ clock, level, journal, write, redact }: LoggerOptions): Logger {
  const writeRecord = (json: string): void => {
    const { level: recordLevel, time, ...fields } = JSON.parse(json) as LogRecord;
    const prefix = journal ? formatJournaldPriorityPrefix(recordLevel) : formatTimePrefix(recordLevel, time);
    // Secrets are redacted twice: in each value, because quoting could alter a secret so that it no longer matches, and in the finished
    // line, because adjacent values could together form a secret.
    write(`${prefix}${redact(formatLogLine(redactDeep(fields, redact)))}\n`);
  };
  return pino(
    {
      level,
      base: null,
      timestamp: () => `,"time":${clock.now()}`,
      formatters: { level: (label) => ({ level: label }) },
      serializers: { err: (err: unknown) => (err instanceof Error ? { message: joinCauses(err) } : err) },
      redact: { paths: secretFields.flatMap((name) => [name, `*.${name}`]), censor: '[secret]' },
    },
    { write: writeRecord },
  );
}

function formatTimePrefix(level: Level, timeMs: number): string {
  return `${new Date(timeMs).toISOString()} ${(level === 'warn' ? 'warning' : level).padEnd(7)} `;
}

function joinCauses({ message, cause }: Error): string {
  return cause instanceof Error ? `${message}: ${joinCauses(cause)}` : message;
}
