/** The steps that start a stopped container for its updates, and shut it down again. */
import { tryQuery } from '../../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createMachineStep, createPauseOnTimeoutHandler } from '../../../engine/context/step-handler.ts';
import { GuestSkippedError } from '../../../engine/machines/skipped-turns.ts';
import { hasMachineChanged } from '../../../engine/turns/turn-progress.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { listStartedGuestChanges } from '../../../model/run/temporary-change.ts';
import { startSystemdJob } from '../../debian/systemd-job.ts';
import { startJobsQuery } from '../../os-patching/clients/startup.ts';
import { defineGuestJobStep, isGuestStopped, type GuestJobTargetAndState } from '../../os-patching/guest-tasks/guest-jobs.ts';
import { withGuestLock } from '../../os-patching/guest-tasks/guest-lock.ts';
import { readStartObstacle } from '../../os-patching/machine/start-obstacles.ts';
import { readGuestUptimeS } from '../../pve/migration/observe.ts';
import { findSelectionRefusal } from './start-decision.ts';
import { buildJobArgv } from '../../pve/migration/perform.ts';

const traits = { deadlineKeys: ['guest'], attempts: 'other', work: 'waiting for healthy nodes' } as const;

/** By then a container has its address, a service that crashes at once has done so, and the cluster lists the guest as running. */
const minUptimeS = 30;
/** A service that never finishes its start must not keep the container from being patched. */
const maxBootS = 180;

const powerOnHandler = defineGuestJobStep(
  { ...traits, usuallyS: 40, awaited: 'the container to start' },
  {
    run: async (step, tool, context) => {
      if (tool.job.kind === 'working' || !(await isGuestStopped(tool.hostShell, tool.guest))) return;
      const refusal = await readRefusal(step, context);
      if (refusal !== undefined) {
        const reason = { headline: refusal.why, evidence: '', advice: refusal.remedy ?? '' };
        throw new (hasMachineChanged(step.machine, context.state()) ? PauseError : GuestSkippedError)('check.blocked', reason);
      }
      await recordStart(step, tool.hostShell.host.name, context);
      await startSystemdJob(tool.hostShell, tool.unit, buildJobArgv(tool.guest, 'start'));
    },
    satisfied: async (step, { hostShell, guest, job }, context) => {
      const uptimeS = await readGuestUptimeS(hostShell, guest);
      // Somebody else was faster, so the container is theirs to stop.
      if (job.kind === 'failed' && job.log.includes('already running')) await closeStart(step, context);
      if (uptimeS === undefined && job.kind === 'failed')
        throw new PauseError('check.blocked', { headline: `${step.machine} failed to start`, evidence: job.cause, advice: taskLogAdvice });
      if (uptimeS === undefined) return { yes: false, evidence: 'the container is stopped', again: true };
      if (uptimeS < minUptimeS) return { yes: false, evidence: 'the container is booting', afterMs: (minUptimeS - uptimeS) * 1000 };
      const jobs = uptimeS > maxBootS ? [] : valueOrDefault(await tryQuery(getHostShell(context, step.machine), startJobsQuery), []);
      return jobs[0] === undefined ? { yes: true } : { yes: false, evidence: `${jobs[0].service} is starting`, afterMs: 10_000 };
    },
    onTimeout: createPauseOnTimeoutHandler('check.blocked', (title) => `${title} did not start`, 'check its console'),
  },
);

const taskLogAdvice = "check the guest's task log in Proxmox VE";

/** The plan may be hours old, so every reason against a start is read again. */
async function readRefusal({ machine }: MachineStep, context: RunContext): Promise<SkipReason | undefined> {
  const cluster = await context.refreshClusterState();
  const guest = valueOrDefault(cluster.guests, []).find((one) => formatGuestTitle(one) === machine);
  if (guest === undefined) return { why: 'the cluster no longer lists it under this name' };
  const { config, ports } = context.runtime;
  // A turn that has changed the container is finished, whatever the configuration says now.
  const refusal = hasMachineChanged(machine, context.state()) ? undefined : findSelectionRefusal(guest, cluster, config);
  return refusal ?? readStartObstacle(guest, cluster, ports, 'start');
}

/** The container is never killed, because it may be writing data. */
const powerOffHandler = defineGuestJobStep(
  { ...traits, usuallyS: 10, awaited: 'the container to shut down', restoresNode: true },
  {
    run: async (_step, { hostShell, guest, unit, job }: GuestJobTargetAndState) => {
      if (job.kind !== 'working' && !(await isGuestStopped(hostShell, guest)))
        await startSystemdJob(hostShell, unit, buildJobArgv(guest, 'shutdown'));
    },
    satisfied: async (step, { hostShell, guest, job }, context) => {
      if (!(await isGuestStopped(hostShell, guest)))
        return { yes: false, evidence: job.kind === 'failed' ? job.cause : 'the container is still running', again: true };
      await closeStart(step, context);
      return { yes: true };
    },
    onTimeout: createPauseOnTimeoutHandler('rejoin.deadline', (title) => `${title} did not shut down`, taskLogAdvice),
  },
);

/** The next run can start the container just as well, so a long backup must not hold up this one. */
const maxLockWaitMs = 10 * 60_000;

export const powerSteps = {
  'power-on': withGuestLock(powerOnHandler, () => maxLockWaitMs),
  'power-off': withGuestLock(powerOffHandler),
} as const;

const reasons = { 'power-on': 'it is stopped, and has start_if_stopped', 'power-off': 'it was stopped before the run' } as const;

export function buildPowerStep(
  name: keyof typeof powerSteps,
  { machine, guest, guestUid, plannedGuest }: Pick<MachineStep, 'machine' | 'guest' | 'guestUid' | 'plannedGuest'>,
): MachineStep {
  return {
    ...createMachineStep('guests', machine, name, powerSteps[name], reasons[name]),
    ...omitUndefined({ guest, guestUid, plannedGuest }),
  };
}

/** This comes before anything starts the container, so that any later process shuts it down again. */
export function recordStart(step: MachineStep, node: string, context: RunContext): Promise<void> {
  const change = { kind: 'guest-started', machine: step.machine, node, back: buildPowerStep('power-off', step) } as const;
  return context.record({ type: 'change.made', change });
}

async function closeStart({ machine }: MachineStep, context: RunContext): Promise<void> {
  const change = listStartedGuestChanges(context.state().temporaryChanges).find((one) => one.machine === machine);
  if (change !== undefined) await context.record({ type: 'change.reverted', change });
}
