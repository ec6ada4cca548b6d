/** Decides which failed machines count towards a stage's failure limit. */
import { isSameApplication } from '../../model/applications/application.ts';
import { findPlannedUpdateCommand } from '../../model/plan/update-command.ts';
import { listBlamedApplications } from '../records/applications.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import type { RunContext } from '../context/run-context.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import { countsTowardsFailureLimit, findVersionsAtFailureLimit } from '../../gates/failure-limits/failure-limit.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { judgeTurn } from '../outcome/turn-result.ts';
import { findMachinePlan, hasCommandOfTurnFailed, listTurnUpdates } from '../turns/turn-updates.ts';
import { hasTurnBegun } from './run-turn.ts';

/** Lists the machines whose patching began and then failed. Machines that were skipped are not included. */
export function listFailedMachines(machinePlans: readonly MachinePlan[], context: RunContext): readonly string[] {
  const names = new Set(machinePlans.map(({ machine }) => machine).filter((name) => hasTurnBegun(name, context)));
  return context.state().nodesDone.flatMap(({ machine, failed: isFailed }) => (isFailed === true && names.has(machine) ? [machine] : []));
}

/** Every failure counts in a stage without package lists, because nothing would keep its bad update from further machines in the next run. */
export function listCountedFailures(
  machinePlans: readonly MachinePlan[],
  stage: MachinePatchStage,
  records: readonly MachineRecord[],
  context: RunContext,
): readonly string[] {
  const state = context.state();
  const counted = listFailedMachines(machinePlans, context).filter((node) => {
    const turn = findMachinePlan(node, state);
    if (state.nodesDone.some((done) => done.machine === node && done.faultyPool !== undefined)) return false;
    if (stage.refresh === undefined || turn === undefined) return true;
    if (hasOwnApplicationFailed(turn, machinePlans, context)) return false;
    const hasCommandFailed = hasCommandOfTurnFailed(turn, state);
    return countsTowardsFailureLimit({
      result: judgeTurn(node, state),
      hasCommandFailed,
      updates: listTurnUpdates(turn),
      // After a pause, the record has this very failure.
      record: findMachineRecord(
        records.filter(({ includedTurns }) => includedTurns?.[state.run] === undefined),
        node,
      ),
    });
  });
  // If a fix fails its trial, the machines that it has broken in earlier runs count too.
  const atLimit = findVersionsAtFailureLimit(records, []);
  const tried = counted.flatMap((node) => findMachinePlan(node, state)?.set?.changes ?? []);
  return [...new Set([...tried.flatMap((change) => atLimit.get(getVersionKey(change)) ?? []), ...counted])];
}

/** An application that no other machine gets is no danger to them. A turn that broke without a failed updater may be its packages' doing. */
function hasOwnApplicationFailed(turn: MachinePlan, machinePlans: readonly MachinePlan[], context: RunContext): boolean {
  const blamed = listBlamedApplications({ title: turn.machine }, context.state()).filter(({ kind }) => kind !== 'command');
  const others = machinePlans.flatMap((other) =>
    other.machine === turn.machine ? [] : (findPlannedUpdateCommand(other)?.applications ?? []),
  );
  if (blamed.length === 0 || blamed.some((one) => others.some((other) => isSameApplication(one, other)))) return false;
  return blamed.some(({ result }) => result === 'failed') || (turn.set?.changes.length ?? 0) === 0;
}
