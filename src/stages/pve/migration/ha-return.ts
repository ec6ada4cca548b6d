/** Moves HA guests back to their original node, or starts them again, in the cases where the HA manager does not do so by itself. */
import { CommandFailedError } from '../../../clients/core/command.ts';
import { classifyGuestCommandFailure } from '../../../clients/proxmox/guests/qm-pct.ts';
import { haResourcesQuery, requestHaServiceMigration, requestHaServiceStateChange } from '../../../clients/proxmox/ha-manager.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { formatGuestTitle, mayGuestBeRunning, getHaServiceId, type GuestFacts } from '../../../model/guests/guest.ts';
import { getHaNodePriorities } from '../../../model/guests/ha-rules.ts';
import { findReleaseObstacles, isOnNewerRelease } from '../../../model/guests/release-obstacles.ts';
import type { TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import { findMigrationObstacles, getMigrationOptions } from '../placement/targets.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { addFailedMoveAttempt, type MigrationStepState } from './mover.ts';
import { listHaServices } from '../discovery/ha-settled.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import { findGuestTemporaryChange } from './guest-operation.ts';
import { readMigrationFailureCause, readFailedMigrationTasks, getHaServicesBeforeMaintenance } from './ha-drain.ts';
import { assessGuestRestart } from '../discovery/dependencies.ts';
import { noteHaMoveRequest, type InterruptionCircumstances } from '../discovery/name-server-activity.ts';
import { isNameServer } from '../../../gates/name-servers.ts';

/** Requests are repeated after this delay, because the HA manager silently ignores a request that it cannot carry out. */
const haRequestRetryMs = 60_000;

/** If the shutdown times out, the HA manager starts no migration, but the container may still stop afterwards. */
const containerMoveTaskTypes = /^(vzshutdown|vzmigrate)$/;

/** Asks the HA manager to restore the guest's previous state. If the guest was removed from HA in the meantime, we start it ourselves. */
export async function restoreHaRequestedState(
  change: Extract<TemporaryGuestChange, { kind: 'ha-stopped' }>,
  cluster: ClusterState,
  context: RunContext,
): Promise<void> {
  const sid = getHaServiceId({ kind: change.guest, vmid: change.vmid });
  // The state is not restored while the guest's original node is in HA maintenance, because the HA manager would start the guest on another
  // node.
  const isUsed = !cluster.ha.known || cluster.ha.value.kind === 'used';
  if (
    listHaServices(cluster).find((service) => service.sid === sid)?.requested === change.requested ||
    (isUsed && !acceptsHaServices(change.home, cluster))
  )
    return;
  try {
    return await requestHaServiceStateChange(getLocalShell(context), sid, change.requested);
  } catch (error) {
    if (
      !(error instanceof CommandFailedError) ||
      (await runQuery(getLocalShell(context), haResourcesQuery)).some((resource) => resource.sid === sid)
    )
      throw error;
  }
  const { vmid, guest, title, home } = change;
  await context.record({ type: 'loan.taken', loan: { kind: 'guest-stopped', vmid, guest, title, home } });
}

/**
 * Journals the guests that left during the node's HA maintenance and that the HA manager will not bring back.
 *
 * That happens if the HA manager's only attempt to move the guest back has failed, if it has relocated the guest after a failed start, or
 * if the guest was removed from HA (`next_state_started` in PVE::HA::Manager).
 *
 * @param isSettled Whether the HA manager has finished everything that it does by itself.
 */
export async function recordStrandedHaGuests(
  node: string,
  { guests, snapshot: cluster }: ClusterWithGuests,
  isSettled: boolean,
  context: RunContext,
): Promise<void> {
  if (!context.runtime.config.return_guests) return;
  const services = getHaServicesBeforeMaintenance(node, context);
  for (const guest of guests) {
    if (!services.has(getHaServiceId(guest)) || guest.node === node || findGuestTemporaryChange(guest.vmid, context) !== undefined)
      continue;
    if (isOnNewerRelease(guest.node, node, cluster)) continue;
    // Guests on offline nodes are skipped, because their reported status may be minutes old.
    if (!mayGuestBeRunning(guest) || !getNodeOrThrow(cluster, guest.node).online) continue;
    const { vmid, kind } = guest;
    const change = { vmid, guest: kind, title: formatGuestTitle(guest), home: node } as const;
    if (guest.ha === undefined) await context.record({ type: 'loan.taken', loan: { kind: 'guest-moved', ...change, to: guest.node } });
    else if (isSettled && acceptsHaServices(node, cluster) && isNodeAtLeastAsPreferred(guest, node, cluster))
      await context.record({ type: 'loan.taken', loan: { kind: 'ha-moved', ...change } });
  }
}

/**
 * Returns whether the guest's HA rules rank `node` at least as high as its current node. Otherwise the HA manager would undo a move to
 * `node`.
 */
function isNodeAtLeastAsPreferred(guest: GuestFacts, node: string, cluster: ClusterState): boolean {
  const priorities = getHaNodePriorities(guest, cluster);
  const priority = priorities[node];
  return priority !== undefined && priority >= (priorities[guest.node] ?? priority);
}

/** Asks the HA manager to move a guest back to its original node. A guest without HA failback would otherwise stay where it is. */
export async function requestHaMoveToOriginalNode(
  guest: GuestFacts,
  change: Extract<TemporaryGuestChange, { kind: 'ha-moved' }>,
  mover: MigrationStepState,
  cluster: ClusterState,
  circumstances: InterruptionCircumstances,
): Promise<void> {
  const { records, context } = mover;
  const { config, ports } = context.runtime;
  const { vmid } = guest;
  const sid = getHaServiceId(guest);
  const service = listHaServices(cluster).find((service) => service.sid === sid);
  if (service?.state !== 'started' || service.target !== undefined || !acceptsHaServices(change.home, cluster)) return;
  const now = ports.clock.elapsed();
  const record = records.get(vmid);
  if (record.haMoveRequestedAtMs !== undefined && now - record.haMoveRequestedAtMs < haRequestRetryMs) return;
  const verdict = await assessGuestRestart(guest, cluster, context, circumstances);
  if (verdict.kind === 'refuse') record.strandedReason = `${change.home}: ${verdict.why}`;
  if (verdict.kind === 'wait' && record.blockingWork === undefined && !isNameServer(guest, cluster)) {
    record.blockingWork = verdict.why;
    const what = `waiting to move it back to ${change.home}, because that restarts it: ${verdict.why}`;
    await context.record({ type: 'warned', subject: change.title, what, next: verdict.fix });
  }
  if (verdict.kind !== 'proceed') return;
  const failures = addFailedMoveAttempt(vmid, { to: change.home, why: 'the HA manager did not move it' }, mover);
  if (failures > config.attempts.guest) {
    const obstacles = findMigrationObstacles(
      guest,
      change.home,
      cluster,
      getMigrationOptions(guest, cluster, config, { olderTargets: 'allow', nearlyFull: 'allow', forbiddenTargets: [] }),
    );
    record.strandedReason =
      obstacles.length > 0 ? `${change.home}: ${obstacles.join('; ')}` : `the HA manager did not move it after ${failures - 1} requests`;
    return;
  }
  // The HA manager stops a container before it knows whether the move will work, so a retry after a failure would only add downtime.
  const since = buildNodeStepId(change.home, 'maintenance-off');
  const moves = guest.kind === 'lxc' ? (await readFailedMigrationTasks(since, context, containerMoveTaskTypes))(guest) : [];
  const failed = moves.find(({ outcome = '' }) => classifyGuestCommandFailure(outcome) !== 'busy');
  if (failed !== undefined) {
    const { why } = await readMigrationFailureCause(failed, context);
    const what = failed.type === 'vzshutdown' ? 'its shutdown for the migration failed' : 'it was shut down for a migration that failed';
    record.strandedReason = `${what} (${why}); not retrying, to avoid more downtime`;
    return;
  }
  record.haMoveRequestedAtMs = now;
  // The HA manager would carry out a move to any release. A withheld request counts as a failed attempt, and its reason is reported above.
  if (findReleaseObstacles(getNodeOrThrow(cluster, guest.node), getNodeOrThrow(cluster, change.home)).length > 0) return;
  noteHaMoveRequest(vmid, context);
  await requestHaServiceMigration(getLocalShell(context), sid, change.home);
}

function acceptsHaServices(node: string, { ha }: ClusterState): boolean {
  const seen = ha.known && ha.value.kind === 'used' ? ha.value.nodes[node] : undefined;
  return seen?.state === 'online' && !seen.maintenanceRequested;
}
