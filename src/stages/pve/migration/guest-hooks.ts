/** Announces that a drain or return is about to interrupt a guest. */
import type { RunContext } from '../../../engine/run-context.ts';
import { beginGuestDisruption } from '../../../engine/safety/disruptions.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { GuestOperation } from '../../../model/run/event.ts';
import { isShutdownOperation } from '../guest-decisions/guest-state.ts';

/**
 * Creates the guest's silences and runs its "before" hooks, if the operation interrupts the guest.
 *
 * @returns True if a hook ran. The reasons for the operation are then stale, so the cluster must be observed again.
 */
export async function runHooksBeforeGuestOperation(guest: GuestFacts, how: GuestOperation, context: RunContext): Promise<boolean> {
  const interrupts = isShutdownOperation(how) || how === 'restart-migration';
  return interrupts && beginGuestDisruption(guest, findNodeInTurn(context) ?? guest.node, context);
}

/** The last such step is used, because an earlier step that a pause interrupted may also still be marked as running. */
function findNodeInTurn(context: RunContext): string | undefined {
  const inFlight = [...context.state().steps.values()].filter(
    ({ status, step }) => status === 'in-flight' && /^(drain|stop-guests|return)$/.test(step.kind),
  );
  return inFlight.at(-1)?.step.node;
}
