/** One node's turn: it is looked at anew, emptied and patched, and what the upgrade left behind decides whether it reboots. */
import { isUpToDate } from '../../../model/plan/plan.ts';
import { installedPackagesQuery, type InstalledVersions } from '../../../clients/apt/dpkg.ts';
import { bootIdQuery } from '../../../clients/linux/host.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { PauseError } from '../../../model/run/pause.ts';
import {
  stripArchitecture,
  isPackageChangePending,
  diffPackageSets,
  getPackageSetFingerprint,
  type PackageSet,
} from '../../../model/packages/package-set.ts';
import { getNodeBootId, getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { NodeBaseline, Step } from '../../../model/plan/step.ts';
import { buildNodeBaseline, listGuestsToEvacuate, listNodeOsds } from '../discovery/node-selectors.ts';
import { planStepsAfterUpgrade, planStepsThroughUpgrade } from '../plan/node-steps.ts';
import { listGuestsToShutDown, isGuestShutdownPending, deferGuestShutdown, scheduleGuestShutdown } from '../plan/guest-shutdown.ts';
import { buildNodePlan, findNodeSkipReason } from '../plan/plan.ts';
import { decideReboot } from '../plan/reboot-decision.ts';
import { assertOsdsSafeToStop } from '../steps/ceph-noout.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import {
  freshStateMaxAgeMs,
  mustCheckBeforePreparingReboot,
  mayBeMissingQuorumVotes,
  waitForNodeFacts,
  waitForNodeChecksToPass,
} from '../steps/wait-for-checks.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { drainAgainBeforeReboot, drainAgainBeforeUpgrade } from './drain-again.ts';
import { listRestartedGuests } from './restarted-guests.ts';
import { waitForRecoveryGate, recordGuestBaselines } from '../../../engine/safety/recovery-gate.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { assertTimeForNodeTurn, getMaxWaitBeforeRebootMs } from './time-budget.ts';
import { executeStepsConcurrently } from './waves.ts';
import type { PlannedWave } from '../../../engine/journal/run-state.ts';

/** @param afterPause a pause has undone temporary changes, so a node that was not patched yet is planned anew @throws PauseError, ProcessStoppedError */
export async function runNodeTurn(node: string, context: RunContext, afterPause: boolean): Promise<void> {
  if (context.state().nodesDone.some((done) => done.node === node)) return;
  let before = findWave(context, `before:${node}`);
  if (before === undefined || (afterPause && !hasUpgradeStarted(before, context))) {
    const planned = await planUpgradeWave(node, context);
    if (planned === 'nothing-to-do') return;
    before = planned;
  } else await drainAgainBeforeUpgrade(node, before, context, afterPause);
  const wave = before;
  const relyAgain = () => drainAgainBeforeUpgrade(node, wave, context, afterPause);
  const emptyStill = async () => {
    // A boot in between is told by the upgrade.
    if ((await runQuery(getHostShell(context, node), bootIdQuery)) === getNodeBootId(context.getClusterState(), node)) await relyAgain();
  };
  for (const step of wave.steps) {
    const begins = step.kind === 'upgrade' && context.state().steps.get(step.id)?.status === 'waiting';
    // After such a wait guests may run on the node again.
    if (begins && (await waitIfVotesAreMissing(node, context))) await relyAgain();
    await executeStep(step, context, step.kind === 'upgrade' ? emptyStill : undefined);
  }
  const earlier = findWave(context, `after:${node}`);
  const after = earlier ?? (await planRebootWave(node, before, context));
  if (earlier !== undefined) await drainAgainBeforeReboot(node, after, context);
  const goesDown = after.steps.some(({ id, kind }) => kind === 'reboot' && context.state().steps.get(id)?.status === 'waiting');
  // All else that speaks against it is told by the steps.
  if (goesDown && mustCheckBeforePreparingReboot(node, context))
    await waitForNodeChecksToPass(node, context, { reboots: true }, freshStateMaxAgeMs, await getMaxWaitBeforeRebootMs(node, context));
  for (const steps of groupConcurrentSteps(after.steps)) await executeStepsConcurrently(steps, context);
  await waitForRecoveryGate(node, context);
  const rebooted = after.steps.some((step) => step.kind === 'reboot');
  await context.record({
    type: 'node.done',
    node,
    packages: getUpgradePackages(before).changes.length,
    rebooted,
    left: after.left === undefined ? [] : [after.left],
  });
}

