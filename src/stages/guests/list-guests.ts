/** Lists the guests of the cluster with their pending updates, without changing anything. */
import type { SkipReason } from '../../model/plan/plan.ts';
import { readPackageListsFetchedAtMs } from '../../clients/apt/package-lists.ts';
import { readInventory } from '../../engine/inventory/inventory-file.ts';
import { resolvePackageListTime } from '../../model/inventory/merge.ts';
import { explainStalePackageLists } from '../../model/inventory/status.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isGuestEnrolled } from '../../gates/machine-health/health-baseline.ts';
import { formatGuestTitle, type GuestListRow } from '../../model/guests/guest.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { summarizePendingUpdates } from '../os-patching/inspection/inspection.ts';
import { inspectMachineOrSkip } from '../os-patching/inspection/inspect-machine.ts';
import { getMachineConnectionTarget, guestToMachine } from '../os-patching/machine/machine.ts';
import { findSelectionProblem, getNotRunningSkipReason } from './selection/select-guests.ts';
import { findMachineRecord } from '../../model/records/machine-record.ts';
import { readPatchHistory } from '../os-patching/inspection/withhold-updates.ts';
import { mapMachines } from '../../engine/context/each-machine.ts';

/** @param only The VMIDs to list. If it is empty, all guests except templates are listed. */
export async function listGuestUpdateStatuses(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly number[],
): Promise<readonly GuestListRow[]> {
  const all = cluster.guests.known ? cluster.guests.value : [];
  const wanted = all.filter(({ vmid, template }) => (only.length === 0 ? !template : only.includes(vmid)));
  const { store, shell, clock } = runtime.ports;
  const inventory = await readInventory(store);
  const storedRows = new Map(inventory.known ? inventory.value.rows.map((row) => [row.title, row]) : []);
  const history = await readPatchHistory(runtime.ports, cluster);
  return mapMachines(wanted, { done: 'inspected', getNode: ({ node }) => node }, runtime, async (guest): Promise<GuestListRow> => {
    const { vmid, kind, name, node } = guest;
    const stored = storedRows.get(formatGuestTitle(guest));
    const patchedAtMs = findMachineRecord(history.records, formatGuestTitle(guest))?.patchDates?.patchedAtMs ?? stored?.lastPatchedAtMs;
    const listed = {
      vmid,
      kind,
      name,
      node,
      named: isGuestEnrolled(guest, runtime.config),
      ...(patchedAtMs === undefined ? {} : { patchedAtMs }),
    };
    const down = getNotRunningSkipReason(guest);
    if (down !== undefined) return { ...listed, ...toListedReason(down) };
    const machine = guestToMachine(guest, runtime.config);
    const inspection = await inspectMachineOrSkip(machine, cluster, history, runtime);
    const row = {
      ...listed,
      ...(inspection.system === undefined ? {} : { system: inspection.system.name }),
      ...(inspection.kind === 'patchable' ? {} : toListedReason(inspection.reason)),
      ...toListedReason(findSelectionProblem(guest, runtime.config)),
    };
    const due = inspection.kind === 'patchable' ? summarizePendingUpdates(inspection) : inspection.due;
    if (due === undefined) return row;
    const { packages: pending, security, restartDue } = due;
    const hostShell = { shell, host: getMachineConnectionTarget(machine, cluster, runtime.config) };
    const reported = inspection.system?.family.includes('debian') === true ? await readPackageListsFetchedAtMs(hostShell) : undefined;
    const stale = explainStalePackageLists(resolvePackageListTime(reported, stored?.lastListRefresh), clock.now());
    // Stale package lists can prove that updates are pending, but not that a guest is up to date, so a count of 0 is omitted.
    const keepIfProven = (count: number | undefined) => (stale !== undefined && count === 0 ? undefined : count);
    return { ...row, ...omitUndefined({ pending: keepIfProven(pending), security: keepIfProven(security), restartDue, stale }) };
  });
}

/** The flags of a reason only matter to a run. */
function toListedReason(reason: SkipReason | undefined): Pick<SkipReason, 'why' | 'remedy'> | undefined {
  return reason && { why: reason.why, ...omitUndefined({ remedy: reason.remedy }) };
}
