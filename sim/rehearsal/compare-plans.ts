/** Runs discovery and planning on a simulated cluster, to check that a copy leads to the same decisions as the real cluster. */
import type { Config } from '../../src/config/schema.ts';
import type { Finding } from '../../src/model/run/finding.ts';
import { getFastRebootMethod } from '../../src/model/plan/step.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import { discoverCluster } from '../../src/stages/pve/discovery/discover.ts';
import { runPreflightChecks } from '../../src/stages/pve/checks/preflight.ts';
import { buildFullPlan } from '../../src/engine/lifecycle/run-stages.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { buildSimulatedLogins } from '../services/unifi-controller.ts';
import { SimHttp } from '../runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../runtime/net.ts';
import { SeededRandom } from '../runtime/random.ts';
import { createSimShell } from '../runtime/shell.ts';
import type { WorldSpec } from '../world/spec.ts';
import { createSimStateFolder } from '../runtime/agent.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { World } from '../world/world.ts';

export interface DiscoveryWithPlan {
  readonly cluster: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
}

/** Returns what `proxroll plan` would find on a simulated cluster. `startMs` is the simulated time in milliseconds since the epoch. */
export async function planSimulatedCluster(
  { world: spec, ownNode, startMs }: { readonly world: WorldSpec; readonly ownNode: string; readonly startMs?: number },
  config: Config,
): Promise<DiscoveryWithPlan> {
  const clock = new VirtualClock(startMs === undefined ? {} : { startMs });
  const random = new SeededRandom(0);
  const world = new World(spec, clock, random);
  const ports = {
    shell: createSimShell(world, { ownNode }),
    http: new SimHttp(clock, {}, createSimHttpRouter(world, ownNode)),
    net: createSimNet(world),
    clock,
    random,
    store: createSimStateFolder(world, clock).open(),
  };
  const cluster = await clock.drive(discoverCluster({ ports, config }));
  const plan = await clock.drive(
    buildFullPlan(
      { ports, config, logins: buildSimulatedLogins(config), sessions: new Map(), version: '', stages: patchRunStages },
      cluster,
      [],
    ),
  );
  return { cluster, findings: runPreflightChecks(cluster, config, { when: 'start' }), plan };
}

/** Returns one sentence for each finding or planned step in which the copy differs from the real cluster. */
export function listCopyDifferences(real: DiscoveryWithPlan, copy: DiscoveryWithPlan): readonly string[] {
  const formatFinding = ({ subject, headline }: Finding): string => `${subject}: ${headline}`;
  const listRelevantFindings = (result: DiscoveryWithPlan): readonly string[] =>
    result.findings.filter((finding) => finding.severity !== 'info').map(formatFinding);
  const [realFindings, copyFindings] = [listRelevantFindings(real), listRelevantFindings(copy)];
  return [
    ...realFindings.filter((text) => !copyFindings.includes(text)),
    ...copyFindings.filter((text) => !realFindings.includes(text)).map((text) => `found only in the simulation: ${text}`),
    ...listPlanDifferences(real.plan, copy.plan),
  ];
}

function listPlanDifferences(real: Plan, copy: Plan): readonly string[] {
  const order = (plan: Plan): string => plan.nodePlans.map((nodePlan) => nodePlan.node).join(', ') || 'no node';
  if (order(real) !== order(copy)) return [`the node order: ${order(real)}; the simulation uses ${order(copy)}`];
  return real.nodePlans.flatMap((nodePlan, index) => {
    const steps = (plan: Plan): string =>
      (plan.nodePlans[index]?.steps ?? []).map((step) => [step.kind, getFastRebootMethod(step) ?? []].flat().join(' ')).join(', ');
    return steps(real) === steps(copy) ? [] : [`the steps of ${nodePlan.node}: ${steps(real)}; the simulation uses ${steps(copy)}`];
  });
}
