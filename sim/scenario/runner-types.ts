/** How a rehearsal may be told to go, and how it can end. */
import type { FaultContext } from '../faults/fault.ts';
import type { CallReplayCache } from '../runtime/replay-cache.ts';
import type { ShellHooks } from '../runtime/shell.ts';

/** How one life of the agent ended. `leaving`: it waits for its own node to go down. */
export interface AgentExit {
  readonly kind: 'finished' | 'paused' | 'abandoned' | 'blocked' | 'busy' | 'leaving';
  /** Why it paused. */
  readonly code?: string;
  /** What the pause says of it. */
  readonly what?: string;
}

/** `failed`: the process ended with an error, as a service that systemd calls failed. `away`: its node is dark for good. */
export type ScenarioEnding = AgentExit | { readonly kind: 'stuck' | 'failed' | 'away'; readonly why: string };

export interface ScenarioRunOptions {
  /** In front of the scenario's own faults: where a sweep kills and cuts. */
  readonly hooks?: readonly ((scene: FaultContext) => ShellHooks)[];
  readonly limitMs?: number;
  readonly seed?: number;
  /** When the world begins, in milliseconds since the epoch. */
  readonly startMs?: number;
  /** Of rehearsals that are the same but for the scenario's deeds. */
  readonly beginning?: CallReplayCache;
  /** A person who starts the agent again so long after it paused, failed or did not begin, and how often at most. */
  readonly patience?: ResumePolicy;
  /** How long the world goes on after the end before it is judged. */
  readonly settleMs?: number;
}

export interface ResumePolicy {
  readonly afterMs: number;
  readonly times: number;
  /** Until then nothing counts. */
  readonly forgivesMs?: number;
  /** What the person mends before starting it. */
  readonly mends?: (scene: FaultContext, ending: ScenarioEnding) => void;
}
