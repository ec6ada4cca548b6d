/**
 * Releases up to 0.10.0 deleted a save after a week. They stored that in its advice, and opened a problem if they could not delete it, or
 * could not prove that they may. The record's schema drops the date itself.
 */
import { isSavedState, type GuestCopy } from '../../model/records/guest-copy.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';

export function removeSaveDates(record: MachineRecord): MachineRecord {
  return record.copies === undefined
    ? record
    : { ...record, copies: record.copies.map((copy) => (isSavedState(copy) ? undate(copy) : copy)) };
}

function undate(save: GuestCopy): GuestCopy {
  const { problem: _problem, problemSinceMs: _since, ...rest } = save;
  const kept: GuestCopy = save.state === 'undeletable' || save.state === 'unconfirmed' ? { ...rest, state: 'kept' } : save;
  const advice = save.advice?.map((step) => ({
    ...step,
    text: step.text.replace('before the rollback for a week', 'before the rollback until you delete it'),
  }));
  return advice === undefined ? kept : { ...kept, advice };
}
