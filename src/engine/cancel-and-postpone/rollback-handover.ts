/** Decides which temporary changes an unfinished run leaves to the rollback that replaces it. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Rollback } from '../../model/run/rollback.ts';
import type { TemporaryChange, TemporaryGuestChange } from '../../model/run/temporary-change.ts';
import { findNodeOfFailedStart, type GuestMove, type RunState } from '../journal/run-state.ts';

type ReplacedRunState = Pick<RunState, 'temporaryChanges' | 'guests' | 'paused'>;

/**
 * Lists the changes that keep the node out of service. Reverting them would move its guests onto the bad version or start them there, only
 * to move or stop them again. A guest that may be in the middle of a move or a shutdown stays with the run whose journal knows how to
 * restore it.
 */
function listChangesKeepingNodeOut(
  { temporaryChanges, guests }: ReplacedRunState,
  { node, kind }: Pick<Rollback, 'node' | 'kind'>,
): readonly TemporaryChange[] {
  const findLastMove = (vmid: number): GuestMove | undefined => guests.filter((move) => move.vmid === vmid).at(-1);
  // The HA manager starts no guest on a node in maintenance.
  const awaitsHaStart = temporaryChanges.some(
    (change) => change.kind === 'ha-stopped' && change.home === node && !isStoppedOn(node, findLastMove(change.vmid)),
  );
  return temporaryChanges.filter((change) => {
    switch (change.kind) {
      case 'ha-maintenance':
      case 'lrm-blocked':
        return change.node === node && !awaitsHaStart;
      case 'autostart-off':
      case 'noout':
        return change.node === node;
      case 'kernel-trial':
        return change.node === node && kind === 'kernel';
      case 'guest-moved':
        return (
          [change.home, change.onBehalfOf].includes(node) &&
          change.askedAtMs === undefined &&
          isRunningAwayFrom(change.home, findLastMove(change.vmid))
        );
      case 'guest-stopped':
        return change.home === node && change.onBehalfOf === undefined && isStoppedOn(node, findLastMove(change.vmid));
      case 'ha-stopped':
        return change.home === node && !awaitsHaStart;
      case 'guest-left':
        return change.home === node;
      case 'ha-moved':
        return change.home === node && isRunningAwayFrom(node, findLastMove(change.vmid));
      default:
        return false;
    }
  });
}

/**
 * Lists the changes that the rollback begins with. A moved guest that the run has given up starting on the node is now a stopped guest of
 * that node, because only the rollback can make it start.
 */
export function listChangesToHandOver(run: ReplacedRunState, rollback: Pick<Rollback, 'node' | 'kind'>): readonly TemporaryChange[] {
  const kept = listChangesKeepingNodeOut(run, rollback);
  const lost = listLostGuests(run, rollback.node).filter((change) => !kept.includes(change));
  return [
    ...kept,
    ...lost.map(
      ({ vmid, guest, title, uid }) =>
        ({ kind: 'guest-stopped', vmid, guest, title, home: rollback.node, ...omitUndefined({ uid }) }) as const,
    ),
  ];
}

/** The rollback brings these guests back, but cannot find out itself what worked in them before the update. */
export function listBaselinesToHandOver(
  { baselines }: Pick<RunState, 'baselines'>,
  inherited: readonly TemporaryChange[],
  { node, haLocations = {} }: Pick<Rollback, 'node' | 'haLocations'>,
): RunState['baselines'][number]['guests'] {
  // A guest that HA maintenance has moved has no change of its own.
  const vmids = new Set([
    ...inherited.flatMap((change) => ('vmid' in change ? [change.vmid] : [])),
    ...Object.keys(haLocations).map(Number),
  ]);
  return baselines.flatMap(({ turn, guests }) => (turn === node ? guests.filter(({ vmid }) => vmids.has(vmid)) : []));
}

function listLostGuests(run: ReplacedRunState, node: string): readonly TemporaryGuestChange[] {
  if (run.paused?.code !== 'guest.lost') return [];
  return run.temporaryChanges.flatMap((change) => ('vmid' in change && findNodeOfFailedStart(change, run) === node ? [change] : []));
}

/** Lists the changes that the replaced run reverts itself, before the rollback begins. */
export function listChangesToRevertAtHandover(
  run: ReplacedRunState,
  rollback: Pick<Rollback, 'node' | 'kind'>,
): readonly TemporaryChange[] {
  const handedOver = [...listChangesKeepingNodeOut(run, rollback), ...listLostGuests(run, rollback.node)];
  return run.temporaryChanges.filter((change) => !handedOver.includes(change));
}

/** A guest that could not migrate home still runs where it was. The bad version is the likely cause, so the move is not tried again. */
function isRunningAwayFrom(home: string, last: GuestMove | undefined): boolean {
  if (last === undefined) return true;
  if (last.how === 'halt' || last.how === 'offline-migration') return false;
  if (last.end !== 'stayed') return last.end === 'arrived';
  return last.how !== 'start' && last.to === home && last.down !== true && last.mayStop !== true;
}

/** The guest was shut down for the node's reboot, or has failed to start there. */
function isStoppedOn(node: string, last: GuestMove | undefined): boolean {
  return last?.from === node && (last.how === 'shutdown' ? last.end === 'arrived' : last.how === 'start' && last.end === 'stayed');
}