/** Once the node is back, its HA maintenance ends and old kernels go while its guests come home. */
function groupConcurrentSteps(steps: readonly Step[]): readonly (readonly Step[])[] {
  const atLast = steps.filter((step) => {
    // Which other packages are still in use is seen when all guests are back.
    return step.kind === 'maintenance-off' || step.kind === 'return' || (step.kind === 'clean-up' && step.what !== 'autoremove');
  });
  return [...new Set(steps.map((step) => (atLast.includes(step) ? atLast : [step])))];
}

/**
 * A node that was lost while this one was emptied is found before packages change, not only before the reboot. One local question tells whether a
 * vote is missing; only then everything is looked at.
 * @returns whether it was
 * @throws PauseError
 */
async function waitIfVotesAreMissing(node: string, context: RunContext): Promise<boolean> {
  if (!(await mayBeMissingQuorumVotes(context))) return false;
  await waitForNodeChecksToPass(node, context);
  return true;
}

async function planUpgradeWave(node: string, context: RunContext): Promise<PlannedWave | 'nothing-to-do'> {
  const { config } = context.runtime;
  await assertTimeForNodeTurn(node, context);
  const snapshot = await waitForNodeChecksToPass(node, context, {}, 0, minutesToMs(config.deadlines.drain));
  // Waiting for a backup may have taken the time.
  await assertTimeForNodeTurn(node, context);
  const leave = findNodeSkipReason(getNodeOrThrow(snapshot, node), config, context.state().only);
  const planned = leave === undefined ? buildNodePlan(node, snapshot, config) : { kind: 'left' as const, reason: leave };
  if (planned.kind === 'left') {
    await context.record({
      type: 'node.done',
      node,
      packages: 0,
      rebooted: false,
      left: [planned.reason.why],
      ...(isUpToDate(planned.reason) ? { upToDate: true } : {}),
    });
    return 'nothing-to-do';
  }
  const { track } = planned;
  await assertPackagesAsPlanned(node, track.set, context);
  const osds = listNodeOsds(snapshot, node);
  if (track.rebootReasons.length > 0 && osds.length > 0) await assertOsdsSafeToStop(node, osds, context);
  const first = planStepsThroughUpgrade(node, snapshot, config, track.set, track.drained, track.rebootReasons);
  const steps = scheduleGuestShutdown(first, node, track.set, snapshot, config);
  await probeBeforeDrain(node, steps, snapshot, context);
  return recordWave({ wave: `before:${node}`, steps, before: buildNodeBaseline(node, snapshot) }, context);
}

/** Kernel errors from while the node was emptied and patched are not new after the reboot. */
function addRecentKernelErrors(snapshot: ClusterState, node: string, before: NodeBaseline): NodeBaseline {
  const { kernelErrors } = buildNodeBaseline(node, snapshot);
  if (before.kernelErrors === undefined || kernelErrors === undefined) return before;
  return { ...before, kernelErrors: [...new Set([...before.kernelErrors, ...kernelErrors])] };
}

