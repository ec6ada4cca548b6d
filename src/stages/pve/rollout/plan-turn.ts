/** Plans the two waves of a node's turn from its present state: the steps up to its upgrade, and those after it. */
import { describeTurnEnd } from '../../../engine/turns/remaining-work.ts';
import { isSkippedAsUpToDate } from '../../../model/plan/plan.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { type Step, buildNodeStepId, type NodeHealthBaseline } from '../../../model/plan/step.ts';
import { buildNodeHealthBaseline, listGuestsToEvacuate, listNodeOsds } from '../discovery/nodes/node-selectors.ts';
import { planStepsAfterUpgrade, planStepsUpToAndIncludingUpgrade } from '../plan/node-steps.ts';
import { listGuestsToShutDown, hasGuestsLeftToShutDown, deferGuestShutdown, scheduleGuestShutdown } from '../plan/guest-shutdown.ts';
import { buildNodePlan } from '../plan/plan.ts';
import { findNodeSkipReason } from '../plan/skipped-nodes.ts';
import { predictOutdatedCephDaemons } from '../plan/ceph-restarts.ts';
import { decideReboot } from '../plan/reboot/reboot-decision.ts';
import { assertOsdsSafeToStop } from '../steps/ceph/ceph-noout.ts';
import { syncReplicasBeforeDrain } from '../migration/replica-sync.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { waitForNodeFacts, waitForNodeChecksToPass } from '../steps/wait-for-checks.ts';
import { readFixRebootReasons } from './unused-fixes.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { hasPlannedDrain } from './drain-again.ts';
import { verifyEarlierTurnsOrPause } from '../../../engine/health/recovery-gate.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { assertNodeTurnMayBegin } from './time-budget.ts';
import { addRecentKernelErrors, buildTurnBaseline, recordTurnBaselines } from './turn-baselines.ts';
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import { admitNodePlan, admitRebootSteps, deferUnannouncedReboot, recordPartialUpgrade } from './admit-turn.ts';
import { betweenMachines } from '../../../engine/requests/control-requests.ts';
import { findAlertObstacle } from '../../../engine/disruptions/alert-gate.ts';
import { waitForObstaclesToClear, type Obstacle } from '../../../engine/disruptions/obstacles.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { recordNewKernel } from '../steps/verify/kernel-records.ts';
import { carryUnverifiedDamage } from '../steps/verify/unverified-nodes.ts';
import { addCanariesToTurn, isCanaryStillDue, listPlannedCanarySteps, probeCanaries } from './canary-turn.ts';
import { getInstalledPackages } from '../../../engine/turns/machine-changes.ts';
import { reportRejectedPartialInstalls } from '../../debian/rejected-installs.ts';
import { getDrainScope } from '../../../model/plan/drain-scope.ts';
import { warnOfUnavailableSecurityUpdatesOn } from '../../../engine/approval/approved-versions.ts';
import { waitForJobOnNode, yieldTurnToBackupJobs } from './backup-jobs.ts';
import { readEarlyShutdownVmids } from '../steps/drain/first-guests.ts';
import { findNodeLimit } from '../../../model/run/node-limit.ts';
import { formatCause, toRemark, type Cause } from '../../../model/run/cause.ts';
import { isNodeExcluded } from '../../../config/node-settings.ts';
import { readTurn } from '../../../engine/turns/turn-state.ts';
import { buildWaveName, findWave } from '../../../engine/journal/turn-waves.ts';
import { findNodeRollback, getPurpose } from '../../../model/run/run-spec.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** Returns `undefined` if it has ended the turn, because there is nothing to do. */
export async function planUpgradeWave(node: string, context: RunContext): Promise<PlannedStepGroup | undefined> {
  const { config } = context.runtime;
  await assertNodeTurnMayBegin(node, context);
  await waitForJobOnNode(node, context);
  await syncReplicasBeforeDrain(node, context);
  const cluster = await waitForChecksAndAlerts(node, context);
  if (await yieldTurnToBackupJobs(node, context)) return planUpgradeWave(node, context);
  // The time limit and the hold are checked again, because waiting for the checks, for example during a backup, may have taken hours.
  await assertNodeTurnMayBegin(node, context);
  // Once an upgrade has begun, the node's present state may include its damage.
  const turn = readTurn(context.state(), node);
  const firstBaseline = turn.upgrade === 'untouched' ? undefined : turn.baseline;
  const skipReason = findNodeSkipReason(getNodeOrThrow(cluster, node), config, context.state().only);
  const planned =
    skipReason === undefined
      ? buildNodePlan(node, cluster, config, isCanaryStillDue(node, cluster, context))
      : { kind: 'left' as const, reason: skipReason };
  if (planned.kind === 'left') {
    if (getPurpose(config).kind === 'node-rollback')
      throw new PauseError('rollback.failed', {
        headline: `${node} cannot be rolled back`,
        evidence: planned.reason.why,
        advice: rich`${planned.reason.remedy ?? 'fix that'}; then: ${cmd`proxroll resume`}`,
      });
    if (getNodeOrThrow(cluster, node).host.answered) {
      await recordPartialUpgrade(node, context);
      await reportRejectedPartialInstalls(buildNodeStepId(node, 'upgrade'), context);
      if (firstBaseline !== undefined && !isNodeExcluded(config, node)) await verifySkippedNode(node, firstBaseline, context);
    }
    await warnOfUnavailableSecurityUpdatesOn(node, planned.reason.leftByApproval ?? [], context);
    const { why, remedy, causes } = planned.reason;
    const needsAdvice = findNodeLimit(config, node) !== undefined && causes === undefined && remedy !== undefined;
    const skip: readonly Cause[] = needsAdvice ? [{ code: 'turn.skipped', headline: why, advice: remedy }] : (causes ?? [toRemark(why)]);
    const isUpToDate = isSkippedAsUpToDate(planned.reason);
    const packages = isUpToDate ? getInstalledPackages(node, context.state()).set.changes.length : 0;
    await context.record({
      type: 'node.done',
      machine: node,
      packages,
      rebooted: false,
      ...describeTurnEnd(node, packages === 0 ? skip : [], context.state()),
      ...(isUpToDate && packages === 0 ? { upToDate: true } : {}),
    });
    return undefined;
  }
  const nodePlan = addCanariesToTurn(planned.nodePlan, cluster, context);
  await admitNodePlan(nodePlan, cluster, context);
  const osds = listNodeOsds(cluster, node);
  // A kernel rollback asks Ceph after its pin.
  if (nodePlan.rebootReasons.length > 0 && osds.length > 0 && findNodeRollback(config)?.kind !== 'kernel')
    await assertOsdsSafeToStop(node, osds, context);
  const scope = nodePlan.drained ? getDrainScope(nodePlan.steps) : 'none';
  const first = planStepsUpToAndIncludingUpgrade(node, cluster, config, nodePlan.set, scope, nodePlan.rebootReasons);
  const restartedVmids = context.state().returned.map(({ change }) => change.vmid);
  const earlyVmids = nodePlan.rebootReasons.length > 0 ? await readEarlyShutdownVmids(node, context) : [];
  const steps = scheduleGuestShutdown(first, node, nodePlan.set, cluster, config, restartedVmids).map((step) =>
    step.kind === 'drain' && earlyVmids.length > 0 ? { ...step, earlyVmids } : step,
  );
  await recordTurnBaselines(node, steps, cluster, context);
  const afterReboot = firstBaseline ?? (await carryUnverifiedDamage(node, buildTurnBaseline(nodePlan, cluster, config), cluster, context));
  // Only a reboot can bring back what the running kernel may have broken. Until then, the kernel's record keeps that demand.
  const before =
    nodePlan.rebootReasons.length > 0 || getPurpose(config).kind === 'node-rollback'
      ? afterReboot
      : (firstBaseline ?? (await carryUnverifiedDamage(node, buildNodeHealthBaseline(node, cluster), cluster, context)));
  await probeCanaries(nodePlan, cluster, context);
  const wave: PlannedStepGroup = { wave: buildWaveName('before', node), steps, before };
  return recordTogether(recordNewKernel(node, 'planned', nodePlan.set, afterReboot, cluster, context), recordWave(wave, context));
}

