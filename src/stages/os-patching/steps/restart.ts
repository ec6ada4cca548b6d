/** Restarts a machine. A guest is restarted by its node, because a reboot from inside would keep the old QEMU process. */
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { runQuery, runQueries } from '../../../clients/core/query.ts';
import { scheduleReboot, isShuttingDownQuery, unitStateQuery } from '../../../clients/linux/systemd/systemd.ts';
import { rebootUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { PauseError, type PauseReason } from '../../../model/run/pause.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { ShellError } from '../../../ports/shell.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { isTransientError, wrapQueryErrorAsStepNotStarted, unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { getUnresponsiveHostName } from '../../../engine/waiting/unresponsive-hosts.ts';
import { readDependenciesDisruptedByRestart } from '../dependencies/dependencies.ts';
import { locateStepGuest, getStepStartMs } from '../guest-tasks/guest-jobs.ts';
import { readRestartNeed } from '../restart-need/restart-due.ts';
import {
  getListRecordedBeforePatching,
  defineMachineStep,
  getShellOnNodeHostingGuest,
  refreshMachineConnectionTarget,
} from '../machine/define-step.ts';
import { isLastChanceForRollback } from '../rollback/rollback-facts.ts';
import { classifyGuestStartFailure } from '../rollback/start-failure.ts';
import type { PowerGoal } from '../../pve/guest-decisions/power.ts';
import { readGuestUptimeS } from '../../pve/migration/observe.ts';
import { requestPowerGoal, verifyPowerGoal } from '../../pve/migration/round.ts';
import { retryAfterLockRefusal, waitForGuestLockInProbe } from '../guest-tasks/guest-lock.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { assertHaHasNotGivenUp } from '../rollback/ha-steps.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { measureAge } from '../../../model/time/age.ts';
import { isHaContainer, releaseContainerFromHa } from './ha-restart.ts';

/** The HA manager needs about this long to try a start, repeat it, and try another node. */
const haStartAttemptsMs = 3 * 60_000;

/**
 * Reads the ID of the guest's current boot. If the guest does not respond and its snapshot will soon be too old for a rollback, the restart
 * fails now instead of after `deadlines.reboot`. It always gets `deadlines.rejoin` to boot, as it would after the rollback, because a
 * shorter wait would blame the update for a slow boot.
 *
 * @throws PauseError, ShellError
 */
async function readGuestBootId(step: MachineStep, context: RunContext): Promise<string> {
  try {
    return await runQuery(getHostShell(context, step.machine), bootIdAndPid1StartTimeQuery);
  } catch (error) {
    if (!(error instanceof ShellError) || getUnresponsiveHostName(error) !== step.machine) throw error;
    const waitedMs = measureAge(readTimeline(context), getStepStartMs(step, context)).ms;
    if (waitedMs >= haStartAttemptsMs) await assertHaHasNotGivenUp(step, context);
    if (!isLastChanceForRollback(step, context)) throw error;
    const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
    if (((await readGuestUptimeS(hostShell, guest)) ?? 0) * 1000 < minutesToMs(context.runtime.config.deadlines.rejoin)) throw error;
    throw new PauseError('reboot.deadline', describeNotBack(step.machine, error.message));
  }
}

function describeNotBack(machine: string, evidence: string): PauseReason {
  return { headline: `${machine} has not come back from its restart`, evidence, advice: 'check its console' };
}

/**
 * Checks whether a machine that is not a guest has rebooted. The reboot is triggered by a systemd timer with a delay of half a second, so
 * that the command that requests it can return first. The reboot is not requested again while that timer exists.
 */
async function probeSelfReboot({ machine }: MachineStep, start: string, context: RunContext): Promise<StepProbeResult> {
  const unit = rebootUnitName(context.state().run);
  const { now, stopping, ...order } = await runQueries(getHostShell(context, machine), {
    now: bootIdAndPid1StartTimeQuery,
    stopping: isShuttingDownQuery,
    timer: unitStateQuery(`${unit}.timer`),
    service: unitStateQuery(unit),
  });
  if (unwrapQueryResultOrThrow(now) !== start) return { yes: true, detail: 'rebooted' };
  const isScheduled =
    !stopping.known || stopping.value || Object.values(order).some((state) => !state.known || state.value.kind !== 'absent');
  return { ...notRestarted, ...(isScheduled ? {} : { again: true, afterMs: 10_000 }) };
}

/** A request does not count as failed if the machine reboots: its answer may have been lost, or an earlier request may have arrived. */
async function requestSelfReboot(step: MachineStep, start: string, context: RunContext): Promise<void> {
  try {
    await scheduleReboot(getHostShell(context, step.machine), context.state().run);
  } catch (error) {
    if (!isTransientError(error) || 'again' in (await probeSelfReboot(step, start, context))) throw error;
  }
}

/** A machine that has not gone down is no worse off than before, so a timeout uses a code that never triggers a rollback. */
const notRestarted = { yes: false, evidence: 'the machine has not restarted yet', timeoutCode: 'reboot.refused' } as const;

function buildRestartGoal(step: MachineStep, context: RunContext): PowerGoal {
  return { goal: 'restarted', guest: locateStepGuest(step, context), sinceMs: getStepStartMs(step, context) };
}

/** A backup that has waited for the shutdown gets the lock before the start does. */
async function startOnceUnlocked(step: MachineStep, context: RunContext): Promise<StepProbeResult> {
  const alsoMs = await waitForGuestLockInProbe(step, context);
  await requestPowerGoal({ goal: 'running', guest: locateStepGuest(step, context) }, context);
  return { yes: false, evidence: 'the guest was locked after its shutdown, and is now being started', alsoMs };
}

function probeGuestRestart(step: MachineStep, start: string, context: RunContext): Promise<StepProbeResult> {
  return verifyPowerGoal(
    buildRestartGoal(step, context),
    context,
    async ({ command, guest, job }) => {
      const retry = await retryAfterLockRefusal(step, job, context);
      if (retry !== undefined) return command === 'start' ? startOnceUnlocked(step, context) : retry;
      return command === 'start'
        ? classifyGuestStartFailure(step, job, context)
        : new PauseError('reboot.refused', {
            headline: `${step.machine} could not be restarted`,
            evidence: job.cause,
            advice: `check whether the guest is running, then restart it manually on ${guest.node}`,
          });
    },
    { hasNewBootId: async () => (await readGuestBootId(step, context)) !== start },
  );
}

export const restartMachineHandler = defineMachineStep(
  {
    deadlineKeys: ['reboot'],
    attempts: 'other',
    silent: true,
    awaited: 'the machine to come back from its restart',
    usuallyS: 60,
    work: 'reboots',
  },
  {
    remember: async (step, context) => {
      const bootId = await runQuery(getHostShell(context, step.machine), bootIdAndPid1StartTimeQuery);
      const before = getListRecordedBeforePatching(step, 'start', context)?.[0] ?? bootId;
      // The guest may have been restarted since its upgrade because its node rebooted or lost power. In that case, another restart is
      // unnecessary.
      const hasRestarted = before !== bootId && (await readRestartNeed(step, context)).reasons.length === 0;
      return hasRestarted ? { start: before, hasRestarted } : { start: bootId };
    },
    dependencies: (step, { start }, context) => readDependenciesDisruptedByRestart(step, start, context),
    preparesFirst: isHaContainer,
    run: async (step, { start }, context) => {
      const hasRestarted = async (): Promise<boolean> =>
        (await wrapQueryErrorAsStepNotStarted(runQuery(getHostShell(context, step.machine), bootIdAndPid1StartTimeQuery))) !== start;
      if (await hasRestarted()) return;
      if (step.guest === undefined) return requestSelfReboot(step, start, context);
      if (isHaContainer(step, context)) {
        await releaseContainerFromHa(step, context);
        // The HA manager may have moved the container just before it let go.
        await wrapQueryErrorAsStepNotStarted(refreshMachineConnectionTarget(step, context));
        if (await hasRestarted()) return;
        await context.record({ type: 'step.acting', step: step.id });
      }
      await requestPowerGoal(buildRestartGoal(step, context), context);
    },
    probe: (step, { start }, context) =>
      step.guest === undefined ? probeSelfReboot(step, start, context) : probeGuestRestart(step, start, context),
    pollMs: 2000,
    onTimeout: ({ machine }, evidence) => ({ code: 'reboot.deadline', reason: describeNotBack(machine, evidence) }),
  },
);
