/** Carries out guest actions, and decides nothing. `mutation/README.md` lists the other files that can stop or start a guest. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { stopUnit } from '../../../clients/linux/systemd/systemd.ts';
import {
  guestRestartArgv,
  guestShutdownArgv,
  guestStartArgv,
  guestUnlockCommand,
  liveMigrationArgv,
  offlineMigrationArgv,
  restartMigrationArgv,
} from '../../../clients/proxmox/guests/qm-pct.ts';
import { requestHaServiceMigration, requestHaServiceStateChange } from '../../../clients/proxmox/ha-manager.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { beginGuestDisruption } from '../../../engine/disruptions/disruptions.ts';
import { formatGuestTitle, getHaServiceId, type GuestFacts } from '../../../model/guests/guest.ts';
import type { GuestOperation } from '../../../model/run/event.ts';
import type { Argv } from '../../../ports/shell.ts';
import { removeSystemdJob, startSystemdJob } from '../../debian/systemd-job.ts';
import { noteHaMoveRequest } from '../discovery/network/name-server-activity.ts';
import type { GuestAction } from '../guest-decisions/actions.ts';
import { getFactKey } from '../guest-decisions/observation.ts';
import { getOperationKey, getOperationUnit } from '../guest-decisions/operation-result.ts';
import { getAttempts, getGuestLogName, type GuestRef } from '../guest-decisions/situation.ts';
import { prefetchDrainPreconditions } from './drain-prefetch.ts';
import { getOperationWatch } from './operation-watch.ts';
import { discardObservation, forgetFacts, saveGuestLog, type Round } from './session.ts';
import { announceReboot } from './announce-reboot.ts';

/** How long a guest gets to shut down. A guest that takes longer is never killed. */
const defaultShutdownTimeoutS = 180;

export async function performGuestAction(action: GuestAction, round: Round): Promise<void> {
  const { session, facts, decided } = round;
  const { context } = session;
  switch (action.kind) {
    case 'admit-guests':
      return (await session.options.admitGuests?.(action.cluster)) === true ? discardObservation(round) : undefined;
    case 'begin-disruption': {
      const hasHookRun = await beginGuestDisruption(action.guest, action.turn ?? findNodeInTurn(context) ?? action.guest.node, context);
      const { announcesLate = false, firstVmids = [] } = session.memory;
      const hasAnnounced =
        announcesLate && !firstVmids.includes(action.guest.vmid) && (await announceReboot(action.guest.node, 'shutdown', context));
      return hasHookRun || hasAnnounced ? discardObservation(round) : undefined;
    }
    case 'decide-again':
      return forgetFacts(['request', 'obstacle'], round);
    case 'start-operation':
      decided.add(getOperationKey(action.guest.vmid));
      // A drain has done this for its planned moves, which leaves the guests that return or were not planned.
      if (action.to !== action.guest.node)
        await context.runtime.stages.nodes.releaseKeptSnapshots?.beforeMigration(action.guest.vmid, context);
      return startGuestOperation(action.guest, action.how, action.to, context);
    case 'cancel-operation':
      getOperationWatch(action.move, context).cancelReason = action.why;
      return stopUnit(getHostShell(context, action.move.from), getOperationUnit(action.move, context.state()));
    case 'start-job':
      return startSystemdJob(getHostShell(context, action.guest.node), action.unit, buildJobArgv(action.guest, action.command));
    case 'remove-job':
      return removeSystemdJob(getHostShell(context, action.node), action.unit, action.result);
    case 'unlock':
      facts.delete(getFactKey('status', action.guest));
      return void (await runCommandOrThrow(getHostShell(context, action.guest.node), guestUnlockCommand(action.guest)));
    case 'request-ha-move':
      noteHaMoveRequest(action.guest.vmid, context);
      return requestHaServiceMigration(getLocalShell(context), getHaServiceId(action.guest), action.to);
    case 'request-ha-state':
      return requestHaServiceStateChange(getLocalShell(context), getHaServiceId(action.guest), action.state);
    case 'repeat-maintenance-request':
      return session.options.repeatMaintenanceRequest?.(action.node, context);
    case 'withdraw-maintenance-request':
      return session.options.withdrawMaintenanceRequest?.(action.node, context);
    case 'call-off-maintenance':
      return session.options.callOffMaintenance?.(action.node, action.interruption, context);
    case 'journal':
      return context.record(action.event);
    case 'save-log':
      return saveGuestLog(getGuestLogName(action.move.vmid, action.move.attempt), action.log, round);
    case 'refresh-cluster':
      return void (await context.refreshClusterState());
    case 'prefetch-drain':
      return prefetchDrainPreconditions(action.node, context);
    case 'remember':
      return void (session.memory = { ...session.memory, ...action.update });
    case 'remember-guest': {
      const guests = new Map(session.memory.guests).set(action.vmid, { ...getAttempts(session, action.vmid), ...action.update });
      return void (session.memory = { ...session.memory, guests });
    }
    case 'mark-decided':
      return void decided.add(action.key);
  }
}

/** The last such step is used, because an earlier step that a pause interrupted may also still be marked as running. */
function findNodeInTurn(context: RunContext): string | undefined {
  const inFlight = [...context.state().steps.values()].filter(
    ({ status, step }) => status === 'in-flight' && /^(drain|stop-guests|return)$/.test(step.kind),
  );
  return inFlight.at(-1)?.step.machine;
}

/** The operation is journaled first, and then runs as a transient systemd unit on the guest's node. */
async function startGuestOperation(guest: GuestFacts, how: GuestOperation, to: string, context: RunContext): Promise<void> {
  const { vmid, kind, node: from } = guest;
  const memory = guest.memoryBytes.known ? { memoryBytes: guest.memoryBytes.value } : {};
  const status = guest.status.known ? { paused: guest.status.value.kind === 'paused' } : {};
  await context.record({ type: 'guest.leaving', vmid, kind, title: formatGuestTitle(guest), from, to, how, ...memory, ...status });
  const move = listMovesOfGuest(context.state(), vmid).at(-1);
  if (move === undefined) throw new Error(`internal error: the operation on guest ${vmid} was just journaled, but is missing`);
  await startSystemdJob(getHostShell(context, from), getOperationUnit(move, context.state()), buildOperationArgv(guest, how, to));
}

function buildOperationArgv(guest: GuestFacts, how: GuestOperation, to: string): Argv {
  // A shorter setting is ignored, because it only tells Proxmox VE when to kill the guest.
  const timeoutS = Math.max(defaultShutdownTimeoutS, (guest.config.known ? guest.config.value.shutdownS : undefined) ?? 0);
  switch (how) {
    case 'live-migration':
    case 'disk-migration':
      return liveMigrationArgv(guest.vmid, to, how === 'disk-migration');
    case 'restart-migration':
      return restartMigrationArgv(guest.vmid, to, timeoutS);
    case 'offline-migration':
      return offlineMigrationArgv(guest, to);
    case 'halt':
    case 'shutdown':
      return guestShutdownArgv(guest, timeoutS);
    case 'start':
      return guestStartArgv(guest);
  }
}

export function buildJobArgv(guest: Pick<GuestRef, 'kind' | 'vmid'>, command: 'shutdown' | 'start' | 'restart'): Argv {
  if (command === 'start') return guestStartArgv(guest);
  return command === 'shutdown' ? guestShutdownArgv(guest, defaultShutdownTimeoutS) : guestRestartArgv(guest, defaultShutdownTimeoutS);
}
