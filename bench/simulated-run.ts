/** One whole run on a simulated cluster, with everything that the benches count in it. */
import { configSchema } from '../src/config/schema.ts';
import type { JournalEntry } from '../src/model/run/event.ts';
import { startOrResumeRun } from '../src/engine/lifecycle/start-or-resume.ts';
import type { RunOutcome } from '../src/engine/lifecycle/execute-run.ts';
import { SimAgent } from '../sim/runtime/agent.ts';
import { SeededRandom } from '../sim/runtime/random.ts';
import type { ShellCall } from '../sim/runtime/shell.ts';
import type { WorldSpec } from '../sim/world/spec.ts';
import { VirtualClock } from '../sim/runtime/virtual-clock.ts';
import { World } from '../sim/world/world.ts';
import type { Interval } from './intervals.ts';
import { allStages } from '../src/stages/index.ts';

export interface TimedCall extends ShellCall {
  readonly atMs: number;
}

export interface SimulatedRun {
  readonly world: World;
  readonly outcome: RunOutcome;
  readonly journal: readonly JournalEntry[];
  readonly calls: readonly TimedCall[];
  /** For how long the HA manager called each of its services moving, from its decision to its next round after the arrival. */
  readonly haMoves: readonly Interval[];
}

/** A run of this size is over within a day, or it hangs. */
const limitMs = 24 * 3_600_000;

/** @param seed 0 makes everything take its usual time @throws Stuck when the run hangs */
export async function simulatedRun(spec: WorldSpec, seed: number, keys: unknown = {}): Promise<SimulatedRun> {
  const clock = new VirtualClock();
  const world = new World(spec, clock, new SeededRandom(seed));
  const config = configSchema.parse(keys);
  const journal: JournalEntry[] = [];
  const calls: TimedCall[] = [];
  const haMoves = movesOfManager(world, clock);
  const agent = new SimAgent<RunOutcome>({
    world,
    clock,
    ownNode: world.nodes[0]?.name ?? '',
    hooks: [{ before: (call) => void calls.push({ ...call, atMs: clock.now() }) }],
    isOver: ({ kind }) => kind !== 'leaving',
    main: (ports) =>
      startOrResumeRun(
        { ports, config, version: 'bench', stages: allStages },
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
  return { world, outcome, journal, calls, haMoves };
}

/** @returns a list that grows as the manager changes the states of its services */
function movesOfManager({ ha }: World, clock: VirtualClock): readonly Interval[] {
  const moves: Interval[] = [];
  const since = new Map<string, number>();
  const { services } = ha;
  const become = services.setState.bind(services);
  services.setState = (service, state, target) => {
    const fromMs = since.get(service.sid);
    const isMoving = state === 'migrate' || state === 'relocate';
    if (isMoving && fromMs === undefined) since.set(service.sid, clock.now());
    if (!isMoving && fromMs !== undefined) {
      moves.push({ fromMs, toMs: clock.now() });
      since.delete(service.sid);
    }
    become(service, state, target);
  };
  return moves;
}

/** @throws Error naming how it ended instead: a bench of a run that was refused would measure nothing */
export async function finishedRun(spec: WorldSpec, seed: number, keys: unknown = {}): Promise<SimulatedRun> {
  const run = await simulatedRun(spec, seed, keys);
  const { outcome } = run;
  if (outcome.kind === 'finished') return run;
  const why =
    outcome.kind === 'blocked'
      ? outcome.findings.map(({ what }) => what).join('; ')
      : JSON.stringify('state' in outcome ? outcome.state.paused : outcome);
  throw new Error(`the simulated run with seed ${seed} did not finish: ${outcome.kind}: ${why}`);
}
