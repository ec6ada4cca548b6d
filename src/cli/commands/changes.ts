import type { Command } from 'commander';
import { formatTemporaryChanges, buildTemporaryChangesJson, listEarlierRollbacks } from '../../report/status/temporary-changes.ts';
import type { CliSession } from '../session.ts';
import { findCurrentOrLatestRun } from '../unfinished-run.ts';
import { reportOrphanedDrain } from '../orphaned-drain.ts';
import { temporaryChanges } from '../json/temporary-changes.ts';
import { isChangeInPlace } from '../../model/run/temporary-change.ts';
import { printRemainingCopies } from '../output/remaining-copies.ts';
import { listGuestsLeftWithoutAutostart } from '../../engine/records/autostart-left-off.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { formatAdviceLine } from '../../model/text/advice-steps.ts';
import { formatTitledBlock, wrapWithIndent } from '../../report/terminal/text-layout.ts';

export function addTemporaryChangesCliCommand(program: Command, session: CliSession): void {
  program
    .command('changes')
    .description('list the temporary changes that a run has made, and how to undo them manually')
    .option('--json', 'print the result as JSON')
    .action(async ({ json }: { json?: true }) => {
      const actions = await session.connectForRecords();
      const lostDrain = await reportOrphanedDrain(session, actions);
      const state = await findCurrentOrLatestRun(actions);
      const records = await actions.readMachineRecords();
      const rollbacks = listEarlierRollbacks(records, state);
      if (json)
        return session.printJson(temporaryChanges, [...(state === undefined ? [] : buildTemporaryChangesJson(state)), ...rollbacks]);
      const { width } = session.textOptions();
      const lines = [
        ...(state?.temporaryChanges.some(isChangeInPlace) === true ? formatTemporaryChanges(state, width) : []),
        ...formatEarlierChanges(records, state, width),
      ];
      if (lines.length > 0) session.print(lines.join('\n').trimStart());
      else if (lostDrain === undefined) session.print('No temporary changes are in place.');
      await printRemainingCopies(session, actions, (await session.readConfigFile()).keep_snapshot_days);
    });
}

function formatEarlierChanges(records: readonly MachineRecord[], latest: RunState | undefined, width: number): readonly string[] {
  const listed = latest === undefined ? [] : listGuestsLeftWithoutAutostart(latest);
  const autostarts = records.flatMap(({ title, guest, isGone, autostartOff }) =>
    autostartOff === undefined || isGone === true || listed.some(({ vmid }) => vmid === guest?.vmid)
      ? []
      : { what: `${title}: ${autostartOff.cause}`, byHand: formatAdviceLine(autostartOff.advice) },
  );
  return formatTitledBlock(
    'left by earlier runs',
    [...listEarlierRollbacks(records, latest), ...autostarts].flatMap(({ what, byHand }) => [
      ...wrapWithIndent('  ', what, width),
      ...wrapWithIndent('    by hand: ', byHand, width),
    ]),
  );
}
