/**
 * Patches the machines of a stage, several at a time. A "turn" is the sequence of steps that patches one machine. If a machine fails, the
 * run continues without it.
 */
import { isSameApplication } from '../../model/applications/application.ts';
import { findPlannedUpdateCommand } from '../../model/plan/update-command.ts';
import { listBlamedApplications } from '../records/applications.ts';
import { Mutex } from 'async-mutex';
import { allowsAutomaticRollback, maxAutoRollbackSnapshotAgeMs } from '../../gates/rollback/automatic-guest-rollback.ts';
import { PauseError } from '../../model/run/pause.ts';
import { formatDuration, formatList } from '../../model/text/format.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { chooseEarlyGuestPatchMode, selectGuestsPatchedBeforeNodes, type EarlyGuestPatchMode } from '../planning/before-nodes.ts';
import type { RunContext } from '../context/run-context.ts';
import { betweenMachines, CancelRequestedError, ignoringPause, pauseBetweenMachinesIfRequested } from '../requests/control-requests.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import { finishCancelledTurn } from './cancelled-turns.ts';
import { listRestartNotesOfTurn, planRestartAfterUpgrade } from './late-restart.ts';
import { findPastRestart } from './past-restart.ts';
import { getPlannedSettings } from '../context/planned-settings.ts';
import { listStepsToRepeatBefore } from './repeated-steps.ts';
import { executeTurnStep, skipDeletedGuests, skipUnchangedTurn } from './skipped-turns.ts';
import { endSuccessfulTurn, executeUndoSteps, hasMachineUndoStarted, isMachineFinishedOrSkipped } from './turn-outcome.ts';
import {
  getStepStatus,
  hasMachineChanged,
  isRestartStep,
  isUpgradeStep,
  isUnverifiedSinceSnapshot,
  mustFinishBeforePause,
  wasVerifiedWithoutRestart,
  listTurnSteps,
} from '../turns/turn-progress.ts';
import { getMachinePatchSteps, isGuestRestartDeferredToNodeReboot, insertPrecheckStep } from '../turns/turn-steps.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import { estimateMachineTurn } from '../time-budget/time-left.ts';
import { insertBaselineBeforeHooks } from '../hooks/baseline-before-hooks.ts';
import { warnAboutFailedHooks } from '../hooks/run-hooks.ts';
import { endTurnDisruptions } from '../disruptions/disruptions.ts';
import { formatCommandWithScope } from '../../model/plan/targets.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import { countsTowardsFailureLimit, findVersionsAtFailureLimit } from '../../gates/failure-limits/failure-limit.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { readRecordsBeforeRun } from '../records/record-store.ts';
import { judgeTurn } from '../outcome/turn-result.ts';
import { endRejectionsOfVerifiedGuest } from './end-rejections.ts';
import { findMachinePlan, hasCommandOfTurnFailed, listTurnUpdates } from '../turns/turn-updates.ts';
import { RestartQueue } from './restart-queue.ts';
import {
  getMachinePatchConcurrency,
  wouldQueueBehind,
  hasRoomForTurn,
  isAnyRollingBack,
  isRestarting,
  mayGoQuickly,
  readRoleOnce,
  type TurnTally,
} from './turn-pace.ts';
import { describeLastingLock, findLockedGuest, toPendingTurn, waitForAnyUnlock, type LockedGuest } from './locked-guests.ts';
import { findBackupObstacle, getBackupWaitLimitMs, waitForBackupJobs, type BackupObstacle } from '../backup-jobs/backup-job-gate.ts';
import { catchTransientError } from '../errors/transient-errors.ts';
import { assertTurnMayBegin } from '../turn-permission/turn-permission.ts';
import { prefixCause, toNoteFields, type Cause } from '../../model/run/cause.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { buildWaveName, hasWave, parseWaveName } from '../journal/turn-waves.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { findSuspectRestartRisk, findSuspectUpdateCause, mustAwaitVerdict } from './suspect-turns.ts';

/**
 * Each stage has two phases, one before and one after the nodes are patched. The first phase upgrades only those guests that their node's
 * reboot will restart anyway.
 */
type StagePhase = 'before-nodes' | 'after-nodes';

interface StepQueues {
  /** Waits until the machine may restart. The returned function must be called once its turn is over. */
  readonly admitRestart: (step: MachineStep) => Promise<() => void>;
  readonly backups: Mutex;
}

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

function tallyTurns(machinePlans: readonly MachinePlan[], phase: StagePhase, counted: readonly string[], context: RunContext): TurnTally {
  const over = machinePlans.filter((machinePlan) => isDoneInPhase(machinePlan, phase, context));
  // A skip or a failure that does not count says nothing about the update, so it does not speed the run up either.
  const uncounted = listFailedMachines(machinePlans, context).filter((node) => !counted.includes(node));
  const tried = over.filter(
    ({ machine }) =>
      !uncounted.includes(machine) &&
      !context.state().nodesDone.some((turn) => turn.machine === machine && turn.isSkippedForFault === true),
  );
  return { over: tried.length, failed: counted.length };
}

