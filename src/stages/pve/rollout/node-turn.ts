/** Patches one node: reads its state again, drains it, upgrades it, and reboots it if the upgrade requires that. */
import { formatScheduleOption } from '../../../model/run/run-schedule.ts';
import { listRejectedInstallNotes } from '../../../engine/machines/remaining-work.ts';
import { isSkippedAsUpToDate } from '../../../model/plan/plan.ts';
import { bootIdQuery } from '../../../clients/linux/host.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { emptyPackageSet, getPackageSpec, type PackageSet } from '../../../model/packages/package-set.ts';
import { getNodeBootId, getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { type Step, buildNodeStepId, type NodeHealthBaseline } from '../../../model/plan/step.ts';
import { buildNodeHealthBaseline, listGuestsToEvacuate, listNodeOsds } from '../discovery/node-selectors.ts';
import { planStepsAfterUpgrade, planStepsUpToAndIncludingUpgrade } from '../plan/node-steps.ts';
import { listGuestsToShutDown, hasGuestsLeftToShutDown, deferGuestShutdown, scheduleGuestShutdown } from '../plan/guest-shutdown.ts';
import { buildNodePlan } from '../plan/plan.ts';
import { findNodeSkipReason } from '../plan/skipped-nodes.ts';
import { predictOutdatedCephDaemons } from '../plan/ceph-restarts.ts';
import { decideReboot } from '../plan/reboot-decision.ts';
import { assertOsdsSafeToStop } from '../steps/ceph-noout.ts';
import { syncReplicasBeforeDrain, syncReplicasBeforeReturn } from '../migration/replica-sync.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import {
  freshClusterStateMaxAgeMs,
  mustWaitBeforePreparingReboot,
  mayBeMissingQuorumVotes,
  waitForNodeFacts,
  waitForNodeChecksToPass,
  isRebootBlockedOnlyBySlowWork,
} from '../steps/wait-for-checks.ts';
import { isLastBeforeRepair, waitUntilRepairMayContinue } from './repair-turn.ts';
import { listUnusedFixNotes, readFixRebootReasons } from './unused-fixes.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { hasPlannedDrain, drainAgainBeforeReboot, drainAgainBeforeUpgrade, restoreHaMaintenanceForDrain } from './drain-again.ts';
import { verifyEarlierTurnsOrPause, waitForRestartedGuestsOrPause } from '../../../engine/safety/recovery-gate.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { assertNodeTurnMayBegin, getMaxWaitBeforeRebootMs } from './time-budget.ts';
import { addRecentKernelErrors, buildTurnBaseline, recordTurnBaselines } from './turn-baselines.ts';
import { executeStepsConcurrently } from './waves.ts';
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import { admitNodePlan, admitResumedSteps, admitRebootSteps, deferUnannouncedReboot, recordPartialUpgrade } from './admit-turn.ts';
import { betweenMachines } from '../../../engine/lifecycle/control-requests.ts';
import { findAlertObstacle } from '../../../engine/safety/alert-gate.ts';
import { waitForObstaclesToClear, type Obstacle } from '../../../engine/safety/obstacles.ts';
import { findDependencyObstacle } from '../../../engine/safety/disruption-gate.ts';
import { revertTemporaryChanges } from '../../../engine/lifecycle/revert-changes.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { createNextWindowPause } from '../../../engine/safety/time-left.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { withdrawInheritedHaMaintenanceRequest } from '../steps/ha-maintenance.ts';
import { assertHaReturnMayBegin } from '../steps/return-permission.ts';
import { assertKernelRolledBack } from '../steps/rollback.ts';
import type { RunEvent } from '../../../model/run/event.ts';
import { recordEndOfKernelTrial, recordNewKernel } from '../steps/kernel-records.ts';
import { recordGuestsForcedOff } from '../steps/return-guests.ts';
import { forgetFailedReturn } from '../steps/return-records.ts';
import { addCanariesToTurn, isCanaryStillDue, listPlannedCanarySteps, probeCanaries } from './canary-turn.ts';
import { getInstalledPackages, withAddedPackages } from '../../../engine/journal/machine-changes.ts';
import { reportRejectedPartialInstalls } from '../../debian/rejected-installs.ts';
import { getDrainScope } from '../../../model/plan/drain-scope.ts';
import { warnOfUnavailableSecurityUpdatesOn } from '../../../engine/planning/approved-versions.ts';
import { yieldRebootToBackupJobs, waitForJobOnNode, yieldTurnToBackupJobs } from './backup-jobs.ts';
import { listJobsFailedByReboot, restartFailedJobs, type FailedReplicationJob } from '../migration/failed-replication.ts';
import { isWaveGivenUp, undoDrain, undoRebootPreparation } from './limit-turn.ts';
import { mustShutDownInDrain } from '../steps/first-guests.ts';
import { findNodeLimit } from '../../../model/run/node-limit.ts';
import { formatCause, toNoteFields, toRemark, type Cause } from '../../../model/run/cause.ts';
import { isNodeExcluded } from '../../../config/node-settings.ts';
import { readNodeUpgrade } from '../../../engine/journal/upgrade-progress.ts';

