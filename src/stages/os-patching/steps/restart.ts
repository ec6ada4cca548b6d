/** Restarts a machine. A guest is restarted by its node, because a reboot from inside would keep the old QEMU process. */
import { guestRestartArgv, didCommandFailBeforeTouchingGuest } from '../../../clients/proxmox/guests/qm-pct.ts';
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { runQuery, runQueries, tryQuery } from '../../../clients/core/query.ts';
import { scheduleReboot, isShuttingDownQuery, unitStateQuery } from '../../../clients/linux/systemd.ts';
import { guestOperationUnitName, rebootUnitName } from '../../../clients/linux/unit-names.ts';
import { maxAutoRollbackSnapshotAgeMs } from '../../../gates/rollback.ts';
import { getTemporaryChangeId, type TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError, type PauseReason } from '../../../model/run/pause.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { ShellError } from '../../../ports/shell.ts';
import { getHostShell, getStepElapsedMs, type RunContext } from '../../../engine/run-context.ts';
import type { StepProbeResult } from '../../../engine/steps/step-handler.ts';
import { wrapQueryErrorAsStepNotStarted, unwrapQueryResultOrThrow } from '../../../engine/steps/transient-errors.ts';
import { getUnresponsiveHostName } from '../../../engine/steps/unresponsive-hosts.ts';
import { removeSystemdJob, readSystemdJobState, startSystemdJob, type SystemdJobState } from '../../debian/systemd-job.ts';
import { readDependenciesDisruptedByRestart } from './dependencies.ts';
import { requestGuestStart, guestShutdownTimeoutS, readGuestUptimeS } from './guest-jobs.ts';
import { readRestartReasons } from '../restart-due.ts';
import { getListRecordedBeforePatching, defineMachineStep, getShellOnNodeHostingGuest } from './define-step.ts';
import { decideGuestRollback, getSnapshotAgeMs } from '../rollback/rollback-facts.ts';
import { classifyGuestStartFailure } from '../rollback/start-failure.ts';

function getRestartUnit({ guest }: MachineStep, context: RunContext): string {
  return guestOperationUnitName(guest?.vmid ?? 0, context.state().run, 0);
}

/**
 * Builds the journal entry which records that proxroll has stopped a guest. If the guest is still stopped when the run ends, this entry
 * makes the run start it.
 */
export function buildStoppedGuestJournalEntry({ node: title, guest }: MachineStep, home: string): TemporaryChange {
  return { kind: 'guest-stopped', vmid: guest?.vmid ?? 0, guest: guest?.kind ?? 'qemu', title, home };
}

/**
 * The time reserved for shutting a guest down before a rollback. A snapshot can be used for an automatic rollback only up to a maximum age,
 * so proxroll stops waiting for an unresponsive guest this long before that age is reached.
 */
const rollbackMarginMs = 6 * 60_000;
/** A guest gets at least this long to boot. */
const minBootS = 10 * 60;

/**
 * Reads the ID of the guest's current boot. If the guest does not respond and its snapshot will soon be too old for a rollback, the restart
 * fails now instead of after `deadlines.reboot`.
 *
 * @throws PauseError, ShellError
 */
async function readGuestBootId(step: MachineStep, context: RunContext): Promise<string> {
  try {
    return await runQuery(getHostShell(context, step.node), bootIdAndPid1StartTimeQuery);
  } catch (error) {
    const isLastChance = (getSnapshotAgeMs(step, context) ?? 0) >= maxAutoRollbackSnapshotAgeMs - rollbackMarginMs;
    if (!isLastChance || !(error instanceof ShellError) || getUnresponsiveHostName(error) !== step.node) throw error;
    if (!decideGuestRollback(step, context, { isCausedByUpgrade: true }).allowed) throw error;
    const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
    if (((await readGuestUptimeS(hostShell, guest)) ?? 0) < minBootS) throw error;
    throw new PauseError('reboot.deadline', describeNotBack(step.node, error.message));
  }
}

function describeNotBack(machine: string, seen: string): PauseReason {
  return { what: `${machine} has not come back from its restart`, seen, next: 'check its console' };
}

/**
 * Checks whether a machine that is not a guest has rebooted. The reboot is triggered by a systemd timer with a delay of half a second, so
 * that the command that requests it can return first. The reboot is not requested again while that timer exists.
 */