interface Pace {
  readonly tally: TurnTally;
  readonly max: number | undefined;
  /** The machines that have to wait for a turn in progress. Others may pass them. */
  readonly deferred: ReadonlySet<MachinePlan>;
}

function pickNextMachine(
  machinePlans: readonly MachinePlan[],
  phase: StagePhase,
  running: readonly MachinePlan[],
  { tally, max, deferred }: Pace,
  context: RunContext,
): MachinePlan | undefined {
  const waiting = machinePlans.filter((machinePlan) => !running.includes(machinePlan) && !isDoneInPhase(machinePlan, phase, context));
  const getKind = (machinePlan: MachinePlan) => getTurnKind(machinePlan, machinePlans, phase, context);
  // After a crash, several machines may be down.
  const restarting = waiting.find((machinePlan) => isRestarting(machinePlan, context));
  if (restarting !== undefined) return restarting;
  // A machine whose patching has already begun goes first, and is completed no matter how many other machines have failed.
  const begun = waiting.find(({ machine }) => hasTurnBegun(machine, context));
  const first = begun ?? waiting.find((machinePlan) => getKind(machinePlan) !== 'postponed');
  const hasRoom = (machinePlan: MachinePlan): boolean =>
    !deferred.has(machinePlan) && hasRoomForTurn(machinePlan, running, { tally, max }, context);
  if (first === undefined || running.length === 0) return first && (begun !== undefined || hasRoom(first)) ? first : undefined;
  // No new machine starts while a guest that was upgraded before the nodes is still being verified, in case its update is bad.
  if (phase === 'after-nodes' && begun === undefined && running.some(({ beforeNodes }) => beforeNodes === true)) return undefined;
  const needsToBeAlone = (machinePlan: MachinePlan) =>
    machinePlan.alone === true || (phase === 'before-nodes' && getKind(machinePlan) === 'whole');
  const fitsIn = (next: MachinePlan): boolean => !needsToBeAlone(next) && running.every(({ wave }) => wave === next.wave);
  if (running.some(needsToBeAlone) || !fitsIn(first)) return undefined;
  const candidates = begun === undefined && phase === 'after-nodes' ? waiting : [first];
  return candidates.find((machinePlan) => fitsIn(machinePlan) && hasRoom(machinePlan));
}

/**
 * Returns whether a machine is patched fully, partly or not at all in this phase. If patching has already begun, the answer is derived from
 * the steps in the journal.
 */
function getTurnKind(
  machinePlan: MachinePlan,
  machinePlans: readonly MachinePlan[],
  phase: StagePhase,
  context: RunContext,
): EarlyGuestPatchMode {
  if (phase === 'after-nodes') return 'whole';
  const state = context.state();
  if (hasTurnBegun(machinePlan.machine, context)) return isGuestRestartDeferredToNodeReboot(machinePlan.machine, state) ? 'split' : 'whole';
  const verified = new Set(
    state.nodesDone.flatMap(({ machine, rebooted, isCutShort }) => (rebooted && isCutShort !== true ? [machine] : [])),
  );
  const broken = new Set(listFailedMachines(machinePlans, context));
  return chooseEarlyGuestPatchMode(machinePlan, machinePlans, {
    verified: machinePlans.filter(({ machine }) => verified.has(machine)),
    failed: machinePlans.filter(({ machine }) => broken.has(machine)),
  });
}

function isDoneInPhase({ machine }: MachinePlan, phase: StagePhase, context: RunContext): boolean {
  if (isMachineFinishedOrSkipped(machine, context)) return true;
  const state = context.state();
  if (phase === 'after-nodes' || !isGuestRestartDeferredToNodeReboot(machine, state)) return false;
  return getMachinePatchSteps(machine, state).upgrade.every(({ id }) => state.steps.get(id)?.status === 'done');
}

/** Lists the machines whose patching began and then failed. Machines that were skipped are not included. */
function listFailedMachines(machinePlans: readonly MachinePlan[], context: RunContext): readonly string[] {
  const names = new Set(machinePlans.map(({ machine }) => machine).filter((name) => hasTurnBegun(name, context)));
  return context.state().nodesDone.flatMap(({ machine, failed: isFailed }) => (isFailed === true && names.has(machine) ? [machine] : []));
}

