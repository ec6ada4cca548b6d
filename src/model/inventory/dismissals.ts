/** Applies the stored dismissals to problems and exposures of every kind, and decides when a dismissal is deleted. */
import { omitUndefined } from '../omit-undefined.ts';
import type { Dismissal, DismissalNote } from '../records/dismissal.ts';
import { isSameGuest } from '../records/guest-fingerprint.ts';
import type { MachineProblem } from '../records/open-problems.ts';
import { formatAdviceLine } from '../text/advice-steps.ts';
import type { Judgement } from './exposure-rule.ts';
import {
  addOverdueProblems,
  isExplainedByProblem,
  isSameMachine,
  type ExposureCause,
  type ExposureVerdict,
  type MachineName,
} from './exposure-verdict.ts';
import type { InventoryRow } from './inventory.ts';
import { addMissingFixes } from './missing-fixes.ts';

/** What is wrong with the machines. */
export interface SiteProblems {
  readonly problems: readonly MachineProblem[];
  readonly verdicts: readonly ExposureVerdict[];
}

/** These choices show only while a fix waits. They outlast the day on which the owner patches the machine by hand. */
const standingCauses: readonly ExposureCause[] = [
  'timer-off',
  'unscheduled',
  'report-only',
  'off-during-runs',
  'package-hold',
  'setting',
  'manual-restart',
];
const maxUnseenMs = 90 * 86_400_000;
const exposurePrefix = 'exposure/';

/** Lists the held or withheld packages, the pinned kernel, the release or the source, each of which is a cause of its own. */
export function listCauseDetails({ exposure, cause }: Judgement): readonly string[] | undefined {
  if (exposure.kind === 'unreadable') return exposure.onlyFor && [exposure.onlyFor];
  if (exposure.kind === 'out-of-support') return [exposure.release.name];
  if (exposure.kind === 'kernel-pinned') return [exposure.kernel];
  return 'packages' in exposure && ['package-hold', 'rejected', 'withheld'].includes(cause) ? exposure.packages : undefined;
}

function isReported({ level }: ExposureVerdict): boolean {
  return level === 'overdue' || level === 'choice';
}

/** A fix that only waits for its run has no cause to dismiss. */
function listVerdictCauseIds(verdict: ExposureVerdict): readonly string[] {
  const { level, cause, causeDetails = [''] } = verdict;
  const hasCause = isReported(verdict) || (level === 'row-only' && standingCauses.includes(cause));
  return hasCause ? causeDetails.map((detail) => `${exposurePrefix}${cause}/${detail}`) : [];
}

function listProblemCauseIds({ kind, sinceMs, facts }: MachineProblem): readonly string[] {
  return facts?.causeIds ?? [`${kind}/${sinceMs}`];
}

/** Maps the id of each cause that the machine has to its summary. */
function findCauses(machine: MachineName, { problems, verdicts }: SiteProblems): ReadonlyMap<string, string> {
  const causes = [
    ...problems.map((problem) => [problem, listProblemCauseIds(problem)] as const),
    ...verdicts.map((verdict) => [verdict, listVerdictCauseIds(verdict)] as const),
  ];
  return new Map(causes.flatMap(([one, ids]) => (isSameMachine(one, machine) ? ids.map((id) => [id, one.summary] as const) : [])));
}

/** Marks whatever has only dismissed causes. A fix that is missing because of dismissed problems shares their dismissal. */
export function applyDismissals({ problems, verdicts }: SiteProblems, dismissals: readonly Dismissal[]): SiteProblems {
  const findNote = (machine: MachineName, causeIds: readonly string[]): DismissalNote | undefined => {
    const own = dismissals.filter((one) => isSameMachine(one, machine) && causeIds.includes(one.causeId));
    return causeIds.every((id) => own.some(({ causeId }) => causeId === id)) ? own.at(-1)?.note : undefined;
  };
  const marked = problems.map((problem) => ({
    ...problem,
    ...omitUndefined({ dismissal: findNote(problem, listProblemCauseIds(problem)) }),
  }));
  const findSharedNote = (verdict: ExposureVerdict): DismissalNote | undefined => {
    const explaining = isReported(verdict) ? marked.filter((problem) => isExplainedByProblem(verdict, [problem])) : [];
    return explaining.every(({ dismissal }) => dismissal !== undefined) ? explaining[0]?.dismissal : undefined;
  };
  return {
    problems: marked,
    verdicts: verdicts.map((verdict) => ({
      ...verdict,
      ...omitUndefined({ dismissal: findNote(verdict, listVerdictCauseIds(verdict)) ?? findSharedNote(verdict) }),
    })),
  };
}

