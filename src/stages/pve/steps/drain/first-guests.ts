/** Finds the guests with which a drain of the timer begins, because they have made an earlier one fail. */
import { readRecordBeforeRun } from '../../../../engine/records/record-store.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import { canGoFirst, listStuckGuests } from '../../guest-decisions/drain/drain-retry.ts';
import {
  chooseEvacuationMethod,
  evacuationNeedsTargetNode,
  evacuationRestartsGuest,
} from '../../../../model/guest-policies/evacuation-method.ts';
import { listActiveGuests } from '../../discovery/nodes/node-selectors.ts';
import { listShareServers } from '../../../../gates/disruption/file-servers.ts';

export async function readFirstGuests(node: string, context: RunContext): Promise<readonly GuestFacts[]> {
  if (context.state().trigger !== 'timer') return [];
  const [cluster, { config }] = [context.getClusterState(), context.runtime];
  const record = await readRecordBeforeRun(node, context);
  return listStuckGuests(node, record?.failedDrain, cluster, config).filter((guest) =>
    canGoFirst(guest, cluster, config, listShareServers(context.state())),
  );
}

/** Lists the guests whose shutdown may fail again and cannot wait until the reboot, because the drain would restart other guests before it. */
export async function readEarlyShutdownVmids(node: string, context: RunContext): Promise<readonly number[]> {
  const [cluster, { config }] = [context.getClusterState(), context.runtime];
  const restartsToMove = (guest: GuestFacts): boolean => {
    const method = chooseEvacuationMethod(guest, cluster, config);
    return evacuationNeedsTargetNode(method) && evacuationRestartsGuest(method, guest.kind);
  };
  const stuck = (await readFirstGuests(node, context)).filter((guest) => chooseEvacuationMethod(guest, cluster, config) === 'shutdown');
  return stuck.length > 0 && listActiveGuests(cluster, node).some(restartsToMove) ? stuck.map(({ vmid }) => vmid) : [];
}
