/** Discovers the cluster and builds the plan. `check`, `plan` and `run --dry-run` share this code. */
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { listRestartRisks, isEmptyPlan, listPlannedTurns, getTurnMachine } from '../../model/plan/plan.ts';
import { createDryRunHttp } from '../../ports/http.ts';
import { createDryRunShell } from '../../ports/shell.ts';
import { readClusterHold } from '../../engine/turn-permission/cluster-hold.ts';
import { buildFullPlan } from '../../engine/planning/build-plan.ts';
import { refreshPackageLists, type ListRefreshOptions } from '../../engine/package-lists/refresh-package-lists.ts';
import { JournalDamagedError } from '../../engine/journal/journal.ts';
import { findUnfinishedRun } from '../../engine/stored-runs/stored-runs.ts';
import { withoutMaintenanceWindows, withRebootsOfNamedNodes, type Runtime } from '../../engine/context/runtime.ts';
import { isRunOver } from '../../engine/journal/run-state.ts';
import { flagStalePackageLists } from '../../inventory/stale-package-lists.ts';
import { listBackupWarnings } from '../../stages/os-patching/backup/plan-warnings.ts';
import { buildClusterHoldFinding } from '../../stages/pve/preflight-checks/cluster/holds.ts';
import { assessRebootReadiness, type RebootReadiness } from '../../stages/pve/preflight-checks/reboot-readiness.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import type { RunCommandOutcome, PlanResult, StartRunOptions } from '../interfaces.ts';
import { createUnknownNodeError, CommandRefusedError } from '../errors/errors.ts';
import type { BlockingRun } from '../unfinished-run.ts';
import { listAcceptedIds } from '../../model/run/acceptance.ts';
import { withKernelPolicy } from '../../engine/approval/kernel-policy.ts';
import { applyTargets, limitRuntimeToTargets } from '../../engine/targets/limit-runtime.ts';
import { listShortWindowFindings } from '../../engine/time-budget/short-windows.ts';
import { mayIgnoreMaintenanceWindows, type RunTrigger } from '../../gates/admission/admission.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { limitRuntime } from '../../engine/context/node-limits.ts';
import { readMachineRecords } from '../../engine/records/record-store.ts';
import { listDelayedDrains } from '../../stages/pve/guest-decisions/drain/drain-retry.ts';
import { toNodeLimitFinding, type NodeLimit } from '../../model/run/node-limit.ts';
import { findUnapprovedNodeLimit, hasWorkDespiteLimit, listUnapprovedWork } from '../../gates/approval/approval-coverage.ts';
import { listDiscoveredMachines, listMeanings } from '../../engine/targets/machine-names.ts';
import { readUsedTargets } from '../../engine/targets/used-targets.ts';
import { getRunSpec } from '../../model/run/run-spec.ts';
import { addRestartWarnings } from '../../model/restart-facts/restart-risks.ts';
import { listGuestsAtRisk } from '../../engine/state-files/guests-at-risk.ts';
import { checkMachineRestarts } from './check-restarts.ts';
import { checkStartOrder } from './check-start-order.ts';
import { listScheduleHoldFindings } from '../../engine/schedules/schedule-holds.ts';
import { listHookProgramWarnings } from './hook-programs.ts';

/** Discovers and plans through a read-only shell, so that even a bug cannot change anything. */
export async function performDryRun(
  runtime: Runtime,
  options: StartRunOptions,
  blockingRun: BlockingRun | undefined,
): Promise<RunCommandOutcome> {
  const { findings: checkFindings, plan } = await addShortWindowFindings(
    await discoverClusterAndBuildPlan(await withKernelPolicy(toReadOnlyRuntime(runtime), options.trigger), options),
    runtime,
    options.trigger,
  );
  const findings = [...(blockingRun === undefined ? [] : [blockingRun.finding]), ...checkFindings];
  options.onFindings(findings);
  if (findings.some(isBlockingFinding)) return { kind: 'blocked', findings };
  if (isEmptyPlan(plan)) return { kind: 'nothing-to-do', findings, plan };
  const refused = listPlannedTurns(plan)
    .map((turn) => `${getTurnMachine(turn)}: ${turn.steps.map((step) => step.kind).join(', ')}`)
    .join('; ');
  return { kind: 'dry-run', findings, plan, refused };
}

/** Checks and plans only the nodes, as `proxroll check` does without a target. */
export async function checkNodes(runtime: Runtime): Promise<PlanResult> {
  const cluster = await discoverCluster(runtime);
  const { nodes } = runtime.stages;
  return flagStalePackageLists(runtime, {
    cluster,
    findings: [
      ...(await listClusterHoldFindings(runtime)),
      ...nodes.check(cluster, runtime.config, await buildPreflightCheckScope(runtime, [])),
    ],
    plan: nodes.plan(cluster, runtime.config, []),
  });
}