/**
 * Drains, upgrades and, if necessary, reboots one node.
 *
 * @param afterPause Whether the run is resuming after a pause. A pause reverts temporary changes, so the node's steps are planned again
 * unless its upgrade has already started.
 * @throws PauseError
 */
export async function patchSingleNode(node: string, context: RunContext, afterPause: boolean): Promise<void> {
  if (context.state().nodesDone.some((done) => done.node === node)) return;
  if (afterPause) await recordGuestsForcedOff(node, context);
  const [first, second] = [findWave(context, `before:${node}`), findWave(context, `after:${node}`)];
  if (first !== undefined && second !== undefined && isWaveGivenUp(node, second, context)) {
    await undoRebootPreparation(node, context);
    await planRebootWave(node, first, context);
  }
  // A drain of the second wave has the same id as one of the first, so that wave must not be looked at again.
  const isUpgradeOver = second !== undefined && findNodeLimit(context.state(), node) !== undefined;
  const before = isUpgradeOver ? first : await drainAndUpgrade(node, context, afterPause);
  if (before !== undefined) await rebootAndVerify(node, before, context, afterPause);
}

/** Returns the steps that were executed, or `undefined` if the turn has ended because there was nothing to do. */
async function drainAndUpgrade(node: string, context: RunContext, afterPause: boolean): Promise<PlannedStepGroup | undefined> {
  let before = findWave(context, `before:${node}`);
  if (before !== undefined && isWaveGivenUp(node, before, context)) {
    await undoDrain(node, context);
    before = undefined;
  }
  if (before === undefined || isUntouched(before, context) || (afterPause && !hasUpgradeStarted(before, context))) {
    const planned = await planUpgradeWave(node, context);
    if (planned === 'nothing-to-do') return undefined;
    before = planned;
  } else {
    if (afterPause) await admitResumedSteps(node, before, context);
    if (context.state().steps.get(buildNodeStepId(node, 'maintenance-on'))?.status === 'in-flight')
      await withdrawInheritedHaMaintenanceRequest(node, context);
    await restoreHaMaintenanceForDrain(node, context);
    await drainAgainBeforeUpgrade(node, before, context, afterPause);
  }
  const wave = before;
  const drainAgain = () => drainAgainBeforeUpgrade(node, wave, context, afterPause);
  const ensureStillDrained = async () => {
    // The node is only drained again if it has not rebooted in the meantime. The upgrade step detects and reports an unexpected reboot
    // itself.
    if ((await runQuery(getHostShell(context, node), bootIdQuery)) === getNodeBootId(context.getClusterState(), node)) await drainAgain();
  };
  for (const step of wave.steps) {
    const begins = step.kind === 'upgrade' && context.state().steps.get(step.id)?.status === 'waiting';
    // Guests may have been started on the node while we waited.
    if (begins && (await waitIfVotesAreMissing(node, context))) await drainAgain();
    await executeStep(step, context, step.kind === 'upgrade' ? ensureStillDrained : undefined);
    if (isLastBeforeRepair(step, wave, context)) await waitUntilRepairMayContinue(node, context);
  }
  return wave;
}