async function probeSelfReboot({ node }: MachineStep, start: string, context: RunContext): Promise<StepProbeResult> {
  const unit = rebootUnitName(context.state().run);
  const { now, stopping, ...order } = await runQueries(getHostShell(context, node), {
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

/**
 * The systemd units for a guest's operations are numbered from 1. The unit that starts a guest after a slow shutdown uses this high number,
 * so that its name cannot collide with theirs.
 */
const lateStartUnitNumber = 999;

/**
 * These results describe a machine that has not gone down for its restart. Such a machine is no worse off than before, so a timeout uses
 * the code `reboot.refused`, which never triggers a rollback.
 */
const stillRunning = { yes: false, seen: 'the guest was asked to shut down but is still running', timeoutCode: 'reboot.refused' } as const;
const notRestarted = { yes: false, seen: 'the machine has not restarted yet', timeoutCode: 'reboot.refused' } as const;

/**
 * Handles a restart in which `qm` or `pct` timed out waiting for the shutdown and therefore will not start the guest again. If the guest
 * shuts down later, this function starts it.
 *
 * @returns `undefined` once the guest has restarted.
 * @throws PauseError if the guest never received the shutdown request, ignores it, or fails to start.
 */
async function handleShutdownTimeout(
  step: MachineStep,
  { log, cause }: Extract<SystemdJobState, { kind: 'failed' }>,
  context: RunContext,
): Promise<StepProbeResult | undefined> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const unit = guestOperationUnitName(guest.vmid, context.state().run, lateStartUnitNumber);
  const start = await readSystemdJobState(hostShell, unit);
  if (start.kind === 'working') return { yes: false, seen: `${hostShell.host.name} is starting the guest` };
  const upS = await readGuestUptimeS(hostShell, guest);
  if (upS === undefined) {
    if (start.kind !== 'absent') await removeSystemdJob(hostShell, unit, start.kind);
    if (start.kind === 'failed') throw await classifyGuestStartFailure(step, start, context);
    await requestGuestStart(hostShell, unit, guest);
    return { yes: false, seen: 'the guest was slow to shut down and is now being started again' };
  }
  if (upS * 1000 < getStepElapsedMs(step, context)) {
    if (start.kind !== 'absent') await removeSystemdJob(hostShell, unit, start.kind);
    return undefined;
  }
  if (!didCommandFailBeforeTouchingGuest(log) && !(await isIgnoringShutdown(step, context))) return stillRunning;
  await context.record({
    type: 'loan.returned',
    loan: buildStoppedGuestJournalEntry(step, hostShell.host.name),
    detail: 'it is still running',
  });
  throw new PauseError('reboot.refused', {
    what: `${step.node} could not be restarted`,
    seen: cause,
    next: `check whether the guest is running, then restart it manually on ${hostShell.host.name}`,
  });
}

/** Returns true only if the guest's systemd reports that no shutdown is in progress. A guest that does not respond may be shutting down. */
async function isIgnoringShutdown({ node }: MachineStep, context: RunContext): Promise<boolean> {
  const stopping = await tryQuery(getHostShell(context, node), isShuttingDownQuery);
  return stopping.known && !stopping.value;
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
      const bootId = await runQuery(getHostShell(context, step.node), bootIdAndPid1StartTimeQuery);
      const before = getListRecordedBeforePatching(step, 'start', context)?.[0] ?? bootId;
      // The guest may have been restarted since its upgrade because its node rebooted or lost power. In that case, another restart is
      // unnecessary.
      return { start: before !== bootId && (await readRestartReasons(step, context)).length === 0 ? before : bootId };
    },
    dependencies: (step, { start }, context) => readDependenciesDisruptedByRestart(step, start, context),
    run: async (step, { start }, context) => {
      if ((await wrapQueryErrorAsStepNotStarted(runQuery(getHostShell(context, step.node), bootIdAndPid1StartTimeQuery))) !== start) return;
      if (step.guest === undefined) return scheduleReboot(getHostShell(context, step.node), context.state().run);
      const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
      await context.record({ type: 'loan.taken', loan: buildStoppedGuestJournalEntry(step, hostShell.host.name) });
      await startSystemdJob(hostShell, getRestartUnit(step, context), guestRestartArgv(guest, guestShutdownTimeoutS));
    },
    probe: async (step, { start }, context) => {
      if (step.guest === undefined) return probeSelfReboot(step, start, context);
      const { hostShell } = getShellOnNodeHostingGuest(step, context);
      const job = await readSystemdJobState(hostShell, getRestartUnit(step, context));
      // While the restart job is running, nothing shows that the upgrade broke the guest, so giving up must not cause a rollback.
      if (job.kind === 'working')
        return { yes: false, seen: `${hostShell.host.name} is restarting the guest`, timeoutCode: 'reboot.refused' };
      const late = job.kind === 'failed' ? await handleShutdownTimeout(step, job, context) : undefined;
      if (late !== undefined) return late;
      if ((await readGuestBootId(step, context)) === start) return { ...notRestarted, ...(job.kind === 'absent' ? { again: true } : {}) };
      if (job.kind !== 'absent') await removeSystemdJob(hostShell, getRestartUnit(step, context), job.kind);
      const change = buildStoppedGuestJournalEntry(step, hostShell.host.name);
      if (!context.state().loans.some((other) => getTemporaryChangeId(other) === getTemporaryChangeId(change)))
        return { yes: true, detail: 'already restarted with its node' };
      await context.record({ type: 'loan.returned', loan: change });
      return { yes: true, detail: `by ${hostShell.host.name}` };
    },
    pollMs: 2000,
    onTimeout: ({ node }, seen) => ({ code: 'reboot.deadline', reason: describeNotBack(node, seen) }),
  },
);
