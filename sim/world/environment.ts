/** The small part of the world that most components need: time, randomness, the event log and the hosts. */
import type { WorldLog } from './events.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SeededRandom } from '../runtime/random.ts';
import type { SimLatencies, WorldSpec } from './spec.ts';
import type { SimTimers } from '../runtime/timers.ts';

export interface SimEnvironment {
  readonly spec: WorldSpec;
  readonly timers: SimTimers;
  readonly random: SeededRandom;
  readonly latencies: SimLatencies;
  readonly log: WorldLog;
  /** The time at which the simulation started. No scheduled event happens earlier. */
  readonly beganMs: number;
  /** Returns a random duration near `nominalMs`, drawn from the named stream. */
  around(stream: string, nominalMs: number): number;
}

export interface SimHosts extends SimEnvironment {
  readonly nodes: readonly SimNode[];
  findNode(name: string): SimNode | undefined;
  /**
   * Returns the node, guest system or standalone machine with this name.
   *
   * @throws If there is none.
   */
  node(name: string): SimNode;
}