async function rebootAndVerify(node: string, before: PlannedStepGroup, context: RunContext, afterPause: boolean): Promise<void> {
  const earlier = findWave(context, `after:${node}`);
  const after = earlier ?? (await planRebootWave(node, before, context));
  if (earlier !== undefined && afterPause) await admitResumedSteps(node, after, context);
  if (earlier !== undefined) await drainAgainBeforeReboot(node, after, context);
  const goesDown = after.steps.some(({ id, kind }) => kind === 'reboot' && context.state().steps.get(id)?.status === 'waiting');
  // The process may have died between the journal entry and the kernel's record.
  if (earlier !== undefined && goesDown)
    await recordNewKernel(node, 'rebooting', getUpgradePackages(before, context), before.before, context.getClusterState(), context);
  if (goesDown) await waitUntilRebootMayBePrepared(node, context);
  const failedReplicationJobs = await executeFinalWave(node, after, context);
  await assertKernelRolledBack(node, context);
  const rebooted = after.steps.some((step) => step.kind === 'reboot');
  const newerUpdates = earlier === undefined ? [] : describeNewerUpdates(node, context);
  const installed = getUpgradePackages(before, context);
  const unusedFixes = rebooted ? [] : await listUnusedFixNotes(node, installed, after, context);
  const rejected = listRejectedInstallNotes(node, context.state());
  const done: RunEvent = {
    type: 'node.done',
    node,
    packages: withAddedPackages(installed, node, context.state()).changes.length,
    rebooted,
    ...toNoteFields([...rejected, ...(after.causes ?? []), ...unusedFixes, ...newerUpdates]),
    ...(rejected.length === 0 ? {} : { failed: true }),
    ...(newerUpdates.length === 0 ? {} : { hasNewerUpdates: true }),
    ...(failedReplicationJobs.length === 0 ? {} : { failedReplicationJobs }),
    ...omitUndefined({ hasOutdatedCeph: after.hasOutdatedCeph }),
  };
  if (context.state().pauses.length > 0) await forgetFailedReturn(node, context);
  await recordTogether(recordEndOfKernelTrial(node, context), context.record(done));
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
  const runAgain = `proxroll run${formatScheduleOption(context.state().schedule?.name)}`;
  return [
    { code: 'updates.newer', headline: 'updates have appeared since its upgrade', evidence: formatShortList(names), advice: runAgain },
  ];
}

