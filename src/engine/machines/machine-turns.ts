/**
 * Patches the machines of a stage, several at a time. A "turn" is the sequence of steps that patches one machine. If a machine fails, the
 * run continues without it.
 */
import { Mutex } from 'async-mutex';
import { allowsAutomaticRollback, maxAutoRollbackSnapshotAgeMs } from '../../gates/rollback/automatic-guest-rollback.ts';
import { PauseError } from '../../model/run/pause.ts';
import { formatDuration, formatList } from '../../model/text/format.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { selectGuestsPatchedBeforeNodes } from '../planning/before-nodes.ts';
import type { RunContext } from '../context/run-context.ts';
import { betweenMachines, CancelRequestedError, pauseBetweenMachinesIfRequested } from '../requests/control-requests.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import { finishCancelledTurn } from './cancelled-turns.ts';
import { getPlannedSettings } from '../context/planned-settings.ts';
import { skipDeletedGuests } from './skipped-turns.ts';
import { hasMachineUndoStarted, isMachineFinishedOrSkipped } from './turn-outcome.ts';
import { getStepStatus, isUnverifiedSinceSnapshot } from '../turns/turn-progress.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { readRecordsBeforeRun } from '../records/record-store.ts';
import { RestartQueue } from './restart-queue.ts';
import {
  getMachinePatchConcurrency,
  wouldQueueBehind,
  isAnyRollingBack,
  isRestarting,
  mayGoQuickly,
  readRoleOnce,
  type TurnTally,
} from './turn-pace.ts';
import { describeLastingLock, findLockedGuest, toPendingTurn, waitForAnyUnlock, type LockedGuest } from './locked-guests.ts';
import { findBackupObstacle, getBackupWaitLimitMs, waitForBackupJobs, type BackupObstacle } from '../backup-jobs/backup-job-gate.ts';
import { catchTransientError } from '../errors/transient-errors.ts';
import { prefixCause, toNoteFields, type Cause } from '../../model/run/cause.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { parseWaveName } from '../journal/turn-waves.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { findSuspectUpdateCause, mustAwaitVerdict } from './suspect-turns.ts';
import { listCountedFailures } from './counted-failures.ts';
import { hasTurnBegun, runTurn } from './run-turn.ts';
import { getTurnKind, pickNextMachine, tallyTurns, type StagePhase } from './turn-order.ts';

/**
 * Patches all machines that belong to this stage and phase.
 *
 * @param started - The stopped container that has been started for its turn. The others are left out.
 * @throws PauseError, ProcessStoppedError or CancelRequestedError if the whole run must stop. The error is thrown only after work on all
 * other machines has ended.
 */
