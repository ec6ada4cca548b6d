/**
 * Reminds the owner of what a node's turn will lock under `unlock: manual`. The warning precedes the restart, because a volume that is
 * locked no longer shows among the facts, and because a turn that pauses or is undone has restarted its guests too.
 */
import { getMachineUnlockSetting, getNodeUnlockSetting } from '../../../../config/unlock.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { warnOfRestartRisks } from '../../../../engine/machines/restart-gate.ts';
import { assessRestartRisks, type RestartRiskInput } from '../../../../gates/boot-safety/restart-risks.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';

export async function remindToUnlockNode(node: string, cluster: ClusterState, context: RunContext): Promise<void> {
  const { host } = getNodeOrThrow(cluster, node);
  const unlock = getNodeUnlockSetting(context.runtime.config, node);
  if (host.answered) await remindToUnlock({ machine: node, role: 'node', facts: host.facts, unlock }, context);
}

export async function remindToUnlockGuests(guests: readonly GuestFacts[], cluster: ClusterState, context: RunContext): Promise<void> {
  for (const { vmid, facts } of cluster.guestRiskFacts ?? []) {
    const guest = guests.find((other) => other.vmid === vmid);
    if (guest === undefined) continue;
    const machine = formatGuestTitle(guest);
    const unlock = getMachineUnlockSetting(context.runtime.config, { kind: 'guest', machine, guest });
    await remindToUnlock({ machine, role: 'machine', facts, unlock }, context);
  }
}

function remindToUnlock(input: Omit<RestartRiskInput, 'pendingPackages'>, context: RunContext): Promise<void> {
  const locks = assessRestartRisks({ ...input, pendingPackages: [] }).filter(({ needsUnlock }) => needsUnlock === true);
  return warnOfRestartRisks(locks, context);
}
