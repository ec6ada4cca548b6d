/** Finds the reason in the log of a failed program. */
import { complaintsIn, isHollow, lastWords, withoutMark } from './complaints.ts';
import { packageCauses, packageUnderWay } from './package-causes.ts';

const toldAtMost = 3;
/** Some messages repeat the whole command line that failed. */
const longest = 300;

/** @param log of a unit or a task, or the output of a command @returns one line for people */
export function causeIn(log: string): string {
  const lines = spokenLines(log);
  const causes =
    [packageCauses, taskCauses, parameterCauses, complaintsIn, packageUnderWay]
      .map((way) => way(lines))
      .find((found) => found.length > 0) ?? lastWords(lines, toldAtMost);
  const each = [...new Set(causes.map((line) => shortened(withoutMark(withAnnouncedCause(line, lines)).replace(/\s+/g, ' '))))].filter(
    (line) => line !== '',
  );
  if (each.length === 0) return lastWord(log) ?? 'it wrote nothing';
  const more = each.length > toldAtMost ? [`and ${each.length - toldAtMost} more`] : [];
  return [...each.slice(0, toldAtMost), ...more].join(' / ');
}

/** A line that ends in a colon only announces the cause, as dnf's "Transaction test error:" does. The cause is on the next line. */
function withAnnouncedCause(cause: string, lines: readonly string[]): string {
  const announcement = withoutMark(cause);
  if (announcement !== '' && !announcement.endsWith(':')) return cause;
  const at = lines.findIndex((line) => withoutMark(line) === announcement);
  return at === -1 ? cause : `${announcement} ${withoutMark(lines[at + 1] ?? '')}`;
}

const clock =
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
function spokenLines(log: string): readonly string[] {
  return log
    .split('\n')
    .map((line) => line.replace(clock, '').trimEnd())
    .filter((line) => line !== '' && !bookkeeping.some((pattern) => pattern.test(line)));
}

/** A program that was killed prints no reason; the end of its task or unit is all there is. */
function lastWord(log: string): string | undefined {
  const ends = [/^<[^>\n]+> end task UPID:\S+ (.+)$/m, /^proxroll-\S+\.service: (Main process exited, .+)$/m];
  return ends.flatMap((pattern) => pattern.exec(log)?.[1] ?? []).at(0);
}

function shortened(line: string): string {
  return line.length > longest ? `${line.slice(0, longest)}…` : line;
}

/**
 * Why a migration failed. Its task prints `ERROR:` where it gave up; the reason is before that, also in the output of the target. @returns empty
 * without such a line
 */
function taskCauses(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => /^(TASK )?ERROR: /.test(line));
  if (at === -1) return [];
  const errors = lines.slice(at).filter((line) => /^(TASK )?ERROR: /.test(line));
  const [first = ''] = errors;
  if (!isHollow(first)) return [first];
  const before = lines.slice(0, at);
  // Each disk that prevents the migration has a line of its own.
  const disks = before.filter((line) => /^can't migrate local (disk|volume) /.test(line));
  if (disks.length > 0) return disks;
  const causes = complaintsIn(before);
  return causes.length > 0 ? causes : [errors.find((line) => !isHollow(line)) ?? first];
}

/** Parameters that the API rejects, each on a line below its verdict, followed by the usage. */
function parameterCauses(lines: readonly string[]): readonly string[] {
  const at = lines.findIndex((line) => line.startsWith('400 Parameter verification failed'));
  return at === -1 ? [] : lines.slice(at + 1).filter((line) => /^[\w.-]+: /.test(line) && !isHollow(line));
}