/** A guest's risk that is found only now may also hold back its node's reboot, so the nodes must be checked again. */
async function hasNewGuestAtRisk({ ports }: Runtime, known: readonly number[]): Promise<boolean> {
  return (await listGuestsAtRisk(ports.store)).some((vmid) => !known.includes(vmid));
}

/** Checks the nodes, and what a restart would cost the other machines. */
export async function checkNodesAndRestarts(runtime: Runtime): Promise<PlanResult> {
  const known = await listGuestsAtRisk(runtime.ports.store);
  const first = await checkNodes(runtime);
  const risks = await checkMachineRestarts(first.cluster, runtime);
  const checked = (await hasNewGuestAtRisk(runtime, known)) ? await checkNodes(runtime) : first;
  return {
    ...checked,
    findings: [
      ...addRestartWarnings(checked.findings, risks),
      ...(await checkStartOrder(checked.cluster, runtime)),
      ...(await listHookProgramWarnings(runtime, checked.cluster.ownNode)),
    ],
  };
}

/** Predicts nothing during an unfinished run, whose temporary changes would look like obstacles. */
export async function checkReboots(runtime: Runtime, checked: PlanResult): Promise<RebootReadiness | undefined> {
  return 'run' in (await buildPreflightCheckScope(runtime, [])) ? undefined : assessRebootReadiness(checked, runtime.config);
}

/** Adds the finding for which a run with this plan would be refused if the windows of its schedule are too short. */
export async function addShortWindowFindings(planned: PlanResult, runtime: Runtime, trigger: RunTrigger): Promise<PlanResult> {
  if (mayIgnoreMaintenanceWindows(trigger)) return planned;
  return { ...planned, findings: [...planned.findings, ...(await listShortWindowFindings(planned.plan, runtime))] };
}

/** Predicts what the timer would leave out of this plan in an open window. It waits for a task that is running now. */
export async function predictTimerLimits(
  runtime: Runtime,
  { cluster, findings, plan, refreshed }: PlanResult,
): Promise<readonly NodeLimit[]> {
  const blockers = findings.filter((finding) => isBlockingFinding(finding) && finding.check !== 'window');
  if (blockers.some(({ passes }) => passes === true)) return [];
  const { stages, config, ports } = withoutMaintenanceWindows(
    plan.targets === undefined ? runtime : limitRuntimeToTargets(runtime, plan.targets),
  );
  if (blockers.length === 0)
    return plan.nodePlans.length === 0 ? [] : listDelayedDrains(await readMachineRecords(ports.store), cluster, config, () => plan);
  const scope = { only: plan.targets?.nodes ?? [], ...(refreshed === undefined ? {} : { refreshed: true as const }) };
  const ofPackages = blockers.filter(({ check, subject }) => check === 'packages' && subject !== 'cluster');
  return stages.nodes.decideLimits(cluster, config, scope, ofPackages);
}

/** Plans what the timer would do. Each limit becomes a warning. */
export async function planWithTimerLimits(runtime: Runtime, buildPlan: (runtime: Runtime) => Promise<PlanResult>): Promise<PlanResult> {
  const planned = await buildPlan(runtime);
  const limits = await predictTimerLimits(runtime, planned);
  if (limits.length > 0) return planWithTimerLimits(limitRuntime(runtime, limits), buildPlan);
  const approvedPlan = runtime.config.spec?.approval?.plan;
  const unapproved = findUnapprovedNodeLimit(planned.plan, runtime.config);
  if (approvedPlan !== undefined && unapproved !== undefined) {
    const reduced = await planWithTimerLimits(limitRuntime(runtime, [unapproved]), buildPlan);
    const isCovered = listUnapprovedWork(approvedPlan, reduced.plan, runtime.config).length === 0;
    if (isCovered && hasWorkDespiteLimit(planned.plan, reduced.plan)) return reduced;
  }
  return { ...planned, findings: [...(runtime.config.nodeLimits ?? []).map(toNodeLimitFinding), ...planned.findings] };
}

/** Returns a copy of the runtime whose shell and HTTP client refuse every change. */
export function toReadOnlyRuntime(runtime: Runtime): Runtime {
  const { shell, http } = runtime.ports;
  return { ...runtime, ports: { ...runtime.ports, shell: createDryRunShell(shell), http: createDryRunHttp(http) } };
}

/**
 * Inspects the cluster, and returns the check results and the plan for a run that would start now.
 *
 * @throws CommandRefusedError if a named node does not exist, or a target cannot be used.
 */
