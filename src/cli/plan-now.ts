/** The look at the cluster and the plan that `check`, `plan` and a dry run share. */
import { blocks, type Finding } from '../model/finding.ts';
import { isIdle } from '../model/plan.ts';
import { dryRunHttp } from '../ports/http.ts';
import { dryRunShell } from '../ports/shell.ts';
import { clusterHold } from '../run/cluster-hold.ts';
import { wholePlan } from '../run/every-stage.ts';
import { refreshLists } from '../run/fresh-lists.ts';
import { JournalDamaged } from '../run/journal.ts';
import { findUnfinished } from '../run/runs.ts';
import type { Site } from '../run/site.ts';
import { isOver } from '../run/state.ts';
import { clusterHoldFinding } from '../stages/pve/checks/may-begin.ts';
import { discover } from '../stages/pve/look/discover.ts';
import type { Outcome, Planned, RunOptions } from './actions.ts';
import { noSuchNode, Refused } from './refused.ts';
import type { Standing } from './standing-run.ts';

/** The same looks and decisions with a shell that refuses every change: nothing is touched, whatever happens. */
export async function dryRun(site: Site, options: RunOptions, standing: Standing | undefined): Promise<Outcome> {
  const { findings: seen, plan } = await planNow(changingNothing(site), options.nodes);
  const findings = [...(standing === undefined ? [] : [standing.finding]), ...seen];
  options.onFindings(findings);
  if (findings.some(blocks)) return { kind: 'blocked', findings };
  if (isIdle(plan)) return { kind: 'nothing-to-do', findings, plan };
  const refused = [...plan.tracks, ...(plan.machines ?? [])]
    .map((track) => `${track.node}: ${track.steps.map((step) => step.kind).join(', ')}`)
    .join('; ');
  return { kind: 'dry-run', findings, plan, refused };
}

/** A site through ports that refuse every change. */
export function changingNothing(site: Site): Site {
  const { shell, http } = site.ports;
  return { ...site, ports: { ...site.ports, shell: dryRunShell(shell), http: dryRunHttp(http) } };
}

/** What a run would find and do now. @throws Refused for nodes that there are not */
export async function planNow(site: Site, nodes: readonly string[], onRefresh?: (machines: number) => void): Promise<Planned> {
  const first = await discover(site);
  const names = first.nodes.map((node) => node.name);
  const missing = nodes.filter((node) => !names.includes(node));
  if (missing.length > 0) throw noSuchNode(missing, names);
  if (nodes.length > 0 && site.onlyStages?.includes(site.stages.nodes.name) === false)
    throw new Refused(`--node is about nodes, and --stage ${site.onlyStages.join(' --stage ')} leaves them out`, '', 'give one of the two');
  const scope = await startScope(site, nodes);
  const held = await heldAsWhole(site);
  const findings = [...held, ...site.stages.nodes.check(first, site.config, scope)];
  if (onRefresh === undefined || findings.some(blocks)) return { snapshot: first, findings, plan: await wholePlan(site, first, nodes) };
  const old = await refreshLists(site, first, nodes, onRefresh);
  const snapshot = await discover(site);
  return {
    snapshot,
    findings: [...held, ...site.stages.nodes.check(snapshot, site.config, { ...scope, refreshed: true }), ...old],
    plan: await wholePlan(site, snapshot, nodes),
  };
}

export async function heldAsWhole({ ports: { shell, clock } }: Site): Promise<readonly Finding[]> {
  const hold = await clusterHold({ shell, host: { name: 'this node', own: true } }, clock);
  return hold === undefined ? [] : [clusterHoldFinding(hold)];
}

/** A run of ours that is not over borrowed things itself; they are not held against going on. */
export async function startScope(site: Site, only: readonly string[]) {
  const unfinished = await unfinishedRun(site);
  return {
    when: 'start' as const,
    only,
    ...(unfinished === undefined || isOver(unfinished) ? {} : { run: unfinished.run, loans: unfinished.loans }),
  };
}

async function unfinishedRun(site: Site) {
  try {
    return await findUnfinished(site.ports.store);
  } catch (error) {
    // A check must still be able to speak; a run reports the journal.
    if (error instanceof JournalDamaged) return undefined;
    throw error;
  }
}
