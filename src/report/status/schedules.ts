/** Describes the state of each schedule. `proxroll status` prints these phrases, and the web UI shows them. */
import { enableTimerCommand } from '../../config/schedule-checks.ts';
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import {
  describeHoldingRun,
  getHoldUpAdvice,
  isScheduleStale,
  isScheduleSuccess,
  type ScheduleStatus,
  type UnpatchedMachine,
} from '../../model/schedules/schedule-status.ts';
import { formatTruncatedList } from '../../model/text/truncated-list.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { wrapWithIndent, wrapText } from '../terminal/text-layout.ts';
import { formatDateTime, formatWeekdayDateTime } from '../terminal/time-format.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { isSkipReported, isTurnReported } from './repeated-problems.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export interface ScheduleProblem {
  readonly kind:
    | 'held up'
    | 'not started'
    | 'postponed'
    | 'waiting'
    | 'no window'
    | 'will not start'
    | 'stale'
    | 'not patched'
    | 'left out';
  readonly text: RichText;
  readonly advice: RichText;
}

/** Returns a phrase such as `daily 03:00; only type:ct`. */
export function describeScheduleSettings({ times, targets, stages }: ScheduleStatus): string {
  const scope = targets ?? stages;
  return `${times.join(', ')}${scope === undefined ? '' : `; only ${formatTruncatedList(scope)}`}`;
}

export function describeLastResult({ outcome, hadNothingToDo }: NonNullable<ScheduleStatus['lastRun']>): string {
  return hadNothingToDo === true ? 'nothing to do' : outcome;
}

/** Returns what follows the date of the next run, with a leading comma. */
export function formatNextRunNote({
  isOnHold,
  isRetry,
  completedMachines = [],
}: {
  readonly isOnHold?: true | undefined;
  readonly isRetry?: true | undefined;
  readonly completedMachines?: readonly string[] | undefined;
}): string {
  if (isOnHold === true) return ', skipped because of the hold';
  const without = completedMachines.length === 0 ? '' : `, without ${formatTruncatedList(completedMachines)}`;
  return isRetry === true ? `, to retry the work that is still due${without}` : '';
}

export function describeQueuedStart(dueAtMs: number): string {
  return `the start of ${formatDateTime(dueAtMs)} waits for the unfinished run, unless it expires first`;
}

/** Lists what keeps the schedule from running or from patching a machine, apart from the open problems. The most direct cause comes first. */
export function listScheduleProblems(status: ScheduleStatus, nowMs: number, open: readonly MachineProblem[]): readonly ScheduleProblem[] {
  const { name, heldUpBy, notStarted, missesWindow, lastRun, staleAtMs = 0 } = status;
  const unresolved = lastRun?.unpatched?.filter(({ isResolved }) => isResolved !== true) ?? [];
  const unpatched = unresolved.filter(
    ({ subject }) => !isSkipReported(open, subject) && !isTurnReported(open, subject, lastRun?.run ?? ''),
  );
  const hasFault = unresolved.some(({ preventsSuccess }) => preventsSuccess);
  const problems: ScheduleProblem[] = [];
  if (heldUpBy !== undefined)
    problems.push({ kind: 'held up', text: `no run starts during ${describeHoldingRun(heldUpBy)}`, advice: getHoldUpAdvice(heldUpBy) });
  if (lastRun?.postponed !== undefined && notStarted === undefined)
    problems.push({ kind: 'postponed', text: lastRun.postponed.headline, advice: lastRun.postponed.advice });
  if (notStarted !== undefined) {
    const { state, atMs, findings } = notStarted;
    const [first, ...more] = findings;
    const cause = { refused: '', waiting: '', interrupted: 'the service was interrupted: ' }[state];
    const others = more.length === 0 ? '' : `, and ${more.length} more`;
    problems.push({
      kind: state === 'waiting' ? 'waiting' : 'not started',
      text: `${formatDateTime(atMs)}, ${cause}${first?.headline ?? 'unknown reason'}${others}`,
      advice: more.length === 0 ? (first?.advice ?? '') : rich`to see all problems: ${cmd`proxroll plan${formatScheduleOption(name)}`}`,
    });
  }
  for (const { headline, advice } of status.blockers ?? []) problems.push({ kind: 'will not start', text: headline, advice });
  if (missesWindow === true)
    problems.push({
      kind: 'no window',
      text: 'the next run will not start, because no maintenance window is open then',
      advice: rich`change schedule or windows in the configuration, then: ${cmd`proxroll config check`}`,
    });
  problems.push(
    ...summarizeUnpatched(
      'not patched',
      unpatched.filter(({ preventsSuccess }) => preventsSuccess),
    ),
  );
  if (status.isOnHold !== true && isScheduleStale(status, nowMs))
    problems.push({
      kind: 'stale',
      text: `a run should have succeeded by ${formatDateTime(staleAtMs)}`,
      advice: problems.length > 0 || hasFault || status.isRetry === true || lastRun?.outcome === 'paused' ? '' : adviseCatchingUp(status),
    });
  return [
    ...problems,
    ...summarizeUnpatched(
      'left out',
      unpatched.filter(({ preventsSuccess }) => !preventsSuccess),
    ),
  ];
}

