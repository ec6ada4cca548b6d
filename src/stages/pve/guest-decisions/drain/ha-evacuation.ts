/** Watches the HA manager move guests off a node in maintenance. */
import type { RunState } from '../../../../engine/journal/run-state.ts';
import { createUnsafeRebootPause } from '../../../../engine/disruptions/disruption-gate.ts';
import type { StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../../engine/waiting/step-timeouts-and-attempts.ts';
import type { ClusterState, HaFacts } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, getHaServiceId } from '../../../../model/guests/guest.ts';
import type { DrainStep } from '../../../../model/plan/step.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { explainWhyNotInHaMaintenance, hasHaMaintenanceEnded, listHaServices } from '../../discovery/guests/ha-settled.ts';
import type { ClusterWithGuests } from '../../discovery/refresh.ts';
import { once, requestPause, warn, type GuestAction, type GuestDecision } from '../actions.ts';
import type { DrainInterruption, Situation } from '../situation.ts';
import { areHaServicesRecorded, getHaServicesBeforeMaintenance } from '../../discovery/guests/ha-moves.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** Builds the result of a drain or return, which journals where each HA guest of the node is now. */
export function buildStepResult(node: string, { run, observed }: Situation): Extract<StepProbeResult, { yes: true }> {
  const services = getHaServicesBeforeMaintenance(node, run);
  // The plan may name a guest that had left before the maintenance, so it is used only if the journal does not know the node's guests.
  const nodePlan = areHaServicesRecorded(node, run) ? undefined : run.plan?.nodePlans.find((other) => other.node === node);
  const planned = new Set(nodePlan?.guests.flatMap((guest) => (guest.method === 'ha-manager' ? [guest.vmid] : [])));
  const managed = observed
    .cluster()
    .guests.filter((guest) => services.has(getHaServiceId(guest)) || (guest.ha !== undefined && planned.has(guest.vmid)))
    .map((guest) => ({ vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest), on: guest.node }));
  return managed.length === 0 ? { yes: true } : { yes: true, managed };
}

export function hasOwnHaMaintenance(node: string, { temporaryChanges }: Pick<RunState, 'temporaryChanges'>): boolean {
  return temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node);
}

export function findHaNode(
  node: string,
  { ha }: Pick<ClusterState, 'ha'>,
): Extract<HaFacts, { kind: 'used' }>['nodes'][string] | undefined {
  return ha.known && ha.value.kind === 'used' ? ha.value.nodes[node] : undefined;
}

/** Explains why the node is not in HA maintenance yet. A drain is only complete once it is, even if all guests have already left. */
export function describePendingHaMaintenance(node: string, { run, observed }: Situation): string | undefined {
  if (!hasOwnHaMaintenance(node, run)) return undefined;
  const { ha } = observed.cluster().cluster;
  return ha.known ? explainWhyNotInHaMaintenance(ha.value, node) : ha.why;
}

/** Returns true if the HA manager has not read the run's request for maintenance yet, or if the request was dropped or withdrawn. */
export function isMaintenanceRequestUnread(node: string, { run, observed }: Situation): boolean {
  return hasOwnHaMaintenance(node, run) && hasHaMaintenanceEnded(node, observed.cluster().cluster.ha);
}

/**
 * Returns whether withdrawing the request can still spare the node's HA guests. The HA manager moves all of them once the node is in
 * maintenance, about 20 s after it has read the request. A withdrawal in between may come too late, and the guests then move away and back.
 * A cancellation would bring them back anyway, but a paused node may stay in maintenance, so a pause does not take that risk.
 */
export function isWithdrawalInTime(node: string, interruption: DrainInterruption, ha: ClusterState['ha']): boolean {
  return interruption === 'cancel' ? findHaNode(node, { ha })?.state === 'online' : hasHaMaintenanceEnded(node, ha);
}

/** Returns true while an unread request would restart an idle server. No cluster file changes when a client begins to use that server. */
export function mustWatchServers(node: string, situation: Situation): boolean {
  return isMaintenanceRequestUnread(node, situation) && situation.observed.maintenanceGate(node)?.kind === 'proceed';
}

