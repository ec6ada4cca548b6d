/** Chooses the page of the manual that helps with a problem. Messages and the web UI link to it. */
import type { ProblemKind } from './machine-record.ts';
import type { MachineProblem } from './open-problems.ts';

/** The pages in `docs/how-to/` to which proxroll links, with the most urgent first. Sent messages keep these names for good. */
export const howTos = ['guest-is-down', 'get-data-back', 'run-has-paused', 'bad-kernel', 'fix-is-missing', 'skip-a-run'] as const;
export type HowTo = (typeof howTos)[number];

type Problem = Pick<MachineProblem, 'kind' | 'vmid' | 'facts'>;

const howToByKind: Readonly<Partial<Record<ProblemKind, (problem: Problem) => HowTo | undefined>>> = {
  damage: ({ vmid, facts }) => (vmid === undefined || facts?.state === 'autostart-off' ? undefined : 'guest-is-down'),
  doubt: ({ vmid }) => (vmid === undefined ? undefined : 'guest-is-down'),
  failure: ({ facts }) => (facts?.rollback !== undefined || facts?.isTakenBack === true ? 'get-data-back' : undefined),
  worse: () => 'bad-kernel',
  'possibly-worse': () => 'bad-kernel',
  overdue: () => 'fix-is-missing',
};

/** Returns the page for the most urgent of the problems that have one. */
export function findHowTo(problems: readonly Problem[]): HowTo | undefined {
  const pages = problems.map((problem) => howToByKind[problem.kind]?.(problem));
  return howTos.find((page) => pages.includes(page));
}

export function getHowToAnchor(page: HowTo): string {
  return `docs/how-to/${page}`;
}
