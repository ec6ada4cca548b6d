/** Waits for the tasks that keep a backup from starting, and removes what this run's own vzdump has left behind. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { containerUnfreezeCommand, didCommandFailBeforeTouchingGuest, guestUnlockCommand } from '../../../clients/proxmox/guests/qm-pct.ts';
import { chooseTasksQuery, filterRunningTasks } from '../../../clients/proxmox/tasks.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { confirmStepNotHalted } from '../../../engine/disruptions/step-permission.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import type { TaskFacts } from '../../../model/cluster/task.ts';
import { formatUnlockCommand, getGuestCliTool } from '../../../model/guests/guest.ts';
import { isMachineStep, type MachineStep } from '../../../model/plan/step.ts';
import { startSystemdJob, type SystemdJobState } from '../../debian/systemd-job.ts';
import { deleteSnapshotArgv, guestSnapshotsQuery, guestSnapshotStateQuery } from '../clients/guest-snapshots.ts';
import { hasLostRaceForNode } from '../clients/vzdump.ts';
import { formatSnapshotRemovalCommands, readSnapshotLeftovers, repairSnapshotLeftovers } from '../snapshot-repair/snapshot-repair.ts';
import { getShellOnNodeHostingGuest, refreshMachineConnectionTarget } from '../machine/define-step.ts';
import { getStepStartMs, isGuestStopped, peekGuestJob, readGuestJob, removeFinishedGuestJob } from '../guest-tasks/guest-jobs.ts';
import { BackupFailedError, type CopyPurpose } from './backup-facts.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { measureAge } from '../../../model/time/age.ts';

/** A node runs one vzdump at a time, and a job for several guests names none of them. */
async function findCompetingTask(node: string, vmid: number | undefined, context: RunContext): Promise<TaskFacts | undefined> {
  const tasks = filterRunningTasks(await runQuery(getLocalShell(context), chooseTasksQuery(context.getClusterState())));
  return tasks.find((task) => task.id === `${vmid}` || (task.type === 'vzdump' && task.node === node));
}

/** A rollback cannot wait long, so the saves on a node go before its other backups, in the order in which they were planned. */
function findPendingSave({ machine: title }: MachineStep, node: string, context: RunContext): string | undefined {
  const guests = valueOrDefault(context.getClusterState().guests, []).filter((guest) => guest.node === node);
  const first = [...context.state().steps.values()].find(
    ({ step, status }) =>
      status !== 'done' &&
      isMachineStep(step) &&
      isStepOfKind(step, 'save-state') &&
      guests.some(({ vmid }) => vmid === step.guest?.vmid) &&
      context.state().nodesDone.every((turn) => turn.machine !== step.machine),
  )?.step.machine;
  return first === undefined || first === title ? undefined : `the save of ${first}`;
}

/** Describes what has the node's next backup, unless that is the step's guest. */
export async function findOtherBackup(step: MachineStep, node: string, context: RunContext): Promise<string | undefined> {
  const task = await findCompetingTask(node, undefined, context);
  return task === undefined ? findPendingSave(step, node, context) : `another backup on ${node}`;
}

/** The guest is stopped for its save, and the backup needs its time too. */
const maxSaveWaitMs = 5 * 60_000;

/** The cluster's task list may show a task a few seconds after its lock. */
const taskListDelayMs = 30_000;

/**
 * Waits here instead of in vzdump, where neither a request to pause nor the end of the window could stop the backup from starting.
 *
 * @returns True if it had to wait.
 * @throws BackupFailedError if the task does not end, or the guest stays locked, or stays stopped although it is to be updated.
 */
export function waitForOtherTasks(step: MachineStep, purpose: CopyPurpose, context: RunContext): Promise<boolean> {
  const { deadlines } = context.runtime.config;
  let hasWaited = false;
  const giveUp = (why: string, remedy: RichText) => (): never => {
    throw new BackupFailedError(step, 'was not started', { why, remedy });
  };
  const poll = async (): Promise<PollResult<boolean>> => {
    await confirmStepNotHalted(step.id, context);
    await refreshMachineConnectionTarget(step, context);
    const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
    const { name: node } = hostShell.host;
    const task = await findCompetingTask(node, guest.vmid, context);
    const { lock } = await runQuery(hostShell, guestSnapshotStateQuery(node, guest));
    const isFree = task === undefined && lock === undefined;
    const save = purpose === 'update' ? findPendingSave(step, node, context) : undefined;
    if (isFree && save === undefined && (purpose !== 'update' || !(await isGuestStopped(hostShell, guest)))) return { value: hasWaited };
    hasWaited = true;
    if (save !== undefined) return { waitingFor: `${save} to finish`, onTimeout: giveUp(`${save} is still running`, 'wait for it') };
    // A node that has just booted would not start a guest that a backup has locked.
    if (isFree) {
      const onTimeout = giveUp('the guest is not running', rich`on ${node}: ${cmd`${getGuestCliTool(guest.kind)} start ${guest.vmid}`}`);
      return { waitingFor: 'the guest to start', timeoutMs: minutesToMs(deadlines.rejoin), onTimeout };
    }
    if (task === undefined) {
      const remedy = rich`make sure that no task is running for it, then on ${node}: ${formatUnlockCommand(guest)}`;
      return { waitingFor: 'its lock to go', timeoutMs: taskListDelayMs, onTimeout: giveUp(`the guest is locked (${lock})`, remedy) };
    }
    const what = `${task.type === 'vzdump' ? 'another backup' : `task ${task.type}`} on ${task.node}`;
    return { waitingFor: `${what} to finish`, onTimeout: giveUp(`${what} is still running`, 'wait for the task to finish') };
  };
  const [waitPurpose, timeoutMs] =
    purpose === 'update'
      ? (['precondition', minutesToMs(deadlines.drain)] as const)
      : (['completion', maxSaveWaitMs - measureAge(readTimeline(context), getStepStartMs(step, context)).ms] as const);
  const notice = { subject: step.machine, afterMs: 60_000, cleared: 'the backup can start' };
  return waitUntil({ purpose: waitPurpose, reportsTimeout: true, timeoutMs, pollMs: 10_000, maxPollMs: 30_000, notice, poll }, context);
}

