/** Remembers the damage that a rollback has not repaired, so that no later run discards the guest's data for it again. */
import { findDamagingTurn, type MachineRecord } from '../../model/records/machine-record.ts';
import type { RunState } from '../journal/run-state.ts';

/**
 * The entry ends when the repaired guest passes the kind of turn that it has failed. A guest that is still damaged passes trivially,
 * because its baseline lacks what is broken.
 */
export function updateUnrelatedDamage(record: MachineRecord, state: RunState): MachineRecord {
  const { unrelatedDamage: known, ...rest } = record;
  const turn = state.nodesDone.find(({ machine }) => machine === record.title);
  if (turn === undefined || record.lastTurn?.run !== state.run) return record;
  if (turn.unrelatedDamage !== undefined) {
    const items = [...new Set([...(known?.items ?? []), ...turn.unrelatedDamage])];
    return { ...rest, unrelatedDamage: { items, followsRestart: turn.rebooted || known?.followsRestart === true } };
  }
  const hasPassed = ['verified', 'work-left'].includes(record.lastTurn.result) && findDamagingTurn(record) === undefined;
  return hasPassed && (turn.rebooted || known?.followsRestart !== true) ? rest : record;
}
