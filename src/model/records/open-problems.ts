/** The list of open problems that `status`, the web UI, the metrics and the messages all show. */
import { omitUndefined } from '../omit-undefined.ts';
import { problemKinds, type MachineRecord, type ProblemKind } from './machine-record.ts';
import { parseAdviceSteps, type AdviceStep } from '../text/advice-steps.ts';

export interface MachineProblem {
  readonly machine: string;
  readonly vmid?: number;
  readonly kind: ProblemKind;
  readonly summary: string;
  /** What the last refresh still found wrong with a damaged machine. */
  readonly evidence?: string;
  readonly steps: readonly AdviceStep[];
  /** The steps as one line, for JSON. */
  readonly remedy?: string;
  /** True for the possible damage of a failed upgrade, until somebody has inspected the machine. */
  readonly isUnconfirmed?: true;
  /** True if the machine is excluded from patching, so that it is neither inspected nor reminded of. */
  readonly isUnwatched?: true;
  readonly sinceMs: number;
  readonly run?: string;
}

export const problemLabels: Readonly<Record<ProblemKind, string>> = {
  damage: 'needs repair',
  worse: 'got worse',
  failure: 'update failed',
  doubt: 'may be broken',
  unpatched: 'not patched',
  'possibly-worse': 'may have got worse',
  repository: 'broken repository',
  copy: 'copy not deleted',
};

export function formatDoubtAdvice(target: string): string {
  return `check that it works; to accept it as it is: proxroll updates ${target} --accept`;
}

/** The most serious kind comes first, and within a kind the oldest problem. */
export function listOpenProblems(records: readonly MachineRecord[]): readonly MachineProblem[] {
  return records
    .flatMap(({ title, guest, problems }) =>
      problems.map(({ kind, summary, remedy, sinceMs, run, repair }) => ({
        machine: title,
        kind,
        summary,
        sinceMs,
        steps: parseAdviceSteps(remedy ?? ''),
        ...(repair?.isConfirmed === false ? { isUnconfirmed: true as const } : {}),
        ...omitUndefined({ vmid: guest?.vmid, remedy, run, evidence: repair?.evidence }),
      })),
    )
    .sort((a, b) => problemKinds.indexOf(a.kind) - problemKinds.indexOf(b.kind) || a.sinceMs - b.sinceMs);
}

/** An upgrade that fails and leaves damage opens two problems with the same text. A reader needs only the first. */
export function omitRepeatedProblems(problems: readonly MachineProblem[]): readonly MachineProblem[] {
  return problems.filter(
    (problem) => problem === problems.find(({ machine, summary }) => machine === problem.machine && summary === problem.summary),
  );
}
