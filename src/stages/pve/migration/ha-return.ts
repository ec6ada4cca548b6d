/** Guests that the HA manager moved or had, and does not bring back by itself. */
import { CommandFailedError } from '../../../clients/core/command.ts';
import { classifyGuestCommandFailure } from '../../../clients/proxmox/guests/qm-pct.ts';
import { haResourcesQuery, requestHaMove, requestHaState } from '../../../clients/proxmox/ha-manager.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { formatGuestTitle, needsEvacuation, getHaServiceId, type GuestFacts } from '../../../model/guests/guest.ts';
import { getHaNodePriorities } from '../../../model/guests/ha-rules.ts';
import type { TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import { findMigrationObstacles, getMigrationOptions } from '../placement/targets.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { addFailedMoveAttempt, type MoverState } from './mover.ts';
import { listHaServices } from '../discovery/ha-settled.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import { findGuestTemporaryChange } from './guest-operation.ts';
import { readMigrationFailureCause, readFailedMigrationTasks, getHaServicesBeforeMaintenance } from './ha-drain.ts';

/** The manager ignores what it may not do without an error, so it is asked again after so long. */
const haRequestRetryMs = 60_000;

/** Requests the old state of a service once; the manager gets to it in its own time. A guest that somebody has removed from HA is started by us. */
export async function restoreHaRequestedState(
  loan: Extract<TemporaryGuestChange, { kind: 'ha-stopped' }>,
  snapshot: ClusterState,
  context: RunContext,
): Promise<void> {
  const sid = getHaServiceId({ kind: loan.guest, vmid: loan.vmid });
  // While its node is in maintenance the manager would start it elsewhere.
  const isUsed = !snapshot.ha.known || snapshot.ha.value.kind === 'used';
  if (
    listHaServices(snapshot).find((service) => service.sid === sid)?.requested === loan.requested ||
    (isUsed && !acceptsHaServices(loan.home, snapshot))
  )
    return;
  try {
    return await requestHaState(getLocalShell(context), sid, loan.requested);
  } catch (error) {
    if (
      !(error instanceof CommandFailedError) ||
      (await runQuery(getLocalShell(context), haResourcesQuery)).some((resource) => resource.sid === sid)
    )
      throw error;
  }
  const { vmid, guest, title, home } = loan;
  await context.record({ type: 'loan.taken', loan: { kind: 'guest-stopped', vmid, guest, title, home } });
}

/**
 * Guests that left with the maintenance of this node and that the manager will not bring back: it tries that only once, it has moved them on from
 * where they would not start, or they were removed from HA (next_state_started in PVE::HA::Manager).
 * @param isSettled whether the manager has finished all that it does by itself
 */
export async function recordStrandedHaGuests(
  node: string,
  { guests, snapshot }: ClusterWithGuests,
  isSettled: boolean,
  context: RunContext,
): Promise<void> {
  if (!context.runtime.config.return_guests) return;
  const before = getHaServicesBeforeMaintenance(node, context);
  for (const guest of guests) {
    if (!before.has(getHaServiceId(guest)) || guest.node === node || findGuestTemporaryChange(guest.vmid, context) !== undefined) continue;
    // The broadcast state of guests on a node that is off is minutes old.
    if (!needsEvacuation(guest) || !getNodeOrThrow(snapshot, guest.node).online) continue;
    const { vmid, kind } = guest;
    const loan = { vmid, guest: kind, title: formatGuestTitle(guest), home: node } as const;
    if (guest.ha === undefined) await context.record({ type: 'loan.taken', loan: { kind: 'guest-moved', ...loan, to: guest.node } });
    else if (isSettled && acceptsHaServices(node, snapshot) && isNodeAtLeastAsPreferred(guest, node, snapshot))
      await context.record({ type: 'loan.taken', loan: { kind: 'ha-moved', ...loan } });
  }
}

/** Where its rules prefer the node that it is on now, the manager would move it back there. */
function isNodeAtLeastAsPreferred(guest: GuestFacts, node: string, snapshot: ClusterState): boolean {
  const wish = getHaNodePriorities(guest, snapshot);
  const there = wish[node];
  return there !== undefined && there >= (wish[guest.node] ?? there);
}

interface Asking extends MoverState {
  readonly asked: Map<number, number>;
  readonly stranded: Map<number, string>;
}

/** A guest without failback stays where the manager moved it until it is asked to move it home. */
export async function requestHaMoveHome(
  guest: GuestFacts,
  loan: Extract<TemporaryGuestChange, { kind: 'ha-moved' }>,
  homeward: Asking,
  snapshot: ClusterState,
): Promise<void> {
  const { asked, stranded, context } = homeward;
  const { config, ports } = context.runtime;
  const { vmid } = guest;
  const sid = getHaServiceId(guest);
  const service = listHaServices(snapshot).find((service) => service.sid === sid);
  if (service?.state !== 'started' || service.target !== undefined || !acceptsHaServices(loan.home, snapshot)) return;
  const now = ports.clock.elapsed();
  const last = asked.get(vmid);
  if (last !== undefined && now - last < haRequestRetryMs) return;
  const times = addFailedMoveAttempt(vmid, { to: loan.home, why: 'the HA manager does not move it' }, homeward);
  if (times > config.attempts.guest) {
    const against = findMigrationObstacles(
      guest,
      loan.home,
      snapshot,
      getMigrationOptions(guest, snapshot, config, { olderTargets: 'allow', nearlyFull: 'allow' }),
    );
    stranded.set(
      vmid,
      against.length > 0 ? `${loan.home}: ${against.join('; ')}` : `the HA manager was asked ${times - 1} times and does not move it`,
    );
    return;
  }
  // The manager shuts it down before it is known whether it can move: it is not interrupted once more.
  const moves = guest.kind === 'lxc' ? (await readFailedMigrationTasks(buildNodeStepId(loan.home, 'maintenance-off'), context))(guest) : [];
  const refused = moves.find(({ outcome = '' }) => classifyGuestCommandFailure(outcome) !== 'busy');
  if (refused !== undefined) {
    stranded.set(
      vmid,
      `it was shut down to move, would not (${(await readMigrationFailureCause(refused, context)).why}), and is not interrupted once more for that`,
    );
    return;
  }
  asked.set(vmid, now);
  await requestHaMove(getLocalShell(context), sid, loan.home);
}

function acceptsHaServices(node: string, { ha }: ClusterState): boolean {
  const seen = ha.known && ha.value.kind === 'used' ? ha.value.nodes[node] : undefined;
  return seen?.state === 'online' && !seen.maintenanceRequested;
}
