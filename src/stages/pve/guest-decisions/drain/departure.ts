/** Decides how a running guest leaves its node, and for which target. Its home is journaled first, so that any process can bring it back. */
import { listActiveGuestMoves } from '../../../../engine/journal/run-state.ts';
import { createUnsafeRebootPause } from '../../../../engine/disruptions/disruption-gate.ts';
import { guestToMachineIdentity, listGuestsUsingMachineStorage } from '../../../../gates/disruption/dependencies.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { suggestReleasingHold } from '../../placement/held-nodes.ts';
import {
  chooseEvacuationMethod,
  evacuationRestartsGuest,
  isMethodUsableForRebalancing,
} from '../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { findVersionObstacles } from '../../../../model/migration/version-obstacles.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import type { GuestOperation } from '../../../../model/run/event.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { getSlotKind, isAtIncomingMigrationLimit, type SlotKind } from '../../placement/parallel-migrations.ts';
import { listMigrationTargets } from '../../placement/eligible-targets.ts';
import {
  identifyGuest,
  markBlocked,
  once,
  recordChange,
  rememberGuest,
  requestPause,
  skipGuest,
  startOperation,
  type GuestAction,
  type GuestDecision,
} from '../actions.ts';
import { chooseDrainTarget } from './drain-target.ts';
import { findGuestChange } from '../guest-state.ts';
import { getFirstGuestOperation } from '../offline-move.ts';
import { prepareOperation } from '../preparation.ts';
import {
  getMemoryReservedForHaMoves,
  getMemoryReservedForMoves,
  getStorageReservedForMoves,
  listPendingMovesToFreeCapacity,
} from '../reserved-capacity.ts';
import { getAttempts, isBlockedFor, isUnlockedAndDue, type Situation } from '../situation.ts';
import { rich, type RichText } from '../../../../model/text/rich-text.ts';

/** How long a guest waits when no node can take it. The cause is often temporary, such as stale metrics or a booting node. */
const noTargetTimeoutMs = 60_000;

/**
 * @param queued - The guests that are waiting to leave, which need room too.
 * @param node - The node that is being drained. A consumer of its storage may be on another one.
 */
export function decideDeparture(
  guest: GuestFacts,
  queued: readonly GuestFacts[],
  node: string,
  cluster: ClusterState,
  situation: Situation,
): GuestDecision | undefined {
  return once(situation, getDepartureKey(guest), () => {
    const method = chooseEvacuationMethod(guest, cluster, situation.config);
    if (method === 'block') return [requestPause(situation, createBlockedPause(guest))];
    return passGate(guest, cluster, situation, () => {
      if (method !== 'shutdown') return migrate(guest, getFirstGuestOperation(method, guest), queued, cluster, situation);
      const preparation = prepareOperation(guest, 'shutdown', situation, cluster);
      if (preparation !== undefined) return preparation;
      return [...recordShutdown(guest, guest.node, situation, guest.node === node ? undefined : node), startOperation(guest, 'shutdown')];
    });
  });
}

function getDepartureKey({ vmid }: GuestFacts): string {
  return `departure:${vmid}`;
}

function createBlockedPause(guest: GuestFacts): PauseError {
  const title = formatGuestTitle(guest);
  return new PauseError('drain.refused', {
    headline: `${title} prevents ${guest.node} from being drained`,
    evidence: 'the policy for this guest is set to "block"',
    advice: (retry) => rich`migrate ${title} manually or change its policy, then: ${retry}`,
  });
}

/** A guest waits if stopping it would interrupt running work. The run pauses if waiting cannot help. */
function passGate(
  guest: GuestFacts,
  cluster: ClusterState,
  situation: Situation,
  proceed: () => readonly GuestAction[],
): readonly GuestAction[] {
  const title = formatGuestTitle(guest);
  const verdict = situation.observed.gate(guest, cluster, {});
  if (verdict.kind === 'proceed') return [rememberGuest(guest.vmid, { blockingWork: undefined }), ...proceed()];
  if (verdict.kind === 'wait') return [rememberGuest(guest.vmid, { blockingWork: `${title}: ${verdict.why}` })];
  return [requestPause(situation, createUnsafeRebootPause({ machine: title }, verdict))];
}

function migrate(
  guest: GuestFacts,
  how: GuestOperation,
  queued: readonly GuestFacts[],
  cluster: ClusterState,
  situation: Situation,
): readonly GuestAction[] {
  const { run, observed } = situation;
  const blockers = observed.migrationBlockers(guest, cluster);
  if (blockers === 'not-now') return [];
  // A member list without the guest's own node is from a split cluster, and would also hide the better targets.
  if (cluster.nodes.some(({ name, online }) => name === guest.node && !online)) return [];
  const reserved = {
    memory: getMemoryReservedForHaMoves(guest.node, cluster, run),
    disks: getStorageReservedForMoves(listActiveGuestMoves(run), cluster),
  };
  const choice = chooseDrainTarget(guest, cluster, situation, { queued, blockers, reserved });
  if ('refused' in choice) {
    // If only the reservations for other moves are in the way, the guest waits until the real usage of those guests is known.
    if ('node' in chooseDrainTarget(guest, cluster, situation, { queued, blockers })) return [];
    if (!isBlockedFor(situation, guest.vmid, noTargetTimeoutMs)) return markBlocked(situation, guest.vmid);
    const release = suggestReleasingHold(
      cluster,
      (released) => 'node' in chooseDrainTarget(guest, released, situation, { queued, blockers }),
    );
    return [requestPause(situation, createNoTargetPause(guest, choice.refused, release ?? suggestRoomOrVersions(guest, cluster)))];
  }
  const unblock = rememberGuest(guest.vmid, { blockedSinceMs: undefined });
  if (isTargetBusy(choice.node, getSlotKind(guest, how, cluster), cluster, situation)) return [unblock];
  const preparation = prepareOperation(guest, how, situation, cluster);
  if (preparation !== undefined) return preparation;
  if (how === 'halt') return [unblock, ...recordShutdown(guest, getHome(guest, situation), situation), startOperation(guest, how)];
  return [unblock, ...recordMove(guest, choice.node, situation), startOperation(guest, how, choice.node)];
}