/** An unread request stands only while the disruption gate agrees, and is not repeated while an alert fires. */
function reviewMaintenanceRequest(node: string, situation: Situation): readonly GuestAction[] {
  const { maintenanceHold } = situation.memory;
  const verdict = situation.observed.maintenanceGate(node);
  if (verdict === undefined || verdict.kind === 'proceed') {
    if (situation.observed.obstacle(node) !== undefined) return [];
    const repeat = { kind: 'repeat-maintenance-request', node } as const;
    if (maintenanceHold?.why === undefined) return [repeat];
    return [repeat, { kind: 'remember', update: { maintenanceHold: { atMs: situation.nowMs } } }];
  }
  const withdraw = { kind: 'withdraw-maintenance-request', node } as const;
  const pause = createUnsafeRebootPause({ machine: node, kind: 'maintenance-on' }, verdict);
  if (verdict.kind === 'refuse') return [withdraw, requestPause(situation, pause)];
  const why = `${pause.reason.headline}: ${verdict.why}`;
  return [
    withdraw,
    { kind: 'remember', update: { maintenanceHold: { atMs: situation.nowMs, why } } },
    ...(maintenanceHold?.why === undefined ? [warn(node, `the drain is waiting: ${why}`, verdict.fix)] : []),
  ];
}

/** Repeats or withdraws an unread request for maintenance. Pauses the run after `deadlines.maintenance`, unless the gate is the cause. */
export function watchHaMaintenance({ machine: node }: DrainStep, situation: Situation): GuestDecision | undefined {
  const { config, memory, nowMs } = situation;
  const evidence = describePendingHaMaintenance(node, situation);
  if (evidence === undefined) return undefined;
  const { cluster } = situation.observed.cluster();
  if (nowMs - (memory.maintenanceHold?.atMs ?? memory.beganAtMs) < minutesToMs(config.deadlines.maintenance))
    return isMaintenanceRequestUnread(node, situation)
      ? once(situation, 'maintenance', () => reviewMaintenanceRequest(node, situation))
      : undefined;
  const state = findHaNode(node, cluster)?.state;
  const reason =
    state === 'unknown' || state === 'fence'
      ? {
          headline: `${node} went offline while its guests were being moved`,
          advice: rich`find the cause and bring the node back online (HA restarts its guests on other nodes); then: ${cmd`proxroll resume`}`,
        }
      : {
          headline: `the HA manager has not put ${node} into maintenance`,
          advice: rich`check ${cmd`ha-manager status`}, and ${cmd`journalctl -u pve-ha-crm`} on the HA master, then: ${cmd`proxroll resume`}`,
        };
  return { actions: [requestPause(situation, new PauseError('maintenance.deadline', { ...reason, evidence }))] };
}

/**
 * Describes the HA services that the HA manager still has to move off the node, or is moving to it.
 *
 * The function goes by the state of the HA service instead of the guest's status, because a container is stopped while it migrates and
 * would seem to need no move. Services that are stopped, in the error state or only queued to start are ignored.
 */
export function describeActiveHaMoves(node: string, observed: ClusterWithGuests): string | undefined {
  const moving = listActiveHaMoves(node, observed);
  if (moving.length === 0) return undefined;
  return `the HA manager is still handling ${moving.map(({ sid, state }) => `${sid} (${state})`).join(', ')}`;
}

/** Lists the HA services that `describeActiveHaMoves` describes. */
export function listActiveHaMoves(node: string, { guests, cluster }: ClusterWithGuests): ReturnType<typeof listHaServices> {
  const here = new Set(guests.filter((guest) => guest.node === node).map(getHaServiceId));
  return listHaServices(cluster).filter(
    ({ sid, state, target, requested }) =>
      (here.has(sid) || target === node) &&
      !/^(ignored|removed)$/.test(requested) &&
      !/^(stopped|freeze|error|request_start|queued)$/.test(state),
  );
}

/**
 * Describes a container that the HA manager has moved but not started yet, or returns `undefined` if there is none.
 *
 * Each node that has received a container is queried directly, because the cluster-wide status may date from before the move.
 *
 * @param direction If this is `back`, containers on all nodes are checked, because the HA manager also stops containers that it then fails
 * to move back.
 */
export function describePendingHaContainerStart(
  node: string,
  { run, observed }: Situation,
  direction: 'off' | 'back' = 'off',
): string | undefined {
  const { guests, cluster } = observed.cluster();
  const before = getHaServicesBeforeMaintenance(node, run);
  const moved = new Set(
    listHaServices(cluster)
      .filter(({ sid, maintenanceNode }) => maintenanceNode === node || before.has(sid))
      .filter(({ requested, state }) => requested === 'started' && state !== 'error')
      .map(({ sid }) => sid),
  );
  const awaited = guests.filter(
    (guest) => guest.kind === 'lxc' && (direction === 'back' || guest.node !== node) && moved.has(getHaServiceId(guest)),
  );
  const down = awaited.find((guest) => !observed.runningContainers(guest.node).includes(guest.vmid));
  return down && `the HA manager has not yet started ${formatGuestTitle(down)} on ${down.node}`;
}
