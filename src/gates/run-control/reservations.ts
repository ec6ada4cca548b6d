/** Decides what a paused run reserves, and what another run therefore leaves alone. Everything else is patched meanwhile. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { type GuestFacts, formatGuestTitle, getHaServiceId } from '../../model/guests/guest.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { PauseCode, PauseReason } from '../../model/run/pause.ts';
import type { Reservation, ReservedWork } from '../../model/run/reservation.ts';
import { describeHoldingRun, getHoldUpAdvice } from '../../model/schedules/schedule-status.ts';
import { isReportedAsStopping, type TemporaryChange } from '../../model/run/temporary-change.ts';
import { guestToMachineIdentity, needsMachineForStorage, nodeToMachineIdentity } from '../disruption/dependencies.ts';
import type { MachineRef } from '../../model/guests/guest-identities.ts';

export interface PausedRunFacts {
  readonly pause: Pick<PauseReason, 'suspects' | 'unhealthyNodes' | 'guestsDown'> & { readonly code: PauseCode };
  /** True if a person has paused the run, or has asked for a pause since. */
  readonly isPausedByPerson: boolean;
  readonly waitsForWindow: boolean;
  readonly patchesNodes: boolean;
  /** The node of a drain or a rollback. */
  readonly targetNode: string | undefined;
  readonly changedNodes: readonly string[];
  readonly unverifiedNodes: readonly string[];
  /** The guests and other machines that are in mid-turn. */
  readonly openTurns: readonly MachineRef[];
  readonly movingVmids: readonly number[];
  readonly temporaryChanges: readonly TemporaryChange[];
}

/** Any node that the run has changed may be the cause of these, unless the pause names one. */
const nodeFaultCodes: readonly PauseCode[] = ['node.kernel-error', 'canary.failed', 'return.failed'];

export function listReservedWork(run: PausedRunFacts): ReservedWork {
  const { pause, temporaryChanges, changedNodes, openTurns } = run;
  const suspects = pause.suspects ?? (nodeFaultCodes.includes(pause.code) ? changedNodes : []);
  const nodes = [
    ...(run.targetNode === undefined ? [] : [run.targetNode]),
    ...run.unverifiedNodes,
    ...changedNodes.filter((node) => suspects.includes(node)),
    ...(pause.unhealthyNodes ?? []),
  ];
  const machines = [...openTurns, ...temporaryChanges.flatMap(listUnavailableMachines)];
  const vmids = [...machines.flatMap(({ vmid }) => vmid ?? []), ...run.movingVmids, ...(pause.guestsDown ?? [])];
  const hasOpenRunHook = temporaryChanges.some((change) => change.kind === 'hook' && change.call.subject.kind === 'run');
  return {
    // Another run would be killed in the same way, and would repeat the hooks of the whole run.
    isEverything: run.isPausedByPerson || pause.code === 'service.killed' || hasOpenRunHook,
    hasNodeWork: (run.patchesNodes && !run.waitsForWindow) || nodes.length + openTurns.length + temporaryChanges.length > 0,
    nodes: [...new Set(nodes)],
    vmids: [...new Set(vmids)],
    machines: [...new Set(machines.flatMap(({ machine, vmid }) => (vmid === undefined ? machine : [])))],
  };
}

/** A guest that has only been moved runs as usual. */
function listUnavailableMachines(change: TemporaryChange): readonly MachineRef[] {
  if (change.kind === 'hook') {
    const { subject } = change.call;
    return subject.kind === 'node' ? [] : [{ machine: subject.title, vmid: subject.kind === 'run' ? undefined : subject.guest?.vmid }];
  }
  if ('back' in change) return [{ machine: change.machine, vmid: change.back.guest?.vmid }];
  if (!('vmid' in change)) return [];
  return (change.kind === 'guest-moved' || change.kind === 'ha-moved') && !isReportedAsStopping(change)
    ? []
    : [{ machine: change.title, vmid: change.vmid }];
}

function isGuestReserved({ vmid, node }: Pick<GuestFacts, 'vmid' | 'node'>, { vmids, nodes }: ReservedWork): boolean {
  return vmids.includes(vmid) || nodes.includes(node);
}

/** Finds the reservation of a machine itself, of its node, or of a machine that provides its storage. */
export function findMachineReservation(
  { title, guest }: { readonly title: string; readonly guest?: GuestFacts | undefined },
  reservations: readonly Reservation[],
  cluster: ClusterState,
): Reservation | undefined {
  return reservations.find((reserved) => {
    if (guest === undefined) return reserved.machines.includes(title);
    const providers = [
      ...cluster.nodes.filter(({ name }) => reserved.nodes.includes(name)).map(nodeToMachineIdentity),
      ...valueOrDefault(cluster.guests, [])
        .filter((other) => isGuestReserved(other, reserved))
        .map(guestToMachineIdentity),
    ];
    return isGuestReserved(guest, reserved) || providers.some((provider) => needsMachineForStorage(guest, provider, cluster));
  });
}

/** Finds the reservation that needs a machine: for the disks of a guest, or for its vote while a node may go down at any time. */
export function findDependentReservation(
  { guestsWithDisks, isVoting }: { readonly guestsWithDisks: readonly GuestFacts[]; readonly isVoting: boolean },
  reservations: readonly Reservation[],
): Reservation | undefined {
  return reservations.find(
    (reserved) => (isVoting && reserved.nodes.length > 0) || guestsWithDisks.some((guest) => isGuestReserved(guest, reserved)),
  );
}

/** The paused run has its own reminder, so the skip is no further problem. */
export function toReservedSkip(reservation: Reservation): SkipReason {
  return {
    why: `it waits for ${describeHoldingRun(reservation)}`,
    remedy: getHoldUpAdvice(reservation),
    isExpected: true,
    isReserved: true,
  };
}

/** Returns true for a finding about something that the run leaves alone anyway. The rules for an absent node's votes still apply. */
export function isFindingReserved({ check, subject }: Finding, reservations: readonly Reservation[], cluster: ClusterState): boolean {
  if (check === 'quorum') return false;
  const node = cluster.nodes.find(({ name }) => name === subject);
  if (node !== undefined) return (check !== 'online' || node.host.answered) && reservations.some(({ nodes }) => nodes.includes(subject));

  const guest = valueOrDefault(cluster.guests, []).find((other) => [formatGuestTitle(other), getHaServiceId(other)].includes(subject));
  return guest !== undefined && reservations.some((reserved) => isGuestReserved(guest, reserved));
}
