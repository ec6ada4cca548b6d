/** A simulated world for a test, together with its clock. */
import { SeededRandom } from '../../sim/runtime/random.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { World } from '../../sim/world/world.ts';
import { runSimulatedCommand } from '../../sim/commands/index.ts';
import type { Argv } from '../../src/ports/shell.ts';
import type { SimCommandResult } from '../../sim/hosts/process-types.ts';

export interface TestWorld {
  readonly world: World;
  readonly clock: VirtualClock;
  /** Runs a command, with its arguments separated by spaces, and advances time until it has finished. */
  run(host: string, command: string | Argv): Promise<SimCommandResult>;
  /** Runs a command and parses its output as JSON. */
  json(host: string, command: string): Promise<never>;
  /** Returns the events so far, each as `subject text`. */
  told(): string[];
}

export function createTestWorld(spec: WorldSpec, seed = 0): TestWorld {
  const clock = new VirtualClock();
  const world = new World(spec, clock, new SeededRandom(seed));
  const run = (host: string, command: string | Argv): Promise<SimCommandResult> =>
    clock.drive(runSimulatedCommand(world, host, typeof command === 'string' ? (command.split(' ') as unknown as Argv) : command));
  return {
    world,
    clock,
    run,
    json: async (host, command) => JSON.parse((await run(host, command)).stdout) as never,
    told: () => world.log.entries.map(({ subject, text }) => `${subject} ${text}`),
  };
}
