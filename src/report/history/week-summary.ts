/** Sums up the runs of frequent schedules, which send no message of their own while all is well. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { getRunOutcome, hasTurnFailed } from '../../engine/outcome/outcome.ts';
import { isSecurityUpdate } from '../../model/packages/package-set.ts';
import { formatList, pluralize } from '../../model/text/format.ts';
import { applyRollbacks, listRecordedUpdates } from './machine-updates.ts';
import { toMachineRef, getMachineKey, getShortName } from '../../model/guests/guest-identities.ts';

/**
 * Returns one line, unless no run is routine.
 *
 * @param week - All runs of the last seven days, oldest first, because any of them may be a rollback.
 * @param isAllSolved - True if no problem is open and no run is paused.
 */
export function summarizeWeek(week: readonly RunState[], isRoutine: (state: RunState) => boolean, isAllSolved = false): string | undefined {
  const runs = week.filter(isRoutine);
  if (runs.length === 0) return undefined;
  const updates = applyRollbacks(week.flatMap(listRecordedUpdates)).filter((update) => runs.some(({ run }) => run === update.run));
  const installed = updates.flatMap((update) => update.installed);
  const security = installed.filter(isSecurityUpdate).length;
  const machines = new Set(updates.flatMap((update) => (update.installed.length === 0 ? [] : getMachineKey(update))));
  const commands = updates.filter(({ ranUpdateCommand }) => ranUpdateCommand).length;
  const rollbacks = updates.filter(({ result, rolledBack }) => result === 'rolled-back' || rolledBack.length > 0).length;
  const incomplete = runs.filter((state) => getRunOutcome(state) !== 'finished').length;
  const takenBack = updates.flatMap(({ rolledBack }) => rolledBack).length;
  const kept = `${pluralize(installed.length, 'update')}${security === 0 ? '' : ` (${security} security)`} on ${pluralize(machines.size, 'machine')}`;
  const packages = [
    ...(installed.length === 0 ? [] : [kept]),
    ...(takenBack === 0 ? [] : [`${pluralize(takenBack, 'update')} that ${takenBack === 1 ? 'was' : 'were'} later rolled back`]),
  ];
  const work = [
    `installed ${packages.join(' plus ') || 'no packages'}`,
    ...(commands === 0 ? [] : [`ran ${pluralize(commands, 'update command')}`]),
  ];
  const trouble = [
    ...(rollbacks === 0 ? [] : [pluralize(rollbacks, 'rollback')]),
    ...(incomplete === 0 ? [] : [pluralize(incomplete, 'incomplete run')]),
  ];
  const failed = new Set(
    runs.flatMap((run) => run.nodesDone.filter(hasTurnFailed).map(({ machine }) => getShortName(toMachineRef(machine, run)))),
  );
  const names = failed.size === 0 ? '' : ` for ${failed.size > 3 ? `${failed.size} machines` : formatList([...failed])}`;
  const remark = `, with ${formatList(trouble)}${names}${isAllSolved ? '. That has been resolved' : ''}`;
  return `In the last 7 days, ${pluralize(runs.length, 'other run')} ${formatList(work)}${trouble.length === 0 ? '' : remark}.`;
}
