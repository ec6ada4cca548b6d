/** Decides what follows when an operation of a return has ended. */
import type { GuestMove } from '../../../../engine/journal/run-state.ts';
import type { GuestOperation } from '../../../../model/run/event.ts';
import type { TemporaryGuestChange } from '../../../../model/run/temporary-change.ts';
import { closeChange, recordChange, rememberGuest, reportLostGuest, skipGuest, type GuestAction } from '../actions.ts';
import { deriveGuestState, findGuestChange, isShutdownOperation } from '../guest-state.ts';
import { describeFailedStart, findOnlineFallbackNode } from '../offline-move.ts';
import { getAttempts, isInherited, type FailedGuestOperation, type GuestOperationResult, type Situation } from '../situation.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** How long to wait before retrying a failed move or start whose cause may be temporary. */
const retryDelayMs = 60_000;

export function decideAfterReturnOperation(move: GuestMove, result: GuestOperationResult, situation: Situation): readonly GuestAction[] {
  return result.kind === 'arrived' ? decideAfterSuccess(move, result.on, situation) : decideAfterFailure(move, result, situation);
}

/** The guest is recorded as restored at once, because its cluster-wide status lags by up to ten seconds. */
function decideAfterSuccess({ vmid, how }: GuestMove, node: string, situation: Situation): readonly GuestAction[] {
  const change = findGuestChange(situation.run, vmid);
  const { fallbackReason } = getAttempts(situation, vmid);
  if (change?.home !== node)
    return how === 'start' && fallbackReason !== undefined ? [...forgetShutdownRequest(change), skipGuest(vmid, fallbackReason)] : [];
  // These operations leave the guest stopped, and an HA guest still needs its HA state.
  if (isShutdownOperation(how) || how === 'offline-migration' || change.kind === 'ha-stopped') return [];
  return [closeChange(change, { detail: how === 'start' ? 'it is running' : 'it is back' })];
}

/** A guest that has stopped and been started again must no longer be reported as one that may still stop. */
function forgetShutdownRequest(change: TemporaryGuestChange | undefined): readonly GuestAction[] {
  if (change?.kind !== 'guest-moved') return [];
  const { askedAtMs, ...restarted } = change;
  return askedAtMs === undefined ? [] : [recordChange(restarted)];
}

function decideAfterFailure(
  move: GuestMove,
  { why, begun, stoppedOn }: FailedGuestOperation,
  situation: Situation,
): readonly GuestAction[] {
  const { run, config, nowMs } = situation;
  const { vmid, title, how, from, to } = move;
  // The failure does not count if the guest is down or may still stop, because it must be started in any case.
  if (stoppedOn !== undefined || mayStillStop(move, situation)) return [];
  // A return only begins a shutdown in `stopBootedConsumers`, which counts its own attempts.
  if (how === 'shutdown' && !isInherited(move, situation)) return [];
  const failures = [...getAttempts(situation, vmid).failures, { how, to, why }];
  const wasMoved = findGuestChange(run, vmid)?.kind === 'guest-moved';
  const count = rememberGuest(vmid, { failures });
  switch (chooseActionAfterFailedGuestReturn({ how, begun, why, failures: failures.length, wasMoved }, config.attempts.guest)) {
    case 'at-once':
      return [count];
    case 'later':
      return [count, rememberGuest(vmid, { retryAtMs: nowMs + retryDelayMs })];
    case 'start-here':
      return [count, rememberGuest(vmid, { fallbackReason: why })];
    case 'stays':
      return [count, skipGuest(vmid, why)];
    case 'lost': {
      if (findOnlineFallbackNode(vmid, from, situation) !== undefined)
        return [count, rememberGuest(vmid, { fallbackReason: `${from}: the guest failed to start on its original node: ${why}` })];
      const remedy = `find and fix the cause, then start it manually on ${from}`;
      const headline = `${title} was stopped while moving back to its original node and now fails to start`;
      return [
        count,
        ...reportLostGuest(situation, vmid, {
          headline,
          evidence: describeFailedStart(vmid, from, why, situation),
          advice: rich`${remedy}, then: ${cmd`proxroll resume`}`,
          remedy,
          failedGuests: [vmid],
        }),
      ];
    }
  }
}

/** A return begins no operation while a shutdown is open, so an earlier request only matters for an operation that it has inherited. */
function mayStillStop(move: GuestMove, situation: Situation): boolean {
  const state = deriveGuestState(situation, move.vmid);
  return state.state === 'stopping' && state.wasDelivered && (state.requestedAtMs === move.startedAtMs || isInherited(move, situation));
}

/**
 * What to do after a guest has failed to return to its original node:
 * - `at-once` and `later` retry the operation.
 * - `start-here` starts the stopped guest on its current node.
 * - `stays` leaves the guest as it is and reports it.
 * - `lost` reports that the guest stopped during its move and does not start again.
 */
export type GuestReturnFailureAction = 'at-once' | 'later' | 'start-here' | 'stays' | 'lost';

/**
 * Once the configured attempts are used up, a failed start is retried this many more times, once a minute. The guest's disks may be on a
 * storage VM that is still booting.
 */
const maxDelayedStartAttempts = 5;

/**
 * Matches the errors for a failed SSH connection to the target node. These failures cause no downtime, because `pct migrate` tests the
 * connection before it stops the container (`prepare` in PVE::LXC::Migrate).
 */
const sshRefusedPattern = /^(ssh: |Host key verification failed|Can't connect to destination address)/;

export interface GuestReturnFailure {
  readonly how: GuestOperation;
  /** False if `qm` or `pct` never ran, for example because SSH was refused. The guest is unaffected in that case. */
  readonly begun: boolean;
  readonly why: string;
  /** How many attempts have failed for this guest, including this one. */
  readonly failures: number;
  /** True if the guest was moved away while it ran, and false if the run only stopped it. */
  readonly wasMoved: boolean;
}

/**
 * Decides whether to retry, start the guest where it is, or give up after a guest has failed to return to its original node.
 *
 * @param maxAttempts The value of `attempts.guest` in the configuration.
 */
export function chooseActionAfterFailedGuestReturn(
  { how, begun, why, failures, wasMoved }: GuestReturnFailure,
  maxAttempts: number,
): GuestReturnFailureAction {
  const isLast = failures >= maxAttempts;
  switch (how) {
    case 'start':
      if (!isLast) return 'at-once';
      if (wasMoved) return 'lost';
      return failures < maxAttempts + maxDelayedStartAttempts ? 'later' : 'stays';
    case 'offline-migration':
      return begun || isLast ? 'start-here' : 'at-once';
    case 'halt':
      // The operation is not retried if its command has already run, because another attempt would interrupt the guest again.
      return begun || isLast ? 'stays' : 'at-once';
    case 'restart-migration':
      if (isLast || (begun && !sshRefusedPattern.test(why))) return 'stays';
      return begun ? 'later' : 'at-once';
    case 'live-migration':
      // A retry causes no downtime, and the cause, such as a network outage, may be temporary.
      return isLast ? 'stays' : begun ? 'later' : 'at-once';
    case 'disk-migration':
    case 'shutdown':
      return isLast ? 'stays' : 'at-once';
    default:
      return how satisfies never;
  }
}
