/** Remembers the guests that a run has asked to shut down and has not seen stop. */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { isReportedAsStopping } from '../../model/run/temporary-change.ts';
import { listMovesOfGuest, type RunState } from '../journal/run-state.ts';

export function updateIgnoredShutdown(record: MachineRecord, state: RunState): MachineRecord {
  const { ignoredShutdown: _earlier, ...rest } = record;
  const vmid = record.guest?.vmid;
  if (vmid === undefined) return record;
  // A shutdown continues through a live migration.
  const last = listMovesOfGuest(state, vmid)
    .filter(({ how, end, mayStop }) => mayStop === true || (end === 'arrived' && how !== 'live-migration' && how !== 'disk-migration'))
    .at(-1);
  const changes = [...state.temporaryChanges, ...(last === undefined ? state.returned.map(({ change }) => change) : [])];
  if (last?.mayStop === true || changes.some((change) => 'vmid' in change && change.vmid === vmid && isReportedAsStopping(change)))
    return { ...rest, ignoredShutdown: { atMs: state.lastAtMs } };
  return last === undefined ? record : rest;
}
