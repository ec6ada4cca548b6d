/**
 * Drains a node again when a run resumes before the node's upgrade or reboot. Guests may have been started on the node in the meantime, by
 * an administrator or at boot after a power failure. A pause also removes the node's reboot alert timers, which must be set again.
 */
import { upgradeUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type Step, type StepKind } from '../../../model/plan/step.ts';
import { planStepsToRepeatOnResume } from '../plan/node-steps.ts';
import {
  hasGuestsLeftToShutDown,
  excludeShutdownGuestsFromDrains,
  addGuestShutdownStepOnResume,
  findEarlyShutdownReason,
} from '../plan/guest-shutdown.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { waitForIdleHaManager, freshClusterStateMaxAgeMs, waitForNodeFacts, waitForOtherNodesOnline } from '../steps/wait-for-checks.ts';
import { planOsdStartOnResume, tryStartingOsdsUnlessRebooting } from '../steps/ceph/ceph-start-osds.ts';
import { hasBootedSinceStepStart } from './interrupted-boot.ts';
import { recordPartialUpgrade } from './admit-turn.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import { getDrainScope, listHaRestartingUpgrades, type DrainScope } from '../../../model/plan/drain-scope.ts';
import { buildWaveName } from '../../../engine/journal/turn-waves.ts';

/**
 * Repeats the drain before the node's upgrade, or waits for the HA manager if the upgrade restarts its services. Does nothing if the
 * upgrade is running or finished, or if the first drain is still in progress.
 *
 * @param afterPause Whether the run was paused. An upgrade that was interrupted by a reboot is only repeated after a pause, which gives the
 *   administrator a chance to inspect the node.
 * @throws PauseError
 */
export async function drainAgainBeforeUpgrade(
  node: string,
  before: PlannedStepGroup,
  context: RunContext,
  afterPause: boolean,
): Promise<void> {
  const upgrade = findStepOfKind(before, 'upgrade');
  const drain = findStepOfKind(before, 'drain');
  if (upgrade === undefined || isStepDone(upgrade, context) || (drain !== undefined && !isStepDone(drain, context))) return;
  const cluster = await waitForNodeFacts(node, context, freshClusterStateMaxAgeMs);
  if (listOwnUnits(node, cluster).some((unit) => unit.startsWith(upgradeUnitName(context.state().run)))) return;
  const booted = hasBootedSinceStepStart(upgrade, cluster, context) === true;
  if (booted && !afterPause) return;
  // An upgrade that has not begun checks the votes itself.
  if (context.state().steps.get(upgrade.id)?.status === 'in-flight') await waitForOtherNodesOnline(node, cluster, context);
  if (drain === undefined && upgrade.kind === 'upgrade' && listHaRestartingUpgrades(upgrade.set).length > 0)
    await waitForIdleHaManager(node, context);
  const emptied = drain === undefined ? [] : planRepeatedDrain(node, cluster, before, context, getDrainScope([drain]));
  // The repeated step counts as not begun, and the run may end before it does.
  if (booted) await recordPartialUpgrade(node, context);
  await executeRepeatedSteps(node, booted ? [...emptied, buildRepeatedUpgradeStep(upgrade, context)] : emptied, context);
}

/**
 * Repeats the drain before the node's reboot, unless the node has already rebooted.
 *
 * @throws PauseError
 */
export async function drainAgainBeforeReboot(node: string, after: PlannedStepGroup, context: RunContext): Promise<void> {
  const reboot = findStepOfKind(after, 'reboot');
  if (reboot === undefined || isStepDone(reboot, context)) return;
  // The OSDs that an interrupted proxroll process had stopped are started first, because waiting for the node's state can take long and may
  // pause the run.
  await tryStartingOsdsUnlessRebooting(node, context);
  const cluster = await waitForNodeFacts(node, context);
  if (hasBootedSinceStepStart(reboot, cluster, context) === true) return;
  const startOsds = await planOsdStartOnResume(node, context);
  await executeRepeatedSteps(node, [...startOsds, ...planRepeatedDrain(node, cluster, after, context)], context);
}

/**
 * Repeats the drain before the node is handed over for manual maintenance. Does nothing if the first drain is still in progress.
 *
 * @throws PauseError
 */
