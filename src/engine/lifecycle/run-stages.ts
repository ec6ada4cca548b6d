/** Runs the stages in order: first planning, then the nodes, then the machines of each later stage. */
import type { RunEventPayload } from '../../model/run/event.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { listPostRunGuestProblems } from '../../model/guests/final-guest-state.ts';
import {
  isChangeForNonNodeMachine,
  getTemporaryChangeId,
  formatUnrevertedChange,
  type TemporaryChange,
} from '../../model/run/temporary-change.ts';
import type { MachinePatchStatus } from '../../model/metrics.ts';
import {
  listSkippedUpdatesOfPlannedMachines,
  isEmptyPlan,
  isSkippedAsUpToDate,
  type SkippedMachine,
  type Plan,
} from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isMachineStep } from '../../model/plan/step.ts';
import { markGuestsToPatchBeforeNodes } from '../machines/before-nodes.ts';
import { wasOnlyWorkLeftUndone } from '../machines/remaining-work.ts';
import type { RunContext } from '../run-context.ts';
import { patchStageMachines, isMachineFinishedOrSkipped, executeMachineStep } from '../machines/machine-turns.ts';
import { runOrReturnSkipReason } from '../steps/failures.ts';
import { checkFinalHealth } from '../safety/final-health-check.ts';
import { revertTemporaryChanges } from './revert-changes.ts';
import type { Runtime, MachinePatchStage } from '../runtime.ts';
import { shouldReplanWithNewPackages, type MachinePatchOutcome } from '../journal/run-state.ts';
import { readRunCveResults } from '../cves/run-fixes.ts';
import { hasRunFailuresOrHealthProblems } from '../../gates/recovery.ts';
import { listPlannedHooks, markMachineWithHooks } from '../hooks/plan-hooks.ts';
import { listUnfinishedHooks, runHooksAfterRun, runHooksBeforeRun } from '../hooks/whole-run-hooks.ts';
import { endAllDisruptions } from '../safety/disruptions.ts';
import type { DisruptionOutcome } from '../../model/run/disruption.ts';
import type { HealthProblem } from '../../model/run/health.ts';

/**
 * Runs every stage, skipping the steps that the journal already records as done.
 *
 * @param planRun - Creates and journals the plan if the run has none yet. It throws if the plan is not allowed to run.
 * @throws PauseError, ProcessStoppedError or CancelRequestedError if the run must stop.
 */
export async function runAllStages(
  context: RunContext,
  wasPaused: boolean,
  planRun: (cluster: ClusterState) => Promise<void>,
): Promise<void> {
  const { nodes, later } = context.runtime.stages;
  const isPlanned = context.state().plan !== undefined;
  const needsFreshLists = isPlanned && wasPaused && shouldReplanWithNewPackages(context.state());
  // The hooks with `for: run` normally run before planning, so that they can power on machines that the plan should include. If the run
  // needs an approved plan, they run only after the plan has been found to match, because the approval also covers the hooks.
  const awaitsAdmission = !isPlanned && context.state().approved !== undefined;
  if (!awaitsAdmission) await runHooksBeforeRun(context);
  const [ready, refreshed] = await Promise.allSettled([
    nodes.prepare(context, wasPaused),
    isPlanned && !needsFreshLists ? Promise.resolve() : refreshMachines(context.getClusterState(), context, needsFreshLists),
  ]);
  if (ready.status === 'rejected') throw ready.reason;
  if (refreshed.status === 'rejected') throw refreshed.reason;
  if (!isPlanned) await planRun(ready.value);
  if (awaitsAdmission) await runHooksBeforeRun(context);
  for (const stage of later) await patchStageMachines(stage, context, 'before-nodes');
  await nodes.execute(context, wasPaused);
  for (const stage of later) await patchStageMachines(stage, context, 'after-nodes');
  // Leftover temporary changes are reverted once more, because a machine that was unreachable or failed to start may have recovered.
  await revertTemporaryChanges(
    context
      .state()
      .loans.filter(
        (change) => isChangeForNonNodeMachine(change) || isStoppedForOwnTurn(change, context) || mayHaveStoppedSince(change, context),
      ),
    context,
  );
  await endAllDisruptions(context);
}