function adviseCatchingUp({ name, nextRunAtMs }: ScheduleStatus): RichText {
  const catchUp = rich`to catch up: ${cmd`proxroll run${formatScheduleOption(name)}`}`;
  return nextRunAtMs === undefined ? rich`make sure that the timer is on: ${enableTimerCommand}; ${catchUp}` : catchUp;
}

/** Gives each of the first reasons with the machines that share it, and only the names of the remaining machines. */
function summarizeUnpatched(
  kind: 'not patched' | 'left out',
  machines: readonly UnpatchedMachine[],
  maxReasons = 3,
): readonly ScheduleProblem[] {
  const [first, ...more] = machines;
  if (first === undefined) return [];
  const formatNames = (some: readonly UnpatchedMachine[]): string => formatTruncatedList(some.map(({ subject }) => subject));
  if (maxReasons === 0) return [{ kind, text: `for other reasons: ${formatNames(machines)}`, advice: '' }];
  const alike = more.filter(({ why }) => String(why) === String(first.why));
  const others = more.filter(({ why }) => String(why) !== String(first.why));
  const text = rich`${first.subject}: ${first.why}${alike.length === 0 ? '' : `; also ${formatNames(alike)}`}`;
  return [{ kind, text, advice: kind === 'not patched' ? (first.remedy ?? '') : '' }, ...summarizeUnpatched(kind, others, maxReasons - 1)];
}

export function formatScheduleStatus(
  status: ScheduleStatus,
  nowMs: number,
  { width }: TextOutputOptions,
  isTimerKnown = true,
  showsNextRun = true,
  open: readonly MachineProblem[] = [],
): string {
  const { name, queuedSinceMs, nextRunAtMs, lastRun, lastSuccessAtMs, requiresApproval, approval } = status;
  const line = (label: string, text: RichText) => wrapWithIndent(`  ${label}: `, text, width);
  const advice = (text: RichText) => (text === '' ? [] : wrapWithIndent('    next: ', text, width));
  const withoutNextRun = isTimerKnown ? 'not scheduled' : 'unknown';
  const missingApproval =
    status.resumesAtMs === undefined
      ? [
          ...line('approval', 'none yet'),
          ...advice(rich`review and approve its plan: ${cmd`proxroll approve${formatScheduleOption(name)}`}`),
        ]
      : line('approval', 'none yet for the run after the waiting one');
  const approvalLines =
    approval === undefined
      ? missingApproval
      : line(
          'approval',
          `plan ${approval.digest}${approval.by === undefined ? '' : `, by ${approval.by}`} on ${formatDateTime(approval.atMs)}`,
        );
  return [
    ...wrapText(`Schedule ${name} (${describeScheduleSettings(status)})`, width),
    ...(queuedSinceMs === undefined ? [] : line('queued', describeQueuedStart(queuedSinceMs))),
    ...(status.resumesAtMs === undefined ? [] : line('continues', formatWeekdayDateTime(status.resumesAtMs))),
    ...(showsNextRun
      ? line('next run', nextRunAtMs === undefined ? withoutNextRun : `${formatWeekdayDateTime(nextRunAtMs)}${formatNextRunNote(status)}`)
      : []),
    ...line('last run', lastRun === undefined ? 'none yet' : `${formatDateTime(lastRun.atMs)}, ${describeLastResult(lastRun)}`),
    ...(lastRun === undefined || isScheduleSuccess(lastRun)
      ? []
      : line('last success', lastSuccessAtMs === undefined ? 'none yet' : formatDateTime(lastSuccessAtMs))),
    ...(requiresApproval ? approvalLines : []),
    ...listScheduleProblems(status, nowMs, open).flatMap((problem) => [...line(problem.kind, problem.text), ...advice(problem.advice)]),
  ].join('\n');
}
