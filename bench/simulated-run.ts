/** Performs a whole run on a simulated cluster and records what the benchmarks measure. */
import { configSchema } from '../src/config/schema.ts';
import type { JournalEntry } from '../src/model/run/event.ts';
import { startOrResumeRun } from '../src/engine/start-and-resume/start-or-resume.ts';
import type { RunExecutionResult } from '../src/engine/run-execution/execute-run.ts';
import { SimAgent } from '../sim/runtime/agent.ts';
import { SeededRandom } from '../sim/runtime/random.ts';
import type { ShellCall } from '../sim/runtime/shell.ts';
import type { WorldSpec } from '../sim/world/spec.ts';
import { VirtualClock } from '../sim/runtime/virtual-clock.ts';
import { World } from '../sim/world/world.ts';
import { patchRunStages } from '../src/stages/index.ts';

export interface SimulatedRun {
  readonly world: World;
  readonly outcome: RunExecutionResult;
  readonly journal: readonly JournalEntry[];
  readonly calls: readonly ShellCall[];
}

/** A run of this size that takes longer than a day is stuck. */
const limitMs = 24 * 3_600_000;

/**
 * @param seed With seed 0, every operation takes its nominal time.
 * @throws Error if the run is stuck.
 */
export async function simulateRun(spec: WorldSpec, seed: number, keys: unknown = {}): Promise<SimulatedRun> {
  const clock = new VirtualClock();
  const world = new World(spec, clock, new SeededRandom(seed));
  const config = configSchema.parse(keys);
  const journal: JournalEntry[] = [];
  const calls: ShellCall[] = [];
  const agent = new SimAgent<RunExecutionResult>({
    world,
    clock,
    ownNode: world.nodes[0]?.name ?? '',
    hooks: [{ before: (call) => void calls.push(call) }],
    isOver: ({ kind }) => kind !== 'leaving',
    main: (ports) =>
      startOrResumeRun(
        { ports, config, version: 'bench', stages: patchRunStages },
        {
          only: [],
          trigger: { kind: 'operator' },
          stop: new AbortController().signal,
          onFindings: () => undefined,
          onEvent: (entry) => void journal.push(entry),
        },
      ),
  });
  agent.start();
  const outcome = await clock.drive(agent.done, limitMs);
  return { world, outcome, journal, calls };
}

export function getRunDurationMs(journal: readonly JournalEntry[]): number {
  return (journal.at(-1)?.at ?? 0) - (journal[0]?.at ?? 0);
}

/** @throws Error if the run does not finish, because measuring a blocked or paused run would be meaningless. */
export async function simulateFinishedRun(spec: WorldSpec, seed: number, keys: unknown = {}): Promise<SimulatedRun> {
  const run = await simulateRun(spec, seed, keys);
  const { outcome } = run;
  if (outcome.kind === 'finished') return run;
  const why =
    outcome.kind === 'blocked'
      ? outcome.findings.map(({ headline }) => headline).join('; ')
      : JSON.stringify('state' in outcome ? outcome.state.paused : outcome);
  throw new Error(`the simulated run with seed ${seed} did not finish: ${outcome.kind}: ${why}`);
}
