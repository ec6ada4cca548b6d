/** One round of work on guests: observe, decide, act. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { GuestAction, RoundOutcome } from '../guest-decisions/actions.ts';
import { decideGuestActions, type GuestGoal } from '../guest-decisions/decide.ts';
import type { PowerGoal } from '../guest-decisions/power.ts';
import type { Situation } from '../guest-decisions/situation.ts';
import { evaluate } from './observe.ts';
import { performGuestAction } from './perform.ts';
import { beginRound, createSession, type FactReaders, type Round, type Session } from './session.ts';

/** Every decision without an outcome changes the journal, the memory or the facts, so a round that gets this far is a bug. */
const maxDecisionsPerRound = 100_000;

export async function runRound(goal: GuestGoal, round: Round, decisions = 0): Promise<RoundOutcome> {
  if (decisions > maxDecisionsPerRound) throw new Error(`internal error: the decisions for the goal "${goal.goal}" do not come to an end`);
  const { actions, outcome } = await evaluate((situation) => decideGuestActions(goal, situation), round);
  for (const action of actions) await performGuestAction(action, round);
  return outcome ?? runRound(goal, round, decisions + 1);
}

/** Performs the actions that one pure function decides on a new observation. */
export async function decideAndPerform(decide: (situation: Situation) => readonly GuestAction[], session: Session): Promise<void> {
  const round = beginRound(session);
  for (const action of await evaluate(decide, round)) await performGuestAction(action, round);
}

/**
 * Makes the request of a step that stops, restarts or starts guests where they are.
 *
 * @param confirm - The last check, which runs after the guests have been observed, and only if there is something to request.
 */
export async function requestPowerGoal(goal: PowerGoal, context: RunContext, confirm?: () => Promise<void>): Promise<void> {
  const round = await beginPowerRound(goal, createSession(context));
  const { actions } = await evaluate((situation) => decideGuestActions({ ...goal, phase: 'request' }, situation), round);
  if (actions.length > 0) await confirm?.();
  for (const action of actions) await performGuestAction(action, round);
}

/** The status of a server's consumers is read in parallel, because each query takes a second. */
async function beginPowerRound(goal: PowerGoal, session: Session): Promise<Round> {
  const round = beginRound(session);
  if ('guests' in goal) await Promise.all(goal.guests.map((guest) => evaluate(({ observed }) => observed.uptimeS(guest), round)));
  return round;
}

/**
 * Checks once whether the request has taken effect.
 *
 * @param onFailure - Says what a failed job means for the step's machine: an error to throw, or how the step continues.
 */
export async function verifyPowerGoal(
  goal: PowerGoal,
  context: RunContext,
  onFailure?: (failure: Extract<RoundOutcome, { kind: 'job-failed' }>) => Error | Promise<Error | StepProbeResult>,
  readers: Partial<FactReaders> = {},
): Promise<StepProbeResult> {
  const outcome = await runRound({ ...goal, phase: 'verify' }, await beginPowerRound(goal, createSession(context, { readers })));
  if (outcome.kind === 'reached') return outcome.result;
  if (outcome.kind === 'job-failed' && onFailure !== undefined) {
    const result = await onFailure(outcome);
    if (result instanceof Error) throw result;
    return result;
  }
  if (outcome.kind !== 'waiting' && outcome.kind !== 'request-again')
    throw new Error(`internal error: the goal "${goal.goal}" ended as "${outcome.kind}"`);
  // This code never triggers a rollback.
  const status = {
    yes: false,
    evidence: outcome.waitingFor,
    ...(outcome.isUndisturbed ? ({ timeoutCode: 'reboot.refused' } as const) : {}),
  } as const;
  return outcome.kind === 'waiting' ? status : { ...status, again: true, ...omitUndefined({ afterMs: outcome.afterMs }) };
}
