/**
 * Names the other machines that a requested rollback will keep from the same versions. It reads only the inventory and the journals, so
 * that no other guest can delay a rollback.
 */
import { resolveGuestPatchSettings } from '../../../config/guest-patching.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { readInventory } from '../../../engine/inventory/inventory-file.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import { describeRollbackWaits, listRollbackWaits } from '../../../gates/failure-limits/rollback-waits.ts';
import { allowsAutomaticRollback } from '../../../gates/rollback/automatic-guest-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { toSelectableGuest } from '../../../model/guest-selectors/selector.ts';
import type { InventoryRow } from '../../../model/inventory/inventory.ts';
import { hasAutomaticRollback } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { findMachineRecord, type MachineRecord } from '../../../model/records/machine-record.ts';
import { listRollbackSuspects, type GuestRollback } from '../../../model/run/guest-rollback.ts';
import { toFailedSet } from '../rollback/reject-versions.ts';

type Reader = Pick<Runtime, 'ports' | 'config'>;

export async function describeWaitingMachines(rollback: GuestRollback, cluster: ClusterState, runtime: Reader): Promise<readonly string[]> {
  const { store } = runtime.ports;
  const { takenAtMs: atMs } = cluster;
  const [inventory, records] = await Promise.all([readInventory(store), readMachineRecords(store, cluster)]);
  const rows = inventory.known ? inventory.value.rows : [];
  const added = toFailedSet(listRollbackSuspects(rollback), { reason: '', atMs, machine: String(rollback.guest.vmid) });
  const rejections = cluster.rejections?.known === true ? cluster.rejections.value : [];
  const waits = listRollbackWaits(rollback.title, added, { rows, records, rejections }, atMs);
  const predict = ({ row }: (typeof waits)[number]): Promise<boolean | undefined> =>
    predictAutomaticRollback(row, findMachineRecord(records, row.title), cluster, runtime);
  return describeRollbackWaits(await Promise.all(waits.map(async (wait) => ({ ...wait, hasAutomaticRollback: await predict(wait) }))));
}

/** Only a plan shows whether a guest gets the rollback that its settings ask for, so the plan of its last update stands in for the next. */
async function predictAutomaticRollback(
  { vmid, title }: InventoryRow,
  record: MachineRecord | undefined,
  { guests }: ClusterState,
  { ports, config }: Reader,
): Promise<boolean | undefined> {
  if (vmid === undefined) return false;
  const guest = valueOrDefault(guests, []).find((one) => one.vmid === vmid);
  if (guest !== undefined && !allowsAutomaticRollback(resolveGuestPatchSettings(config, toSelectableGuest(guest)).snapshot)) return false;
  const stored = record?.lastTurn && (await readRun(ports.store, record.lastTurn.run));
  const turn = stored?.readable === true && stored.state.guestRollback === undefined ? findMachinePlan(title, stored.state) : undefined;
  return turn === undefined || (turn.set?.changes ?? []).length === 0 ? undefined : hasAutomaticRollback(turn);
}
