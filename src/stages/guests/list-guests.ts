/** Lists the guests of the cluster with their pending updates, without changing anything. */
import { isGuestConfiguredForPatching } from '../../config/machine-settings.ts';
import { formatGuestTitle, type GuestListRow } from '../../model/guests/guest.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { summarizePendingUpdates } from '../os-patching/inspect-machine.ts';
import { inspectMachineOrSkip } from '../os-patching/create-stage.ts';
import { guestToMachine } from '../os-patching/machine.ts';
import { getNotRunningSkipReason } from './select-guests.ts';
import { readMetricsHistory } from '../../engine/journal/metrics-history.ts';

/** @param only The VMIDs to list. If it is empty, all guests except templates are listed. */
export async function listGuestUpdateStatuses(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly number[],
): Promise<readonly GuestListRow[]> {
  const all = cluster.guests.known ? cluster.guests.value : [];
  const wanted = all.filter(({ vmid, template }) => (only.length === 0 ? !template : only.includes(vmid)));
  const { machines = {} } = await readMetricsHistory(runtime.ports.store);
  return Promise.all(
    wanted.map(async (guest): Promise<GuestListRow> => {
      const { vmid, kind, name, node } = guest;
      const patchedAtMs = machines[formatGuestTitle(guest)]?.patchedAtMs;
      const listed = {
        vmid,
        kind,
        name,
        node,
        named: isGuestConfiguredForPatching(runtime.config, guest),
        ...(patchedAtMs === undefined ? {} : { patchedAtMs }),
      };
      const down = getNotRunningSkipReason(guest);
      if (down !== undefined) return { ...listed, ...down };
      const inspection = await inspectMachineOrSkip(guestToMachine(guest, runtime.config), cluster, runtime);
      const system = inspection.system === undefined ? {} : { system: inspection.system.name };
      const { packages: pending, ...due } = (inspection.kind === 'patchable' ? summarizePendingUpdates(inspection) : inspection.due) ?? {};
      return {
        ...listed,
        ...system,
        ...(pending === undefined ? {} : { pending, ...due }),
        ...(inspection.kind === 'patchable' ? {} : inspection.reason),
      };
    }),
  );
}
