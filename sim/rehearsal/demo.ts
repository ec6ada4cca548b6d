/** Runs proxroll on a simulated five-node cluster, for people who want to watch a run before they trust it with their own. */
import { configSchema } from '../../src/config/schema.ts';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { startOrResumeRun } from '../../src/engine/start-and-resume/start-or-resume.ts';
import type { RunExecutionResult } from '../../src/engine/run-execution/execute-run.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import { SimAgent } from '../runtime/agent.ts';
import { SeededRandom } from '../runtime/random.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { World } from '../world/world.ts';
import { fiveNodeWorld } from '../world/presets.ts';
import { GiB, type WorldSpec } from '../world/spec.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { breakShopOnUpdate, shopSystem } from './bad-release.ts';

export interface DemoWatcher {
  showEntry(entry: JournalEntry, state: RunState): void;
  tick(nowMs: number): void;
  /** Receives an earlier run of the same cluster, from which durations can be estimated. */
  setEarlierRuns?(earlier: readonly RunState[]): void;
}

/** One guest of the demo is on local storage, so the configuration allows shutting it down. */
const demoConfig = { guests: { policy: { '111': 'shutdown' }, patch: { shop: { snapshot: true } } } };

const demoWorld: WorldSpec = {
  ...fiveNodeWorld,
  guests: { ...fiveNodeWorld.guests, 124: { kind: 'lxc', name: 'shop', on: 'pve5', memoryBytes: GiB, inside: shopSystem } },
};

/** A run of this size finishes within hours unless it hangs. */
const timeLimitMs = 12 * 3_600_000;

/**
 * Runs the demo.
 *
 * @param options.seed Selects a different course of events. With 0, everything takes its nominal time.
 * @param options.speed The factor by which the demo is faster than real time. With 0, it runs as fast as possible.
 * @throws SimulationStuckError if the run hangs, which would be a bug.
 */
export async function runDemo(options: DemoOptions, watcher: DemoWatcher): Promise<RunExecutionResult> {
  const before = await runOnce({ ...options, seed: options.seed + 1, speed: 0 }, { showEntry: () => undefined, tick: () => undefined });
  if ('state' in before) watcher.setEarlierRuns?.([before.state]);
  return runOnce(options, watcher);
}

interface DemoOptions {
  readonly seed: number;
  readonly speed: number;
  readonly version: string;
}

async function runOnce({ seed, speed, version }: DemoOptions, watcher: DemoWatcher): Promise<RunExecutionResult> {
  const clock = new VirtualClock(speed === 0 ? {} : { pace: speed });
  const world = new World(demoWorld, clock, new SeededRandom(seed));
  breakShopOnUpdate(world);
  const config = configSchema.parse(demoConfig);
  const agent = new SimAgent({
    world,
    clock,
    ownNode: 'pve1',
    main: (ports) =>
      startOrResumeRun(
        { ports, config, version, stages: patchRunStages },
        {
          only: [],
          trigger: { kind: 'operator' },
          stop: new AbortController().signal,
          onFindings: () => undefined,
          onEvent: (entry, state) => watcher.showEntry(entry, state),
        },
      ),
  });
  const everySecond = () => {
    watcher.tick(clock.now());
    clock.after(1000 * Math.max(1, speed / 4), everySecond);
  };
  everySecond();
  agent.start();
  return clock.drive(agent.done, timeLimitMs);
}
