/** Runs discovery and planning on a simulated cluster, to check that a copy leads to the same decisions as the real cluster. */
import type { Finding } from '../../src/model/run/finding.ts';
import { listBackupWarnings } from '../../src/stages/os-patching/backup/plan-warnings.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import type { PlanningRecord } from '../../src/model/plan/planning-record.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import { discoverCluster } from '../../src/stages/pve/discovery/discover.ts';
import { buildFullPlan } from '../../src/engine/planning/build-plan.ts';
import { recordPlanning } from '../../src/engine/planning/record-planning.ts';
import type { Runtime } from '../../src/engine/context/runtime.ts';
import { applyTargets } from '../../src/engine/targets/limit-runtime.ts';
import { buildSimulatedLogins } from '../services/unifi-controller.ts';
import { SimHttp } from '../runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../runtime/net.ts';
import { SeededRandom } from '../runtime/random.ts';
import { createSimShell } from '../runtime/shell.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { createSimStateFolder } from '../runtime/agent.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { World } from '../world/world.ts';
import { getRehearsalStages } from './selected-stages.ts';
import { applyReservations } from '../../src/engine/start-and-resume/other-runs.ts';
import type { NodeLimit } from '../../src/model/run/node-limit.ts';
import { applyRunSpec } from '../../src/engine/run-spec/set-up-run.ts';
import { getRunSpec } from '../../src/model/run/run-spec.ts';
import type { RunConfig } from '../../src/config/run-config.ts';

export interface DiscoveryWithPlan {
  readonly cluster: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
  readonly record: PlanningRecord;
  /** What the timer would leave out. The findings and the plan are those of the rest. */
  readonly timerLimits?: readonly NodeLimit[];
}

/** Returns what `proxroll plan` would find on a simulated cluster. `startMs` is the simulated time in milliseconds since the epoch. */
export async function planSimulatedCluster(
  {
    world: spec,
    ownNode,
    startMs,
    targets,
    selections,
    reservations,
  }: Pick<Scenario, 'world' | 'ownNode' | 'targets' | 'selections' | 'reservations'> & { readonly startMs?: number },
  config: RunConfig,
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
  const stages = getRehearsalStages(omitUndefined({ selections }));
  const site: Runtime = { ports, config, logins: buildSimulatedLogins(config), sessions: new Map(), version: '', stages };
  const cluster = await clock.drive(discoverCluster(site));
  return recordPlanning(applyRunSpec(applyReservations(site, reservations), getRunSpec(config)), async (recording) => {
    const words = config.spec?.schedule?.targets ?? targets;
    const limited = words === undefined ? recording : applyTargets(recording, words, [], cluster);
    // The run itself refuses targets that mean nothing.
    const runtime = 'headline' in limited ? recording : limited;
    const only = runtime.config.spec?.scope.targets?.nodes ?? [];
    const plan = await clock.drive(buildFullPlan(runtime, cluster, only));
    const findings = runtime.stages.nodes.check(cluster, runtime.config, { only });
    return { cluster, findings: [...findings, ...(await clock.drive(listBackupWarnings(plan, cluster, runtime)))], plan };
  });
}