/** Returns true if the guest was stopped for its own update, and not for the reboot of its node. */
function isStoppedForOwnTurn(change: TemporaryChange, context: RunContext): boolean {
  return change.kind === 'guest-stopped' && context.state().plan?.machines?.some(({ node }) => node === change.title) === true;
}

/**
 * Returns true if a guest that was still running after its shutdown request may have stopped in the meantime. This is assumed if the run
 * has patched other machines since the request.
 */
function mayHaveStoppedSince(change: TemporaryChange, context: RunContext): boolean {
  if (!('askedAtMs' in change)) return false;
  const { loanedAtMs, nodesDone } = context.state();
  return nodesDone.some(({ stage, atMs }) => stage !== undefined && atMs > (loanedAtMs[getTemporaryChangeId(change)] ?? 0));
}

async function refreshMachines(cluster: ClusterState, context: RunContext, forceRefresh: boolean): Promise<void> {
  const { runtime } = context;
  const { only, approved, waves } = context.state();
  // The package lists are not refreshed for an approved plan, because it was made from fresh lists and newer ones could invalidate it.
  if (only.length > 0 || approved !== undefined) return;
  const planned = forceRefresh ? undefined : waves.find(({ wave }) => wave === 'refresh-machines')?.steps.filter(isMachineStep);
  const steps =
    planned ??
    (await queryAllNonNodeStages(runtime, async (stage) => (await stage.refresh?.(runtime, cluster, context.stop)) ?? []))
      .flatMap(getStageResultsOrEmpty)
      .map(({ step }) => step);
  const pendingSteps = steps.filter(({ node }) => !isMachineFinishedOrSkipped(node, context));
  if (pendingSteps.length === 0) return;
  if (planned === undefined) await context.record({ type: 'steps.planned', wave: 'refresh-machines', steps: pendingSteps });
  const results = await Promise.allSettled(pendingSteps.map((step) => executeMachineStep(step, context)));
  const failed = results.find((result): result is PromiseRejectedResult => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

/**
 * Plans a run over all stages from the current state.
 *
 * @param only - The nodes selected with `--node`. If any are selected, later stages are skipped.
 * @param over - The machines that this run has already finished or skipped. They are left out of the plan.
 */
export async function buildFullPlan(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly string[],
  over: ReadonlySet<string> = new Set(),
): Promise<Plan> {
  const plan = runtime.stages.nodes.plan(cluster, runtime.config, only);
  // A run that only reboots installs nothing on other machines.
  const planned =
    only.length > 0 || runtime.config.upgrade === 'none'
      ? []
      : await queryAllNonNodeStages(runtime, (stage) => stage.plan(runtime, cluster));
  const others = planned.map((result) => ('subject' in result ? { machines: [], left: [result] } : result));
  const machines = others
    .flatMap((other) => other.machines)
    .filter(({ node }) => !over.has(node))
    .map((machine) => markMachineWithHooks(machine, plan, cluster, runtime.config));
  const empty = only.length > 0 || runtime.onlyStages === undefined ? [] : listEmptyStages(runtime, cluster);
  const full: Plan = {
    ...plan,
    ...(machines.length === 0 ? {} : { machines: markGuestsToPatchBeforeNodes(machines, plan) }),
    left: [...plan.left, ...empty, ...others.flatMap((other) => other.left)].map((left) => ({
      ...left,
      why: toSingleLine(left.why, maxReasonLength),
    })),
  };
  const hooks = listPlannedHooks(full, cluster, runtime.config);
  return hooks.length === 0 ? full : { ...full, hooks };
}

/** Lists the selected stages that have no machines configured, so that the plan can point this out to the user. */
function listEmptyStages({ stages, config }: Runtime, cluster: ClusterState): readonly SkippedMachine[] {
  return stages.later
    .filter((stage) => stage.listConfiguredMachines?.(config, cluster)?.length === 0)
    .map(({ name, configHintCommand: linesFrom = 'man proxroll-config' }) => {
      return { subject: name, why: `none are configured; to see an example configuration, run: ${linesFrom}`, lift: linesFrom };
    });
}

export async function readMachinePatchStatuses(runtime: Runtime, cluster: ClusterState): Promise<readonly MachinePatchStatus[]> {
  return (await queryAllNonNodeStages(runtime, async (stage) => (await stage.readPatchStatus?.(runtime, cluster)) ?? [])).flatMap(
    getStageResultsOrEmpty,
  );
}

/**
 * Runs a query concurrently on all stages that follow the node stage. If the query fails for a stage, its result is the reason to skip it.
 */
export function queryAllNonNodeStages<T extends object>(
  runtime: Runtime,
  query: (stage: MachinePatchStage) => Promise<T>,
): Promise<readonly (T | SkippedMachine)[]> {
  return Promise.all(
    runtime.stages.later.map(async (stage) => {
      const result = await runOrReturnSkipReason(stage.name, runtime, () => query(stage));
      return 'why' in result ? { subject: stage.name, ...result } : result;
    }),
  );
}

export function getStageResultsOrEmpty<T>(result: readonly T[] | SkippedMachine): readonly T[] {
  return 'subject' in result ? [] : result;
}

function wasPatched({ packages, rebooted, stage, failed, hasOutdatedCeph, restartedCephDaemons = 0 }: MachinePatchOutcome): boolean {
  if (hasOutdatedCeph === true) return false;
  return packages > 0 || restartedCephDaemons > 0 || rebooted || (stage !== undefined && failed !== true);
}

function getRunOutcome(unhealthy: readonly HealthProblem[], context: RunContext): DisruptionOutcome {
  const { plan, nodesDone, loans } = context.state();
  const hasFailedHook = loans.some((change) => change.kind === 'hook' && change.call.subject.kind !== 'run');
  if (hasFailedHook || nodesDone.some(({ givenUp }) => givenUp) || hasRunFailuresOrHealthProblems({ nodesDone, unhealthy }))
    return 'failed';
  return plan === undefined || isEmptyPlan(plan) ? 'nothing-to-do' : 'success';
}

/** Performs the final health check, reports the outcome to the run's hooks, and returns the event that ends the run. */
export async function concludeRun(context: RunContext): Promise<RunEventPayload<'run.finished'>> {
  const { after, unhealthy: unhealthyMachines } = await checkFinalHealth(context);
  const cves = await readRunCveResults(context, unhealthyMachines);
  await runHooksAfterRun(getRunOutcome(unhealthyMachines, context), context);
  const unhealthy = [...unhealthyMachines, ...listUnfinishedHooks(context)];
  const { loans, nodesDone, plan } = context.state();
  return {
    patched: nodesDone.filter((done) => wasPatched(done) && !wasOnlyWorkLeftUndone(done, context.state())).map((done) => done.node),
    left: [
      ...loans.map(formatUnrevertedChange),
      ...(plan?.left ?? []).filter((entry) => !isSkippedAsUpToDate(entry)).map((entry) => `${entry.subject}: ${entry.why}`),
      ...listSkippedUpdatesOfPlannedMachines(plan).map((entry) => `${entry.subject}: ${entry.why}`),
      ...nodesDone.flatMap((done) => done.left.map((why) => `${done.node}: ${why}`)),
      ...(after === undefined ? [] : listPostRunGuestProblems(after, loans)),
    ],
    ...omitUndefined({ after }),
    ...(unhealthy.length === 0 ? {} : { unhealthy }),
    ...(cves.length === 0 ? {} : { cves }),
  };
}