export async function drainAgainBeforeHandover(node: string, before: PlannedStepGroup, context: RunContext): Promise<void> {
  const drain = findStepOfKind(before, 'drain');
  if (drain === undefined || !isStepDone(drain, context)) return;
  const cluster = await waitForNodeFacts(node, context, freshClusterStateMaxAgeMs);
  await executeRepeatedSteps(node, planRepeatedDrain(node, cluster, before, context), context);
}

/**
 * Puts the node back into HA maintenance mode if a pause ended that mode in the middle of a repeated drain. Otherwise the drain would wait
 * for HA guests that the HA manager has no reason to move.
 */
export async function restoreHaMaintenanceForDrain(node: string, context: RunContext): Promise<void> {
  const { steps, temporaryChanges } = context.state();
  const own = [...steps.values()].filter(({ step }) => step.machine === node);
  const maintenance = own.find(({ step }) => step.kind === 'maintenance-on');
  const isDraining = own.some(({ step, status }) => step.kind === 'drain' && status === 'in-flight');
  const isInMaintenance = temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node);
  if (maintenance?.status === 'done' && isDraining && !isInMaintenance) await executeRepeatedSteps(node, [maintenance.step], context);
}

/**
 * Returns whether the run has ever planned a drain of the node. That includes the attempt before a pause,
 * which may have moved guests although the node would now need no drain.
 */
export function hasPlannedDrain(node: string, context: RunContext): boolean {
  return context.state().steps.has(buildNodeStepId(node, 'drain'));
}

function planRepeatedDrain(
  node: string,
  cluster: ClusterState,
  wave: PlannedStepGroup,
  context: RunContext,
  scope: DrainScope = 'all',
): readonly Step[] {
  const { steps: known, temporaryChanges } = context.state();
  const isSpared =
    hasGuestsLeftToShutDown(wave.steps, (step) => isStepDone(step, context)) ||
    sparesNewlyStartedGuests(findStepOfKind(wave, 'upgrade'), context);
  const again = planStepsToRepeatOnResume(node, cluster, context.runtime.config, wave.steps, temporaryChanges, isSpared, scope);
  const last = findStepOfKind(wave, 'stop-guests');
  const steps = isSpared ? excludeShutdownGuestsFromDrains(again) : last === undefined ? again : addGuestShutdownStepOnResume(again, last);
  return steps.filter(({ id }) => known.get(id)?.status !== 'waiting');
}

/**
 * Returns whether the repeated drain may leave guests with a shutdown policy running during the upgrade. This matters if the first drain
 * found no such guests, and some have been started since.
 */
function sparesNewlyStartedGuests(upgrade: Step | undefined, { runtime }: RunContext): boolean {
  return upgrade?.kind === 'upgrade' && runtime.config.drain !== 'always' && findEarlyShutdownReason(upgrade.set) === undefined;
}

async function executeRepeatedSteps(node: string, steps: readonly Step[], context: RunContext): Promise<void> {
  if (steps.length > 0) await context.record({ type: 'steps.planned', wave: buildWaveName('again', node), steps });
  for (const step of steps) await executeStep(step, context);
}

/**
 * Builds the step that retries an interrupted upgrade. It records whether dpkg was healthy before the first attempt, which allows the retry
 * to repair the packages that were left half installed.
 */
function buildRepeatedUpgradeStep(upgrade: Step, context: RunContext): Step {
  const state = context.state().steps.get(upgrade.id);
  const whole = state?.status === 'in-flight' && state.remembered['whole'] === true;
  return upgrade.kind === 'upgrade' && whole ? { ...upgrade, wholeBefore: true } : upgrade;
}

function findStepOfKind(wave: PlannedStepGroup, kind: StepKind): Step | undefined {
  return wave.steps.find((step) => step.kind === kind);
}

function isStepDone(step: Step, context: RunContext): boolean {
  return context.state().steps.get(step.id)?.status === 'done';
}

function listOwnUnits(node: string, cluster: ClusterState): readonly string[] {
  const { host } = getNodeOrThrow(cluster, node);
  return host.answered && host.facts.ourUnits.known ? host.facts.ourUnits.value : [];
}
