import type { Command } from 'commander';
import { formatTemporaryChanges, buildTemporaryChangesJson } from '../../report/status/temporary-changes.ts';
import type { CliSession } from '../session.ts';
import { findCurrentOrLatestRun } from '../unfinished-run.ts';
import { reportOrphanedDrain } from '../orphaned-drain.ts';
import { temporaryChanges } from '../json/temporary-changes.ts';
import { isChangeInPlace } from '../../model/run/temporary-change.ts';
import { printRemainingCopies } from '../output/remaining-copies.ts';

export function addTemporaryChangesCliCommand(program: Command, session: CliSession): void {
  program
    .command('changes')
    .description('list the temporary changes that a run has made, and how to undo them manually')
    .option('--json', 'print the result as JSON')
    .action(async ({ json }: { json?: true }) => {
      const actions = await session.connectForRecords();
      const lostDrain = await reportOrphanedDrain(session, actions);
      const state = await findCurrentOrLatestRun(actions);
      if (json) session.printJson(temporaryChanges, state === undefined ? [] : buildTemporaryChangesJson(state));
      else if (state !== undefined && state.temporaryChanges.some(isChangeInPlace))
        session.print(formatTemporaryChanges(state, session.textOptions().width).join('\n').trimStart());
      else if (lostDrain === undefined) session.print('No temporary changes are in place.');
      if (!json) await printRemainingCopies(session, actions);
    });
}
