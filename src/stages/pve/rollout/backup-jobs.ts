/** Lets the owner's backup jobs go before a node's turn, and again before its reboot, which may come much later or unplanned. */
import { betweenMachines } from '../../../engine/requests/control-requests.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { areGuestsDownForNode } from '../../../engine/disruptions/alert-gate.ts';
import {
  describeLastingBackup,
  findBackupObstacle,
  getBackupWaitLimitMs,
  getMaxRunningBackupWaitMs,
  getSpareMs,
  hasMetRunningJob,
  waitForBackupJobs,
  type BackupObstacle,
  type PendingTurn,
} from '../../../engine/backup-jobs/backup-job-gate.ts';
import { getNodeTurnScope, getRebootScope } from '../../../gates/backups/backup-jobs.ts';
import { formatBackupJob, moveScheduleAdvice } from '../../../model/guests/backup-job.ts';
import { waitForNodeFacts } from '../steps/wait-for-checks.ts';
import { readNodeTurnEstimateMs } from './time-budget.ts';
import { createNextWindowPause } from '../../../engine/time-budget/time-left.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { findNodeLimit, isDrainSkipped, isNodeLeftAlone } from '../../../model/run/node-limit.ts';
import { createBlockedPause } from '../steps/blocked-pause.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { describeInterruption } from '../../../model/run/interruption.ts';
import { getPurpose } from '../../../model/run/run-spec.ts';

/** The usual time from the shutdown of a node's guests until its scheduler runs again. */
const rebootMs = 5 * 60_000;

/**
 * Waits for a job that is running on the node itself, which no turn may interrupt.
 *
 * @throws PauseError that names the job as the cause, if the turn no longer fits behind it.
 */
export async function waitForJobOnNode(node: string, context: RunContext): Promise<void> {
  const [cluster, { config, ports }] = [context.getClusterState(), context.runtime];
  if (isNodeLeftAlone(config, node)) return;
  const hasTask = valueOrDefault(cluster.tasks, []).some((task) => task.node === node && task.type === 'vzdump');
  if (cluster.mayHaveBackupJobs !== true || getPurpose(config).kind === 'node-rollback' || (!hasTask && !hasMetRunningJob(context))) return;
  const estimateMs = await readNodeTurnEstimateMs(node, context);
  const guests = valueOrDefault(cluster.guests, []).filter((guest) => guest.node === node);
  const turn = { machine: node, scope: { guests, storages: [] }, estimateMs };
  const timeoutMs = Math.max(0, Math.min(getMaxRunningBackupWaitMs(config), getSpareMs(estimateMs, context)));
  const onTimeout = (): never => {
    const headline = `${node} was not started: its backup job lasts longer than the run can wait`;
    const advice = `if that happens every time, ${moveScheduleAdvice}`;
    // The timer skips the node instead, which keeps its work due and opens a problem.
    if (config.windows.length > 0 && context.state().trigger !== 'timer')
      throw createNextWindowPause(headline, `the job fills the window; ${advice}`, config, ports.clock.now());
    throw createBlockedPause([
      {
        check: 'tasks',
        severity: 'blocker',
        subject: node,
        headline,
        evidence: 'the job is still running',
        advice: `wait for the job; ${advice}`,
      },
    ]);
  };
  const poll = async (): Promise<PollResult<void>> =>
    (await findBackupObstacle(turn, context))?.kind === 'running'
      ? { waitingFor: `the backup job that is running on ${node}`, onTimeout }
      : { value: undefined };
  const notice = { subject: node, afterMs: 0, cleared: 'the backup job has ended, and the run continues' };
  await waitUntil({ purpose: 'precondition', timeoutMs, pollMs: 30_000, maxPollMs: 120_000, notice, poll }, betweenMachines(context));
}

/**
 * Returns true if it has waited.
 *
 * @throws PauseError if a job is in the way for longer than the run can wait.
 */
export async function yieldTurnToBackupJobs(node: string, context: RunContext): Promise<boolean> {
  const cluster = context.getClusterState();
  const nodePlan = context.state().plan?.nodePlans.find((turn) => turn.node === node);
  if (cluster.mayHaveBackupJobs !== true || nodePlan === undefined || isDrainSkipped(findNodeLimit(context.state(), node))) return false;
  const estimateMs = Math.max(2 * rebootMs, await readNodeTurnEstimateMs(node, context));
  const turn = { machine: node, scope: getNodeTurnScope(nodePlan, cluster, context.runtime.config), estimateMs };
  const obstacle = isUrgent(node, context) ? undefined : await findBackupObstacle(turn, context);
  if (obstacle !== undefined) await waitOrPostpone(turn, obstacle, betweenMachines(context));
  return obstacle !== undefined;
}

/** Like `yieldTurnToBackupJobs`. An urgent reboot warns instead, because Proxmox VE says nothing about a start that it has missed. */
export async function yieldRebootToBackupJobs(node: string, context: RunContext): Promise<boolean> {
  const turn = { machine: node, scope: getRebootScope(node, context.getClusterState(), context.runtime.config), estimateMs: rebootMs };
  const obstacle = await findBackupObstacle(turn, context);
  if (obstacle === undefined) return false;
  if (!isUrgent(node, context)) {
    await waitOrPostpone(turn, obstacle, context);
    await waitForNodeFacts(node, context);
    return true;
  }
  // The checks of the reboot itself refuse to abort a running backup.
  if (obstacle.kind === 'running') return false;
  const job =
    obstacle.kind === 'due'
      ? `the backup job ${formatBackupJob(obstacle.job)}`
      : `a backup job, as the jobs cannot be read (${obstacle.why})`;
  const advice = 'check under Datacenter > Backup that it has run, and turn on its option "Repeat missed"';
  await context.record({ type: 'warned', subject: node, headline: `its reboot may skip ${job}`, advice });
  return false;
}

/** A rollback is urgent, and guests that are already shut down must not stay down for a whole job. */
function isUrgent(node: string, context: RunContext): boolean {
  return getPurpose(context.runtime.config).kind === 'node-rollback' || areGuestsDownForNode(node, context);
}

async function waitOrPostpone(turn: PendingTurn, obstacle: BackupObstacle, context: RunContext): Promise<void> {
  const limitMs = getBackupWaitLimitMs(obstacle, turn, context);
  if (limitMs > 0) return waitForBackupJobs(turn, limitMs, context);
  const { headline, ...reason } = describeLastingBackup(turn, obstacle);
  throw new PauseError('reboot.unsafe', {
    ...reason,
    headline: `${turn.machine} cannot be taken offline, because ${headline}`,
    acceptable: [describeInterruption(turn, 'backup-jobs')],
  });
}
