/**
 * These steps shut down the guests whose disks are stored on the machine being patched, if their policies allow it. The guests are started
 * again once the machine has passed verification.
 */
import { didCommandFailBeforeTouchingGuest } from '../../../clients/proxmox/guests/qm-pct.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { guestOperationUnitName } from '../../../clients/linux/unit-names.ts';
import type { MachineDependency } from '../../../gates/disruption.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { getTemporaryChangeId, type TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { mapQueryResult, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import type { StorageDependentGuest, MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/steps/step-handler.ts';
import { revertTemporaryChanges } from '../../../engine/lifecycle/revert-changes.ts';
import { waitForRestartedGuestsOrPause, recordGuestHealthBaselines } from '../../../engine/safety/recovery-gate.ts';
import { readDependenciesOfStoppedGuests } from '../../pve/discovery/dependencies.ts';
import { shutdownGracePeriodMs } from '../../pve/migration/guest-operation.ts';
import { removeSystemdJob, readSystemdJobState, type SystemdJobState } from '../../debian/systemd-job.ts';
import { isGuestStopped, requestGuestShutdown } from '../../os-patching/steps/guest-jobs.ts';
import { defineMachineStep } from '../../os-patching/steps/define-step.ts';
import { readGuestsStoredOnMachine } from '../../os-patching/steps/dependencies.ts';
import { confirmStepAllowed } from '../../../engine/safety/step-permission.ts';

type GuestStoppedChange = Extract<TemporaryChange, { kind: 'guest-stopped' }>;

interface LocatedDependant extends StorageDependentGuest {
  readonly node: string;
  readonly isDown: boolean;
}

async function locateDependants({ dependants = [] }: MachineStep, context: RunContext): Promise<readonly LocatedDependant[]> {
  const nodesByVmid = new Map((await runQuery(getLocalShell(context), guestLocationsQuery)).map(({ vmid, node }) => [vmid, node]));
  const located = dependants.map(async (guest): Promise<readonly LocatedDependant[]> => {
    const node = nodesByVmid.get(guest.vmid);
    return node === undefined ? [] : [{ ...guest, node, isDown: await isGuestStopped(getHostShell(context, node), guest) }];
  });
  return (await Promise.all(located)).flat();
}

function listDependantFacts({ dependants = [] }: MachineStep, context: RunContext): readonly GuestFacts[] {
  return valueOrDefault(context.getClusterState().guests, []).filter((guest) => dependants.some(({ vmid }) => vmid === guest.vmid));
}

/** A guest that was started after the plan was made keeps the server online, so shutting down the others would be in vain. */
async function readUnplannedDependants(step: MachineStep, context: RunContext): Promise<readonly QueryResult<MachineDependency>[]> {
  const dependencies = await readGuestsStoredOnMachine(step, context);
  const planned = new Set(listDependantFacts(step, context).map(formatGuestTitle));
  return dependencies.map((result) =>
    mapQueryResult(result, (dependency) =>
      dependency.kind === 'storage'
        ? { ...dependency, consumers: dependency.consumers.filter((title) => !planned.has(title)) }
        : dependency,
    ),
  );
}

function listStoppedGuests({ node }: MachineStep, context: RunContext): readonly GuestStoppedChange[] {
  return context.state().loans.flatMap((change) => (change.kind === 'guest-stopped' && change.sake === node ? [change] : []));
}

/** Returns the time since the guest was last asked to shut down. The step itself may be much older, if the run has paused during it. */
function getShutdownElapsedMs(change: TemporaryChange, context: RunContext): number {
  return context.runtime.ports.clock.now() - (context.state().loanedAtMs[getTemporaryChangeId(change)] ?? 0);
}

interface GuestShutdown extends LocatedDependant {
  readonly unit: string;
  readonly job: Exclude<SystemdJobState, { kind: 'working' }>;
  readonly change: GuestStoppedChange | undefined;
}

type FailedGuestShutdown = GuestShutdown & { readonly job: { readonly kind: 'failed' } };

function hasShutdownFailed(shutdown: GuestShutdown): shutdown is FailedGuestShutdown {
  return shutdown.job.kind === 'failed' && !shutdown.isDown;
}

/** `qm` and `pct` stop waiting at their timeout, but the guest may still be shutting down. */
function isWorthWaitingFor({ job, change }: FailedGuestShutdown, context: RunContext): boolean {
  return (
    !didCommandFailBeforeTouchingGuest(job.log) && change !== undefined && getShutdownElapsedMs(change, context) < shutdownGracePeriodMs
  );
}

/**
 * Records whether the guest may still shut down. The request is dated at most `shutdownGracePeriodMs` back, because a longer gap means that the
 * wall clock jumped forward. The guest's uptime would then suggest that it has restarted since the request.
 */
