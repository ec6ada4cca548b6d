/** Submits what the node stage plans again in the middle of a run for admission. A refusal throws a `PauseError`. */
import { dpkgAuditQuery, installedPackagesQuery, listPackagesNeedingReinstall, type InstalledVersions } from '../../../clients/apt/dpkg.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { withAddedPackages } from '../../../engine/turns/machine-changes.ts';
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import { addEffectsOfNodeSteps, admitNodeSteps, admitRevisedPlan, getAdmittedPlan } from '../../../engine/approval/admit-revision.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import {
  diffPackageSets,
  emptyPackageSet,
  isPackageChangePending,
  isPackageSubset,
  stripArchitecture,
  type PackageSet,
} from '../../../model/packages/package-set.ts';
import type { NodePlan } from '../../../model/plan/plan.ts';
import { replaceNodePlan, reviseNodePlan } from '../../../model/plan/revise-plan.ts';
import { buildNodeStepId, type RestartCephStep, type Step } from '../../../model/plan/step.ts';
import { admitLateRestart, isRunBoundToPlan } from '../../../gates/approval/plan-revision.ts';
import { formatNodeRebootCommand } from '../../../model/restart-facts/restart-need.ts';
import type { RebootDecision } from '../plan/reboot/reboot-decision.ts';
import { omitWithheldUpdates } from '../../../model/packages/withheld.ts';
import type { Cause } from '../../../model/run/cause.ts';
import { readTurn } from '../../../engine/turns/turn-state.ts';
import { tryStartingOsdsUnlessRebooting } from '../steps/ceph/ceph-start-osds.ts';
import { waitForNodeFacts } from '../steps/wait-for-checks.ts';
import { hasBootedSinceStepStart } from './interrupted-boot.ts';

/** Admits the plan that is made for a node when its turn begins. */
export async function admitNodePlan(fresh: NodePlan, cluster: ClusterState, context: RunContext): Promise<void> {
  const { node, set, steps } = fresh;
  const plan = getAdmittedPlan(context);
  // An update that was rejected after the plan was made is meant to be missing.
  const planned = omitWithheldUpdates(plan.nodePlans.find((nodePlan) => nodePlan.node === node)?.set ?? set, set);
  const hasShrunk = isPackageSubset(set, planned) && !isPackageSubset(planned, set);
  const isApplied = hasShrunk && isRestAlreadyInstalled(planned, set, await runQuery(getHostShell(context, node), installedPackagesQuery));
  const revised = addEffectsOfNodeSteps(replaceNodePlan(plan, fresh), node, steps, cluster, context);
  await admitRevisedPlan(revised, context, hasShrunk && !isApplied ? node : undefined);
  if ((await recordInterruptedUpgrade(node, planned, set, context)) || !isApplied) return;
  const headline = `someone else has already applied some of the planned updates: ${diffPackageSets(planned, set).gone}`;
  await context.record({ type: 'warned', subject: node, headline, advice: '' });
}

/**
 * Journals the packages that an interrupted upgrade of this run has installed, because the node's new plan no longer has them.
 *
 * @returns False if the run has not begun to upgrade the node.
 */
async function recordInterruptedUpgrade(node: string, planned: PackageSet, rest: PackageSet, context: RunContext): Promise<boolean> {
  if (readTurn(context.state(), node).upgrade === 'untouched') return false;
  const shell = getHostShell(context, node);
  const installed = await runQuery(shell, installedPackagesQuery);
  const listed = planned.changes.filter(
    (change) => rest.changes.every(({ name }) => name !== change.name) && !isPackageChangePending(change, installed),
  );
  // dpkg lists a new package with its version as soon as it begins to unpack it.
  const hasNewPackages = listed.some(({ from }) => from === undefined);
  const unfinished = hasNewPackages ? listPackagesNeedingReinstall(await runQuery(shell, dpkgAuditQuery)) : [];
  const changes = listed.filter(({ name }) => !unfinished.includes(name));
  if (changes.length > 0) await context.record({ type: 'packages.added', machine: node, changes, wereInstalled: true });
  return true;
}