function suggestRoomOrVersions(guest: GuestFacts, cluster: ClusterState): string {
  const others = cluster.nodes.filter(({ name, host }) => name !== guest.node && host.answered);
  const areTooOld = others.length > 0 && others.every(({ name }) => findVersionObstacles(guest, name, cluster).length > 0);
  return areTooOld ? `give another node the same pve-manager and QEMU as ${guest.node}` : 'free up capacity on another node';
}

function createNoTargetPause(guest: GuestFacts, refusals: readonly string[], remedy: RichText): PauseError {
  return new PauseError('drain.no-target', {
    headline: `cannot move ${formatGuestTitle(guest)} off ${guest.node}: no other node can take it`,
    evidence: refusals.join('; '),
    advice: (retry) => rich`${remedy}, or allow proxroll to shut the guest down (guests.policy.${guest.vmid}: shutdown), then: ${retry}`,
  });
}

function isTargetBusy(node: string, kind: SlotKind, cluster: ClusterState, { run, config }: Situation): boolean {
  return isAtIncomingMigrationLimit(node, listActiveGuestMoves(run), cluster, config.limits, kind);
}

/** A guest that the run has already moved here from another node has to go back to that one. */
function getHome({ vmid, node }: GuestFacts, { run }: Situation): string {
  const change = findGuestChange(run, vmid);
  return change?.kind === 'guest-moved' ? change.home : node;
}

/** @param forNode - The other node whose reboot requires the shutdown, if there is one. */
function recordShutdown(guest: GuestFacts, home: string, { run }: Situation, forNode?: string): readonly GuestAction[] {
  const change = findGuestChange(run, guest.vmid);
  if (change?.kind === 'ha-stopped' && change.keepsRunning === true && change.home === home) {
    const { keepsRunning: _keepsRunning, ...stopped } = change;
    return [recordChange(stopped)];
  }
  if ((change?.kind === 'guest-stopped' || change?.kind === 'ha-stopped') && change.home === home) return [];
  return [recordChange({ kind: 'guest-stopped', ...identifyGuest(guest, home), ...omitUndefined({ onBehalfOf: forNode }) })];
}

/** @param forNode - The node for whose guests the move frees capacity, if that is its purpose. */
function recordMove(guest: GuestFacts, to: string, situation: Situation, forNode?: string): readonly GuestAction[] {
  if (!situation.config.return_guests) return [];
  return [
    recordChange({
      kind: 'guest-moved',
      ...identifyGuest(guest, getHome(guest, situation)),
      to,
      ...omitUndefined({ onBehalfOf: forNode }),
    }),
  ];
}

interface CapacityMove {
  readonly guest: GuestFacts;
  readonly to: string;
}

/** Lists the planned moves that free capacity on other nodes for the drained guests, and that can start now. */
export function listReadyCapacityMoves(node: string, situation: Situation): readonly CapacityMove[] {
  const { run, config } = situation;
  const { guests, cluster } = situation.observed.cluster();
  const operations = listActiveGuestMoves(run);
  const options = { reservedBytes: getMemoryReservedForMoves(operations, cluster), haMaintenance: 'allow' } as const;
  const hasFailed = (vmid: number): boolean => getAttempts(situation, vmid).failures.length > 0;
  return listPendingMovesToFreeCapacity(node, guests, run, hasFailed).flatMap(({ guest, move: { to } }) => {
    const method = chooseEvacuationMethod(guest, cluster, config);
    if (getAttempts(situation, guest.vmid).outcome !== undefined || operations.some(({ vmid }) => vmid === guest.vmid)) return [];
    if (!isMethodUsableForRebalancing(method)) return [];
    if (evacuationRestartsGuest(method, guest.kind) && listGuestsUsingMachineStorage(guestToMachineIdentity(guest), cluster).length > 0)
      return [];
    const target = listMigrationTargets(guest, cluster, config, options).find((candidate) => candidate.node === to);
    return target?.obstacles.length === 0 ? [{ guest, to }] : [];
  });
}

export function decideCapacityMove(
  { guest, to }: CapacityMove,
  node: string,
  cluster: ClusterState,
  situation: Situation,
): GuestDecision | undefined {
  const { observed } = situation;
  if (!isUnlockedAndDue(situation, guest) || isTargetBusy(to, 'regular', cluster, situation)) return undefined;
  const how = guest.kind === 'qemu' ? 'live-migration' : 'restart-migration';
  return once(situation, getDepartureKey(guest), () =>
    passGate(guest, cluster, situation, () => {
      const blockers = observed.migrationBlockers(guest, cluster);
      if (blockers === 'not-now') return [];
      // Whether the drained node's guests fit without this move is checked when their targets are chosen.
      if (blockers[to] !== undefined) return [skipGuest(guest.vmid, blockers[to].join('; '))];
      return (
        prepareOperation(guest, how, situation, cluster) ?? [...recordMove(guest, to, situation, node), startOperation(guest, how, to)]
      );
    }),
  );
}
