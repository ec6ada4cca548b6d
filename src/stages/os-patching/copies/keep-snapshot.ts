/** Asks at the end of a turn whether its snapshot stays, and gives that of a verified update its date. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { findStage, hasMachineUndoStarted } from '../../../engine/machines/turn-outcome.ts';
import { hasChangedSoftware } from '../../../engine/records/run-copies.ts';
import { findDoubt, hasUpdateCommandFailed } from '../../../engine/turns/remaining-work.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import type { CopyVerdict, TurnEnd } from '../../../model/copies/decide-copies.ts';
import { findSnapshotKeeping } from '../../../model/plan/protection.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { describeCopy, isSavedState } from '../../../model/records/guest-copy.ts';
import { formatZonedDateTime } from '../../../model/time/time-zone.ts';
import { findGuest } from '../storage/read-pools.ts';
import { CopyTracker } from './copy-tracker.ts';
import { deleteTimedCopies } from './expire-copies.ts';
import { isRestartLeft } from '../../../engine/machines/late-restart.ts';
import { findKeepObstacle } from './keep-obstacles.ts';

export interface StayingSnapshot {
  readonly tracker: CopyTracker;
  readonly verdict: Extract<CopyVerdict, { stays: true }>;
}

/** A turn that has changed nothing, or has been undone, has nothing to take back. */
async function readTurnEnd(step: MachineStep, context: RunContext): Promise<TurnEnd> {
  const [state, isUndone] = [context.state(), hasMachineUndoStarted(step.machine, context)];
  if (findDoubt(step.machine, state) !== undefined) return { kind: 'doubtful' };
  if (hasUpdateCommandFailed(step, state) && !isUndone) return { kind: 'command-failed' };
  const [turn, stage] = [findMachinePlan(step.machine, state), findStage(step, context)];
  if (turn === undefined || stage === undefined || isUndone || !hasChangedSoftware(step.machine, state))
    return { kind: 'passed', keepDays: 0 };
  const keeping = findSnapshotKeeping(turn);
  const awaitsRestart =
    keeping?.days !== 0 && (await isRestartLeft(turn, stage, context)) && (keeping !== undefined || (await hasRoom(step, context)));
  return { kind: 'passed', keepDays: keeping?.days ?? 0, awaitsRestart };
}

/** A plan has looked for room only if the configuration keeps snapshots. */
async function hasRoom({ guest: ref }: MachineStep, context: RunContext): Promise<boolean> {
  const guest = findGuest(context.getClusterState(), ref?.vmid);
  return guest !== undefined && (await findKeepObstacle(guest, context.getClusterState(), context.runtime)) === undefined;
}

/** Returns `undefined` if the turn's snapshot goes, or has never been completed. */
export async function findStayingSnapshot(step: MachineStep, context: RunContext): Promise<StayingSnapshot | undefined> {
  const tracker = await CopyTracker.open(step.machine, context);
  const verdict = tracker
    .decide({ turnEnd: await readTurnEnd(step, context) })
    .find(({ copy }) => copy.run === context.state().run && copy.backup === undefined && !isSavedState(copy));
  return verdict?.stays === true ? { tracker, verdict } : undefined;
}

/** Journals the snapshot's date, if it has one, and deletes the snapshots that it replaces. */
export async function keepSnapshot({ tracker, verdict: { copy, untilMs } }: StayingSnapshot, step: MachineStep): Promise<void> {
  if (untilMs === undefined) return;
  await tracker.record({ ...copy, retention: { reason: 'verified-update', untilMs } }, 'kept');
  const guest = findGuest(tracker.context.getClusterState(), step.guest?.vmid);
  const replaced = tracker.listExpired().filter(({ run, backup }) => run !== copy.run && backup === undefined);
  if (guest !== undefined) await deleteTimedCopies({ tracker, guest }, replaced);
}

export function probeStayingSnapshot({ tracker, verdict: { copy, reason, untilMs } }: StayingSnapshot): StepProbeResult {
  if (untilMs !== undefined)
    return copy.retention === undefined
      ? { yes: false, evidence: 'the snapshot has not been given its date yet', again: true }
      : {
          yes: true,
          detail: `kept until ${reason === 'restart' ? 'its restart' : formatZonedDateTime(untilMs)}, so that the update can be rolled back`,
        };
  if (reason === 'save-base') return { yes: true, detail: 'kept, because the save cannot be read without it' };
  const replaced = tracker.listSurplus().at(-1);
  const why = reason === 'failure' ? 'the update command failed' : 'the guest may not work';
  return { yes: true, detail: `${replaced === undefined ? 'kept' : `replaces ${describeCopy(replaced)}`}, because ${why}` };
}
