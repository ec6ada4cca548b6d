/** Words what an upcoming run will have to leave out, once for each machine, with the reason and the advice. */
import { isSkipExpected } from '../../engine/outcome/unpatched-machines.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { isSkippedAsUpToDate, type Plan } from '../../model/plan/plan.ts';
import { listSkipCauses } from '../../model/plan/skip-causes.ts';
import { formatCauseWithoutAdvice } from '../../model/run/cause.ts';
import type { Finding } from '../../model/run/finding.ts';
import { describeObstacle } from '../../model/run/node-limit.ts';
import { buildStatement, groupStatements, type MachineStatement } from './problems.ts';
import { omitDestructiveAlternatives, buildParagraph } from './sentences.ts';
import { toMachineRef, type MachineRef } from '../../model/guests/guest-identities.ts';

const recheckNote = 'the run checks that again when it starts';

/** @param limits - The findings about the work on nodes that the timer skips. */
export function describeObstacles(plan: Plan, limits: readonly Finding[], when: string): readonly Paragraph[] {
  const { nodePlans, skippedMachines } = plan;
  const predicate = `cannot be patched on ${when}`;
  const skips = skippedMachines
    .filter(
      (skip) =>
        !isSkippedAsUpToDate(skip) && !isSkipExpected(skip) && !limits.some((limit) => isLimited(toMachineRef(skip.subject, plan), limit)),
    )
    .map((skip): MachineStatement => {
      const causes = listSkipCauses(skip);
      const remedy = causes.find(({ advice }) => advice !== undefined)?.advice ?? skip.remedy;
      return buildStatement(
        toMachineRef(skip.subject, plan),
        'important',
        [predicate, predicate],
        causes.map(formatCauseWithoutAdvice),
        remedy,
      );
    });
  return [
    ...limits.map((limit) => {
      const { subject, advice } = limit;
      const condition = nodePlans.some(({ node }) => isLimited({ machine: node }, limit)) ? `cannot be rebooted on ${when}` : predicate;
      return omitDestructiveAlternatives(
        buildParagraph(
          'important',
          `${subject === 'cluster' ? 'The nodes' : subject} ${condition}`,
          [describeObstacle(limit), recheckNote],
          advice,
        ),
      );
    }),
    ...groupStatements(skips),
  ];
}

function isLimited({ machine, vmid }: MachineRef, { subject }: Finding): boolean {
  return subject === 'cluster' ? vmid === undefined : subject.split(/,? /).includes(machine);
}