/** Does the same without a new plan: before the upgrade step is replaced, or if an administrator has completed it. */
export async function recordPartialUpgrade(node: string, context: RunContext): Promise<void> {
  const upgrade = context.state().steps.get(buildNodeStepId(node, 'upgrade'))?.step;
  if (upgrade?.kind !== 'upgrade') return;
  await recordInterruptedUpgrade(node, withAddedPackages(upgrade.set, node, context.state()), emptyPackageSet, context);
}

function isRestAlreadyInstalled(planned: PackageSet, set: PackageSet, installed: InstalledVersions): boolean {
  const rest = new Set(set.changes.map(({ name }) => name));
  return (
    planned.changes.every((change) => rest.has(change.name) || !isPackageChangePending(change, installed)) &&
    planned.removals.every((name) => set.removals.includes(name) || installed[stripArchitecture(name)] === undefined)
  );
}

/**
 * Turns a reboot that the plan did not announce into remaining work. A bound run goes on to `admitRebootSteps` instead, which pauses it, so
 * that its operator can accept the reboot.
 */
export function deferUnannouncedReboot(node: string, decision: RebootDecision, context: RunContext): RebootDecision {
  const request = { admitted: getAdmittedPlan(context), run: context.state(), config: context.runtime.config };
  if (decision.reasons.length === 0 || isRunBoundToPlan(request.run, request.config) || admitLateRestart(node, request.admitted))
    return decision;
  const left: Cause = {
    code: 'restart.due',
    headline: `a reboot is due (${decision.reasons.join('; ')}) but the plan did not announce it`,
    advice: formatNodeRebootCommand(node),
  };
  return { reasons: [], left };
}

/** Admits the reboot that is decided after a node's upgrade, which the plan could only predict, and the guests that it interrupts. */
export async function admitRebootSteps(node: string, steps: readonly Step[], cluster: ClusterState, context: RunContext): Promise<void> {
  const reboot = steps.find(({ kind }) => kind === 'reboot');
  if (reboot === undefined) return;
  const plan = reviseNodePlan(getAdmittedPlan(context), node, (nodePlan) =>
    nodePlan.steps.some(({ id }) => id === reboot.id)
      ? nodePlan
      : {
          ...nodePlan,
          steps: [...nodePlan.steps.filter(({ id }) => steps.every((step) => step.id !== id)), ...steps],
          rebootReasons: [reboot.why],
        },
  );
  await admitRevisedPlan(addEffectsOfNodeSteps(plan, node, steps, cluster, context), context);
}

/**
 * Admits the journaled steps of a half-finished node after a pause, during which guests may have started or got another policy. Once the
 * upgrade or reboot has happened, the remaining steps only restore service, and nothing may hold them up.
 */
export async function admitResumedSteps(node: string, { steps }: PlannedStepGroup, context: RunContext): Promise<void> {
  const main = steps.find(({ kind }) => kind === 'upgrade' || kind === 'reboot');
  if (main === undefined || (context.state().steps.get(main.id)?.status ?? 'done') === 'done') return;
  let cluster = context.getClusterState();
  if (main.kind === 'reboot') {
    if (hasBootedSinceStepStart(main, cluster, context) === undefined) {
      // The wait may pause the run, which must not leave OSDs stopped.
      await tryStartingOsdsUnlessRebooting(node, context);
      cluster = await waitForNodeFacts(node, context);
    }
    if (hasBootedSinceStepStart(main, cluster, context) === true) return;
  }
  await admitNodeSteps(node, steps, cluster, context);
}

export function admitCephRestarts(restarts: readonly RestartCephStep[], context: RunContext): Promise<void> {
  let plan = getAdmittedPlan(context);
  for (const restart of restarts)
    plan = reviseNodePlan(plan, restart.machine, (nodePlan) => ({ ...nodePlan, steps: replaceOrAppend(nodePlan.steps, restart) }));
  return admitRevisedPlan(plan, context);
}

function replaceOrAppend(steps: NodePlan['steps'], step: RestartCephStep): NodePlan['steps'] {
  return steps.some(({ id }) => id === step.id) ? steps.map((other) => (other.id === step.id ? step : other)) : [...steps, step];
}
