/** Finishes the turn of an upgraded node: reboots it if that is due, verifies it, and brings its guests back. */
import { formatScheduleOption } from '../../../model/schedules/run-schedule.ts';
import { describeTurnEnd } from '../../../engine/turns/remaining-work.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { emptyPackageSet, getPackageSpec } from '../../../model/packages/package-set.ts';
import { getNodeOrThrow } from '../../../model/cluster/cluster-state.ts';
import type { Step } from '../../../model/plan/step.ts';
import { syncReplicasBeforeReturn } from '../migration/replica-sync.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import {
  freshClusterStateMaxAgeMs,
  mustWaitBeforePreparingReboot,
  waitForNodeChecksToPass,
  isRebootBlockedOnlyBySlowWork,
} from '../steps/wait-for-checks.ts';
import { listUnusedFixNotes } from './unused-fixes.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { drainAgainBeforeReboot } from './drain-again.ts';
import type { UnrecoveredGuest } from '../../../model/health/health.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { getMaxWaitBeforeRebootMs } from './time-budget.ts';
import { executeStepsConcurrently } from './waves.ts';
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import { admitResumedSteps } from './admit-turn.ts';
import { findDependencyObstacle } from '../../../engine/disruptions/disruption-gate.ts';
import { revertTemporaryChanges } from '../../../engine/steps/revert-changes.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { createNextWindowPause } from '../../../engine/time-budget/time-left.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { assertHaReturnMayBegin } from '../steps/return/return-permission.ts';
import { assertKernelRolledBack } from '../steps/rollback.ts';
import type { RunEvent } from '../../../model/run/event.ts';
import { recordEndOfKernelTrial, recordNewKernel } from '../steps/verify/kernel-records.ts';
import { forgetFailedReturn } from '../steps/return/return-records.ts';
import { withAddedPackages } from '../../../engine/turns/machine-changes.ts';
import { waitForWritersBeforeDrain } from '../steps/drain/writer-wait.ts';
import { yieldRebootToBackupJobs } from './backup-jobs.ts';
import { listJobsFailedByReboot, restartFailedJobs, type FailedReplicationJob } from '../migration/failed-replication.ts';
import type { Cause } from '../../../model/run/cause.ts';
import { findWave } from '../../../engine/journal/turn-waves.ts';
import { getUpgradePackages, planRebootWave, recordTogether } from './plan-turn.ts';
import { cmd } from '../../../model/text/rich-text.ts';
import { restoreAutostart } from '../steps/reboot/suspend-autostart.ts';
import { blameUpdatesForGuests, waitForGuestsOfNode } from './guests/unrecovered-guests.ts';
import { startWorkloadsInGuests } from '../../../engine/health/start-workloads.ts';

export async function rebootAndVerify(node: string, before: PlannedStepGroup, context: RunContext, afterPause: boolean): Promise<void> {
  const earlier = findWave(context.state(), 'after', node);
  const after = earlier ?? (await planRebootWave(node, before, context));
  if (earlier !== undefined && afterPause) await admitResumedSteps(node, after, context);
  if (earlier !== undefined) await drainAgainBeforeReboot(node, after, context);
  const goesDown = after.steps.some(({ id, kind }) => kind === 'reboot' && context.state().steps.get(id)?.status === 'waiting');
  // The process may have died between the journal entry and the kernel's record.
  if (earlier !== undefined && goesDown)
    await recordNewKernel(node, 'rebooting', getUpgradePackages(before, context), before.before, context.getClusterState(), context);
  if (goesDown) await waitUntilRebootMayBePrepared(node, context);
  const { failedReplicationJobs, unrecoveredGuests } = await executeFinalWave(node, after, context);
  await assertKernelRolledBack(node, context);
  const rebooted = after.steps.some((step) => step.kind === 'reboot');
  const newerUpdates = earlier === undefined ? [] : describeNewerUpdates(node, context);
  const installed = getUpgradePackages(before, context);
  const unusedFixes = rebooted ? [] : await listUnusedFixNotes(node, installed, after, context);
  const done: Extract<RunEvent, { type: 'node.done' }> = {
    type: 'node.done',
    machine: node,
    packages: withAddedPackages(installed, node, context.state()).changes.length,
    rebooted,
    ...describeTurnEnd(node, [...(after.causes ?? []), ...unusedFixes, ...newerUpdates], context.state()),
    ...(newerUpdates.length === 0 ? {} : { hasNewerUpdates: true }),
    ...(failedReplicationJobs.length === 0 ? {} : { failedReplicationJobs }),
    ...omitUndefined({ hasOutdatedCeph: after.hasOutdatedCeph }),
  };
  if (context.state().pauses.length > 0) await forgetFailedReturn(node, context);
  if (unrecoveredGuests.length === 0) return recordTogether(recordEndOfKernelTrial(node, context), context.record(done));
  // The end of the trial clears the failures of guests, so it must come first.
  await recordEndOfKernelTrial(node, context);
  await context.record({ ...done, unrecoveredGuests: await blameUpdatesForGuests(unrecoveredGuests, node, context) });
}

