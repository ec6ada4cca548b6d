/** Extracts the reason for a failure from a program's log. */
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { findErrorLines, isFailureLineWithoutCause, getLastInformativeLines, stripErrorPrefix } from './error-lines.ts';
import { standingWarningPattern } from './standing-warnings.ts';
import { findPackageFailureCauses, findLogLineWhereDpkgWasKilled } from '../apt/failure-causes.ts';

const maxCauses = 3;
/** Causes are truncated because some messages repeat the whole command line that failed. */
const maxCauseLength = 300;

/**
 * Explains in one line why a program failed, without anything that looks like a secret.
 *
 * @param log The log of a systemd unit or Proxmox VE task, or the output of a command.
 */
export function findFailureCauseInLog(log: string): string {
  const lines = listProgramLines(dropOutputBeforeTask(log));
  const causes =
    [findPackageFailureCauses, findTaskCauses, findParameterCauses, findErrorLines, findLogLineWhereDpkgWasKilled]
      .map((finder) => finder(lines))
      .find((found) => found.length > 0) ?? getLastInformativeLines(lines, maxCauses);
  const redacted = causes.map((line) => redactLikelySecrets(stripErrorPrefix(withAnnouncedCause(line, lines))));
  const uniqueCauses = [...new Set(redacted.map((line) => truncateCause(line.replace(/\s+/g, ' '))))].filter((line) => line !== '');
  if (uniqueCauses.length === 0) return findExitMessage(log) ?? 'no error message was logged';
  const more = uniqueCauses.length > maxCauses ? [`and ${uniqueCauses.length - maxCauses} more`] : [];
  return [...uniqueCauses.slice(0, maxCauses), ...more].join(' / ');
}

/**
 * Adds the next log line to an error line that ends in a colon, such as dnf's "Transaction test error:", because the next line has the
 * actual cause.
 */
function withAnnouncedCause(cause: string, lines: readonly string[]): string {
  const announcement = stripErrorPrefix(cause);
  if (announcement !== '' && !announcement.endsWith(':')) return cause;
  const index = lines.findIndex((line) => stripErrorPrefix(line) === announcement);
  const nextLine = lines[index + 1] ?? '';
  // apt ends "Unable to connect to HOST:PORT:" with a colon too, but a line with a severity prefix is a separate message.
  return index === -1 || /^[EWN]: /.test(nextLine) ? cause : `${announcement} ${stripErrorPrefix(nextLine)}`;
}

/** Whatever `qm` or `pct` printed before it started its task did not stop it, so that counts only if the task itself printed nothing. */
function dropOutputBeforeTask(log: string): string {
  const fromTask = log.slice(Math.max(0, log.search(/^<[^>\n]{1,200}> starting task UPID:/m)));
  return listProgramLines(fromTask).some((line) => !standingWarningPattern.test(line)) ? fromTask : log;
}

const timestampPrefix =
  /^(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d |[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \S+ |proxroll-\S+\.service: (?=A process of this unit has been killed))/;

/** Matches the status messages that systemd, qm and pct write to the journal in addition to the program's own output. */
const bookkeeping: readonly RegExp[] = [
  /^(Started|Starting|Stopping|Stopped|Finished) \S+\.(service|timer)\b/,
  /^proxroll-\S+\.(service|timer): /,
  /^<[^>]+> (starting|end) task UPID:/,
  /^[a-zA-Z ]+(\d+)?: UPID:\S+$/,
  /^(task started by HA resource agent|TASK OK)$/,
  /^-- .* --$/,
];

/**
 * Splits a log into the lines that the program itself printed. Leading whitespace is kept, because apt and dpkg indent lines that belong
 * together.
 */
function listProgramLines(log: string): readonly string[] {
  return log
    .split('\n')
    .map((line) => line.replace(timestampPrefix, '').trimEnd())
    .filter((line) => line !== '' && !bookkeeping.some((pattern) => pattern.test(line)));
}

/**
 * Returns the exit message of the Proxmox VE task or systemd unit. If the program was killed, that message is the only evidence in the log.
 */
function findExitMessage(log: string): string | undefined {
  const ends = [/^<[^>\n]+> end task UPID:\S+ (.+)$/m, /^proxroll-\S+\.service: (Main process exited, .+)$/m];
  return ends.flatMap((pattern) => pattern.exec(log)?.[1] ?? []).at(0);
}

function truncateCause(line: string): string {
  return line.length > maxCauseLength ? `${line.slice(0, maxCauseLength)}…` : line;
}

/**
 * Explains a failed migration. The task prints `ERROR:` where it gave up, but the real cause often comes earlier, possibly in the target
 * node's output.
 *
 * @returns an empty list if there is no `ERROR:` line.
 */
function findTaskCauses(lines: readonly string[]): readonly string[] {
  const index = lines.findIndex((line) => /^(TASK )?ERROR: /.test(line));
  if (index === -1) return [];
  const errors = lines.slice(index).filter((line) => /^(TASK )?ERROR: /.test(line));
  const [first = ''] = errors;
  if (!isFailureLineWithoutCause(first)) return [first];
  const before = lines.slice(0, index);
  // Each disk that prevents the migration has a line of its own.
  const disks = before.filter((line) => /^can't migrate local (disk|volume) /.test(line));
  if (disks.length > 0) return disks;
  const causes = findErrorLines(before);
  return causes.length > 0 ? causes : [errors.find((line) => !isFailureLineWithoutCause(line)) ?? first];
}

/** Lists the parameters that the Proxmox VE API rejected. Each is on its own line, between the error message and the usage text. */
function findParameterCauses(lines: readonly string[]): readonly string[] {
  const index = lines.findIndex((line) => line.startsWith('400 Parameter verification failed'));
  return index === -1 ? [] : lines.slice(index + 1).filter((line) => /^[\w.-]+: /.test(line) && !isFailureLineWithoutCause(line));
}
