/** What most parts of the simulated cluster need of it, so that none has to know the whole: time, chance, what is told, and the hosts. */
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
  /** Nothing that a clock drives has happened before. */
  readonly beganMs: number;
  /** A duration near `nominalMs`, from the named stream. */
  around(stream: string, nominalMs: number): number;
}

export interface SimHosts extends SimEnvironment {
  readonly nodes: readonly SimNode[];
  findNode(name: string): SimNode | undefined;
  /** Or the system inside of a guest. @throws when there is none */
  node(name: string): SimNode;
}
