/** Decides what happens to a node that has its own `reboot: never`, or whose reboot the timer skips, and guests that cannot leave it. */
import { formatNodeRetryOption } from '../../../model/schedules/run-schedule.ts';
import { isRebootHeldBack } from '../../../config/node-settings.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getGuestPolicy } from '../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { formatList, pluralize } from '../../../model/text/format.ts';
import { listActiveGuests } from '../discovery/nodes/node-selectors.ts';
import { canEvacuateWithPolicy } from '../placement/policy-feasibility.ts';
import { chooseDrainScope, describeDrainReason } from './drain-reasons.ts';
import { isGuestInDrainScope, type DrainScope } from '../../../model/plan/drain-scope.ts';
import { describeObstacle, findNodeLimit, isDrainSkipped } from '../../../model/run/node-limit.ts';
import { toSkipFields } from '../../../model/plan/skip-causes.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** Lists the titles of the running guests that prevent a drain, if the node has its own `reboot: never`. */
export function listPinnedGuests(node: string, cluster: ClusterState, config: RunConfig, scope: DrainScope = 'all'): readonly string[] {
  if (!isRebootHeldBack(config, node)) return [];
  return listActiveGuests(cluster, node)
    .filter((guest) => isGuestInDrainScope(guest, scope, cluster, config) && isPinned(guest, cluster, config))
    .map(formatGuestTitle);
}

/** A lock passes, and a fact that could not be read may become readable. The checks wait for both, so neither pins a guest. */
function isPinned({ lock: _lock, ...guest }: GuestFacts, cluster: ClusterState, config: RunConfig): boolean {
  const policy = getGuestPolicy(guest, config);
  if (policy === 'block') return true;
  return guest.status.known && guest.config.known && !canEvacuateWithPolicy(policy, guest, cluster, config);
}

/**
 * Leaves a node out if its packages need a drain that its guests prevent. Installing only its other packages is no alternative, because
 * Proxmox does not support partial upgrades.
 */
export function findPinnedGuestsSkipReason(node: string, cluster: ClusterState, config: RunConfig): SkipReason | undefined {
  const { host } = getNodeOrThrow(cluster, node);
  if (!isRebootHeldBack(config, node) || !host.answered || !host.facts.pending.known) return undefined;
  const set = host.facts.pending.value;
  const scope = chooseDrainScope({ node, set, reboots: false }, cluster, config);
  const need = `${pluralize(set.changes.length, 'update')} not installed: a drain is needed (${describeDrainReason(set, cluster, config.drain)})`;
  const limit = findNodeLimit(config, node);
  if (isDrainSkipped(limit) && scope !== 'none')
    return { blocker: 'restart', why: `${need}, but ${describeObstacle(limit)}`, remedy: limit.advice };
  const guests = listPinnedGuests(node, cluster, config, scope);
  if (guests.length === 0) return undefined;
  const remedy = rich`stop ${formatList(guests)}, then: ${cmd`proxroll run${formatNodeRetryOption(node, config.spec?.schedule)}`}`;
  const why = `${need}, but ${formatList(guests)} cannot leave`;
  return { ...toSkipFields({ code: 'turn.skipped', blocker: 'restart', headline: why, advice: remedy }), remedy, hasSkippedUpdates: true };
}
