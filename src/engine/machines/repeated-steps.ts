/**
 * A pause brings a backup or file server back online and starts the guests whose disks it stores. The steps that took the server out of
 * service must then run again before it is upgraded or restarted. A pause also ages a guest's backup, so that is checked again.
 */
import { findStepDefinition, hasStepRole, type MachineStep } from '../../model/plan/step.ts';
import type { TemporaryChange } from '../../model/run/temporary-change.ts';
import type { RunContext } from '../context/run-context.ts';
import { hasMachineChanged, isUpgradeStep } from '../turns/turn-progress.ts';
import { getMachinePatchSteps } from '../turns/turn-steps.ts';
import { isAtOrAfter, measureAge } from '../../model/time/age.ts';
import { readTimeline } from '../journal/timeline.ts';

/** Lists the finished steps that have to run again before this one. */
export function listStepsToRepeatBefore(next: MachineStep, context: RunContext): readonly MachineStep[] {
  const repeated = [...listPreparationsToRepeat(next, context), ...listBackupsToRepeat(next, context)];
  return getMachinePatchSteps(next.machine, context.state()).upgrade.filter((step) => repeated.some(({ id }) => id === step.id));
}

/** A crash or a long wait can delay the upgrade as much as a pause. */
const maxUncheckedBackupMs = 30 * 60_000;

function listBackupsToRepeat(next: MachineStep, context: RunContext): readonly MachineStep[] {
  const state = context.state();
  if (!isUpgradeStep(next) || hasMachineChanged(next.machine, state)) return [];
  return getMachinePatchSteps(next.machine, state).upgrade.filter(({ id, backup }) => {
    const stepState = state.steps.get(id);
    if (backup === undefined || stepState?.status !== 'done') return false;
    const timeline = readTimeline(context);
    const wasPaused = state.pauses.some(({ startedAtMs }) => isAtOrAfter(timeline, startedAtMs, stepState.endedAtMs));
    return wasPaused || measureAge(timeline, stepState.endedAtMs).ms > maxUncheckedBackupMs;
  });
}

function listPreparationsToRepeat(next: MachineStep, context: RunContext): readonly MachineStep[] {
  const state = context.state();
  const status = state.steps.get(next.id)?.status;
  // A pause undoes nothing while an upgrade or restart is under way.
  const isPending = status === 'waiting' || (status === 'in-flight' && hasStepRole(next, 'preparation'));
  if (!isPending || findStepDefinition(next)?.needsPreparation !== true) return [];
  const finished = getMachinePatchSteps(next.machine, state).upgrade.flatMap((step) => {
    const stepState = state.steps.get(step.id);
    return hasStepRole(step, 'preparation') && stepState?.status === 'done' ? [{ step, startedAtMs: stepState.startedAtMs }] : [];
  });
  const [first] = finished;
  return first !== undefined && wasBackInServiceSince(next.machine, first.startedAtMs, context) ? finished.map(({ step }) => step) : [];
}

function wasBackInServiceSince(server: string, sinceMs: number, context: RunContext): boolean {
  const { pauses, temporaryChanges, returned } = context.state();
  const timeline = readTimeline(context);
  if (!pauses.some(({ startedAtMs }) => isAtOrAfter(timeline, startedAtMs, sinceMs))) return false;
  const isForServer = (change: TemporaryChange): boolean =>
    (change.kind === 'closed' && change.machine === server) || (change.kind === 'guest-stopped' && change.onBehalfOf === server);
  return (
    !temporaryChanges.some(isForServer) || returned.some(({ change, atMs }) => isForServer(change) && isAtOrAfter(timeline, atMs, sinceMs))
  );
}
