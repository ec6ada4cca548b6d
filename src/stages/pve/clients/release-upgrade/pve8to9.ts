/** Runs `pve8to9`, Proxmox's checklist for the upgrade to Proxmox VE 9, and parses its report. Source: PVE::CLI::pve8to9. */
import { readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, rawQuery, type CommandOutputOrigin, type Query } from '../../../../clients/core/query.ts';
import { redactLikelySecrets } from '../../../../model/secrets/redact.ts';
import { maxReasonLength, toSingleLine } from '../../../../model/text/untrusted-text.ts';

export interface Pve8to9Message {
  readonly level: 'NOTICE' | 'WARN' | 'FAIL';
  /** The whole message on one line. */
  readonly text: string;
}

/** The limit is generous, because `--full` mounts each stopped container. */
const timeoutS = 600;

/**
 * Returns the notices, warnings and failures that `pve8to9 --full` reports. The exit code is 0 even if checks fail, so only a summary that
 * agrees with the messages proves that the report is complete.
 */
export const pve8to9Query: Query<readonly Pve8to9Message[]> = rawQuery(
  {
    // `timeout` is part of the command, because nothing else ends a command that runs through sudo.
    ...readOnlyCommand((timeoutS + 30) * 1000, 'env', 'ANSI_COLORS_DISABLED=1', 'timeout', '-k', '10', `${timeoutS}`, 'pve8to9', '--full'),
    maxOutputBytes: 1024 * 1024,
  },
  (result, source, fail) => {
    if (result.exitCode === 124) throw createUnparsableOutputError(source, 'the summary', `none after ${timeoutS / 60} minutes`);
    if (result.exitCode !== 0) throw fail();
    return parseReport(result.stdout, source);
  },
);

const colourCodePattern = /\u001b\[[\d;]{0,20}m/g;

function parseReport(output: string, source: CommandOutputOrigin): readonly Pve8to9Message[] {
  const lines = output.replace(colourCodePattern, '').split('\n');
  const summaryStart = lines.lastIndexOf('= SUMMARY =');
  if (summaryStart === -1) throw createUnparsableOutputError(source, 'the summary', describeEndOfOutput(lines));
  const messages = splitIntoMessages(lines.slice(0, summaryStart));
  const count = (...levels: readonly string[]) => messages.filter(({ level }) => levels.includes(level)).length;
  const counted = {
    TOTAL: count('PASS', 'SKIP', 'NOTICE', 'WARN', 'FAIL'),
    PASSED: count('PASS'),
    SKIPPED: count('SKIP'),
    WARNINGS: count('WARN'),
    FAILURES: count('FAIL'),
  };
  const summary = lines.slice(summaryStart).join('\n');
  for (const [label, actual] of Object.entries(counted)) {
    const reported = new RegExp(`^${label}: +(\\d+)\\n`, 'm').exec(summary)?.[1];
    if (reported === undefined) throw createUnparsableOutputError(source, `${label} in the summary`, summary);
    if (Number(reported) !== actual)
      throw createUnparsableOutputError(source, 'the report', `${actual} messages, but its summary says ${label}: ${reported}`);
  }
  if (counted.TOTAL === 0) throw createUnparsableOutputError(source, 'the report', 'no checks');
  return messages.flatMap(({ level, parts }) =>
    level === 'NOTICE' || level === 'WARN' || level === 'FAIL' ? [{ level, text: joinMessageLines(parts) }] : [],
  );
}

/** The last lines of a report are not quoted, because the word after `PASS:` would be redacted as a password. */
function describeEndOfOutput(lines: readonly string[]): string {
  const heading = lines.filter(isHeading).at(-1);
  return heading === undefined ? lines.slice(-3).join(' ') : `a report that ends in the section ${heading}`;
}

function isHeading(line: string): boolean {
  return line.startsWith('= ') && line.endsWith(' =');
}

/** A message continues over empty and unindented lines, until the next message, heading or progress line. */
function splitIntoMessages(lines: readonly string[]): readonly { readonly level: string; readonly parts: readonly string[] }[] {
  const messages: { level: string; parts: string[] }[] = [];
  let openParts: string[] | undefined;
  for (const line of lines) {
    const level = /^(PASS|SKIP|INFO|NOTICE|WARN|FAIL): /.exec(line)?.[1];
    if (level !== undefined) messages.push({ level, parts: (openParts = [line.slice(level.length + 2)]) });
    else if (isHeading(line) || line.endsWith('..')) openParts = undefined;
    else openParts?.push(line);
  }
  return messages;
}

function joinMessageLines(parts: readonly string[]): string {
  const text = parts.flatMap((part) => part.trim() || []).join(' ');
  return toSingleLine(redactLikelySecrets(text.slice(0, 2 * maxReasonLength)), maxReasonLength);
}
