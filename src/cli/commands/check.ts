import type { Command } from 'commander';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { sortFindingsBySeverity, formatFindings } from '../../report/plan/findings.ts';
import { formatPlanSummary } from '../../report/plan/plan.ts';
import { Exit } from '../exit-codes.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun } from '../unfinished-run.ts';

export function addCheckCommand(program: Command, session: CliSession): void {
  program
    .command('check')
    .description('check whether a run can start, and list any problems that prevent it')
    .option('--json', 'print the findings as JSON')
    .action(async ({ json }: { json?: true }) => {
      const actions = await session.connect();
      const result = await actions.check();
      const blockingRun = await findBlockingRun(actions);
      const findings = [...(blockingRun === undefined ? [] : [blockingRun.finding]), ...result.findings];
      const blocked = findings.some(isBlockingFinding);
      if (json) session.printJson({ blocked, findings: sortFindingsBySeverity(findings) });
      else
        session.print(
          formatFindings(findings, session.textOptions(), formatPlanSummary(result.plan, blocked ? [] : await actions.readEarlierRuns(''))),
        );
      session.exit = blockingRun?.exit ?? (blocked ? Exit.blocked : Exit.ok);
    });
}
