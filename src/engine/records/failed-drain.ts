/** Remembers which guests have kept a node from being drained. */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { RunState } from '../journal/run-state.ts';
import type { FailedDrain } from '../../model/records/failed-drain.ts';

export function updateFailedDrain(record: MachineRecord, state: RunState): MachineRecord {
  const { failedDrain: _earlier, ...rest } = record;
  const failedDrain = findFailedDrain(record.title, state);
  if (failedDrain !== undefined) return { ...rest, failedDrain };
  return state.nodesDone.some(({ machine, rebooted }) => machine === record.title && rebooted) ? rest : record;
}

export function findFailedDrain(node: string, { nodeLimits, beganAtMs, completedMachines }: RunState): FailedDrain | undefined {
  const limit = nodeLimits?.find(({ nodes, stuckGuests }) => nodes.includes(node) && stuckGuests !== undefined);
  if (limit?.stuckGuests === undefined) return undefined;
  const { headline, advice, stuckGuests: guests } = limit;
  return { atMs: beganAtMs, headline, advice, guests, ...(completedMachines === undefined ? {} : { wasRetry: true }) };
}
