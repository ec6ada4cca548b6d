/** Words what an upcoming run will have to leave out, once for each machine, with the reason and the advice. */
import { isSkipExpected } from '../../engine/outcome/unpatched-machines.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { parseGuestTitle } from '../../model/guests/guest-title.ts';
import { isSkippedAsUpToDate, type Plan } from '../../model/plan/plan.ts';
import { listSkipCauses } from '../../model/plan/skip-causes.ts';
import { formatCauseWithoutAdvice } from '../../model/run/cause.ts';
import type { Finding } from '../../model/run/finding.ts';
import { describeObstacle } from '../../model/run/node-limit.ts';
import { buildStatement, groupStatements, type MachineStatement } from './problems.ts';
import { omitDestructiveAlternatives, buildParagraph } from './sentences.ts';

const recheckNote = 'the run checks that again when it starts';

/** @param limits - The findings about the work on nodes that the timer skips. */
export function describeObstacles({ nodePlans, skippedMachines }: Plan, limits: readonly Finding[], when: string): readonly Paragraph[] {
  const predicate = `cannot be patched on ${when}`;
  const skips = skippedMachines
    .filter((skip) => !isSkippedAsUpToDate(skip) && !isSkipExpected(skip) && !limits.some((limit) => isLimited(skip.subject, limit)))
    .map((skip): MachineStatement => {
      const causes = listSkipCauses(skip);
      const remedy = causes.find(({ advice }) => advice !== undefined)?.advice ?? skip.remedy;
      return buildStatement(skip.subject, 'important', [predicate, predicate], causes.map(formatCauseWithoutAdvice), remedy);
    });
  return [
    ...limits.map((limit) => {
      const { subject, advice } = limit;
      const condition = nodePlans.some(({ node }) => isLimited(node, limit)) ? `cannot be rebooted on ${when}` : predicate;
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

function isLimited(machine: string, { subject }: Finding): boolean {
  return subject === 'cluster' ? parseGuestTitle(machine) === undefined : subject.split(/,? /).includes(machine);
}
