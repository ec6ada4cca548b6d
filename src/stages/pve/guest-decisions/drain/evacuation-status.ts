/** Determines what still keeps a node from being drained. */
import { listActiveGuestMoves, listMovesOfGuest } from '../../../../engine/journal/run-state.ts';
import type { StepProbeResult } from '../../../../engine/context/step-handler.ts';
import {
  getStorageDependencyDepth,
  guestToMachineIdentity,
  listStoragesProvidedByMachine,
} from '../../../../gates/disruption/dependencies.ts';
import { listGuestsToStopForStorageOutage } from '../../../../gates/storage/storage-outage.ts';
import { getNodeOrThrow, type ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { DrainStep } from '../../../../model/plan/step.ts';
import type { ClusterWithGuests } from '../../discovery/refresh.ts';
import { identifyGuest, recordChange, type GuestAction } from '../actions.ts';
import { findGuestChange, isShutdownOperation } from '../guest-state.ts';
import { buildStepResult, describeActiveHaMoves, describePendingHaContainerStart, describePendingHaMaintenance } from './ha-evacuation.ts';
import { listGuestsDownMidMove } from '../offline-move.ts';
import { isUp, type Situation } from '../situation.ts';
import { getDrainScope, isGuestInDrainScope, isShutdownDeferred } from '../../../../model/plan/drain-scope.ts';

/** Lists the running guests that must leave the node, and the guests on other nodes that must stop because this node serves their disks. */
export function listGuestsBlockingDrain(step: DrainStep, situation: Situation): readonly GuestFacts[] {
  const { machine: node, sparesStopped } = step;
  const { config } = situation;
  const { guests, cluster } = situation.observed.cluster();
  const isSpared = (guest: GuestFacts): boolean =>
    !isGuestInDrainScope(guest, getDrainScope([step]), cluster, config) || isShutdownDeferred(guest, step, cluster, config);
  const here = guests.filter((guest) => guest.node === node && !isSpared(guest));
  const consumers = sparesStopped === true ? [] : listGuestsToStopForStorageOutage(getNodeOrThrow(cluster, node), cluster, config);
  const listRunning = (candidates: readonly GuestFacts[]): readonly GuestFacts[] => [
    ...filterGuestsToEvacuate(candidates, cluster, situation),
    ...consumers.filter((guest) => isRunning(guest, situation)),
  ];
  const servers = here.filter((guest) => listStoragesProvidedByMachine(guestToMachineIdentity(guest), cluster).length > 0);
  // Asking the node takes a second for each guest. So the guests that are known to have stopped are only asked about once no other is left,
  // unless a server's shutdown depends on the answer.
  const running = listRunning(
    here.filter((guest) => !hasStopped(guest, situation) || getStorageDependencyDepth(guest, servers, cluster) > 0),
  );
  return running.length > 0 ? running : listRunning(here);
}

/** Returns whether the run has seen the guest's shutdown succeed, and the cluster-wide status agrees. */
function hasStopped(guest: GuestFacts, { run }: Situation): boolean {
  const last = listMovesOfGuest(run, guest.vmid).at(-1);
  return last?.how === 'shutdown' && last.end === 'arrived' && !mayGuestBeRunning(guest);
}

/** Returns the guests that are really running and may not go down with their node. */
export function filterGuestsToEvacuate(guests: readonly GuestFacts[], cluster: ClusterState, situation: Situation): readonly GuestFacts[] {
  return guests.filter((guest) => chooseEvacuationMethod(guest, cluster, situation.config) !== 'leave' && isRunning(guest, situation));
}

/** The cluster-wide status is up to ten seconds old, so the node is asked about a guest whose status this run may have outdated. */
function isRunning(guest: GuestFacts, situation: Situation): boolean {
  const last = listMovesOfGuest(situation.run, guest.vmid).at(-1);
  if (guest.template) return false;
  if (last === undefined) return mayGuestBeRunning(guest);
  const wasDown = last.how === 'offline-migration' || last.how === 'start';
  if (last.end === 'under-way') return !wasDown;
  // One listing answers for all of the node's containers.
  if (guest.kind === 'lxc' && hasStopped(guest, situation)) return situation.observed.runningContainers(guest.node).includes(guest.vmid);
  return wasDown || isShutdownOperation(last.how) || !mayGuestBeRunning(guest) ? isUp(situation, guest) : true;
}

/** Journals the running guests that will stop with their node because their policy is `leave`, so that the run starts them afterwards. */
export function recordGuestsLeftOnNode(node: string, { guests, cluster }: ClusterWithGuests, situation: Situation): readonly GuestAction[] {
  return guests
    .filter((guest) => guest.node === node && chooseEvacuationMethod(guest, cluster, situation.config) === 'leave')
    .filter((guest) => findGuestChange(situation.run, guest.vmid) === undefined && isRunning(guest, situation))
    .map((guest) => recordChange({ kind: 'guest-left', ...identifyGuest(guest, node) }));
}

/** Describes the guests that a node with no running guest is about to start, or that the HA manager has not started yet. */
export function describeStartingGuests(node: string, situation: Situation): string | undefined {
  return describeAutostart(node, situation) ?? describePendingHaContainerStart(node, situation);
}

/** Until a booted node has rejoined and reported its guests, they keep the status from before the boot, which gives no sign of it. */
export function describeAutostart(node: string, { observed }: Situation): string | undefined {
  const { guests, cluster, booted } = observed.cluster();
  const starting = observed.autostart(node, guests);
  if (starting !== undefined) return starting;
  const isStatusOutdated = booted.has(node) || !getNodeOrThrow(cluster, node).online;
  return isStatusOutdated && observed.boot(node).startsGuests ? `${node} has booted and has not started its guests yet` : undefined;
}

/** Returns whether the node is drained, without changing anything. */
export function assessEvacuation(step: DrainStep, situation: Situation): StepProbeResult {
  const { machine: node } = step;
  const observed = situation.observed.cluster();
  const pendingMaintenance = describePendingHaMaintenance(node, situation);
  const remaining = pendingMaintenance === undefined ? listGuestsBlockingDrain(step, situation) : [];
  const hasStoppedGuest = listGuestsDownMidMove(situation).length > 0;
  const hasOperation = listActiveGuestMoves(situation.run).length > 0;
  const hasUnrecordedGuest = step.onlyHa !== true && recordGuestsLeftOnNode(node, observed, situation).length > 0;
  const evidence =
    pendingMaintenance ??
    (hasUnrecordedGuest ? 'a guest with the policy "leave" stays on the node and will be stopped by the reboot' : undefined) ??
    (hasStoppedGuest ? 'a guest is waiting to be started on another node' : undefined) ??
    (remaining.length > 0 || hasOperation ? formatRemainingGuests(node, remaining) : undefined) ??
    describeActiveHaMoves(node, observed) ??
    describeStartingGuests(node, situation);
  if (evidence === undefined) return buildStepResult(node, situation);
  return { yes: false, evidence, again: true, underWay: hasOperation || hasStoppedGuest };
}

export function formatRemainingGuests(node: string, remaining: readonly GuestFacts[]): string {
  if (remaining.length === 0) return `waiting for the last guests to migrate off ${node}`;
  const list = (label: string, guests: readonly GuestFacts[]): readonly string[] => {
    const titles = guests.map((guest) => `${formatGuestTitle(guest)}${guest.lock === undefined ? '' : `, locked (${guest.lock})`}`);
    return titles.length === 0 ? [] : [`${label} ${node}: ${titles.join(', ')}`];
  };
  const here = remaining.filter((guest) => guest.node === node);
  const consumers = remaining.filter((guest) => guest.node !== node);
  return [...list('still on', here), ...list('still using storage on', consumers)].join('; ');
}