/** Some problems, such as a backup, must be gone before the reboot is even prepared. The reboot step checks for all other problems. */
async function waitUntilRebootMayBePrepared(node: string, context: RunContext): Promise<void> {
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

/**
 * Executes the last steps of a node's turn, and waits until the guests that were restarted for it respond again.
 *
 * @returns The IDs of the replication jobs that failed while the node was down.
 */
export async function executeFinalWave(node: string, after: PlannedStepGroup, context: RunContext): Promise<readonly string[]> {
  let failedJobs: readonly FailedReplicationJob[] = [];
  const wasDown = after.steps.some(({ kind }) => kind === 'reboot') || context.state().manualNode === node;
  for (const steps of groupConcurrentSteps(after.steps)) {
    if (steps.some(({ id, kind }) => kind === 'return' && context.state().steps.get(id)?.status === 'waiting'))
      await syncReplicasBeforeReturn(node, context);
    for (const step of steps) if (step.kind === 'maintenance-off') await endMaintenanceAloneIfBlocked(step, context);
    await executeStepsConcurrently(steps, context);
    if (wasDown && steps.some(({ kind }) => kind === 'rejoin')) failedJobs = await listJobsFailedByReboot(node, context);
  }
  await waitForRestartedGuestsOrPause(node, context);
  await restartFailedJobs(failedJobs, context);
  return failedJobs.map(({ job }) => job);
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
    (change.kind === 'guest-stopped' || change.kind === 'guest-left') && change.home === step.node;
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

/**
 * Checks whether another node has gone down since the turn began. A cheap local query counts the quorum votes, and the full checks only
 * run if a vote is missing.
 *
 * @returns Whether the full checks had to run.
 * @throws PauseError
 */
async function waitIfVotesAreMissing(node: string, context: RunContext): Promise<boolean> {
  if (!(await mayBeMissingQuorumVotes(context))) return false;
  await waitForNodeChecksToPass(node, context);
  return true;
}

/**
 * Waits until the node's safety checks pass, everything that the run has disrupted so far still works, and no blocking alert fires in
 * Alertmanager. These waits can take hours, so all are repeated after either of the last two.
 */
export async function waitForChecksAndAlerts(node: string, outer: RunContext): Promise<ClusterState> {
  const context = betweenMachines(outer);
  const cluster = await waitForNodeChecksToPass(node, context, {}, 0, minutesToMs(context.runtime.config.deadlines.drain));
  if (await verifyEarlierTurnsOrPause(node, context)) return waitForChecksAndAlerts(node, outer);
  const findObstacle = async (): Promise<Obstacle | undefined> => {
    const obstacle = await findAlertObstacle(false, context);
    if (obstacle !== undefined) await assertNodeTurnMayBegin(node, context);
    return obstacle;
  };
  return (await waitForObstaclesToClear(node, findObstacle, context)) ? waitForChecksAndAlerts(node, outer) : cluster;
}

async function planUpgradeWave(node: string, context: RunContext): Promise<PlannedStepGroup | 'nothing-to-do'> {
  const { config } = context.runtime;
  await assertNodeTurnMayBegin(node, context);
  await waitForJobOnNode(node, context);
  await syncReplicasBeforeDrain(node, context);
  const cluster = await waitForChecksAndAlerts(node, context);
  if (await yieldTurnToBackupJobs(node, context)) return planUpgradeWave(node, context);
  // The time limit and the hold are checked again, because waiting for the checks, for example during a backup, may have taken hours.
  await assertNodeTurnMayBegin(node, context);
  // Once an upgrade has begun, the node's present state may include its damage.
  const firstBaseline = readNodeUpgrade(context.state(), node) === 'untouched' ? undefined : findWave(context, `before:${node}`)?.before;
  const skipReason = findNodeSkipReason(getNodeOrThrow(cluster, node), config, context.state().only);
  const planned =
    skipReason === undefined
      ? buildNodePlan(node, cluster, config, isCanaryStillDue(node, cluster, context))
      : { kind: 'left' as const, reason: skipReason };
  if (planned.kind === 'left') {
    if (config.rollback !== undefined)
      throw new PauseError('rollback.failed', {
        headline: `${node} cannot be rolled back`,
        evidence: planned.reason.why,
        advice: `${planned.reason.remedy ?? 'fix that'}; then: proxroll resume`,
      });
    if (getNodeOrThrow(cluster, node).host.answered) {
      await recordPartialUpgrade(node, context);
      await reportRejectedPartialInstalls(buildNodeStepId(node, 'upgrade'), context);
      if (firstBaseline !== undefined && !isNodeExcluded(config, node)) await verifySkippedNode(node, firstBaseline, context);
    }
    await warnOfUnavailableSecurityUpdatesOn(node, planned.reason.leftByApproval ?? [], context);
    const rejected = listRejectedInstallNotes(node, context.state());
    const { why, remedy, causes } = planned.reason;
    const needsAdvice = findNodeLimit(config, node) !== undefined && causes === undefined && remedy !== undefined;
    const skip: readonly Cause[] = needsAdvice ? [{ code: 'turn.skipped', headline: why, advice: remedy }] : (causes ?? [toRemark(why)]);
    const isUpToDate = isSkippedAsUpToDate(planned.reason);
    const packages = isUpToDate ? getInstalledPackages(node, context.state()).set.changes.length : 0;
    await context.record({
      type: 'node.done',
      node,
      packages,
      rebooted: false,
      ...toNoteFields([...rejected, ...(packages === 0 ? skip : [])]),
      ...(rejected.length === 0 ? {} : { failed: true }),
      ...(isUpToDate && packages === 0 ? { upToDate: true } : {}),
    });
    return 'nothing-to-do';
  }
  const nodePlan = addCanariesToTurn(planned.nodePlan, cluster, context);
  await admitNodePlan(nodePlan, cluster, context);
  const osds = listNodeOsds(cluster, node);
  // A kernel rollback asks Ceph after its pin.
  if (nodePlan.rebootReasons.length > 0 && osds.length > 0 && config.rollback?.kind !== 'kernel')
    await assertOsdsSafeToStop(node, osds, context);
  const scope = nodePlan.drained ? getDrainScope(nodePlan.steps) : 'none';
  const first = planStepsUpToAndIncludingUpgrade(node, cluster, config, nodePlan.set, scope, nodePlan.rebootReasons);
  const restartedVmids = context.state().returned.map(({ change }) => change.vmid);
  const stopsEarly = nodePlan.rebootReasons.length > 0 && (await mustShutDownInDrain(node, context));
  const steps = stopsEarly ? first : scheduleGuestShutdown(first, node, nodePlan.set, cluster, config, restartedVmids);
  await recordTurnBaselines(node, steps, cluster, context);
  const afterReboot = firstBaseline ?? buildTurnBaseline(nodePlan, cluster, config);
  // Only a reboot can bring back what the running kernel may have broken. Until then, the kernel's record keeps that demand.
  const before =
    nodePlan.rebootReasons.length > 0 || config.rollback !== undefined
      ? afterReboot
      : (firstBaseline ?? buildNodeHealthBaseline(node, cluster));
  await probeCanaries(nodePlan, cluster, context);
  const wave: PlannedStepGroup = { wave: `before:${node}`, steps, before };
  return recordTogether(recordNewKernel(node, 'planned', nodePlan.set, afterReboot, cluster, context), recordWave(wave, context));
}

/** The run must not go on to the next node if an interrupted upgrade has damaged this one, even though it has no more work here. */
async function verifySkippedNode(node: string, before: NodeHealthBaseline, context: RunContext): Promise<void> {
  const step: Step = { id: buildNodeStepId(node, 'rejoin'), kind: 'rejoin', node, why: 'its upgrade was interrupted', before };
  await recordWave({ wave: `again:${node}`, steps: [step] }, context);
  await executeStep(step, context);
}

async function planRebootWave(node: string, before: PlannedStepGroup, context: RunContext): Promise<PlannedStepGroup> {
  const cluster = await waitForNodeFacts(node, context);
  const installed = getUpgradePackages(before, context);
  const decision = decideReboot(node, cluster, context.runtime.config, installed, await readFixRebootReasons(node, installed, context));
  const { reasons, left } = deferUnannouncedReboot(node, decision, context);
  // Guests may be running on the drained node again, because it booted after a power failure or because someone started them.
  const { config } = context.runtime;
  const isSpared = hasGuestsLeftToShutDown(before.steps, () => false);
  const shutDown = listGuestsToShutDown(node, cluster, config);
  const runningAgain = listGuestsToEvacuate(cluster, node, config).filter((guest) => !isSpared || !shutDown.includes(guest));
  const isEmpty = getDrainScope(before.steps) === 'all' && runningAgain.length === 0;
  // A wave that was given up may have lost its drain step, but its guests still have to return.
  const wasDrained = hasPlannedDrain(node, context) || findWave(context, `after:${node}`) !== undefined;
  const emptied = isEmpty ? 'yes' : wasDrained ? 'partly' : 'no';
  const baseline = before.before && addRecentKernelErrors(cluster, node, before.before, config);
  const planned = planStepsAfterUpgrade(node, cluster, reasons, emptied, config, baseline);
  // If the drain left guests running until the reboot, the step that shuts them down is kept even if none is running now. The node may have
  // just booted and be about to start them.
  const stopsLate = isSpared || (shutDown.length > 0 && !(await mustShutDownInDrain(node, context)));
  const steps = stopsLate ? deferGuestShutdown(planned, node) : planned;
  await admitRebootSteps(node, steps, cluster, context);
  await recordTurnBaselines(node, steps, cluster, context);
  const isCephOutdated = reasons.length === 0 && predictOutdatedCephDaemons(node, cluster, getUpgradePackages(before, context)).length > 0;
  const wave: PlannedStepGroup = {
    wave: `after:${node}`,
    steps: [...steps, ...listPlannedCanarySteps(node, context)],
    ...(left === undefined ? {} : { left: formatCause(left), causes: [left] }),
    ...omitUndefined({ lacksShutdownPolicy: decision.lacksShutdownPolicy }),
    ...(isCephOutdated ? { hasOutdatedCeph: true } : {}),
  };
  const stage = reasons.length === 0 ? 'planned' : 'rebooting';
  return recordTogether(
    recordNewKernel(node, stage, getUpgradePackages(before, context), baseline, cluster, context),
    recordWave(wave, context),
  );
}

/** Writes a kernel's record beside a journal entry, because each write waits for the disk. Both have ended when this returns or throws. */
async function recordTogether<T>(kernelRecord: Promise<void>, journalEntry: Promise<T>): Promise<T> {
  await Promise.allSettled([kernelRecord, journalEntry]);
  await kernelRecord;
  return journalEntry;
}

export async function recordWave(planned: PlannedStepGroup, context: RunContext): Promise<PlannedStepGroup> {
  await context.record({ type: 'steps.planned', ...planned });
  return planned;
}

function getUpgradePackages(before: PlannedStepGroup, context: RunContext): PackageSet {
  const planned = before.steps.find((step) => step.kind === 'upgrade');
  // The state of a finished step has the packages that it really installed.
  const upgrade = planned && (context.state().steps.get(planned.id)?.step ?? planned);
  return upgrade?.kind === 'upgrade' ? upgrade.set : { changes: [], removals: [], keptBack: [] };
}

/** Returns true if a process was interrupted before the first of these steps. Its checks may be hours old by now. */
function isUntouched({ steps }: PlannedStepGroup, context: RunContext): boolean {
  return steps.length > 0 && steps.every(({ id }) => context.state().steps.get(id)?.status === 'waiting');
}

/** Returns whether the current attempt at the node's upgrade has started. */
function hasUpgradeStarted(before: PlannedStepGroup, context: RunContext): boolean {
  const { steps, waves } = context.state();
  const started = before.steps.some((step) => step.kind === 'upgrade' && steps.get(step.id)?.status !== 'waiting');
  return started || waves.some((wave) => wave.wave === before.wave.replace('before:', 'after:'));
}

export function findWave(context: RunContext, wave: PlannedStepGroup['wave']): PlannedStepGroup | undefined {
  return context.state().waves.find((planned) => planned.wave === wave);
}
