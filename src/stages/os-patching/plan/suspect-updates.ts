/** Marks the planned updates that have broken another machine, or may have, and those that a person has taken back from one. */
import type { PlannedMachine } from '../../../engine/context/runtime.ts';
import {
  findSuspicions,
  listDoubtfulMachines,
  needsAutomaticRollback,
  toSuspectEvidence,
  type Suspicion,
} from '../../../gates/failure-limits/suspect-versions.ts';
import { describeSuspectUpdates, type SuspectUpdate } from '../../../model/packages/suspect-update.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';

export function noteSuspectUpdates(turn: PlannedMachine, all: readonly Suspicion[], records: readonly MachineRecord[]): PlannedMachine {
  const others = records.filter(({ title, unverified = [] }) => title !== turn.machine && unverified.length > 0);
  const suspects = (turn.set?.changes ?? []).flatMap((change): readonly SuspectUpdate[] => {
    const suspicions = findSuspicions(change, turn.machine, all);
    if (suspicions.length > 0) return [{ name: change.name, to: change.to, ...toSuspectEvidence(suspicions) }];
    const doubtful = listDoubtfulMachines(change, others);
    return doubtful.length === 0 ? [] : [{ name: change.name, to: change.to, brokenMachines: doubtful, isUnconfirmed: true }];
  });
  if (suspects.length === 0) return turn;
  return {
    ...turn,
    suspects,
    note: describeSuspectUpdates(suspects)
      .concat(turn.note ?? [])
      .join('; '),
  };
}

export function installsSuspectWithoutRollback(
  { machine, set, mayRollBack }: PlannedMachine,
  all: readonly Suspicion[],
  nowMs: number,
): boolean {
  return (
    mayRollBack !== true &&
    set?.changes.some((change) => needsAutomaticRollback(change, findSuspicions(change, machine, all), nowMs)) === true
  );
}
