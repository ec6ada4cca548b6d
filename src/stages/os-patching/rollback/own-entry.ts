/** Collects what leaves a guest's rollback to its owner. `snapshot: true` in its own entry lifts only the limits that concern its data. */
import { isSnapshotSetByOwnEntry } from '../../../config/rollback-consent.ts';
import { getPlannedMachine } from '../../../engine/context/planned-settings.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import { listWritableHostFolders } from '../../../model/guests/outside-data.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { findPlannedRollbackLimits } from '../../../model/plan/protection.ts';
import type { RollbackLimits } from '../../../model/plan/rollback-limits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { findDataServerInBaseline } from '../health/data-servers.ts';
import { getRecordedLists } from '../health/recorded-baseline.ts';
import { findGuest } from '../storage/read-pools.ts';

export function isRollbackSetByOwnEntry(step: MachineStep, context: RunContext): boolean {
  const machine = getPlannedMachine(step, context);
  return machine.kind === 'host' || isSnapshotSetByOwnEntry(context.runtime.config, machine.guest);
}

/** What the plan has told the owner holds even if its cause has gone. The baseline counts too, because a turn can come days after its plan. */
export function getRollbackLimits(step: MachineStep, context: RunContext): RollbackLimits {
  const { dataServer, outsideData, ...binding } = findPlannedRollbackLimits({ steps: listTurnSteps(step.machine, context.state()) });
  if (isRollbackSetByOwnEntry(step, context)) return binding;
  const [baseline, guest] = [getRecordedLists(step, context), findGuest(context.getClusterState(), step.guest?.vmid)];
  const folders = outsideData ?? [...(guest === undefined ? [] : listWritableHostFolders(guest)), ...(baseline['writableShares'] ?? [])];
  return {
    ...binding,
    ...omitUndefined({
      dataServer: dataServer ?? findDataServerInBaseline(baseline),
      outsideData: folders.length === 0 ? undefined : folders,
    }),
  };
}
