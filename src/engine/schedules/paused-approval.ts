/**
 * Decides whether the guests and other machines of an approved plan are due while its run is paused at a damaged node.
 *
 * They get a retry beside that run, with a copy of its approval. The run's reservation keeps the retry away from all nodes and from what
 * depends on the damaged one. Resuming or cancelling the run deletes a copy that is still unused.
 */
import type { Schedule } from '../../config/schedules.ts';
import type { StateStore } from '../../ports/store.ts';
import type { RunHeader } from '../stored-runs/run-header.ts';
import { isRunOver, isRunUnattended, type RunState } from '../journal/run-state.ts';
import { listUnfinishedRuns, readRun } from '../stored-runs/stored-runs.ts';
import { leavesWorkDue, listCompletedMachines } from '../outcome/work-due.ts';
import { readApprovalFile } from '../approval/approval-file.ts';
import { getConfiguredWindowStatus } from '../time-budget/time-left.ts';
import { getLatestStartMs, getScheduledTimeMs } from '../time-budget/late-start.ts';
import { findReservation, holdsUpSchedule } from '../paused-runs/reservations.ts';
import type { WorkState } from './work-state.ts';
import { hasWave } from '../journal/turn-waves.ts';

const inProgress: WorkState = { kind: 'in-progress' };

/**
 * Returns `undefined` unless the schedule's latest approved work belongs to an unfinished run.
 *
 * @param runs - The runs of this schedule.
 */
export async function readWorkBesidePausedRun(
  store: StateStore,
  schedule: Schedule,
  runs: readonly RunHeader[],
  triedAtMs: number,
): Promise<WorkState | undefined> {
  const paused = (await listUnfinishedRuns(store)).find(
    ({ run, trigger, plan }) => trigger === 'timer' && (plan?.nodePlans.length ?? 0) > 0 && runs.some((own) => own.run === run),
  );
  const approvedAtMs = paused?.approval?.atMs;
  if (paused === undefined || approvedAtMs === undefined) return undefined;
  const later = runs.filter(({ run, beganAtMs = Infinity }) => run !== paused.run && beganAtMs > paused.beganAtMs).at(-1);
  const stored = later && (await readRun(store, later.run));
  if (stored?.readable === false) return inProgress;
  if ((stored?.state.approval?.atMs ?? approvedAtMs) !== approvedAtMs) return undefined;
  // A withdrawal has deleted both files, and a newer approval is meant for the next regular start.
  const approval = (await readApprovalFile(store, schedule.name)) ?? (await readApprovalFile(store, schedule.name, 'used'));
  return approval?.atMs === approvedAtMs ? decideWork(paused, stored?.state, schedule, triedAtMs) : inProgress;
}

function decideWork(paused: RunState, retry: RunState | undefined, { name, config }: Schedule, triedAtMs: number): WorkState {
  const reservation = findReservation(paused);
  if (reservation?.waitsFor !== 'operator' || reservation.nodes.length === 0 || holdsUpSchedule(paused, name, config)) return inProgress;
  if (!hasWaitingMachines(paused) || (retry !== undefined && !leavesUnreservedWork(retry))) return inProgress;
  const completed = [...new Set([paused, retry ?? paused].flatMap(listCompletedMachines))].sort();
  const due = { kind: 'due', approvalAction: 'copy', completed } as const;
  const { lastAtMs } = paused;
  // A person who has just resumed the run is probably working on the cluster.
  const followsAtOnce = triedAtMs < lastAtMs && isRunUnattended(paused) && getConfiguredWindowStatus(config, lastAtMs).kind !== 'closed';
  // Without windows, the retry has only what is left of the schedule's hours.
  const retryAtMs = config.windows.length === 0 ? getScheduledTimeMs(paused) : lastAtMs;
  return followsAtOnce && lastAtMs < getLatestStartMs(paused, config.windows)
    ? { ...due, triedAtMs, retryAtMs }
    : { ...due, triedAtMs: Math.max(triedAtMs, lastAtMs, retry?.lastAtMs ?? 0) };
}

function hasWaitingMachines({ plan, waves, nodesDone }: RunState): boolean {
  return (plan?.machines ?? []).some(
    ({ machine }) => !hasWave({ waves }, 'turn', machine) && nodesDone.every((turn) => turn.machine !== machine),
  );
}

/** What is reserved stays the paused run's work. */
function leavesUnreservedWork(retry: RunState): boolean {
  const { plan, refused } = retry;
  if (!isRunOver(retry)) return false;
  if (plan === undefined) return refused !== undefined || leavesWorkDue(retry);
  const skippedMachines = plan.skippedMachines.filter(({ isReserved }) => isReserved !== true);
  return leavesWorkDue({ ...retry, plan: { ...plan, skippedMachines } });
}
