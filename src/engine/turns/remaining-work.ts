import type { ApplicationOutcome } from '../../model/applications/application-record.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { buildMachineStepId, getSiblingStepId } from './step-ids.ts';
import type { MachinePatchOutcome, RunState } from '../journal/run-state.ts';
import { toNoteFields, type Cause, type TurnNotes } from '../../model/run/cause.ts';
import type { UpdateCommandResult } from '../../model/run/update-command-result.ts';

/** Describes the work that the machine's steps left undone without failing, such as an `update` command that declined to update. */
export function listRemainingWorkNotes(machine: string, { warnings }: Pick<RunState, 'warnings'>): readonly Cause[] {
  return warnings
    .filter(({ subject, isRemainingWork }) => subject === machine && isRemainingWork === true)
    .map(({ headline, advice }) => ({ code: 'work.remaining', headline, advice }));
}

/** Describes the rejected versions that the machine got during its upgrade. Its turn has failed if there are any. */
export function listRejectedInstallNotes(machine: string, { warnings }: Pick<RunState, 'warnings'>): readonly Cause[] {
  return warnings
    .filter(({ subject, isRejectedInstall }) => subject === machine && isRejectedInstall === true)
    .map(({ headline, advice }) => ({ code: 'version.rejected', headline, advice }));
}

/** Returns the notes with which a node's turn ends, and whether it has failed for a rejected version. */
export function describeTurnEnd(
  node: string,
  notes: readonly Cause[],
  state: Pick<RunState, 'warnings'>,
): TurnNotes & { readonly failed?: true } {
  const rejected = listRejectedInstallNotes(node, state);
  return { ...toNoteFields([...rejected, ...notes]), ...(rejected.length === 0 ? {} : { failed: true }) };
}

/** Returns the warning with which a verification has called the machine neither healthy nor broken. */
export function findDoubt(machine: string, { warnings }: Pick<RunState, 'warnings'>): RunState['warnings'][number] | undefined {
  return warnings.find(({ subject, isDoubt }) => subject === machine && isDoubt === true);
}

/** Returns true if the machine received no packages, was not restarted, and its `update` command declined to update or was not run. */
export function wasOnlyWorkLeftUndone(
  { machine, packages, rebooted, ranUpdateCommand }: MachinePatchOutcome,
  state: Pick<RunState, 'warnings'>,
): boolean {
  return packages === 0 && !rebooted && ranUpdateCommand !== true && listRemainingWorkNotes(machine, state).length > 0;
}

/** Returns true if the `update` command of this step's machine has failed, and the turn has gone on nonetheless. */
export function hasUpdateCommandFailed(step: MachineStep, { steps }: Pick<RunState, 'steps'>): boolean {
  const update = steps.get(getSiblingStepId(step, 'update-app'));
  return update?.status === 'done' && update.commandResult === 'failed';
}

/** Returns true if the machine's updaters have found nothing to do, or have refused without that being a fault. */
export function hasUpdateCommandChangedNothing(machine: string, state: Pick<RunState, 'steps' | 'warnings'>): boolean {
  const hasRefused = hasUpdateResult(machine, 'declined', state) && listRemainingWorkNotes(machine, state).length === 0;
  return hasRefused || hasUpdateResult(machine, 'unchanged', state);
}

/** Returns true if the machine's `update` command has updated some applications, and declined to update others. */
export function hasUpdateCommandRunPartly(machine: string, state: Pick<RunState, 'steps'>): boolean {
  return hasUpdateResult(machine, 'partial', state);
}

function hasUpdateResult(machine: string, result: UpdateCommandResult, { steps }: Pick<RunState, 'steps'>): boolean {
  return ['guests', 'machines'].some((stage) => {
    const update = steps.get(buildMachineStepId(stage, machine, 'update-app'));
    return update?.status === 'done' && update.commandResult === result;
  });
}

/** Lists what the turn's updaters have done, in their order. */
export function listApplicationOutcomes(machine: string, state: Pick<RunState, 'applicationOutcomes'>): readonly ApplicationOutcome[] {
  return state.applicationOutcomes?.flatMap(({ subject, outcome }) => (subject === machine ? outcome : [])) ?? [];
}
