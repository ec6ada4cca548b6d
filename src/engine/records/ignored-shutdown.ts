/** Remembers the guests that a run has asked to shut down and has not seen stop, or has not started again. */
import { findDamagingTurn, type MachineRecord } from '../../model/records/machine-record.ts';
import { formatRevertCommand, isReportedAsStopping, type TemporaryGuestChange } from '../../model/run/temporary-change.ts';
import { isRunOver, listMovesOfGuest, type RunState } from '../journal/run-state.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { adviseStayingOff } from '../../model/records/ignored-shutdown.ts';

export function updateIgnoredShutdown(record: MachineRecord, state: RunState): MachineRecord {
  const { ignoredShutdown: _earlier, ...rest } = record;
  const vmid = record.guest?.vmid;
  if (vmid === undefined) return record;
  const stopped = listGuestsLeftStopped(state).find((change) => change.vmid === vmid);
  // A failed turn already has its own problem, with better advice.
  if (stopped !== undefined && findDamagingTurn(record) === undefined) {
    const cause = 'it is stopped: a run shut it down, and ended without starting it again';
    const advice = [...toAdviceSteps(formatRevertCommand(stopped)), adviseStayingOff(vmid)];
    return { ...rest, ignoredShutdown: { atMs: state.lastAtMs, outage: { cause, advice, sinceMs: state.lastAtMs } } };
  }
  // A shutdown continues through a live migration.
  const last = listMovesOfGuest(state, vmid)
    .filter(({ how, end, mayStop }) => mayStop === true || (end === 'arrived' && how !== 'live-migration' && how !== 'disk-migration'))
    .at(-1);
  const changes = [...state.temporaryChanges, ...(last === undefined ? state.returned.map(({ change }) => change) : [])];
  if (last?.mayStop === true || changes.some((change) => 'vmid' in change && change.vmid === vmid && isReportedAsStopping(change)))
    return { ...rest, ignoredShutdown: { atMs: state.lastAtMs } };
  return last === undefined ? record : rest;
}

/** A rollback that takes over from the run starts its guests. */
export function listGuestsLeftStopped(state: RunState): readonly TemporaryGuestChange[] {
  if (!isRunOver(state) || state.handedOver !== undefined) return [];
  return state.temporaryChanges.flatMap((change) =>
    (change.kind === 'guest-stopped' || (change.kind === 'ha-stopped' && change.keepsRunning !== true)) && !isReportedAsStopping(change)
      ? change
      : [],
  );
}