async function recordFailedShutdown({ job, change }: FailedGuestShutdown, context: RunContext): Promise<void> {
  if (change === undefined) return;
  if (didCommandFailBeforeTouchingGuest(job.log))
    return context.record({ type: 'loan.returned', loan: change, detail: 'it is still running' });
  const askedAtMs = context.runtime.ports.clock.now() - Math.min(getShutdownElapsedMs(change, context), shutdownGracePeriodMs);
  await context.record({ type: 'loan.taken', loan: { ...change, askedAtMs } });
}

export const shutDownDependentGuestsHandler = defineMachineStep(
  {
    deadlineKeys: ['guest'],
    attempts: 'other',
    awaited: 'the guests with disks on this machine to shut down',
    usuallyS: 30,
    work: 'moving guests away',
  },
  {
    dependencies: async (step, _memo, context) => [
      ...(await readDependenciesOfStoppedGuests(listDependantFacts(step, context), context)),
      ...(await readUnplannedDependants(step, context)),
    ],
    run: async (step, _memo, context) => {
      const { run } = context.state();
      await recordGuestHealthBaselines(step.node, listDependantFacts(step, context), context);
      const guests = await locateDependants(step, context);
      await confirmStepAllowed(step, context);
      for (const { kind, vmid, title, node, isDown } of guests) {
        if (isDown) continue;
        const change: TemporaryChange = { kind: 'guest-stopped', vmid, guest: kind, title, home: node, sake: step.node };
        // The change is recorded for every request, because its time is the start of the wait for the guest.
        await context.record({ type: 'loan.taken', loan: change });
        await requestGuestShutdown(getHostShell(context, node), guestOperationUnitName(vmid, run, 0), { kind, vmid });
      }
    },
    probe: async (step, _memo, context) => {
      const guests = await locateDependants(step, context);
      const shutdowns: GuestShutdown[] = [];
      // A failure is handled only once all commands have ended, because a guest that is shutting down still seems to be running.
      for (const guest of guests) {
        const unit = guestOperationUnitName(guest.vmid, context.state().run, 0);
        const job = await readSystemdJobState(getHostShell(context, guest.node), unit);
        if (job.kind === 'working') return { yes: false, seen: `${guest.title} is shutting down` };
        shutdowns.push({ ...guest, unit, job, change: listStoppedGuests(step, context).find(({ vmid }) => vmid === guest.vmid) });
      }
      const failed = shutdowns.filter(hasShutdownFailed);
      const refused = failed.find((shutdown) => !isWorthWaitingFor(shutdown, context));
      for (const shutdown of shutdowns) {
        const { node, unit, job } = shutdown;
        if (job.kind !== 'absent' && (refused !== undefined || !hasShutdownFailed(shutdown)))
          await removeSystemdJob(getHostShell(context, node), unit, job.kind);
      }
      if (refused !== undefined) {
        for (const shutdown of failed) await recordFailedShutdown(shutdown, context);
        throw new PauseError('check.blocked', {
          what: `${refused.title} did not shut down, so ${step.node} was not patched`,
          seen: refused.job.cause,
          next: `shut the guest down manually on ${refused.node}; then: proxroll run`,
        });
      }
      const wasRequested = failed.length > 0 || shutdowns.some(({ job }) => job.kind === 'succeeded');
      const up = guests.filter(({ isDown }) => !isDown).map(({ title }) => title);
      return up.length === 0
        ? { yes: true }
        : { yes: false, seen: `still running: ${up.join(', ')}`, ...(wasRequested ? {} : { again: true }) };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'check.blocked',
      (node) => `guests with disks on ${node} did not shut down in time`,
      'shut those guests down manually; then: proxroll run',
    ),
  },
);

/**
 * Starts the guests that were shut down while this machine was patched. If a guest fails to start, it stays in the list of temporary
 * changes that the command `proxroll loans` prints.
 */
export const startDependentGuestsHandler = defineMachineStep(
  {
    deadlineKeys: ['guest'],
    attempts: 'other',
    awaited: 'the guests with disks on this machine to start',
    usuallyS: 30,
    work: 'moving guests back',
    restoresNode: true,
  },
  {
    run: async (step, _memo, context) => {
      await revertTemporaryChanges(listStoppedGuests(step, context), context);
      await waitForRestartedGuestsOrPause(step.node, context);
    },
    probe: (step, _memo, context) => {
      const down = listStoppedGuests(step, context).map(({ title }) => title);
      return Promise.resolve({ yes: true, ...(down.length === 0 ? {} : { detail: `${down.join(', ')} is still down` }) });
    },
    onTimeout: createPauseOnTimeoutHandler(
      'rejoin.deadline',
      (node) => `guests with disks on ${node} have not started`,
      'start those guests manually; to list them, run: proxroll loans',
    ),
  },
);