export async function patchStageMachines(
  stage: MachinePatchStage,
  context: RunContext,
  phase: StagePhase,
  started?: string,
): Promise<void> {
  const { plan } = context.state();
  const stagePlans = (plan?.machines ?? [])
    .filter((machinePlan) => machinePlan.stage === stage.name)
    .filter(({ machine, isStopped }) => isStopped !== true || machine === started || isMachineFinishedOrSkipped(machine, context));
  const machinePlans = phase === 'before-nodes' ? selectGuestsPatchedBeforeNodes(stagePlans) : stagePlans;
  await skipDeletedGuests(machinePlans, context);
  const [restarts, backups] = [(context.perRun.restartQueue ??= new RestartQueue()), new Mutex()];
  const max = stage.getMaxConcurrency?.(context.runtime.config);
  const running = new Map<MachinePlan, Promise<void>>();
  const deferred = new Set<MachinePlan>();
  const errors: unknown[] = [];
  const interrupted: MachinePlan[] = [];
  const begin = (machinePlan: MachinePlan) => {
    // After a pause, the snapshot may be too old for a rollback.
    const isResumed = hasTurnBegun(machinePlan.machine, context);
    const admitRestart = async (step: MachineStep): Promise<() => void> => {
      const role = await readRoleOnce(machinePlan, stage, context);
      const isQuick = !isResumed && mayGoQuickly(machinePlan, countTurns());
      const mayShare = (): boolean => isQuick && !isAnyRollingBack([...running.keys()], context) && listCounted().length === 0;
      return restarts.acquire({ machine: step.machine, role, mayShare, hasBegun: getStepStatus(step, context.state()) === 'in-flight' });
    };
    const over = runTurn(machinePlan, stage, getTurnKind(machinePlan, machinePlans, phase, context), { admitRestart, backups }, context)
      .catch(async (error: unknown) => {
        // This does not wait for the other machines, whose upgrades could use up the time in which a rollback is allowed.
        if (error instanceof CancelRequestedError) await finishCancelledTurn(machinePlan, context);
        interrupted.push(machinePlan);
        throw error;
      })
      .catch((error: unknown) => void errors.push(error))
      .finally(() => {
        running.delete(machinePlan);
        deferred.clear();
      });
    running.set(machinePlan, over);
  };
  const records = machinePlans.length === 0 ? [] : await readRecordsBeforeRun(context);
  const listCounted = (): readonly string[] => listCountedFailures(machinePlans, stage, records, context);
  const countTurns = (): TurnTally => tallyTurns(machinePlans, phase, listCounted(), context);
  const locked = new Map<MachinePlan, LockedGuest>();
  for (;;) {
    const nextWatch = restarts.waitForNextWatch();
    const unlocked = machinePlans.filter((machinePlan) => !locked.has(machinePlan));
    const pace = { tally: countTurns(), max, deferred };
    const found = errors.length > 0 ? undefined : pickNextMachine(unlocked, phase, [...running.keys()], pace, context);
    const runningCount = running.size;
    const isBeyondPace =
      found !== undefined && !isRestarting(found, context) && runningCount >= Math.max(1, getMachinePatchConcurrency(pace.tally, max));
    if (isBeyondPace && (await wouldQueueBehind(found, [...running.keys()], stage, context))) {
      if (running.size === runningCount) deferred.add(found);
      continue;
    }
    const backup = found === undefined ? undefined : await yieldToBackupJobs(found, running, context);
    if (backup === 'waited') continue;
    const lockedGuest =
      found === undefined || hasTurnBegun(found.machine, context) ? undefined : await findLockedGuest(found, stage, context, backup);
    if (lockedGuest !== undefined) locked.set(lockedGuest.turn, lockedGuest);
    const mustWait =
      found !== undefined && lockedGuest === undefined && (await mustWaitForOthers(found, stage, [...running.keys()], context));
    // A turn that has ended during those queries may have failed.
    if (lockedGuest !== undefined || running.size < runningCount) continue;
    const next = found !== undefined && !mustWait && (await mayBegin(found, running.size > 0, context)) ? found : undefined;
    const skipReason = next === undefined || hasTurnBegun(next.machine, context) ? undefined : await findSkipReason(next, stage, context);
    const suspicion =
      next === undefined || hasTurnBegun(next.machine, context) ? undefined : findSuspectUpdateCause(next, records, context.state());
    if (next !== undefined && skipReason !== undefined) await skipMachine(next, skipReason, { failed: true }, context);
    else if (next !== undefined && suspicion !== undefined)
      await skipMachine(next, suspicion, { isSkippedForFault: true, isCutShort: true }, context);
    else if (next !== undefined) begin(next);
    else if (running.size > 0) await Promise.race([...running.values(), ...(found === undefined ? [nextWatch] : [])]);
    else if (locked.size === 0 || errors.length > 0 || phase === 'before-nodes') break;
    else await releaseOrSkipLockedGuests(locked, stage, context);
  }
  if (errors.length > 0) throw withRollbackLimit(errors[0], interrupted, context);
  const retry = cmd`proxroll ${formatCommandWithScope('run', context.state())}`;
  const why: Cause = {
    code: 'turn.skipped',
    blocker: 'other-failures',
    headline: `too many machines have failed: ${listCounted().join(', ')}`,
    advice: rich`fix them, then: ${retry}`,
  };
  if (phase === 'after-nodes')
    for (const machinePlan of machinePlans)
      if (!isMachineFinishedOrSkipped(machinePlan.machine, context))
        await skipMachine(machinePlan, why, { isSkippedForFault: true, isCutShort: true }, context);
}

/**
 * Lets the owner's backup jobs go before a guest's turn. The turns in progress end first, so that a request during the wait finds none.
 *
 * @returns `waited` if the next machine must be chosen again, because time has passed or another turn has ended. Otherwise it returns the
 * backup that is still in the way, if any.
 */
