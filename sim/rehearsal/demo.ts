/** A whole run on the simulated cluster of five nodes, for people who want to see one before they trust it with theirs. */
import { configSchema } from '../../src/config/schema.ts';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { startOrResumeRun } from '../../src/engine/lifecycle/start-or-resume.ts';
import type { RunOutcome } from '../../src/engine/lifecycle/execute-run.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import { SimAgent } from '../runtime/agent.ts';
import { SeededRandom } from '../runtime/random.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { World } from '../world/world.ts';
import { fiveNodeWorld } from '../world/presets.ts';
import { allStages } from '../../src/stages/index.ts';

export interface DemoWatcher {
  showEntry(entry: JournalEntry, state: RunState): void;
  tick(nowMs: number): void;
  /** Given a run that this cluster has had before, so that the time it takes is known. */
  setEarlierRuns?(earlier: readonly RunState[]): void;
}

/** One guest of the demo has its disk on local storage, so its owner lets it be stopped. */
export const demoConfig = { guests: { by_vmid: { '111': 'shutdown' } } };

/** A run of this size is over within hours, or it hangs. */
const timeLimitMs = 12 * 3_600_000;

/**
 * @param options.seed another course of events; 0 makes everything take its usual time
 * @param options.speed how many times faster than real time; 0 is as fast as it goes
 * @throws Stuck when the run hangs, which would be a bug
 */
export async function runDemo(options: DemoOptions, watcher: DemoWatcher): Promise<RunOutcome> {
  const before = await runOnce({ ...options, seed: options.seed + 1, speed: 0 }, { showEntry: () => undefined, tick: () => undefined });
  if ('state' in before) watcher.setEarlierRuns?.([before.state]);
  return runOnce(options, watcher);
}

interface DemoOptions {
  readonly seed: number;
  readonly speed: number;
  readonly version: string;
}

async function runOnce({ seed, speed, version }: DemoOptions, watcher: DemoWatcher): Promise<RunOutcome> {
  const clock = new VirtualClock(speed === 0 ? {} : { pace: speed });
  const world = new World(fiveNodeWorld, clock, new SeededRandom(seed));
  const config = configSchema.parse(demoConfig);
  const agent = new SimAgent({
    world,
    clock,
    ownNode: 'pve1',
    main: (ports) =>
      startOrResumeRun(
        { ports, config, version, stages: allStages },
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
