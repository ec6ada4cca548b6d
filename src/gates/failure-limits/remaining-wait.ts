/** Predicts whether the failures of other machines keep updates from a machine whose own rejections have been lifted. */
import type { UpdateReading } from '../../model/inventory/inventory.ts';
import { getVersionKey, listSuspectedMachines } from '../../model/packages/suspect-update.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { findHeldSuspect, findSuspicions, type Suspicion } from './suspect-versions.ts';

export interface RemainingWait {
  readonly title: string;
  /** The machines on which the updates have failed, or from which they were taken back. */
  readonly others: readonly Pick<MachineRecord, 'title' | 'guest'>[];
  /** False at the failure limit. Below it, only a plan can tell whether the machine has an automatic rollback, and so gets the updates. */
  readonly sparesAutomaticRollback: boolean;
}

interface Failures {
  readonly records: readonly MachineRecord[];
  readonly suspicions: readonly Suspicion[];
  readonly versionsAtFailureLimit: ReadonlyMap<string, readonly string[]>;
}

export function findRemainingWait(
  title: string,
  { updates, marksNoFixes }: Pick<UpdateReading, 'updates' | 'marksNoFixes'>,
  { records, suspicions, versionsAtFailureLimit }: Failures,
  nowMs: number,
): RemainingWait | undefined {
  const atLimit = updates.flatMap((update) => {
    const broken = versionsAtFailureLimit.get(getVersionKey(update)) ?? [];
    return broken.includes(title) ? [] : broken;
  });
  const suspected = updates.flatMap((update) => {
    const isFix = update.class === 'security' || marksNoFixes === true;
    const held = findHeldSuspect(update, isFix, findSuspicions(update, title, suspicions), nowMs);
    return held === undefined ? [] : listSuspectedMachines(held);
  });
  const others = records.filter((record) => record.isGone !== true && [...atLimit, ...suspected].includes(record.title));
  return others.length === 0 ? undefined : { title, others, sparesAutomaticRollback: atLimit.length === 0 };
}
