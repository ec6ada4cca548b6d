/** Judges a run with random faults by what its operator had to do. */
import type { World } from '../world/world.ts';
import type { PrintedProblem } from './advice.ts';
import type { AdviceAttempt } from './operator.ts';
import { listSuspectedRouters } from './routers.ts';

/** Reports each pause that has come back unchanged, although it began after `healedAtMs` and the operator has answered it. */
export function listRecurringPauses(
  attempts: readonly AdviceAttempt[],
  last: readonly PrintedProblem[],
  healedAtMs: number,
  world?: Pick<World, 'spec'>,
): readonly string[] {
  const recurring = attempts.filter(({ problem, atMs, failures }, index) => {
    // A backup may begin after the faults have healed. A lock that outlasts it keeps the run from finishing, which fails the seed too.
    if (failures.some((failure) => failure.endsWith('is locked (backup)'))) return false;
    // The operator cannot rebuild the network, so a hidden router that cannot migrate remains an obstacle.
    if (world !== undefined && listSuspectedRouters(problem.advice, world).length > 0) return false;
    const next = attempts[index + 1]?.problem ?? last[0];
    const isAfterHealing = (attempts[index - 1]?.atMs ?? 0) >= healedAtMs && atMs >= healedAtMs;
    return problem.kind === 'pause' && isAfterHealing && next !== undefined && next !== problem && isSameProblem(problem, next);
  });
  return [...new Set(recurring.map((attempt) => `the advice does not help: ${describeAttempt(attempt)}`))];
}

function isSameProblem(a: PrintedProblem, b: PrintedProblem): boolean {
  return a.step === b.step && a.headline === b.headline && a.evidence === b.evidence && a.advice === b.advice;
}

export function describeAttempt({ problem: { code, headline, evidence, advice }, failures }: AdviceAttempt): string {
  return `[${code}] ${headline}; seen: ${evidence}; next: ${advice}${failures.map((failure) => ` (${failure})`).join('')}`;
}

/** These obstacles depend only on where the guests are. */
const placementObstaclePattern = /would hang while|receive_guests: false forbids|leads through .* which goes down/;
const displacingEffects: readonly string[] = [
  'moves-guest',
  'brings-guest',
  'puts-into-maintenance',
  'hangs',
  'cuts-off',
  'flaps',
  'starts-guest',
];

/** Reports an obstacle that the run must have made for itself, because it appeared after the start and no fault has moved a guest. */
export function listSelfMadeObstacles(attempts: readonly AdviceAttempt[], { log }: World): readonly string[] {
  // The HA manager takes a guest that fails to start to another node.
  const refused = new Set(log.entries.flatMap(({ event }) => (event.type === 'guest.refused' ? event.vmid : [])));
  const isExplained = log.entries.some(
    ({ event }) =>
      (event.type === 'node.down' && event.how !== 'reboot') ||
      (event.type === 'ha.move' && event.request === undefined && refused.has(event.vmid)) ||
      (event.type === 'fault' && displacingEffects.includes(event.effect?.kind ?? '')),
  );
  const firstMoveMs = log.entries.find(({ event }) => event.type === 'guest.moved')?.atMs ?? Number.POSITIVE_INFINITY;
  // The operator may answer the same printed problem again later.
  const firstAttempts = attempts.filter((attempt) => attempts.find(({ problem }) => problem === attempt.problem) === attempt);
  const obstacle = firstAttempts.find(({ problem, atMs }) => atMs > firstMoveMs && placementObstaclePattern.test(problem.headline));
  return isExplained || obstacle === undefined ? [] : [`the run has moved a guest into its own way: ${obstacle.problem.headline}`];
}