async function yieldToBackupJobs(
  next: MachinePlan,
  running: ReadonlyMap<MachinePlan, Promise<void>>,
  context: RunContext,
): Promise<'waited' | BackupObstacle | undefined> {
  if (hasTurnBegun(next.machine, context)) return undefined;
  const others = [...running.values()];
  const turn = toPendingTurn(next, context);
  const obstacle = await findBackupObstacle(turn, context);
  const limitMs = obstacle === undefined ? 0 : getBackupWaitLimitMs(obstacle, turn, context);
  // A person's rollback is urgent, and still waits for a backup of the guest itself.
  if (limitMs === 0) return context.state().guestRollback === undefined ? obstacle : undefined;
  if (others.length > 0) await Promise.race(others);
  else {
    await waitForBackupJobs(turn, limitMs, betweenMachines(context));
    await refreshAfterWait(context);
  }
  return 'waited';
}

/** If the stage cannot tell, the turn waits, and its own steps report the cause. */
async function mustWaitForOthers(
  next: MachinePlan,
  stage: MachinePatchStage,
  running: readonly MachinePlan[],
  context: RunContext,
): Promise<boolean> {
  if (running.length === 0 || hasMachineUndoStarted(next.machine, context) || isRestarting(next, context)) return false;
  if (!hasTurnBegun(next.machine, context) && mustAwaitVerdict(next, running, context.state())) return true;
  return (
    (await runOrReturnSkipReason(next.machine, context.runtime, () => stage.mustWaitForOthers?.(next, running, context) ?? false)) !== false
  );
}

/** Removes the first guest that becomes free from `locked`, or skips them all. */
async function releaseOrSkipLockedGuests(
  locked: Map<MachinePlan, LockedGuest>,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<void> {
  const free = await waitForAnyUnlock([...locked.values()], stage, context);
  if (free === undefined) {
    for (const guest of locked.values()) await skipMachine(guest.turn, describeLastingLock(guest, context), { failed: true }, context);
    locked.clear();
  } else locked.delete(free.turn);
  await refreshAfterWait(context);
}

/** If the cluster cannot be read now, the next turn's first step waits for it and reports that. */
async function refreshAfterWait(context: RunContext): Promise<void> {
  await catchTransientError(async () => void (await context.refreshClusterState()));
}

/** Tells an operator who has paused the run ahead of a guest's update command or restart that the time for a rollback keeps running. */
function withRollbackLimit(error: unknown, turns: readonly MachinePlan[], context: RunContext): unknown {
  if (!(error instanceof PauseError) || error.code !== 'asked') return error;
  const unverified = turns
    .filter(({ machine }) => isUnverifiedSinceSnapshot(machine, context.state()))
    .filter(({ steps: [step] }) => step !== undefined && allowsAutomaticRollback(getPlannedSettings(step, context).snapshot))
    .map(({ machine }) => machine);
  if (unverified.length === 0) return error;
  const [verb, each] = unverified.length === 1 ? ['is', 'it'] : ['are', 'each'];
  const limit = `${each} can be rolled back automatically only within ${formatDuration(maxAutoRollbackSnapshotAgeMs)} of its snapshot`;
  return new PauseError('asked', {
    ...error.draft,
    evidence: `${error.draft.evidence}; ${formatList(unverified)} ${verb} changed but not verified, and ${limit}`,
  });
}

/**
 * Returns whether patching of this machine may begin. It may not if a user has requested a pause.
 *
 * @throws PauseError if a pause was requested and no other machine is being patched.
 */
async function mayBegin({ machine }: MachinePlan, areOthersRunning: boolean, context: RunContext): Promise<boolean> {
  if (hasTurnBegun(machine, context)) return true;
  if (!areOthersRunning) await pauseBetweenMachinesIfRequested(machine, context);
  return (await context.readControlRequest()) !== 'pause-between';
}

async function findSkipReason(machinePlan: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<Cause | undefined> {
  const skipReason = await runOrReturnSkipReason(machinePlan.machine, context.runtime, () => stage.findSkipReason?.(machinePlan, context));
  if (skipReason === undefined || !('why' in skipReason)) return skipReason;
  return { code: 'turn.skipped', blocker: skipReason.blocker, headline: skipReason.why, ...omitUndefined({ advice: skipReason.remedy }) };
}

async function skipMachine(
  { stage, machine }: MachinePlan,
  why: Cause,
  outcome: { readonly failed: true } | { readonly isSkippedForFault: true; readonly isCutShort: true },
  context: RunContext,
): Promise<void> {
  const notes = toNoteFields([prefixCause('not started, because ', why)]);
  await context.record({ type: 'node.done', machine, stage, packages: 0, rebooted: false, ...outcome, ...notes });
}

export function hasAnyNodeTurnBegun(context: RunContext): boolean {
  return context.state().waves.some(({ wave }) => parseWaveName(wave)?.kind === 'before');
}
