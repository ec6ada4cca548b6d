/**
 * These steps shut down the guests whose disks are stored on the machine being patched, if their policies allow it. The guests are started
 * again once the machine has passed verification.
 */
import { didCommandFailBeforeTouchingGuest } from '../../../clients/proxmox/guests/qm-pct.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { guestOperationUnitName } from '../../../clients/linux/unit-names.ts';
import { guestToMachineIdentity } from '../../../gates/dependencies.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { getTemporaryChangeId, type TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { StorageDependentGuest, MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/steps/step-handler.ts';
import { revertTemporaryChanges } from '../../../engine/lifecycle/revert-changes.ts';
import { waitForRestartedGuestsOrPause, recordGuestHealthBaselines } from '../../../engine/safety/recovery-gate.ts';
import { readStorageDependencies } from '../../pve/discovery/dependencies.ts';
import { removeSystemdJob, readSystemdJobState } from '../../debian/systemd-job.ts';
import { isGuestStopped, requestGuestShutdown } from '../../os-patching/steps/guest-jobs.ts';
import { defineMachineStep } from '../../os-patching/steps/define-step.ts';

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

function listStoppedGuests({ node }: MachineStep, context: RunContext): readonly Extract<TemporaryChange, { kind: 'guest-stopped' }>[] {
  return context.state().loans.flatMap((change) => (change.kind === 'guest-stopped' && change.sake === node ? [change] : []));
}

/** The maximum time to wait for a guest that shuts down slowly. The wait is limited because the other guests are already down. */
const maxShutdownWaitMs = 10 * 60_000;

/** Returns the time since the guest was last asked to shut down. The step itself may be much older, if the run has paused during it. */
function getShutdownElapsedMs(change: TemporaryChange, context: RunContext): number {
  return context.runtime.ports.clock.now() - (context.state().loanedAtMs[getTemporaryChangeId(change)] ?? 0);
}

/**
 * Records that the guest may still shut down. The request is dated at most `maxShutdownWaitMs` back, because a longer gap means that the
 * wall clock jumped forward. The guest's uptime would then suggest that it has restarted since the request.
 */
async function recordPendingShutdown(change: Extract<TemporaryChange, { kind: 'guest-stopped' }>, context: RunContext): Promise<void> {
  const askedAtMs = context.runtime.ports.clock.now() - Math.min(getShutdownElapsedMs(change, context), maxShutdownWaitMs);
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
    dependencies: (step, _memo, context) => readStorageDependencies(listDependantFacts(step, context).map(guestToMachineIdentity), context),
    run: async (step, _memo, context) => {
      const { run } = context.state();
      await recordGuestHealthBaselines(step.node, listDependantFacts(step, context), context);
      for (const { kind, vmid, title, node, isDown } of await locateDependants(step, context)) {
        if (isDown) continue;
        const change: TemporaryChange = { kind: 'guest-stopped', vmid, guest: kind, title, home: node, sake: step.node };
        // The change is recorded for every request, because its time is the start of the wait for the guest.
        await context.record({ type: 'loan.taken', loan: change });
        await requestGuestShutdown(getHostShell(context, node), guestOperationUnitName(vmid, run, 0), { kind, vmid });
      }
    },
    probe: async (step, _memo, context) => {
      const guests = await locateDependants(step, context);
      let hasEnded = false;
      let isLate = false;
      for (const { vmid, title, node, isDown } of guests) {
        const [hostShell, unit] = [getHostShell(context, node), guestOperationUnitName(vmid, context.state().run, 0)];
        const job = await readSystemdJobState(hostShell, unit);
        if (job.kind === 'working') return { yes: false, seen: `${title} is shutting down` };
        const neverAsked = job.kind === 'failed' && didCommandFailBeforeTouchingGuest(job.log);
        const change = listStoppedGuests(step, context).find((other) => other.vmid === vmid);
        const isWaitOver = change === undefined || getShutdownElapsedMs(change, context) >= maxShutdownWaitMs;
        // `qm` or `pct` has stopped waiting, but the guest may still be shutting down.
        if (job.kind === 'failed' && !isDown && !neverAsked && !isWaitOver) {
          isLate = true;
          continue;
        }
        if (job.kind !== 'absent') await removeSystemdJob(hostShell, unit, job.kind);
        hasEnded ||= job.kind === 'succeeded';
        if (job.kind !== 'failed' || isDown) continue;
        if (neverAsked && change !== undefined)
          await context.record({ type: 'loan.returned', loan: change, detail: 'it is still running' });
        else if (change !== undefined) await recordPendingShutdown(change, context);
        throw new PauseError('check.blocked', {
          what: `${title} did not shut down, so ${step.node} was not patched`,
          seen: job.cause,
          next: `shut the guest down manually on ${node}; then: proxroll run`,
        });
      }
      const up = guests.filter(({ isDown }) => !isDown).map(({ title }) => title);
      return up.length === 0
        ? { yes: true }
        : { yes: false, seen: `still running: ${up.join(', ')}`, ...(hasEnded || isLate ? {} : { again: true }) };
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
