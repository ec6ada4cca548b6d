/** This file compares what proxroll has done to each guest with what the guest's clients have seen. */
import { formatTable } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { CaseResult } from './run-case.ts';
import type { Outcome } from './update.ts';

/** The outcome is read from its effects, so that any release can be scored. */
export function getOutcome({ isRolledBack, hasSnapshot, journal }: CaseResult): Outcome {
  if (isRolledBack) return 'rolled back';
  if (!journal.some(({ event }) => event.type === 'node.done' && event.stage !== undefined && event.failed !== true)) return 'failed';
  return hasSnapshot ? 'doubtful' : 'passed';
}

function agreesWithNeedrestart({ hasRestarted, outdatedServices }: CaseResult): boolean {
  return outdatedServices === undefined || hasRestarted === outdatedServices.length > 0;
}

export function verifyCase(result: CaseResult): Verdict {
  const { testCase, updated, final, isRolledBack } = result;
  const { name, kind, outcome: expected, restartDifference } = testCase;
  const outcome = getOutcome(result);
  return createVerdict(`${name} is ${expected}`, [
    ...result.transferProblems,
    ...(updated.hasUpdate ? [] : ['the update was not installed']),
    ...(updated.works === (kind === 'sound') ? [] : [`the case is invalid: its request ${updated.works ? 'works' : 'fails'}`]),
    ...(outcome === expected ? [] : [`it is ${outcome}`]),
    ...(isRolledBack && (!final.works || final.hasUpdate) ? ['the rollback has not repaired it'] : []),
    ...(isRolledBack && result.hasSnapshot ? ['its snapshot is left after the rollback'] : []),
    ...(agreesWithNeedrestart(result) || restartDifference !== undefined ? [] : ['needrestart disagrees about the restart']),
  ]);
}

export function verifyNoArchiveStays(results: readonly CaseResult[]): Verdict {
  const leftovers = results
    .filter((result) => getOutcome(result) === 'passed' && result.archives.length > 0)
    .map(({ testCase, archives }) => `${testCase.name} has ${archives.join(', ')}`);
  return createVerdict('no downloaded package stays after a verified update', leftovers);
}

export function formatCases(results: readonly CaseResult[]): string {
  return formatTable(
    ['case', 'kind', 'dpkg', 'request', 'proxroll'],
    results.map((result) => {
      const { testCase, updated } = result;
      return [testCase.name, testCase.kind, updated.hasDpkgFailed ? 'failed' : 'ok', updated.works ? 'works' : 'fails', getOutcome(result)];
    }),
  );
}

export function formatRestarts(results: readonly CaseResult[]): string {
  return formatTable(
    ['security fix', 'restarted', 'agrees', 'needrestart'],
    results.flatMap((result) => {
      const { testCase, hasRestarted, outdatedServices } = result;
      if (outdatedServices === undefined) return [];
      const agreement = agreesWithNeedrestart(result) ? 'yes' : `no: ${testCase.restartDifference ?? 'unexplained'}`;
      return [[testCase.name, hasRestarted ? 'yes' : 'no', agreement, outdatedServices.join(' ') || 'nothing']];
    }),
  );
}

export function formatWarnings(results: readonly CaseResult[]): string {
  return results
    .filter(({ testCase }) => testCase.kind !== 'breaking' || testCase.outcome === 'doubtful')
    .flatMap(({ testCase, journal }) =>
      journal.flatMap(({ event }) => (event.type === 'warned' ? `${testCase.name}: ${event.headline}` : [])),
    )
    .join('\n');
}

export function formatScore(results: readonly CaseResult[]): string {
  const outcomes: readonly Outcome[] = ['passed', 'doubtful', 'rolled back', 'failed'];
  return formatTable(
    ['updates', 'all', ...outcomes],
    ['sound', 'breaking', 'wrong-answer'].map((kind) => {
      const seen = results.filter(({ testCase }) => testCase.kind === kind).map(getOutcome);
      return [kind, `${seen.length}`, ...outcomes.map((outcome) => `${seen.filter((other) => other === outcome).length}`)];
    }),
  );
}
