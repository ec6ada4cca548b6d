/** Sorts what an exploration has found by the table in `test/README.md`. How often a site would meet each is for a person to judge. */

export interface ExplorationFinding {
  /** The saved scenario. */
  readonly file: string;
  readonly problems: readonly string[];
}

const headings = {
  harm: 'May lose data, cost the quorum, disrupt without consent or give a false all-clear. Fix the class of fault:',
  hindrance: 'Stops patching, refuses, misleads or nags. Fix it if a site may meet it in a year:',
  imprecision: 'Makes a report imprecise. Leave it if it takes several coinciding faults:',
} as const;

type Severity = keyof typeof headings;
const worstFirst = Object.keys(headings) as readonly Severity[];

/** Every other invariant guards against harm, and so does a new one until it is listed here. */
const milderInvariants: Readonly<Record<string, Severity>> = { 39: 'hindrance', 55: 'imprecision', 65: 'hindrance' };

function judgeProblem(problem: string): Severity {
  const [, invariant] = /^invariant (\d+) /.exec(problem) ?? [];
  return invariant === undefined ? 'hindrance' : (milderInvariants[invariant] ?? 'harm');
}

/** Lists each finding under the heading of its worst problem. */
export function formatFindings(findings: readonly ExplorationFinding[]): readonly string[] {
  return worstFirst.flatMap((severity) => {
    const lines = findings
      .filter(({ problems }) => worstFirst.find((candidate) => problems.map(judgeProblem).includes(candidate)) === severity)
      .flatMap(({ file, problems }) => [`  ${file}`, ...problems.map((problem) => `    ${problem}`)]);
    return lines.length === 0 ? [] : [headings[severity], ...lines];
  });
}
