/**
 * Moves guests from node to node, in rounds: look how errands have ended, look at the site, send off those that can go now. `steps/drain.ts` and
 * `steps/return.ts` say who should be where, and what follows when a guest will not go.
 */
import { formatDuration } from '../../../model/text/format.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { Step, StepId } from '../../../model/plan/step.ts';
import { ShellError } from '../../../ports/shell.ts';
import { sleepUntilCompletion, getPollIntervalMs } from '../../../engine/steps/waiting.ts';
import type { RunContext, StepProbeResult } from '../../../engine/run-context.ts';
import { ProcessStoppedError } from '../../../engine/lifecycle/control-requests.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';
import {
  createUnresponsiveHostWarning,
  createUnresponsiveHostPause,
  withdrawWarning,
  type WarningEvent,
} from '../../../engine/steps/unresponsive-hosts.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { getStepLimits, getStepHandler } from '../../../engine/steps/step-limits.ts';
import {
  classifyPollWait,
  readPmxcfsVersion,
  hasPmxcfsChanged,
  isPollDue,
  recordPoll,
  initialGuestPollState,
  type GuestPollState,
} from '../discovery/polling.ts';
import { getActiveMoves } from './guest-operation.ts';
import { pollGuestOperation, type GuestOperationResult } from './operation-result.ts';

/**
 * A step that moves guests, with what it remembers between rounds, by vmid, as long as the process lives; what must outlive it is in the journal.
 * Times are on the clock's `elapsed`.
 */
export interface MoverState<S extends Step = Step> {
  readonly step: S;
  readonly context: RunContext;
  readonly beganAtMs: number;
  /** Why guests would not go, with the node that each attempt was for. */
  readonly failed: Map<number, readonly FailedMoveAttempt[]>;
  /** Guests are not asked again before this moment. */
  readonly notBefore: Map<number, number>;
  /** Since when a guest has no place to go to. */
  readonly hindered: Map<number, number>;
  /** Guests that cannot be started or found: they are not waited for. */
  readonly lost: Set<number>;
  /** Why the run pauses as soon as no guest is under way any more. */
  pause: PauseError | undefined;
  looked: GuestPollState;
}

export interface FailedMoveAttempt {
  readonly to: string;
  readonly why: string;
}

export function createMoverState<S extends Step>(step: S, context: RunContext): MoverState<S> {
  return {
    step,
    context,
    beganAtMs: context.runtime.ports.clock.elapsed(),
    failed: new Map(),
    notBefore: new Map(),
    hindered: new Map(),
    lost: new Set(),
    pause: undefined,
    looked: initialGuestPollState,
  };
}

/** By step: what this process saw as the last round ended, so that the site is not looked at again at once. */
export const getFinalMoverResults = createPerRunState(() => new Map<StepId, StepProbeResult>());

export type MoverRoundResult = { readonly done: true } | { readonly done: false; readonly seen: string };

export type FailedGuestOperation = Extract<GuestOperationResult, { kind: 'stayed' }>;

/** Who should be where, and what follows when a guest will not go. */
export interface MoverStrategy {
  /** The tool of an errand has reported success, and the guest is about to be asked. */
  onSuccess?(trip: GuestMove): void;
  arrived(trip: GuestMove, on: string): Promise<void>;
  /** @throws PauseError when a person must decide */
  stayed(trip: GuestMove, end: FailedGuestOperation): Promise<void>;
  /** @param open errands under way @returns what the round comes to without a look at the site, if anything @throws PauseError */
  early(open: readonly GuestMove[]): Promise<MoverRoundResult | undefined> | MoverRoundResult | undefined;
  /** Looks at the site and sends off guests that can go now. @throws PauseError */
  send(open: readonly GuestMove[]): Promise<{ readonly done: true } | MoveDispatchResult>;
}

