/**
 * Finds the guests that HA maintenance, or a move with `return_guests: false`, has left down. They have no temporary change, so a cancelled
 * run would not list them otherwise.
 */
import { tryQuery } from '../../../../clients/core/query.ts';
import { guestStatusQuery } from '../../../../clients/proxmox/guests/qm-pct.ts';
import { listActiveGuestMoves } from '../../../../engine/journal/run-state.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { formatGuestStartCommands, formatGuestTitle, getHaServiceId, type GuestFacts } from '../../../../model/guests/guest.ts';
import { type HealthProblem, toHealthProblem } from '../../../../model/health/health.ts';
import { refreshClusterState } from '../../discovery/refresh.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

export async function listLostGuests(context: RunContext): Promise<readonly HealthProblem[]> {
  const state = context.state();
  const hasUsedMaintenance = [...state.steps.values()].some(({ step }) => step.kind === 'maintenance-on');
  const movingVmids = listActiveGuestMoves(state)
    .map(({ vmid }) => vmid)
    .filter((vmid) => !state.temporaryChanges.some((change) => 'vmid' in change && change.vmid === vmid));
  if (!hasUsedMaintenance && movingVmids.length === 0) return [];
  try {
    const { guests, cluster } = await refreshClusterState(context);
    const failedInHa = guests
      .filter(({ ha }) => ha?.crmState === 'error' && ha.requested === 'started')
      .filter((guest) => cluster.earlierHaErrors?.includes(getHaServiceId(guest)) !== true);
    const moving = guests.filter((guest) => movingVmids.includes(guest.vmid) && !failedInHa.includes(guest));
    return [
      ...failedInHa.map((guest) =>
        toHealthProblem(formatGuestTitle(guest), {
          code: 'guest.lost',
          headline: `the HA manager has stopped trying to start it on ${guest.node}`,
          advice: cmd`proxroll check`,
        }),
      ),
      ...(await Promise.all(moving.map((guest) => checkMovedGuest(guest, context)))).flat(),
    ];
  } catch (error) {
    if (!isTransientError(error)) throw error;
    const what = movingVmids.length === 0 ? 'HA guests' : 'moved guests';
    return [
      toHealthProblem('cluster', {
        code: 'guest.lost',
        headline: `the ${what} could not be checked`,
        evidence: error.message,
        advice: cmd`proxroll check`,
      }),
    ];
  }
}

/** Asks the guest's node, because the cluster's list may still show the status from before the move. */
async function checkMovedGuest(guest: GuestFacts, context: RunContext): Promise<readonly HealthProblem[]> {
  const status = await tryQuery(getHostShell(context, guest.node), guestStatusQuery(guest));
  const subject = formatGuestTitle(guest);
  if (!status.known || status.value.kind === 'not-here')
    return [
      toHealthProblem(subject, {
        code: 'guest.lost',
        headline: 'its move was not completed, and its state is unknown',
        advice: 'check that it runs',
      }),
    ];
  if (status.value.status.kind !== 'stopped') return [];
  const start = rich`on ${guest.node}: ${formatGuestStartCommands(guest)}`;
  return [
    toHealthProblem(subject, {
      code: 'guest.lost',
      headline: 'it is not running, because its move was not completed',
      advice: rich`once no task is running for it, ${start}`,
    }),
  ];
}
