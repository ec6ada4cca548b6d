/** What `exposure-rule.ts` has decided about each machine. It is stored, because the web UI can read neither the timer nor the holds. */
import { omitUndefined } from '../omit-undefined.ts';
import type { DismissalNote } from '../records/dismissal.ts';
import type { ProblemKind } from '../records/machine-record.ts';
import type { MachineProblem } from '../records/open-problems.ts';
import { formatAdviceLine, type AdviceStep } from '../text/advice-steps.ts';
import type { InventoryRow } from './inventory.ts';
import { getMachineKey } from '../guests/guest-identities.ts';

/**
 * The most serious level comes first.
 *
 * - `overdue`: an open problem, which is reported once, weekly, and when it ends.
 * - `choice`: it follows from a decision that may have been forgotten, and is reported once and then monthly.
 * - `expected`: a scheduled run will end it.
 * - `row-only`: no run is known to end it, but nobody is told, or not yet.
 */
export const exposureLevels = ['overdue', 'choice', 'expected', 'row-only'] as const;
export type ExposureLevel = (typeof exposureLevels)[number];

/** The cause selects the advice. `none` means that nothing is known to be in the way. */
export const exposureCauses = [
  'timer-off',
  'no-refresh',
  'cluster-hold',
  'schedule-hold',
  'paused-run',
  'drain',
  'not-started',
  'unscheduled',
  'report-only',
  'machine-hold',
  'out-of-support',
  'package-hold',
  'rejected',
  'kernel-pin',
  'setting',
  'manual-restart',
  'unreadable',
  'withheld',
  'timer-was-off',
  'undone',
  'off-during-runs',
  'skipped',
  'none',
] as const;
export type ExposureCause = (typeof exposureCauses)[number];

export interface ExposureVerdict {
  /** The title of its row. */
  readonly machine: string;
  readonly vmid?: number | undefined;
  /** The name of a guest. */
  readonly name?: string | undefined;
  readonly level: ExposureLevel;
  readonly cause: ExposureCause;
  /** What tells this cause from another of its kind, such as the names of held packages. */
  readonly causeDetails?: readonly string[] | undefined;
  /** It is added when the verdict is read. */
  readonly dismissal?: DismissalNote;
  readonly sinceMs: number;
  /** True if the missing updates are not known to be security fixes. */
  readonly mayBeOrdinary?: true | undefined;
  /** The start of the run that ends the exposure, or should have. */
  readonly runAtMs?: number | undefined;
  /** The lead node, if the fix waits for it. */
  readonly waitsFor?: string | undefined;
  /** A clause without the machine's name. It is the same for all machines if the cause concerns the whole site. */
  readonly summary: string;
  readonly steps: readonly AdviceStep[];
}

export type MachineName = Pick<ExposureVerdict, 'machine' | 'vmid'>;

export function isSameMachine(a: MachineName, b: MachineName): boolean {
  return getMachineKey(a) === getMachineKey(b);
}

/** Returns the machine's most serious verdict. */
export function findExposureVerdict(
  verdicts: readonly ExposureVerdict[],
  { title, vmid }: Pick<InventoryRow, 'title' | 'vmid'>,
): ExposureVerdict | undefined {
  return verdicts.find((verdict) => isSameMachine(verdict, { machine: title, vmid }));
}

/** Returns true if the weekly reminder of another problem already says why this machine is not patched. */
export function isExplainedByProblem(verdict: ExposureVerdict, problems: readonly MachineProblem[]): boolean {
  const { level, cause } = verdict;
  if (level === 'choice' ? cause !== 'rejected' && cause !== 'manual-restart' : cause === 'timer-off' || cause === 'no-refresh')
    return false;
  const kinds: ProblemKind[] = ['damage', 'worse', 'failure', 'unpatched'];
  if (cause === 'unreadable' || cause === 'withheld') kinds.push('repository');
  return problems.some(
    (problem) => isSameMachine(problem, verdict) && kinds.includes(problem.kind) && (problem.isUnwatched ?? problem.isUnconfirmed) !== true,
  );
}

/** Returns true if the fix waits for another machine, whose problem has a weekly reminder. */
export function isExplainedByOtherMachine(verdict: ExposureVerdict, problems: readonly MachineProblem[]): boolean {
  const { waitsFor } = verdict;
  // Guests are matched by their VMID. A dismissed one has no reminder that could name the waiting node.
  const vmid = problems.find(({ machine, dismissal }) => machine === waitsFor && dismissal === undefined)?.vmid ?? verdict.vmid;
  return waitsFor !== undefined && isExplainedByProblem({ ...verdict, machine: waitsFor, vmid }, problems);
}

/** Adds one problem for each machine with an overdue exposure that no other problem explains. */
export function addOverdueProblems(problems: readonly MachineProblem[], verdicts: readonly ExposureVerdict[]): readonly MachineProblem[] {
  const overdue = verdicts
    .filter((verdict) => verdict.level === 'overdue' && !isExplainedByProblem(verdict, problems))
    .sort((a, b) => Number(a.dismissal !== undefined) - Number(b.dismissal !== undefined));
  return [
    ...problems,
    ...overdue
      .filter((verdict) => verdict === overdue.find((first) => isSameMachine(first, verdict)))
      .map(({ machine, vmid, name, summary, steps, sinceMs, dismissal }): MachineProblem => {
        return {
          machine,
          kind: 'overdue',
          summary,
          steps,
          sinceMs,
          ...omitUndefined({ vmid, name, dismissal, remedy: formatAdviceLine(steps) || undefined }),
        };
      }),
  ];
}