/** The run must not go on to the next node if an interrupted upgrade has damaged this one, even though it has no more work here. */
async function verifySkippedNode(node: string, before: NodeHealthBaseline, context: RunContext): Promise<void> {
  const step: Step = { id: buildNodeStepId(node, 'rejoin'), kind: 'rejoin', machine: node, why: 'its upgrade was interrupted', before };
  await recordWave({ wave: buildWaveName('again', node), steps: [step] }, context);
  await executeStep(step, context);
}

export async function planRebootWave(node: string, before: PlannedStepGroup, context: RunContext): Promise<PlannedStepGroup> {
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
  const wasDrained = hasPlannedDrain(node, context) || findWave(context.state(), 'after', node) !== undefined;
  const emptied = isEmpty ? 'yes' : wasDrained ? 'partly' : 'no';
  const baseline = before.before && addRecentKernelErrors(cluster, node, before.before, config);
  const planned = planStepsAfterUpgrade(node, cluster, reasons, emptied, config, baseline);
  // If the drain left guests running until the reboot, the step that shuts them down is kept even if none is running now. The node may have
  // just booted and be about to start them.
  const stopsLate = isSpared || (shutDown.length > 0 && (await readEarlyShutdownVmids(node, context)).length === 0);
  const steps = stopsLate ? deferGuestShutdown(planned, node) : planned;
  await admitRebootSteps(node, steps, cluster, context);
  await recordTurnBaselines(node, steps, cluster, context);
  const isCephOutdated = reasons.length === 0 && predictOutdatedCephDaemons(node, cluster, getUpgradePackages(before, context)).length > 0;
  const wave: PlannedStepGroup = {
    wave: buildWaveName('after', node),
    steps: [...steps, ...listPlannedCanarySteps(node, context)],
    ...(left === undefined ? {} : { left: String(formatCause(left)), causes: [left] }),
    ...omitUndefined({ lacksShutdownPolicy: decision.lacksShutdownPolicy }),
    ...(isCephOutdated ? { hasOutdatedCeph: true } : {}),
  };
  const stage = reasons.length === 0 ? 'planned' : 'rebooting';
  return recordTogether(
    recordNewKernel(node, stage, getUpgradePackages(before, context), baseline, cluster, context),
    recordWave(wave, context),
  );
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

/** Writes a kernel's record beside a journal entry, because each write waits for the disk. Both have ended when this returns or throws. */
export async function recordTogether<T>(kernelRecord: Promise<void>, journalEntry: Promise<T>): Promise<T> {
  await Promise.allSettled([kernelRecord, journalEntry]);
  await kernelRecord;
  return journalEntry;
}

export async function recordWave(planned: PlannedStepGroup, context: RunContext): Promise<PlannedStepGroup> {
  await context.record({ type: 'steps.planned', ...planned });
  return planned;
}

export function getUpgradePackages(before: PlannedStepGroup, context: RunContext): PackageSet {
  const planned = before.steps.find((step) => step.kind === 'upgrade');
  // The state of a finished step has the packages that it really installed.
  const upgrade = planned && (context.state().steps.get(planned.id)?.step ?? planned);
  return upgrade?.kind === 'upgrade' ? upgrade.set : { changes: [], removals: [], keptBack: [] };
}
