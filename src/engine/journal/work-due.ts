/** Decides whether the timer tries a schedule again before its next start. */
import type { RunState } from './run-state.ts';
import { listUnpatchedMachines } from './unpatched-machines.ts';
import { findNodeLimit } from '../../model/run/node-limit.ts';
import { parseGuestTitle } from '../../model/guests/guest-title.ts';

/** Returns true if the run has ended short of its work, for a cause that may pass. */
export function leavesWorkDue(state: RunState): boolean {
  // A retry of such a schedule would reboot the same nodes again in every window.
  if (state.rebootOnly === 'all' && state.nodesDone.some(({ rebooted }) => rebooted)) return false;
  if (state.phase !== 'finished') return state.phase === 'abandoned' && state.postponed !== undefined && !hasDisruptedInVain(state);
  if (state.plan?.skippedMachines.some(({ subject, isReserved }) => isReserved === true && parseGuestTitle(subject) === undefined) === true)
    return true;
  if (hasEveryRefreshFailed(state)) return true;
  return listUnpatchedMachines(state).some(({ subject, preventsSuccess }) => {
    const limit = findNodeLimit(state, subject);
    return preventsSuccess && limit !== undefined && limit.isLasting !== true;
  });
}

/** Such a run has patched no machine. One machine that is cut off must not get the others patched in every window. */
function hasEveryRefreshFailed({ waves, steps, nodesDone }: RunState): boolean {
  const refreshes = waves.flatMap((group) => (group.wave === 'refresh' || group.wave === 'refresh-machines' ? group.steps : []));
  return (
    refreshes.length > 0 &&
    refreshes.every(({ id }) => steps.get(id)?.status !== 'done') &&
    nodesDone.every((turn) => refreshes.some(({ node }) => node === turn.node))
  );
}

/** Only the checks show an obstacle before the drain. A retry for any other might restart the same guests in every window. */
function hasDisruptedInVain({ postponed, guests, haActions, nodesDone }: RunState): boolean {
  const turnBeganMs = nodesDone.filter(({ stage }) => stage === undefined).at(-1)?.atMs ?? 0;
  const restartsMs = [
    ...guests.flatMap(({ how, startedAtMs }) => (how === 'live-migration' || how === 'disk-migration' ? [] : startedAtMs)),
    ...haActions.flatMap(({ restarted, atMs }) => (restarted === true ? atMs : [])),
  ];
  return postponed?.code !== 'check.blocked' && restartsMs.some((atMs) => atMs > turnBeganMs);
}
