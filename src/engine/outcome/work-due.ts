/** Decides whether the timer tries a schedule again before its next start, and for which machines. */
import type { RunState } from '../journal/run-state.ts';
import {
  hasDownloadFailed,
  hasEveryRefreshFailed,
  hasFetchFailed,
  hasRefreshFailed,
  isSkipExpected,
  listUnpatchedMachines,
} from './unpatched-machines.ts';
import { findNodeLimit } from '../../model/run/node-limit.ts';
import { isSkippedAsUpToDate, listPlannedMachines } from '../../model/plan/plan.ts';
import { hasTurnFailed, wasTurnSkipped } from './outcome.ts';
import { listSkippedMachines } from './skipped-machines.ts';
import { findGuestIdentity } from '../../model/guests/guest-identities.ts';

/** Returns true if the run has ended short of its work, for a cause that may pass. */
export function leavesWorkDue(state: RunState): boolean {
  return findEarliestRetryMs(state) < Infinity;
}

/** Returns the time from which a retry could do some of the remaining work: 0 if that is at once, and `Infinity` if none is due. */
export function findEarliestRetryMs(state: RunState): number {
  if (state.phase !== 'finished')
    return state.phase === 'abandoned' && state.postponed !== undefined && !hasDisruptedInVain(state) ? 0 : Infinity;
  if (
    state.plan?.skippedMachines.some(
      ({ subject, isReserved }) => isReserved === true && findGuestIdentity(subject, state) === undefined,
    ) === true
  )
    return 0;
  if (state.plan?.skippedMachines.some(({ hasApprovedWork }) => hasApprovedWork) === true) return 0;
  if (hasEveryRefreshFailed(state) || state.nodesDone.some(({ machine }) => hasDownloadFailed(machine, state))) return 0;
  const limits = listUnpatchedMachines(state).flatMap(({ subject, preventsSuccess }) =>
    preventsSuccess ? (findNodeLimit(state, subject) ?? []) : [],
  );
  return Math.min(...limits.map(({ isLasting, notBeforeMs = 0 }) => (isLasting === true ? Infinity : notBeforeMs)));
}

/** Lists the machines that wait for the schedule's next start. That includes one whose update has failed, which a retry would disrupt again. */
export function listCompletedMachines(state: RunState): readonly string[] {
  const turns = state.nodesDone.filter((turn) =>
    hasTurnFailed(turn) ? !hasFetchFailed(turn.machine, state) : !wasTurnSkipped(turn, state) && turn.hasOutdatedCeph !== true,
  );
  const skips = listSkippedMachines(state).filter(
    (skip) => skip.isReserved !== true && !hasRefreshFailed(skip.subject, state) && (isSkippedAsUpToDate(skip) || isSkipExpected(skip)),
  );
  const limited = state.nodeLimits?.flatMap(({ nodes }) => nodes) ?? [];
  return [
    ...(state.completedMachines ?? []),
    ...turns.flatMap(({ machine }) => (limited.includes(machine) ? [] : machine)),
    ...skips.map(({ subject }) => subject),
    ...limited.filter((node) => findNodeLimit(state, node)?.isLasting === true),
  ];
}

/** Lists the machines of the run's plan that a retry would include. */
export function listDueMachines(state: RunState): readonly string[] {
  const { plan, nodesDone } = state;
  if (plan === undefined) return [];
  const turns = [...listPlannedMachines(plan), ...nodesDone.map(({ machine }) => machine)];
  const completed = new Set(listCompletedMachines(state));
  return [...turns, ...plan.skippedMachines.map(({ subject }) => subject)].filter((title) => !completed.has(title));
}

/** Only the checks show an obstacle before the drain. A retry for any other might restart the same guests in every window. */
function hasDisruptedInVain(state: RunState): boolean {
  return state.postponed?.code !== 'check.blocked' && hasRestartedGuestsInTurn(state);
}

export function hasRestartedGuestsInTurn({ guests, haActions, nodesDone }: RunState): boolean {
  const turnBeganMs = nodesDone.filter(({ stage }) => stage === undefined).at(-1)?.atMs ?? 0;
  const restartsMs = [
    ...guests.flatMap(({ how, startedAtMs }) => (how === 'live-migration' || how === 'disk-migration' ? [] : startedAtMs)),
    ...haActions.flatMap(({ restarted, atMs }) => (restarted === true ? atMs : [])),
  ];
  return restartsMs.some((atMs) => atMs > turnBeganMs);
}
