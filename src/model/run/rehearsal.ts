/** The results of `proxroll rehearse`, printed or given as JSON. Times are milliseconds since the rehearsal began. */
import type { EventPayload } from './event.ts';
import type { Finding } from './finding.ts';
import type { Plan } from '../plan/plan.ts';

/** Progress: first the nodes of a whole run, then the single faults, if wanted. */
export interface RehearsalProgress {
  readonly of: 'nodes' | 'faults';
  readonly done: number;
  readonly all: number;
  readonly share: number;
}

/** One line of the transcript. */
export interface TranscriptLine {
  readonly atMs: number;
  /** `proxroll`, a node, a guest, `cluster`, or `!` for a fault. */
  readonly subject: string;
  readonly text: string;
  readonly level: 'info' | 'warning' | 'err';
  readonly margin?: SafetyMargin;
}

/** What is left while a node is away. */
export interface SafetyMargin {
  readonly node: string;
  readonly atMs: number;
  /** Missing on a node without a cluster. */
  readonly votes?: { readonly left: number; readonly needed: number };
  /** The remaining node with the least free memory. */
  readonly memory?: { readonly node: string; readonly freeBytes: number };
}

export type RehearsalEnd =
  | { readonly kind: 'finished' }
  /** The rehearsal ended early, because the run went on as planned after the fault. */
  | { readonly kind: 'goes-on' }
  | { readonly kind: 'nothing-to-do' }
  | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }
  | ({ readonly kind: 'paused' } & Pick<EventPayload<'run.paused'>, 'code' | 'step' | 'what' | 'seen' | 'next'>)
  /** The node that runs proxroll is off. */
  | { readonly kind: 'away'; readonly node: string }
  /** Only in scenarios that cause it. */
  | { readonly kind: 'abandoned' | 'busy' }
  /** A defect of proxroll or of the simulator. */
  | { readonly kind: 'stuck' | 'failed'; readonly why: string };

/** One node's turn. */
export interface NodeTurnTiming {
  readonly node: string;
  readonly beganMs: number;
  readonly tookMs: number;
}

export interface RehearsalResult {
  readonly end: RehearsalEnd;
  readonly findings: readonly Finding[];
  readonly acts: readonly TranscriptLine[];
  readonly margins: readonly SafetyMargin[];
  readonly turns: readonly NodeTurnTiming[];
  /** Broken invariants; each is a defect. */
  readonly broken: readonly string[];
  /** Faults that did not happen, because their moment never came. */
  readonly unstruck: readonly string[];
  /** Guests that stopped because of a power cut. */
  readonly guestsDown: readonly string[];
  readonly tookMs: number;
}

/** One fault at one moment, and how the run ended. */
export interface FaultOutcome {
  /** As `--fail` takes it. */
  readonly words: string;
  /** `a node`, `a VM`; and in `fault` what happens to it: `never returns`. */
  readonly who: string;
  readonly fault: string;
  readonly struck: string;
  /** The node whose turn it was, and the step. */
  readonly node: string;
  readonly step: string;
  readonly end: RehearsalEnd;
  readonly broken: readonly string[];
  readonly guestsDown: readonly string[];
}

export interface SingleFaultResults {
  readonly outcomes: readonly FaultOutcome[];
  /** What stands for what: `pve2 stands for pve3 and pve4`. */
  readonly sampled: readonly string[];
  /** Nodes whose turn the run does not reach, so they are not in the table. */
  readonly unreached: readonly string[];
}

export interface RehearsalReport {
  readonly cluster: string;
  /** When the real cluster was seen, since the epoch; missing for a scenario. */
  readonly takenAtMs?: number;
  /** When the next maintenance window opens, if the rehearsal begins then. */
  readonly beginsAtMs?: number;
  /** How the simulated cluster differs from the real one. */
  readonly missing: readonly string[];
  readonly plan: Plan;
  readonly rehearsed: RehearsalResult;
  /** Differences from what a scenario expects. */
  readonly problems: readonly string[];
  readonly singleFaults?: SingleFaultResults;
  /** The simulated cluster and its faults as a scenario file, if asked for. */
  readonly scenarioText?: string;
}