/** Every failure counts in a stage without package lists, because nothing would keep its bad update from further machines in the next run. */
function listCountedFailures(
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

export function hasTurnBegun(machine: string, context: RunContext): boolean {
  return hasWave(context.state(), 'turn', machine);
}

async function runTurn(
  machinePlan: MachinePlan,
  stage: MachinePatchStage,
  kind: EarlyGuestPatchMode,
  queues: StepQueues,
  context: RunContext,
): Promise<void> {
  const { machine } = machinePlan;
  if (hasMachineUndoStarted(machine, context)) return executeUndoSteps(machine, context);
  if (context.state().guestRollback !== undefined) return beginRequestedRollback(machinePlan, context);
  if (hasTurnBegun(machine, context) && context.state().pauses.length > 0) await stage.admitResumedTurn?.(machinePlan, context);
  if (!hasTurnBegun(machine, context)) {
    const steps = kind === 'split' ? insertPrecheckStep(machinePlan) : machinePlan.steps;
    await assertTurnMayBegin(machine, estimateMachineTurn(steps), context);
    await context.record({ type: 'steps.planned', wave: buildWaveName('turn', machine), steps: insertBaselineBeforeHooks(steps, context) });
  }
  await readRoleOnce(machinePlan, stage, context);
  await runSteps(getMachinePatchSteps(machine, context.state()).upgrade, queues, context);
  if (isMachineFinishedOrSkipped(machine, context)) return;
  // The guest's restart is deferred until its node reboots, which may be hours away. The guest is in service until then, so its "after"
  // hooks run and its silences end now.
  if (kind === 'split' && isGuestRestartDeferredToNodeReboot(machine, context.state()))
    return warnAboutFailedHooks(await endTurnDisruptions(machine, 'success', context), context);
  await planRestartAfterUpgrade(machinePlan, stage, context);
  const { rest } = getMachinePatchSteps(machine, context.state());
  if (wasVerifiedWithoutRestart(machine, context.state()))
    await context.record({ type: 'steps.planned', wave: buildWaveName('after', machine), steps: rest });
  await runSteps(rest, queues, context);
  if (isMachineFinishedOrSkipped(machine, context)) return;
  const restartNotes = await listRestartNotesOfTurn(machinePlan, stage, context);
  // The plan is read again, because further packages may have been admitted during the turn.
  const admitted = findMachinePlan(machine, context.state()) ?? machinePlan;
  await endRejectionsOfVerifiedGuest(admitted, context);
  await endSuccessfulTurn(admitted, restartNotes, context);
}

/** Once it has its baseline, the turn of `proxroll rollback GUEST` is an undo like that of a failed update. */
async function beginRequestedRollback({ machine, steps }: MachinePlan, context: RunContext): Promise<void> {
  const baseline = insertBaselineBeforeHooks(steps.slice(0, 1), context);
  if (!hasTurnBegun(machine, context))
    await context.record({ type: 'steps.planned', wave: buildWaveName('turn', machine), steps: baseline });
  for (const step of listTurnSteps(machine, context.state())) {
    await executeTurnStep(step, context);
    if (isMachineFinishedOrSkipped(machine, context)) return;
  }
  await context.record({ type: 'steps.planned', wave: buildWaveName('undo', machine), steps: steps.slice(1) });
  await executeUndoSteps(machine, context);
}

/** Executes one machine's steps in order, and stops at the first step that fails. */
async function runSteps(steps: readonly MachineStep[], { admitRestart, backups }: StepQueues, context: RunContext): Promise<void> {
  let release: (() => void) | undefined;
  try {
    for (const step of steps) {
      const pastRestart = await findPastRestart(step, context);
      if (isRestartStep(step) && pastRestart === undefined) release = await admitRestart(step);
      if (pastRestart === undefined && (await avoidSuspectUpdate(step, context))) {
        if (isMachineFinishedOrSkipped(step.machine, context)) return;
        release?.();
        release = undefined;
        continue;
      }
      const repeated = listStepsToRepeatBefore(step, context);
      if (repeated.length > 0) await context.record({ type: 'steps.planned', wave: buildWaveName('again', step.machine), steps: repeated });
      for (const due of [...repeated, step]) {
        const stepContext = mustFinishBeforePause(due, context.state()) ? ignoringPause(context) : context;
        // A node runs one vzdump at a time, and each backup must see the space that the previous one has left.
        const endBackup = due.backup === undefined ? undefined : await backups.acquire();
        await executeTurnStep(due, stepContext, due === step ? pastRestart : undefined).finally(endBackup);
        if (isMachineFinishedOrSkipped(step.machine, context)) return;
      }
    }
  } finally {
    release?.();
  }
}

/**
 * Another machine may have broken during this one's backup, or while it waited for its restart. An unchanged machine is then skipped, and
 * an upgraded one is verified without its restart.
 *
 * @returns True if the step must be left out.
 */
async function avoidSuspectUpdate(step: MachineStep, context: RunContext): Promise<boolean> {
  if (!isUpgradeStep(step) && !isRestartStep(step)) return false;
  const records = await readRecordsBeforeRun(context);
  const [{ machine }, state] = [step, context.state()];
  const turn = findMachinePlan(machine, state);
  if (turn === undefined || getStepStatus(step, state) !== 'waiting') return false;
  const { rest } = getMachinePatchSteps(machine, state);
  if (isRestartStep(step)) {
    if (findSuspectRestartRisk(turn, records, state) === undefined) return false;
    await context.record({
      type: 'steps.planned',
      wave: buildWaveName('after', machine),
      steps: rest.filter((one) => !isRestartStep(one)),
    });
    return true;
  }
  const cause = hasMachineChanged(machine, state) ? undefined : findSuspectUpdateCause(turn, records, state);
  if (cause === undefined) return false;
  await skipUnchangedTurn(step, cause, context);
  return true;
}