export interface MoveDispatchResult {
  readonly done: false;
  /** What is waited for, in words. */
  readonly seen: string;
  readonly waiting: readonly GuestFacts[];
  /** Whether guests that are not under way are ours to send, or may have started untold. */
  readonly toSend: boolean;
  /** Whether one more guest may be under way. */
  readonly hasRoom: boolean;
}

/** Asking after errands under way is cheap; when all guests are looked at is in `look/next-look.ts`. */
export const moverPollIntervalMs = 1000;

/**
 * A round that got no answer counts as not done: nothing is concluded from silence, but when it lasts it is said once.
 * @param untilMs on the clock's `elapsed`
 * @returns `done`, or what was seen last when the time is over
 * @throws PauseError, also `host.silent` when a node has been silent for longer than the step allows; what is under way continues
 * @throws ProcessStoppedError when a person asked to stop; the same is true then
 */
export async function moveGuests(moving: MoverState, purpose: MoverStrategy, untilMs: number): Promise<MoverRoundResult> {
  const { step, context } = moving;
  const { clock } = context.runtime.ports;
  const { silenceMs = Number.POSITIVE_INFINITY } = getStepLimits(
    getStepHandler(step, context.runtime.stages).traits,
    context.runtime.config,
  );
  let heardMs = clock.elapsed();
  let told: WarningEvent | undefined;
  let same = { seen: '', state: context.state(), sinceMs: heardMs };
  for (;;) {
    const { error, ...result } = await catchTransientError(() => runRound(moving, purpose));
    const now = clock.elapsed();
    const state = context.state();
    if (!result.done && (result.seen !== same.seen || state !== same.state)) same = { seen: result.seen, state, sinceMs: now };
    if (error === undefined) {
      heardMs = now;
      told = await withdrawWarning(told, 'the run goes on there', context);
    }
    if (result.done || now >= untilMs) return result;
    if (context.stop.aborted) throw new ProcessStoppedError(step);
    if (error instanceof ShellError && now - heardMs >= silenceMs)
      throw createUnresponsiveHostPause(error.host, error, `, in the middle of ${step.id}`);
    if (told === undefined && error !== undefined) {
      const leftMs = Math.min(untilMs - now, error instanceof ShellError ? heardMs + silenceMs - now : Number.POSITIVE_INFINITY);
      const said =
        createUnresponsiveHostWarning(error, now - heardMs, leftMs, `, in the middle of ${step.id}`) ??
        buildStuckWarning(step, result.seen, now - heardMs, leftMs);
      if (said !== undefined) await context.record(said);
      told = said;
      // The journal has changed only by this warning.
      same = { ...same, state: context.state() };
    }
    // A guest that is shut down on its way stays down until its next errand begins.
    const hurries = getActiveMoves(context).some(({ how }) => how === 'halt' || how === 'offline-migration' || how === 'start');
    const nextMs = hurries ? moverPollIntervalMs : getPollIntervalMs(now - same.sinceMs, moverPollIntervalMs);
    await sleepUntilCompletion(Math.min(nextMs, Math.max(0, untilMs - now)), context);
  }
}

async function catchTransientError(look: () => Promise<MoverRoundResult>): Promise<MoverRoundResult & { readonly error?: Error }> {
  try {
    return await look();
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return { done: false, seen: error.message, error };
  }
}

/** Other reasons than a node without an answer may pass, so they are told later than that (`unresponsive-hosts.ts`). */
const stuckWarningDelayMs = 5 * 60_000;

function buildStuckWarning({ node }: Step, seen: string, forMs: number, leftMs: number): WarningEvent | undefined {
  if (forMs < stuckWarningDelayMs) return undefined;
  const what = `nothing could be done for ${formatDuration(forMs)}: ${seen}`;
  const waits = Number.isFinite(leftMs) ? `waits up to ${formatDuration(leftMs)} more, then it pauses` : 'waits until that has passed';
  return { type: 'warned', subject: node, what, next: `see why; the run ${waits}` };
}

