/**
 * A node runs one backup at a time. So a guest whose state only a backup can save waits for the others while it is still running: before
 * an update that may be rolled back, and again before the rollback shuts it down.
 */
import {
  describeLastingBackup,
  findBackupObstacle,
  getBackupWaitLimitMs,
  waitForBackupJobs,
  type PendingTurn,
} from '../../../engine/backup-jobs/backup-job-gate.ts';
import { getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { toPendingTurn } from '../../../engine/machines/locked-guests.ts';
import { StepPostponedError } from '../../../engine/machines/skipped-turns.ts';
import { ProcessStoppedError } from '../../../engine/requests/control-requests.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { findSaveGap, maxAutomaticSaveMs } from '../../../gates/rollback/save-before-rollback.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { isMachineStep, type MachineStep } from '../../../model/plan/step.ts';
import { findOtherBackup } from '../copies/backup-locks.ts';
import { planRollbackSave, predictRollbackSave } from '../saved-state/plan-save.ts';
import { findGuest } from '../storage/read-pools.ts';
import { createUnsavedRefusal, getRollbackTimeLeftMs } from './rollback-facts.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getRollbackSnapshotName } from '../snapshots/snapshot-steps.ts';
import { toMachineRef } from '../../../model/guests/guest-identities.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    saveBlockerByGuest?: Map<string, string>;
  }
}

/** This much of a rollback's time is left for shutting the guest down. */
const shutdownMarginMs = 6 * 60_000;

type GuestWait = (step: MachineStep, guest: GuestFacts, context: RunContext) => Promise<boolean>;

/** The handler's own waits come last, because the other backup may have locked the guest or delayed its replication. */
function withWait(handler: MachineStepHandler, wait: GuestWait): MachineStepHandler {
  return {
    ...handler,
    waitUntilReady: async (step, context) => {
      const guest = findGuest(context.getClusterState(), step.guest?.vmid);
      const hasWaited = guest !== undefined && (await wait(step, guest, context));
      return (await handler.waitUntilReady?.(step, context)) === true || hasWaited;
    },
  };
}

/** The wait shares its time with the run's other waits for backup jobs. When that is used up, the update is postponed. */
export function withSaveReadinessBeforeUpdate(snapshot: MachineStepHandler): MachineStepHandler {
  return withWait(snapshot, async (step, guest, context) => {
    const [plan, settings] = [findMachinePlan(step.machine, context.state()), getPlannedSettings(step, context)];
    if (plan === undefined || step.rollbackMode !== 'automatic' || typeof settings.backup !== 'string') return false;
    if ((await predictRollbackSave(guest, settings, context.getClusterState(), context.runtime)).kind !== 'backup') return false;
    const pending = toPendingTurn(plan, context);
    // A job for any guest of the node would be in the way.
    const guests = valueOrDefault(context.getClusterState().guests, []).filter(({ node }) => node === guest.node);
    const turn = { ...pending, scope: { guests, storages: [], backupNode: guest.node } };
    return waitOrPostpone(step, turn, context);
  });
}

async function waitOrPostpone(step: MachineStep, turn: PendingTurn, context: RunContext): Promise<boolean> {
  const obstacle = await findBackupObstacle(turn, context);
  if (obstacle === undefined) return false;
  const limitMs = getBackupWaitLimitMs(obstacle, turn, context);
  if (limitMs === 0) {
    // A snapshot that may already exist is finished, so that the turn's end deletes it.
    if (context.state().steps.get(step.id)?.status === 'in-flight') return false;
    throw new StepPostponedError('check.blocked', describeLastingBackup(toMachineRef(step.machine, context.state()), obstacle));
  }
  await waitForBackupJobs(turn, limitMs, context);
  await waitOrPostpone(step, turn, context);
  return true;
}

/** A person's rollback is refused if the wait times out. `decideSave` judges an automatic one. */
export function withSaveReadiness(handler: MachineStepHandler): MachineStepHandler {
  const remember: MachineStepHandler['remember'] = async (step, context) => {
    const blocker = findSaveBlocker(step, context);
    if (blocker !== undefined && context.state().guestRollback !== undefined)
      throw createUnsavedRefusal(
        step,
        { why: `its present state cannot be saved, because ${blocker}`, remedy: 'wait until that has ended' },
        context,
      );
    return (await handler.remember?.(step, context)) ?? {};
  };
  return withWait({ ...handler, remember }, waitForOtherBackups);
}

/** Says which backup has outlasted the wait. */
export function findSaveBlocker({ machine }: MachineStep, { perRun }: RunContext): string | undefined {
  return perRun.saveBlockerByGuest?.get(machine);
}

/** Only a first attempt waits, because the guest may be stopped by the second. */
async function waitForOtherBackups(step: MachineStep, guest: GuestFacts, context: RunContext): Promise<boolean> {
  if (context.state().steps.get(step.id)?.status !== 'waiting' || findSaveBlocker(step, context) !== undefined) return false;
  if (!(await isSaveBlocked(step, guest, context))) return false;
  const poll = async (): Promise<PollResult<void>> => {
    const blocker = await readBlocker(step, guest, context);
    if (blocker === undefined) return { value: undefined };
    const onTimeout = (): void =>
      void (context.perRun.saveBlockerByGuest ??= new Map<string, string>()).set(step.machine, `${blocker} is still running`);
    return { waitingFor: `${blocker} to finish, so that the guest can be saved`, onTimeout };
  };
  const timeoutMs = Math.min(getRollbackTimeLeftMs(step, context) - shutdownMarginMs, minutesToMs(context.runtime.config.deadlines.drain));
  const notice = { subject: step.machine, afterMs: 0, cleared: 'the guest can be saved, and its rollback continues' };
  const createStopError = (): Error => new ProcessStoppedError(step);
  await waitUntil({ purpose: 'precondition', timeoutMs, pollMs: 5000, maxPollMs: 15_000, notice, createStopError, poll }, context);
  return true;
}

/** If the tasks cannot be read, the save finds out itself. */
function readBlocker(step: MachineStep, { node }: GuestFacts, context: RunContext): Promise<string | undefined> {
  return findOtherBackup(step, node, context).catch((error: unknown) => {
    if (isTransientError(error)) return undefined;
    throw error;
  });
}

async function isSaveBlocked(step: MachineStep, guest: GuestFacts, context: RunContext): Promise<boolean> {
  const saving = context.state().steps.get(getSiblingStepId(step, 'save-state'))?.step;
  if (saving === undefined || !isMachineStep(saving)) return false;
  if (saving.save !== undefined) return saving.save.kind === 'backup' && (await readBlocker(step, guest, context)) !== undefined;
  const settings = getPlannedSettings(step, context);
  if (typeof settings.backup !== 'string' || (await readBlocker(step, guest, context)) === undefined) return false;
  const save = await planRollbackSave(guest, settings, context.getClusterState(), context.runtime, getRollbackSnapshotName(step, context));
  return save.kind === 'backup' && findSaveGap({ state: 'planned', save, limitMs: maxAutomaticSaveMs }, { isWaived: false }) === undefined;
}
