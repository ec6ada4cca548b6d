/** Releases up to 0.10.0 kept an unfinished rollback only in its journal, and took a guest that a restore had left nameless for a new one. */
import { isMadeUpName } from '../../model/records/guest-fingerprint.ts';
import { listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';

function findNamelessSuccessor(gone: MachineRecord, records: readonly MachineRecord[]): MachineRecord | undefined {
  if (gone.isGone !== true || gone.lastTurn?.result !== 'damaged') return undefined;
  return records.find(
    ({ guest, isGone }) =>
      isGone !== true && guest !== undefined && guest.vmid === gone.guest?.vmid && guest.kind === gone.guest.kind && isMadeUpName(guest),
  );
}

/** Returns the run whose journal may show that it has left the guest in a rollback. */
export function findRunOfPossibleRollback(record: MachineRecord, records: readonly MachineRecord[]): string | undefined {
  if (record.guest === undefined || record.unfinishedRollback !== undefined) return undefined;
  return findNamelessSuccessor(record, records) === undefined ? listUnpassedTurns(record).at(-1)?.run : record.lastTurn?.run;
}

/** Gives the guest its record back, with the copies that lead back to before its update. */
export function reviveRecord(record: MachineRecord, revived: MachineRecord, records: readonly MachineRecord[]): readonly MachineRecord[] {
  const successor = findNamelessSuccessor(record, records);
  return records.flatMap((one) => (one === successor ? [] : one === record ? revived : one));
}
