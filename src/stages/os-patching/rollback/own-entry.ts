/** Applies the limits of an automatic rollback, which only `snapshot: true` in the guest's own entry lifts. */
import { isSnapshotSetByOwnEntry } from '../../../config/rollback-consent.ts';
import { getPlannedMachine } from '../../../engine/context/planned-settings.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import type { DataServer } from '../../../model/database-detection/data-servers.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { findDataServerInBaseline } from '../health/data-servers.ts';
import { getRecordedLists } from '../health/recorded-baseline.ts';

export function isRollbackSetByOwnEntry(step: MachineStep, context: RunContext): boolean {
  const machine = getPlannedMachine(step, context);
  return machine.kind === 'host' || isSnapshotSetByOwnEntry(context.runtime.config, machine.guest);
}

/** The baseline counts too, because a turn can come days after its plan. */
export function findProtectedDataServer(step: MachineStep, context: RunContext): DataServer | undefined {
  if (isRollbackSetByOwnEntry(step, context)) return undefined;
  const [planned] = listTurnSteps(step.node, context.state()).flatMap(({ dataServer }) => dataServer ?? []);
  return planned ?? findDataServerInBaseline(getRecordedLists(step, context));
}

/** The plan has told the owner that the rollback is theirs, so that holds even if the guest could be saved by now. */
export function findPlannedSaveGap(step: MachineStep, context: RunContext): string | undefined {
  return listTurnSteps(step.node, context.state()).find(({ withoutSave }) => withoutSave !== undefined)?.withoutSave;
}