async function runRound(moving: MoverState, purpose: MoverStrategy): Promise<MoverRoundResult> {
  const { context } = moving;
  const { clock } = context.runtime.ports;
  // First the errands, then the site: a guest that arrives in between still counts as under way and is not sent off again.
  for (const trip of getActiveMoves(context)) await pollAndHandleMove(trip, moving, purpose);
  const open = listAwaitedMoves(moving);
  const early = await purpose.early(open);
  if (early !== undefined) return early;
  if (!isPollDue(clock.elapsed(), open.length, moving.looked) && !(await hasPmxcfsChanged(moving.looked.files, context)))
    return { done: false, seen: moving.looked.seen };
  const files = await readPmxcfsVersion(context);
  try {
    const sent = await purpose.send(open);
    if (sent.done) return sent;
    const errands = listAwaitedMoves(moving).length;
    const beside = classifyPollWait(errands, sent.toSend, sent.hasRoom);
    moving.looked = recordPoll(
      clock.elapsed(),
      { seen: sent.seen, waiting: sent.waiting, operations: errands, waitsFor: beside, files },
      moving.looked,
    );
    return { done: false, seen: sent.seen };
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    moving.pause = error;
    const instead = await purpose.early(listAwaitedMoves(moving));
    if (instead === undefined) throw error;
    return instead;
  }
}

function listAwaitedMoves({ lost, context }: MoverState): readonly GuestMove[] {
  return getActiveMoves(context).filter(({ vmid }) => !lost.has(vmid));
}

/** A reason to pause is kept until no guest is under way any more. */
async function pollAndHandleMove(trip: GuestMove, moving: MoverState, purpose: MoverStrategy): Promise<void> {
  try {
    const end = await pollGuestOperation(trip, moving.context, () => purpose.onSuccess?.(trip));
    if (end.kind === 'arrived') await purpose.arrived(trip, end.on);
    if (end.kind === 'stayed') await purpose.stayed(trip, end);
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    const isKnown = moving.lost.has(trip.vmid);
    if (error.code === 'guest.lost') moving.lost.add(trip.vmid);
    if (moving.pause === undefined) moving.pause = error;
    else if (!isKnown) moving.pause = mergePauses(moving.pause, error);
  }
}

/** All reasons are named at once: a person who fixes only the first would meet the other at the next attempt. */
function mergePauses({ code, reason }: PauseError, { reason: also }: PauseError): PauseError {
  const joined = (...texts: readonly string[]) => [...new Set(texts)].join('; ');
  return new PauseError(code, {
    ...reason,
    what: joined(reason.what, also.what),
    seen: joined(reason.seen, also.seen),
    next: joined(reason.next.replace(/[,;] then: proxroll resume$/, ''), also.next),
  });
}

/** @returns how often it was asked in vain by now */
export function addFailedMoveAttempt(vmid: number, attempt: FailedMoveAttempt, { failed }: MoverState): number {
  const attempts = [...(failed.get(vmid) ?? []), attempt];
  failed.set(vmid, attempts);
  return attempts.length;
}

/** For a guest that has no place to go to now. @returns whether that has lasted for so long */
export function hasGuestWaitedTooLong(vmid: number, patienceMs: number, { hindered, context }: MoverState): boolean {
  const now = context.runtime.ports.clock.elapsed();
  const sinceMs = hindered.get(vmid) ?? now;
  hindered.set(vmid, sinceMs);
  return now - sinceMs >= patienceMs;
}

/** Neither locked nor to be left alone for now. */
export function canOperateOnGuest({ vmid, lock }: GuestFacts, { notBefore, context }: MoverState): boolean {
  return lock === undefined && (notBefore.get(vmid) ?? 0) <= context.runtime.ports.clock.elapsed();
}

/** @returns whether one of these guests is not under way */
export function hasIdleGuest(guests: readonly GuestFacts[], context: RunContext): boolean {
  const carried = new Set(getActiveMoves(context).map(({ vmid }) => vmid));
  return guests.some(({ vmid }) => !carried.has(vmid));
}
