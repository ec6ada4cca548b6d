/** Ends a verified turn by giving its snapshot a date, instead of deleting it. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { hasMachineUndoStarted } from '../../../engine/machines/turn-outcome.ts';
import { findCopyOfTurn, hasChangedSoftware } from '../../../engine/records/run-copies.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import { findSnapshotKeeping } from '../../../model/plan/protection.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { isSameCopy, type CopyRetention, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { getKeptUntilMs } from '../../../model/copies/decide-copies.ts';
import { formatZonedDateTime } from '../../../model/time/time-zone.ts';
import { findGuest } from '../storage/read-pools.ts';
import { CopyTracker } from './copy-tracker.ts';
import { deleteTimedCopies } from './expire-copies.ts';

type KeptSnapshot = GuestCopy & { readonly retention: CopyRetention };

/** A turn that has changed nothing, or has been undone, has nothing to take back. */
export function findSnapshotToKeep({ node }: MachineStep, context: RunContext): KeptSnapshot | undefined {
  const state = context.state();
  const days = findSnapshotKeeping(findMachinePlan(node, state) ?? { steps: [] })?.days ?? 0;
  if (days === 0 || hasMachineUndoStarted(node, context) || !hasChangedSoftware(node, state)) return undefined;
  const copy = findCopyOfTurn(node, state);
  return copy && { ...copy, retention: { reason: 'verified-update', untilMs: getKeptUntilMs(copy, days) } };
}

/** Also deletes the snapshots that this one replaces. */
export async function keepSnapshot(copy: KeptSnapshot, step: MachineStep, context: RunContext): Promise<void> {
  const tracker = await CopyTracker.open(step.node, context);
  await tracker.record(copy, 'kept');
  const guest = findGuest(context.getClusterState(), step.guest?.vmid);
  const replaced = tracker.listExpired().filter(({ run, backup }) => run !== copy.run && backup === undefined);
  if (guest !== undefined) await deleteTimedCopies({ tracker, guest }, replaced);
}

export function probeKeptSnapshot(copy: KeptSnapshot, { node }: MachineStep, context: RunContext): StepProbeResult {
  const checks = (context.state().copyChecks ?? []).filter((check) => check.subject === node && isSameCopy(check.copy, copy));
  return checks.some((check) => check.copy.retention !== undefined)
    ? { yes: true, detail: `postponed until ${formatZonedDateTime(copy.retention.untilMs)}, so that the update can be taken back` }
    : { yes: false, evidence: 'the snapshot has not been given its date yet', again: true };
}