/** A node can wait a week between its upgrade and its reboot. It does not get the updates that have appeared meanwhile. */
function describeNewerUpdates(node: string, context: RunContext): readonly Cause[] {
  const { host } = getNodeOrThrow(context.getClusterState(), node);
  const { changes, withheld = [] } = host.answered && host.facts.pending.known ? host.facts.pending.value : emptyPackageSet;
  // The run's report already names the unapproved updates that its plan knows.
  const reported =
    context
      .state()
      .plan?.nodePlans.find((nodePlan) => nodePlan.node === node)
      ?.set.withheld?.map(getPackageSpec) ?? [];
  const unapproved = withheld.filter((update) => update.cause === 'not-approved' && !reported.includes(getPackageSpec(update)));
  const names = [...changes, ...unapproved].map(({ name }) => name);
  if (names.length === 0 || context.runtime.config.upgrade === 'none') return [];
  const runAgain = cmd`proxroll run${formatScheduleOption(context.state().schedule?.name)}`;
  return [
    { code: 'updates.newer', headline: 'updates have appeared since its upgrade', evidence: formatShortList(names), advice: runAgain },
  ];
}

/** Some problems, such as a backup, must be gone before the reboot is even prepared. The reboot step checks for all other problems. */
async function waitUntilRebootMayBePrepared(node: string, context: RunContext): Promise<void> {
  // A transfer may last for hours, after which another backup job may be due.
  for (const step of findWave(context.state(), 'after', node)?.steps ?? [])
    if (step.kind === 'stop-guests' && (await waitForWritersBeforeDrain(step, context))) await context.refreshClusterState();
  if (mustWaitBeforePreparingReboot(node, context)) await waitBeforePreparingReboot(node, context);
  if (await yieldRebootToBackupJobs(node, context)) await waitUntilRebootMayBePrepared(node, context);
}

/** If slow work outlasts the time that the maintenance window can spare, the run continues in the next window instead of needing a person. */
async function waitBeforePreparingReboot(node: string, context: RunContext): Promise<void> {
  const maxWaitMs = await getMaxWaitBeforeRebootMs(node, context);
  try {
    await waitForNodeChecksToPass(node, context, { reboots: true }, freshClusterStateMaxAgeMs, maxWaitMs);
  } catch (error) {
    const isCutShort = maxWaitMs < minutesToMs(context.runtime.config.deadlines.drain) && isRebootBlockedOnlyBySlowWork(node, context);
    if (!isCutShort || !(error instanceof PauseError) || error.code !== 'check.blocked') throw error;
    const { config, ports } = context.runtime;
    throw createNextWindowPause(
      `${node} was not rebooted: too little of the maintenance window is left`,
      error.reason.headline,
      config,
      ports.clock.now(),
    );
  }
}

export interface FinalWaveResult {
  /** The IDs of the replication jobs that failed while the node was down. */
  readonly failedReplicationJobs: readonly string[];
  readonly unrecoveredGuests: readonly UnrecoveredGuest[];
}

/** Executes the last steps of a node's turn, and waits until the guests that were restarted for it respond again. */
export async function executeFinalWave(node: string, after: PlannedStepGroup, context: RunContext): Promise<FinalWaveResult> {
  let failedJobs: readonly FailedReplicationJob[] = [];
  const wasDown = after.steps.some(({ kind }) => kind === 'reboot') || context.state().manualNode === node;
  for (const steps of groupConcurrentSteps(after.steps)) {
    if (steps.some(({ id, kind }) => kind === 'return' && context.state().steps.get(id)?.status === 'waiting'))
      await syncReplicasBeforeReturn(node, context);
    for (const step of steps) if (step.kind === 'maintenance-off') await endMaintenanceAloneIfBlocked(step, context);
    await executeStepsConcurrently(steps, context);
    if (steps.some(({ kind }) => kind === 'drain')) await startWorkloadsInGuests(context);
    if (wasDown && steps.some(({ kind }) => kind === 'rejoin')) failedJobs = await listJobsFailedByReboot(node, context);
  }
  await restoreAutostart(node, context);
  const unrecoveredGuests = await waitForGuestsOfNode(node, context);
  await restartFailedJobs(failedJobs, context);
  return { failedReplicationJobs: failedJobs.map(({ job }) => job), unrecoveredGuests };
}

/**
 * Ending HA maintenance can be held back for hours, if the HA manager would restart a container that is in use. The return of the guests
 * would time out beside it, so the step then runs on its own, after the stopped guests have been started.
 */
async function endMaintenanceAloneIfBlocked(step: Step, context: RunContext): Promise<void> {
  if (context.state().steps.get(step.id)?.status === 'done') return;
  await assertHaReturnMayBegin(step, context);
  if ((await findDependencyObstacle(step, {}, context)) === undefined) return;
  const isStoppedHere = (change: TemporaryChange) =>
    (change.kind === 'guest-stopped' || change.kind === 'guest-left') && change.home === step.machine;
  await revertTemporaryChanges(context.state().temporaryChanges.filter(isStoppedHere), context);
  await executeStep(step, context);
}

/** Groups the steps that run in parallel once the node is back: ending HA maintenance, removing old kernels and returning guests. */
function groupConcurrentSteps(steps: readonly Step[]): readonly (readonly Step[])[] {
  const finalSteps = steps.filter((step) => {
    // Autoremove runs on its own afterwards, because it can only see which packages are in use once all guests are back.
    return step.kind === 'maintenance-off' || step.kind === 'return' || (step.kind === 'clean-up' && step.what !== 'autoremove');
  });
  return [...new Set(steps.map((step) => (finalSteps.includes(step) ? finalSteps : [step])))];
}
