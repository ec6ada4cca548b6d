/** Drops the error of a repository once its machine can no longer be refreshed. The problem stays open, but that error may have ended. */
import type { Inventory } from '../../model/inventory/inventory.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { Fault } from '../../model/records/turn-facts.ts';

/** An older attempt is not that of today's refresh. */
const maxAttemptAgeMs = 12 * 3_600_000;

const unchecked: Omit<Fault, 'sinceMs'> = {
  cause: 'a repository failed when it was last checked, and may work again by now',
  advice: [
    {
      text: 'proxroll cannot check it while the machine is off or has another problem, so see to that first. Then, to check it',
      command: 'proxroll updates --refresh',
    },
  ],
};

export function markUncheckedRepositories(record: MachineRecord, { rows }: Inventory, nowMs: number): MachineRecord {
  const { title, guest, repositoryFault, outage } = record;
  const row = rows.find((other) => (guest === undefined ? other.title === title : other.vmid === guest.vmid));
  if (row?.readError === undefined || nowMs - (row.lastListRefresh?.atMs ?? 0) < maxAttemptAgeMs) return record;
  return {
    ...record,
    ...(repositoryFault && { repositoryFault: { ...repositoryFault, ...unchecked } }),
    ...(outage && { outage: { ...outage, ...unchecked } }),
  };
}
