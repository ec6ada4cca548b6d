/** A simulated cluster without guests or updates, for tests in which days pass between two looks at its kernels. */
import { SimHttp } from '../../../sim/runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../../../sim/runtime/net.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { createSimShell } from '../../../sim/runtime/shell.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { NodeSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { World } from '../../../sim/world/world.ts';
import { discoverClusterAndBuildPlan } from '../../../src/cli/actions/plan-cluster.ts';
import type { PlanResult } from '../../../src/cli/interfaces.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import { patchRunStages } from '../../../src/stages/index.ts';

export const dayMs = 86_400_000;

export class KernelCluster {
  readonly clock = new VirtualClock({});
  readonly world: World;
  readonly runtime: Runtime;

  constructor(nodes: Readonly<Record<string, NodeSpec>>, config: object = {}, spec: Partial<WorldSpec> = {}) {
    const { clock } = this;
    const world = new World(
      { ...threeNodeWorld, guests: {}, ...spec, nodes: { pve1: {}, pve2: {}, pve3: {}, ...nodes } },
      clock,
      new SeededRandom(1),
    );
    const shell = createSimShell(world, { ownNode: 'pve1' });
    const http = new SimHttp(world.timers, {}, createSimHttpRouter(world, 'pve1'));
    const ports = { shell, http, net: createSimNet(world), store: new SimDisk(clock).open(), clock, random: world.random };
    this.world = world;
    this.runtime = { ports, config: configSchema.parse(config), stages: patchRunStages, version: '1.2.3' };
  }

  drive<T>(work: () => Promise<T>): Promise<T> {
    return this.clock.drive(work(), 400 * dayMs);
  }

  wait(ms: number): Promise<void> {
    return this.drive(() => this.clock.sleep(ms));
  }

  plan(runtime: Runtime = this.runtime): Promise<PlanResult> {
    return this.drive(() => discoverClusterAndBuildPlan(runtime, { nodes: [] }));
  }
}