/** Lists the problems that people see. A dismissed choice is among them, so that each view can say who has dismissed it, and why. */
export function listShownProblems({ problems, verdicts }: SiteProblems): readonly MachineProblem[] {
  const choices = verdicts.flatMap((verdict): readonly MachineProblem[] => {
    const { machine, vmid, name, level, summary, steps, sinceMs, dismissal } = verdict;
    if (dismissal === undefined || level === 'overdue' || isExplainedByProblem(verdict, problems)) return [];
    const remedy = formatAdviceLine(steps) || undefined;
    return [
      { machine, kind: 'overdue', summary, steps, sinceMs, dismissal, facts: { isChoice: true }, ...omitUndefined({ vmid, name, remedy }) },
    ];
  });
  const hasOtherChoice = (problem: MachineProblem): boolean =>
    verdicts.some((one) => isSameMachine(one, problem) && one.dismissal === undefined && listVerdictCauseIds(one).length > 0);
  return [...addOverdueProblems(addMissingFixes(problems, verdicts), verdicts), ...choices].map((problem) =>
    problem.dismissal !== undefined && hasOtherChoice(problem) ? { ...problem, facts: { ...problem.facts, hasOtherCause: true } } : problem,
  );
}

/**
 * Returns the dismissals for what is wrong with a machine now. Causes that are already dismissed keep their reason and their end, unless
 * there are no others.
 */
export function dismissMachine(
  machine: Pick<Dismissal, 'machine' | 'vmid' | 'fingerprint'>,
  note: DismissalNote,
  site: SiteProblems,
  stored: readonly Dismissal[],
): readonly Dismissal[] {
  const all = [...findCauses(machine, site)];
  const added = all.filter(([id]) => !stored.some((one) => isSameMachine(one, machine) && one.causeId === id));
  return (added.length > 0 ? added : all).map(([causeId, summary]) => ({ ...machine, causeId, summary, note, seenAtMs: note.atMs }));
}

/**
 * A dismissal ends with its date, its guest or its cause. That of a standing choice also ends when a run is about to bring a fix after all.
 *
 * @param rows - They are given after a full refresh, because only that shows that a cause is gone.
 */
export function endDismissals(
  dismissals: readonly Dismissal[],
  site: SiteProblems,
  rows: readonly InventoryRow[] | undefined,
  nowMs: number,
): readonly Dismissal[] {
  return dismissals.flatMap((dismissal) => {
    const { note, causeId, fingerprint, seenAtMs } = dismissal;
    if (nowMs >= (note.untilMs ?? Infinity)) return [];
    if (rows === undefined) return dismissal;
    const row = rows.find(({ title, vmid }) => isSameMachine({ machine: title, vmid }, dismissal));
    if (fingerprint !== undefined && row?.fingerprint !== undefined && !isSameGuest(fingerprint, row.fingerprint)) return [];
    if (findCauses(dismissal, site).has(causeId)) return { ...dismissal, seenAtMs: nowMs };
    return nowMs - seenAtMs < maxUnseenMs && mayStillHold(dismissal, row, site) ? dismissal : [];
  });
}

/** A settled doubt is remembered for `--undo`. A stopped guest shows no causes. */
function mayStillHold(dismissal: Dismissal, row: InventoryRow | undefined, { verdicts }: SiteProblems): boolean {
  const { causeId } = dismissal;
  if (!causeId.startsWith(exposurePrefix)) return causeId.startsWith('doubt/');
  const isOneOf = (causes: readonly ExposureCause[]): boolean => causes.some((cause) => causeId.startsWith(`${exposurePrefix}${cause}/`));
  if (isOneOf(['timer-off', 'unscheduled', 'report-only']))
    return !verdicts.some((one) => isSameMachine(one, dismissal) && one.level === 'expected');
  return isOneOf(standingCauses) || row?.isStopped === true;
}
