/** Finds the reason in the log of a failed program. */
import { findErrorLines, isGenericFailureLine, getLastInformativeLines, stripErrorPrefix } from './error-lines.ts';
import { findPackageFailureCauses, findPackageInProgress } from '../apt/failure-causes.ts';

const maxCauses = 3;
/** Some messages repeat the whole command line that failed. */
const maxCauseLength = 300;

/** @param log of a unit or a task, or the output of a command @returns one line for people */
export function findFailureCause(log: string): string {
  const lines = listProgramLines(log);
  const causes =
    [findPackageFailureCauses, findTaskCauses, findParameterCauses, findErrorLines, findPackageInProgress]
      .map((way) => way(lines))
      .find((found) => found.length > 0) ?? getLastInformativeLines(lines, maxCauses);
  const each = [
    ...new Set(causes.map((line) => truncateCause(stripErrorPrefix(withAnnouncedCause(line, lines)).replace(/\s+/g, ' ')))),
  ].filter((line) => line !== '');
  if (each.length === 0) return findExitMessage(log) ?? 'it wrote nothing';
  const more = each.length > maxCauses ? [`and ${each.length - maxCauses} more`] : [];
  return [...each.slice(0, maxCauses), ...more].join(' / ');
}

/** A line that ends in a colon only announces the cause, as dnf's "Transaction test error:" does. The cause is on the next line. */
function withAnnouncedCause(cause: string, lines: readonly string[]): string {
  const announcement = stripErrorPrefix(cause);
  if (announcement !== '' && !announcement.endsWith(':')) return cause;
  const at = lines.findIndex((line) => stripErrorPrefix(line) === announcement);
  return at === -1 ? cause : `${announcement} ${stripErrorPrefix(lines[at + 1] ?? '')}`;
}

const timestampPrefix =
  /^(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d |[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \S+ |proxroll-\S+\.service: (?=A process of this unit has been killed))/;

/** Messages of systemd about the unit, and of qm and pct about their tasks, in the same journal. */
const bookkeeping: readonly RegExp[] = [
  /^(Started|Starting|Stopping|Stopped|Finished) \S+\.(service|timer)\b/,
  /^proxroll-\S+\.(service|timer): /,
  /^<[^>]+> (starting|end) task UPID:/,
  /^[a-zA-Z ]+(\d+)?: UPID:\S+$/,
  /^(task started by HA resource agent|TASK OK)$/,
  /^-- .* --$/,
];

/** Keeps blanks at the beginning of a line, by which apt and dpkg show what belongs together. */
function listProgramLines(log: string): readonly string[] {
  return log
    .split('\n')
    .map((line) => line.replace(timestampPrefix, '').trimEnd())
    .filter((line) => line !== '' && !bookkeeping.some((pattern) => pattern.test(line)));
}

/** A program that was killed prints no reason; the end of its task or unit is all there is. */
function findExitMessage(log: string): string | undefined {
  const ends = [/^<[^>\n]+> end task UPID:\S+ (.+)$/m, /^proxroll-\S+\.service: (Main process exited, .+)$/m];
  return ends.flatMap((pattern) => pattern.exec(log)?.[1] ?? []).at(0);
}

function truncateCause(line: string): string {
  return line.length > maxCauseLength ? `${line.slice(0, maxCauseLength)}…` : line;
}

/**
 * Why a migration failed. Its task prints `ERROR:` where it gave up; the reason is before that, also in the output of the target. @returns empty
 * without such a line
 */
function findTaskCauses(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => /^(TASK )?ERROR: /.test(line));
  if (at === -1) return [];
  const errors = lines.slice(at).filter((line) => /^(TASK )?ERROR: /.test(line));
  const [first = ''] = errors;
  if (!isGenericFailureLine(first)) return [first];
  const before = lines.slice(0, at);
  // Each disk that prevents the migration has a line of its own.
  const disks = before.filter((line) => /^can't migrate local (disk|volume) /.test(line));
  if (disks.length > 0) return disks;
  const causes = findErrorLines(before);
  return causes.length > 0 ? causes : [errors.find((line) => !isGenericFailureLine(line)) ?? first];
}

/** Parameters that the API rejects, each on a line below its verdict, followed by the usage. */
function findParameterCauses(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => line.startsWith('400 Parameter verification failed'));
  return at === -1 ? [] : lines.slice(at + 1).filter((line) => /^[\w.-]+: /.test(line) && !isGenericFailureLine(line));
}
