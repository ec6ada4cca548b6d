/** Combines the plans of all stages into the plan of a run. It changes nothing, so `proxroll plan` uses it too. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import type { SkippedMachine, Plan } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { creditRestartByNodes, markGuestsToPatchBeforeNodes } from './before-nodes.ts';
import { isLimitedToNodes, type Runtime, type MachinePatchStage, type StagePlan } from '../context/runtime.ts';
import { listPlannedHooks, markMachineWithHooks } from '../hooks/plan-hooks.ts';
import { withDisruptedGuests } from '../approval/disrupted-guests.ts';
import { addSeriesDecisions } from '../../model/kernels/kernel-waits.ts';
import { limitPlanToApproval } from '../approval/approved-versions.ts';
import { findEndedWorkloads } from './ended-workloads.ts';
import { findAffectedBackupJobs } from '../backup-jobs/backup-jobs.ts';
import { queryAllNonNodeStages } from './query-stages.ts';
import { listSkipCauses, toSkipFields } from '../../model/plan/skip-causes.ts';
import { getPurpose } from '../../model/run/run-spec.ts';
import { findInterventionNode, identifyRunGuests } from '../../model/run/purpose.ts';
import { cmd } from '../../model/text/rich-text.ts';
import { identifyNamedGuests, createGuestLookup } from '../../model/guests/guest-identities.ts';

/**
 * Plans a run over all stages from the current state.
 *
 * @param only - The selected nodes. An empty list means all.
 * @param over - The machines that this run has already finished or skipped. They are left out of the plan.
 */
export async function buildFullPlan(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly string[],
  over: ReadonlySet<string> = new Set(),
): Promise<Plan> {
  const { config, stages } = runtime;
  const nodes = stages.nodes.plan(cluster, config, only);
  const plan = { ...nodes, nodePlans: nodes.nodePlans.map((nodePlan) => withDisruptedGuests(nodePlan, nodes, cluster, config)) };
  const others = await planMachines(runtime, cluster, only, plan, (machine) => !over.has(machine));
  const empty = only.length > 0 || runtime.config.spec?.scope.stages === undefined ? [] : listEmptyStages(runtime, cluster);
  const kernelDecisions = addSeriesDecisions(
    cluster.kernelDecisions,
    others.machines.map(({ set }) => set?.kernelSeries),
  );
  const pending: Plan = {
    ...plan,
    ...omitUndefined({ kernelDecisions }),
    ...(others.machines.length === 0 ? {} : { machines: others.machines }),
    skippedMachines: [...[...plan.skippedMachines, ...empty].map(shortenSkipReason), ...others.skippedMachines],
  };
  const full = limitPlanToApproval(pending, runtime);
  const hooks = listPlannedHooks(full, cluster, runtime);
  const [ended, jobs] = await Promise.all([findEndedWorkloads(full, cluster, runtime), findAffectedBackupJobs(full, cluster, runtime)]);
  const complete = {
    ...full,
    ...omitUndefined({
      endedByRestart: ended.length === 0 ? undefined : ended,
      backupJobs: jobs.length === 0 ? undefined : jobs,
      hooks: hooks.length === 0 ? undefined : hooks,
      schedule: runtime.config.spec?.schedule,
    }),
  };
  return { ...complete, ...identifyNamedGuests(complete, createGuestLookup(identifyRunGuests(cluster, getPurpose(config)))) };
}

/**
 * Plans the stages that follow the node stage.
 *
 * @param plan - The nodes that are still to be patched.
 */
export async function planMachines(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly string[],
  plan: Plan,
  isWanted: (machine: string) => boolean,
): Promise<Required<Pick<Plan, 'machines' | 'skippedMachines'>>> {
  const { config } = runtime;
  const isForOneNode = findInterventionNode(getPurpose(config)) !== undefined;
  // A run that only reboots leaves out the stages that cannot tell whether a restart is due.
  const later = runtime.stages.later.filter((stage) => config.upgrade !== 'none' || stage.readRestartNeed !== undefined);
  const selected = { ...runtime, stages: { ...runtime.stages, later } };
  const planned =
    isLimitedToNodes(runtime, only) || isForOneNode
      ? []
      : await queryAllNonNodeStages(selected, (stage) => planStage(stage, runtime, cluster));
  const results = planned.map((result) => ('subject' in result ? { machines: [], skippedMachines: [result] } : result));
  const machines = results
    .flatMap((result) => result.machines)
    .filter(({ machine }) => isWanted(machine))
    .map((machine) => markMachineWithHooks(machine, plan, cluster, config));
  return {
    machines: markGuestsToPatchBeforeNodes(machines, plan).map((machine) => withDisruptedGuests(machine, plan, cluster, config)),
    skippedMachines: results
      .flatMap(({ skippedMachines }) => skippedMachines)
      .map((skipped) => shortenSkipReason(creditRestartByNodes(skipped, plan))),
  };
}

/** What stops all node work also stops the work on the machines that the nodes depend on, such as their switches. */
async function planStage(stage: MachinePatchStage, runtime: Runtime, cluster: ClusterState): Promise<StagePlan> {
  const planned = await stage.plan(runtime, cluster);
  const limit = runtime.config.nodeLimits?.find(({ skips }) => skips === 'all');
  if (limit === undefined || stage.affectsNodes !== true) return planned;
  const skipped = planned.machines.map(({ machine }) => ({ subject: machine, why: limit.headline, remedy: cmd`proxroll check` }));
  return { machines: [], skippedMachines: [...planned.skippedMachines, ...skipped] };
}

function shortenSkipReason(skipped: SkippedMachine): SkippedMachine {
  const causes = listSkipCauses(skipped).map((cause) => ({ ...cause, headline: toSingleLine(cause.headline, maxReasonLength) }));
  return { ...skipped, ...toSkipFields(...causes) };
}

/** Lists the selected stages that have no machines configured, so that the plan can point this out to the user. */
function listEmptyStages({ stages, config }: Runtime, cluster: ClusterState): readonly SkippedMachine[] {
  return stages.later
    .filter((stage) => stage.listConfiguredMachines?.(config, cluster)?.length === 0)
    .map(({ name, configHintCommand: linesFrom = cmd`man proxroll-config` }) => {
      return { subject: name, why: `none are configured; to see an example configuration, run: ${linesFrom}`, remedy: linesFrom };
    });
}
