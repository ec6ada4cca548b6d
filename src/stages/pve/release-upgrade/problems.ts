/** Defines a problem of one node, and merges the problems that several nodes have in common into one finding. */
import type { Finding } from '../../../model/run/finding.ts';
import { formatList } from '../../../model/text/format.ts';
import type { ReleaseCheckName } from './explanations.ts';
import { releaseCheckCommand } from '../../../model/cluster/supported-upgrade.ts';
import { rich } from '../../../model/text/rich-text.ts';

/** The texts do not name the node, so that equal problems of different nodes can be recognised. */
export interface ReleaseProblem extends Pick<Finding, 'severity' | 'headline' | 'evidence' | 'advice' | 'key'> {
  readonly check: ReleaseCheckName;
}

export function buildUnknownProblem(check: ReleaseCheckName, headline: string, why: string): ReleaseProblem {
  return { check, severity: 'unknown', headline, evidence: why, advice: rich`fix the cause, then: ${releaseCheckCommand}` };
}

export function mergeProblemsOfNodes(nodes: readonly { readonly node: string; readonly problems: readonly ReleaseProblem[] }[]): Finding[] {
  const merged = new Map<string, { readonly problem: ReleaseProblem; readonly affected: Set<string> }>();
  for (const { node, problems } of nodes)
    for (const original of problems) {
      // Errors of commands start with the name of the node.
      const problem = {
        ...original,
        evidence: original.evidence.startsWith(`${node}: `) ? original.evidence.slice(node.length + 2) : original.evidence,
      };
      const text = JSON.stringify(problem);
      merged.set(text, { problem, affected: (merged.get(text)?.affected ?? new Set<string>()).add(node) });
    }
  return [...merged.values()].map(({ problem, affected }) => {
    const names = [...affected];
    // The subject is part of the id for `--accept`, which must stay the same while fewer and fewer nodes are affected.
    const subject = names.length > 1 || problem.key !== undefined ? 'cluster' : names.join();
    return { ...problem, subject, headline: `${formatList(names)}: ${problem.headline}` };
  });
}
