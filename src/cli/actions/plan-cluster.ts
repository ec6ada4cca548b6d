/** The look at the cluster and the plan that `check`, `plan` and a dry run share. */
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { createDryRunHttp } from '../../ports/http.ts';
import { createDryRunShell } from '../../ports/shell.ts';
import { readClusterHold } from '../../engine/safety/cluster-hold.ts';
import { buildFullPlan } from '../../engine/lifecycle/run-stages.ts';
import { refreshPackageLists } from '../../engine/planning/refresh-package-lists.ts';
import { JournalDamagedError } from '../../engine/journal/journal.ts';
import { findUnfinishedRun } from '../../engine/journal/stored-runs.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { isRunOver } from '../../engine/journal/run-state.ts';
import { buildClusterHoldFinding } from '../../stages/pve/checks/cluster/start-conditions.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import type { RunCommandOutcome, PlanResult, StartRunOptions } from '../interfaces.ts';
import { createUnknownNodeError, CommandRefusedError } from '../errors.ts';
import type { BlockingRun } from '../unfinished-run.ts';

/** The same looks and decisions with a shell that refuses every change: nothing is touched, whatever happens. */
export async function performDryRun(
  site: Runtime,
  options: StartRunOptions,
  standing: BlockingRun | undefined,
): Promise<RunCommandOutcome> {
  const { findings: seen, plan } = await discoverAndPlan(toReadOnlyRuntime(site), options.nodes);
  const findings = [...(standing === undefined ? [] : [standing.finding]), ...seen];
  options.onFindings(findings);
  if (findings.some(isBlockingFinding)) return { kind: 'blocked', findings };
  if (isEmptyPlan(plan)) return { kind: 'nothing-to-do', findings, plan };
  const refused = [...plan.tracks, ...(plan.machines ?? [])]
    .map((track) => `${track.node}: ${track.steps.map((step) => step.kind).join(', ')}`)
    .join('; ');
  return { kind: 'dry-run', findings, plan, refused };
}

/** A site through ports that refuse every change. */
export function toReadOnlyRuntime(site: Runtime): Runtime {
  const { shell, http } = site.ports;
  return { ...site, ports: { ...site.ports, shell: createDryRunShell(shell), http: createDryRunHttp(http) } };
}

/** What a run would find and do now. @throws CommandRefusedError for nodes that there are not */
export async function discoverAndPlan(
  site: Runtime,
  nodes: readonly string[],
  onRefresh?: (machines: number) => void,
): Promise<PlanResult> {
  const first = await discoverCluster(site);
  const names = first.nodes.map((node) => node.name);
  const missing = nodes.filter((node) => !names.includes(node));
  if (missing.length > 0) throw createUnknownNodeError(missing, names);
  if (nodes.length > 0 && site.onlyStages?.includes(site.stages.nodes.name) === false)
    throw new CommandRefusedError(
      `--node is about nodes, and --stage ${site.onlyStages.join(' --stage ')} leaves them out`,
      '',
      'give one of the two',
    );
  const scope = await buildStartCheckScope(site, nodes);
  const held = await listClusterHoldFindings(site);
  const findings = [...held, ...site.stages.nodes.check(first, site.config, scope)];
  if (onRefresh === undefined || findings.some(isBlockingFinding))
    return { snapshot: first, findings, plan: await buildFullPlan(site, first, nodes) };
  const old = await refreshPackageLists(site, first, nodes, onRefresh);
  const snapshot = await discoverCluster(site);
  return {
    snapshot,
    findings: [...held, ...site.stages.nodes.check(snapshot, site.config, { ...scope, refreshed: true }), ...old],
    plan: await buildFullPlan(site, snapshot, nodes),
  };
}

export async function listClusterHoldFindings({ ports: { shell, clock } }: Runtime): Promise<readonly Finding[]> {
  const hold = await readClusterHold({ shell, host: { name: 'this node', own: true } }, clock);
  return hold === undefined ? [] : [buildClusterHoldFinding(hold)];
}

/** A run of ours that is not over borrowed things itself; they are not held against going on. */
export async function buildStartCheckScope(site: Runtime, only: readonly string[]) {
  const unfinished = await findReadableUnfinishedRun(site);
  return {
    when: 'start' as const,
    only,
    ...(unfinished === undefined || isRunOver(unfinished) ? {} : { run: unfinished.run, loans: unfinished.loans }),
  };
}

async function findReadableUnfinishedRun(site: Runtime) {
  try {
    return await findUnfinishedRun(site.ports.store);
  } catch (error) {
    // A check must still be able to speak; a run reports the journal.
    if (error instanceof JournalDamagedError) return undefined;
    throw error;
  }
}