async function planRebootWave(node: string, before: PlannedWave, context: RunContext): Promise<PlannedWave> {
  const snapshot = await waitForNodeFacts(node, context);
  const { reasons, left } = decideReboot(node, snapshot, context.runtime.config, getUpgradePackages(before));
  const wasEmptied = before.steps.some((step) => step.kind === 'drain');
  // After a power cut guests that were stopped have started with the node, and somebody may have started another there.
  const { config } = context.runtime;
  const isSpared = isGuestShutdownPending(before.steps, () => false);
  const shutDown = listGuestsToShutDown(node, snapshot, config);
  const back = listGuestsToEvacuate(snapshot, node, config).filter((guest) => !isSpared || !shutDown.includes(guest));
  const emptied = !wasEmptied ? 'no' : back.length === 0 ? 'yes' : 'and-used-again';
  const planned = planStepsAfterUpgrade(
    node,
    snapshot,
    reasons,
    emptied,
    config,
    before.before && addRecentKernelErrors(snapshot, node, before.before),
  );
  // A guest that was spared may be down for a moment, as its node has just booted.
  const steps = isSpared || shutDown.length > 0 ? deferGuestShutdown(planned, node) : planned;
  await probeBeforeDrain(node, steps, snapshot, context);
  return recordWave({ wave: `after:${node}`, steps, ...(left === undefined ? {} : { left }) }, context);
}

async function probeBeforeDrain(node: string, steps: readonly Step[], snapshot: ClusterState, context: RunContext): Promise<void> {
  if (!steps.some(({ kind }) => kind === 'drain')) return;
  await recordGuestBaselines(node, listRestartedGuests(node, snapshot, context.state().plan, context.runtime.config), context);
}

async function recordWave(planned: PlannedWave, context: RunContext): Promise<PlannedWave> {
  await context.record({ type: 'steps.planned', ...planned });
  return planned;
}

/** Repositories may change during a run, and between two maintenance windows they do so as a rule. @throws PauseError unless policy takes other packages than planned */
async function assertPackagesAsPlanned(node: string, set: PackageSet, context: RunContext): Promise<void> {
  const { plan, approved, waitedForWindow } = context.state();
  const planned = plan?.tracks.find((track) => track.node === node)?.set;
  if (planned === undefined || getPackageSetFingerprint(planned) === getPackageSetFingerprint(set)) return;
  const { added, gone } = diffPackageSets(planned, set);
  const warn = (what: string) => context.record({ type: 'warned', subject: node, what, next: '' });
  if (added === 'none' && isRestAlreadyInstalled(planned, set, await runQuery(getHostShell(context, node), installedPackagesQuery)))
    return warn(`part of what was planned for it is done already, by somebody else: ${gone}`);
  if (context.runtime.config.moved_packages === 'go-on' || (waitedForWindow === true && approved === undefined))
    return warn(`it gets other packages than planned; new: ${added}; gone: ${gone}`);
  throw new PauseError('plan.moved', {
    what: `${node} would now get other packages than planned`,
    seen: `new: ${added}; gone: ${gone}`,
    next: 'proxroll cancel, then start again to plan with the packages as they are now; or set moved_packages: go-on, then: proxroll resume',
  });
}

/** Whether all that was planned and is not pending any more was installed by somebody else. */
function isRestAlreadyInstalled(planned: PackageSet, set: PackageSet, installed: InstalledVersions): boolean {
  const rest = new Set(set.changes.map(({ name }) => name));
  return (
    planned.changes.every((change) => rest.has(change.name) || !isPackageChangePending(change, installed)) &&
    planned.removals.every((name) => set.removals.includes(name) || installed[stripArchitecture(name)] === undefined)
  );
}

function getUpgradePackages(before: PlannedWave): PackageSet {
  const upgrade = before.steps.find((step) => step.kind === 'upgrade');
  return upgrade?.kind === 'upgrade' ? upgrade.set : { changes: [], removals: [], keptBack: [] };
}

/** From then on the node is followed to the end, never planned anew. */
function hasUpgradeStarted(before: PlannedWave, context: RunContext): boolean {
  const { steps, waves } = context.state();
  const started = before.steps.some((step) => step.kind === 'upgrade' && steps.get(step.id)?.status !== 'waiting');
  return started || waves.some((wave) => wave.wave === before.wave.replace('before:', 'after:'));
}

function findWave(context: RunContext, wave: PlannedWave['wave']): PlannedWave | undefined {
  return context.state().waves.find((planned) => planned.wave === wave);
}