/** vzdump gives this name to a container's temporary snapshot. */
const temporarySnapshot = 'vzdump';

/**
 * vzdump leaves its lock if it is killed, or if its node has no quorum when it ends. After a power failure, Proxmox VE removes the lock
 * `backup` at boot, but neither the temporary snapshot nor its lock.
 *
 * @returns `undefined` if nothing of this run is left.
 */
export async function removeBackupLeftovers(
  step: MachineStep,
  job: SystemdJobState,
  context: RunContext,
): Promise<StepProbeResult | undefined> {
  if (job.kind === 'failed' && (hasLostRaceForNode(job.log) || didCommandFailBeforeTouchingGuest(job.log))) return undefined;
  if (job.kind === 'absent' && !(await hasNodeRebootedDuringStep(step, context))) return undefined;
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const { name: node } = hostShell.host;
  const readLeftovers = async () => {
    const { lock, unfinished } = await runQuery(hostShell, guestSnapshotStateQuery(node, guest));
    if (lock === 'backup') return job.kind === 'absent' ? 'lock-before-boot' : 'lock';
    if (unfinished.some(({ name }) => name === temporarySnapshot)) return 'unfinished-snapshot';
    if (guest.kind !== 'lxc' || !(await runQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest))).includes(temporarySnapshot))
      return undefined;
    return lock === undefined ? 'snapshot' : 'snapshot-of-locked-guest';
  };
  const leaveSnapshot = async (): Promise<undefined> => {
    const advice = rich`its next backup removes it, or on ${node}: ${formatSnapshotRemovalCommands(guest, temporarySnapshot, { kind: 'none' })}`;
    await context.record({ type: 'warned', subject: step.machine, headline: 'its backup has left its temporary snapshot', advice });
    return undefined;
  };
  const isRepairing = { yes: false, evidence: `${node} is cleaning up after the backup` } as const;
  const [found, lastRepair] = await Promise.all([readLeftovers(), peekGuestJob(step, context)]);
  if (found === undefined) {
    // The job that has removed the leftovers still has its unit.
    await removeFinishedGuestJob(lastRepair);
    return lastRepair.job.kind === 'working' ? isRepairing : undefined;
  }
  // The repair is a task of the guest too.
  if (lastRepair.job.kind === 'working') return isRepairing;
  const task = await findCompetingTask(node, guest.vmid, context);
  if (task !== undefined) return { yes: false, evidence: `task ${task.type} is running on ${task.node}, and may be using the guest` };
  const tool = await readGuestJob(step, context);
  if (tool.job.kind === 'working') return isRepairing;
  // They are read again, because they may have belonged to a task that has just ended.
  switch (await readLeftovers()) {
    case undefined:
      return undefined;
    case 'lock': {
      // The lock goes last, so that a later process finds the container again.
      if (guest.kind === 'lxc' && step.backup?.freeze === 'copy' && !(await isGuestStopped(hostShell, guest)))
        await runCommandOrThrow(hostShell, containerUnfreezeCommand(guest));
      await runCommandOrThrow(hostShell, guestUnlockCommand(guest));
      const headline = `its backup on ${node} has left the guest locked (backup); removed the stale lock`;
      await context.record({ type: 'warned', subject: step.machine, headline, advice: '' });
      return isRepairing;
    }
    case 'lock-before-boot':
      return { yes: false, evidence: `${node} has rebooted, and has not yet removed the lock of the backup` };
    case 'unfinished-snapshot': {
      const leftovers = await readSnapshotLeftovers(tool, temporarySnapshot, 'create');
      return repairSnapshotLeftovers(step, tool, temporarySnapshot, leftovers, context);
    }
    case 'snapshot-of-locked-guest':
      return leaveSnapshot();
    case 'snapshot':
      // The lock of the deletion could keep the guest from starting.
      if (tool.job.kind === 'failed' || (await isGuestStopped(hostShell, guest))) return leaveSnapshot();
      await startSystemdJob(hostShell, tool.unit, deleteSnapshotArgv(guest, temporarySnapshot));
      return isRepairing;
  }
}

/** Only a reboot removes the unit of a backup that has started. */
export async function hasNodeRebootedDuringStep(step: MachineStep, context: RunContext): Promise<boolean> {
  const { hostShell } = getShellOnNodeHostingGuest(step, context);
  return getStepRecoveryData(context.state(), step.id)?.['boot'] !== (await runQuery(hostShell, bootIdAndPid1StartTimeQuery));
}
