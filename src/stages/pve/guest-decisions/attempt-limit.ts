/** Limits the failed operations on one guest in one step, whichever decisions ask for them. */
import { formatGuestStartCommands, formatGuestTitle } from '../../../model/guests/guest.ts';
import { reportLostGuest, type GuestAction, type GuestDecision } from './actions.ts';
import { formatLogHint, getAttempts, isLost, type Situation } from './situation.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** A move has at most five phases: shut down, migrate, start, migrate back and start again. Each has `attempts.guest` attempts. */
const maxPhases = 5;
/** This covers the starts that wait for a booting storage server. */
const spareAttempts = 10;

/**
 * Replaces an operation on a guest that has failed too often with a pause. Each phase has its own, lower limit, but two decisions may hand
 * a guest back and forth. A drain would then never end, because it starts a guest that is down before it obeys a request or its deadline.
 */
export function limitAttempts(decision: GuestDecision, situation: Situation): GuestDecision {
  return { ...decision, actions: decision.actions.flatMap((action) => giveUpInstead(action, situation) ?? [action]) };
}

function giveUpInstead(action: GuestAction, situation: Situation): readonly GuestAction[] | undefined {
  if (action.kind !== 'start-operation') return undefined;
  const { vmid, node } = action.guest;
  const { failures } = getAttempts(situation, vmid);
  if (failures.length < maxPhases * situation.config.attempts.guest + spareAttempts || isLost(situation, vmid)) return undefined;
  const remedy = rich`fix the cause, then on ${node}: ${formatGuestStartCommands(action.guest)}${formatLogHint(situation, vmid)}`;
  return reportLostGuest(situation, vmid, {
    headline: `${formatGuestTitle(action.guest)} may be down on ${node}, because ${failures.length} attempts to move or start it have failed`,
    evidence: [...new Set(failures.map(({ to, why }) => `${to}: ${why}`))].slice(-3).join('; '),
    advice: rich`${remedy}; then: ${cmd`proxroll resume`}`,
    remedy,
  });
}
