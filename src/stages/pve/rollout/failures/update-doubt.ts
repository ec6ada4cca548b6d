/** Decides whether guests that failed to move are evidence against the update that other nodes have just got. */
import type { GuestMove, RunState } from '../../../../engine/journal/run-state.ts';

type Run = Pick<RunState, 'guests' | 'nodesDone'>;

/**
 * @param stuckGuests - The guests that have not left the node.
 * @param stuckBefore - The VMIDs of the guests that an earlier run could not move either.
 */
export function isUpdateInDoubt(
  run: Run,
  stuckGuests: readonly { readonly vmid: number; readonly method: string }[],
  stuckBefore: readonly number[],
): boolean {
  const isNew = ({ vmid }: { readonly vmid: number }): boolean => !stuckBefore.includes(vmid);
  // The journal does not show where a move of the HA manager has failed.
  if (listPatchedTurns(run).length > 0 && stuckGuests.filter(isNew).some(({ method }) => method === 'ha-manager')) return true;
  const refused = listMovesRefusedByPatchedNodes(run);
  const others = run.guests.filter((move) => move.targetError !== undefined && !refused.includes(move));
  return refused.filter(isNew).some((move) => !others.some((other) => other.vmid === move.vmid && getError(other) === getError(move)));
}

/** A move that failed before its target was patched does not count. */
export function listMovesRefusedByPatchedNodes(run: Run): readonly GuestMove[] {
  const patched = listPatchedTurns(run);
  return run.guests.filter(
    ({ to, targetError, startedAtMs }) =>
      targetError !== undefined && patched.some(({ machine, atMs }) => machine === to && atMs <= startedAtMs),
  );
}

function listPatchedTurns({ nodesDone }: Run): Run['nodesDone'] {
  return nodesDone.filter((turn) => turn.stage === undefined && (turn.packages > 0 || turn.rebooted));
}

/** Returns the error without the target's name, and without numbers such as times and addresses. */
function getError({ to, targetError = '' }: GuestMove): string {
  return targetError.replaceAll(to, '').replaceAll(/\d+/g, '');
}
