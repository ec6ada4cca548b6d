/** Whole runs of the simulator, for what only a long and real journal can show. */
import { configSchema } from '../../src/config/schema.ts';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { startOrResumeRun } from '../../src/engine/start-and-resume/start-or-resume.ts';
import { SimAgent } from '../../sim/runtime/agent.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { World } from '../../sim/world/world.ts';
import { patchRunStages } from '../../src/stages/index.ts';

export interface Simulation {
  readonly world: WorldSpec;
  readonly ownNode: string;
  readonly seed?: number;
  readonly config?: object;
  /** Called for every journal entry, so that a test can inject a fault. */
  readonly onEntry?: (entry: JournalEntry, world: World) => void;
}

/** @returns the journal's entries, from the beginning to the first end or pause */
export async function simulateRunForReport({
  world: spec,
  ownNode,
  seed = 1,
  config = {},
  onEntry,
}: Simulation): Promise<readonly JournalEntry[]> {
  process.env['TZ'] = 'UTC';
  const clock = new VirtualClock();
  const world = new World(spec, clock, new SeededRandom(seed));
  const entries: JournalEntry[] = [];
  const agent = new SimAgent({
    world,
    clock,
    ownNode,
    main: (ports) =>
      startOrResumeRun(
        { ports, config: configSchema.parse(config), version: '0.1.0', stages: patchRunStages },
        {
          only: [],
          trigger: { kind: 'operator' },
          stop: new AbortController().signal,
          onFindings: () => undefined,
          onEvent: (entry) => {
            entries.push(entry);
            onEntry?.(entry, world);
          },
        },
      ),
  });
  agent.start();
  await clock.drive(agent.done, 48 * 3_600_000);
  return entries;
}