export async function discoverClusterAndBuildPlan(
  fullRuntime: Runtime,
  {
    nodes,
    targets = fullRuntime.config.spec?.schedule?.targets ?? [],
    about,
  }: { readonly nodes: readonly string[]; readonly targets?: readonly string[] | undefined; readonly about?: string | undefined },
  refresh: ListRefreshOptions = {},
): Promise<PlanResult> {
  const initialState = await discoverCluster(fullRuntime);
  const meanings = about === undefined ? undefined : listMeanings(about, listDiscoveredMachines(fullRuntime.config, initialState).machines);
  // Any guest can hold back its node.
  const runtime =
    meanings === undefined || meanings.some(({ kind }) => kind === 'node')
      ? fullRuntime
      : { ...fullRuntime, inspectsOnly: meanings.map(({ title }) => title) };
  const names = initialState.nodes.map((node) => node.name);
  const missing = nodes.filter((node) => !names.includes(node));
  if (missing.length > 0) throw createUnknownNodeError(missing, names);
  const { stages } = getRunSpec(runtime.config).scope;
  if (nodes.length > 0 && stages?.includes(runtime.stages.nodes.name) === false)
    throw new CommandRefusedError(
      `--node selects nodes, but --stage ${stages.join(' --stage ')} does not patch nodes`,
      '',
      'use either --node or --stage, but not both',
    );
  if (targets.length === 0) return checkAndPlan(withRebootsOfNamedNodes(runtime, nodes), initialState, nodes, refresh);
  const limited = applyTargets(runtime, targets, nodes, initialState, await readUsedTargets(runtime));
  if ('headline' in limited) throw new CommandRefusedError(limited.headline, limited.evidence, limited.advice);
  return checkAndPlan(limited, initialState, getRunSpec(limited.config).scope.only, refresh);
}

async function checkAndPlan(
  runtime: Runtime,
  initialState: ClusterState,
  nodes: readonly string[],
  refresh: ListRefreshOptions,
): Promise<PlanResult> {
  const scope = await buildPreflightCheckScope(runtime, nodes);
  const holdFindings = [...(await listClusterHoldFindings(runtime)), ...(await listScheduleHoldFindings(runtime))];
  const check = (cluster: ClusterState, more?: { readonly refreshed: true }): readonly Finding[] => [
    ...holdFindings,
    ...runtime.stages.nodes.check(cluster, runtime.config, { ...scope, ...more }),
  ];
  const plan = async (cluster: ClusterState, listFindings: (of: ClusterState) => readonly Finding[]): Promise<PlanResult> => {
    const known = await listGuestsAtRisk(runtime.ports.store);
    const planned = await planWithWarnings(runtime, cluster, nodes, listFindings(cluster));
    if (planned.plan.nodePlans.length === 0 || !(await hasNewGuestAtRisk(runtime, known))) return planned;
    const again = await discoverCluster(runtime);
    return planWithWarnings(runtime, again, nodes, listFindings(again));
  };
  if (refresh.onRefresh === undefined || check(initialState).some(isBlockingFinding))
    return flagStalePackageLists(runtime, await plan(initialState, (cluster) => check(cluster)));
  const { findings: refreshFindings, refreshed } = await refreshPackageLists(runtime, initialState, nodes, refresh);
  const planned = await plan(await discoverCluster(runtime), (cluster) => [...check(cluster, { refreshed: true }), ...refreshFindings]);
  return { ...planned, refreshed };
}

async function planWithWarnings(
  runtime: Runtime,
  cluster: ClusterState,
  nodes: readonly string[],
  findings: readonly Finding[],
): Promise<PlanResult> {
  const plan = await buildFullPlan(runtime, cluster, nodes);
  return {
    cluster,
    findings: [
      ...addRestartWarnings(findings, listRestartRisks(plan)),
      ...(await listBackupWarnings(plan, cluster, runtime)),
      ...(await listHookProgramWarnings(runtime, cluster.ownNode)),
    ],
    plan,
  };
}

export async function listClusterHoldFindings({ ports: { shell, clock } }: Runtime): Promise<readonly Finding[]> {
  const hold = await readClusterHold({ shell, host: { name: 'this node', own: true } }, clock);
  return hold === undefined ? [] : [buildClusterHoldFinding(hold)];
}

/**
 * Builds the input for the preflight checks. It includes the temporary changes made by an unfinished run, so that the checks do not report
 * those changes as problems.
 */
async function buildPreflightCheckScope(runtime: Runtime, only: readonly string[]) {
  const unfinished = await findReadableUnfinishedRun(runtime);
  return {
    when: 'start' as const,
    only,
    accepted: [...(runtime.previewAcceptedIds ?? []), ...listAcceptedIds(unfinished ?? {})],
    ...(unfinished === undefined || isRunOver(unfinished) ? {} : { run: unfinished.run, temporaryChanges: unfinished.temporaryChanges }),
  };
}

async function findReadableUnfinishedRun(runtime: Runtime) {
  try {
    return await findUnfinishedRun(runtime.ports.store);
  } catch (error) {
    // A damaged journal is ignored here, so that the checks can still run. The damage is reported when a run is started.
    if (error instanceof JournalDamagedError) return undefined;
    throw error;
  }
}
