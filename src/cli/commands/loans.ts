import type { Command } from 'commander';
import { formatTemporaryChanges, buildTemporaryChangesJson } from '../../report/status/temporary-changes.ts';
import type { CliSession } from '../session.ts';
import { findCurrentOrLatestRun } from '../unfinished-run.ts';

export function addTemporaryChangesCliCommand(program: Command, session: CliSession): void {
  program
    .command('loans')
    .description('list the temporary changes that a run has made, and how to undo them manually')
    .option('--json', 'print the result as JSON')
    .action(async ({ json }: { json?: true }) => {
      const state = await findCurrentOrLatestRun(await session.connectForRecords());
      if (json) session.printJson(state === undefined ? [] : buildTemporaryChangesJson(state));
      else if (state === undefined || state.loans.length === 0) session.print('No temporary changes are in place.');
      else session.print(formatTemporaryChanges(state, session.textOptions().width).join('\n').trimStart());
    });
}
