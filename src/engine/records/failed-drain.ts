/** Remembers which guests have kept a node from being drained. */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { RunState } from '../journal/run-state.ts';

export function updateFailedDrain(record: MachineRecord, { nodeLimits, nodesDone, lastAtMs }: RunState): MachineRecord {
  const { failedDrain: _earlier, ...rest } = record;
  const limit = nodeLimits?.find(({ nodes, stuckGuests }) => nodes.includes(record.title) && stuckGuests !== undefined);
  if (limit?.stuckGuests !== undefined)
    return { ...rest, failedDrain: { atMs: lastAtMs, headline: limit.headline, advice: limit.advice, guests: limit.stuckGuests } };
  return nodesDone.some(({ node, rebooted }) => node === record.title && rebooted) ? rest : record;
}
