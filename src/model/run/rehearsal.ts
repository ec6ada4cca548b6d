/** Types for the results of `proxroll rehearse`. Times are in milliseconds since the start of the rehearsal. */
import type { EventPayload } from './event.ts';
import type { Finding } from './finding.ts';
import type { Plan } from '../plan/plan.ts';

/**
 * The progress of a rehearsal. It first simulates a whole run and counts `nodes`. If single faults were requested, it then tries each
 * of them and counts `faults`.
 */
export interface RehearsalProgress {
  readonly of: 'nodes' | 'faults';
  readonly done: number;
  readonly all: number;
  readonly share: number;
}

export interface RehearsalTranscriptLine {
  readonly atMs: number;
  /** The subject is `proxroll`, `cluster`, the name of a node or guest, or `!` for an injected fault. */
  readonly subject: string;
  readonly text: string;
  readonly level: 'info' | 'warning' | 'err';
  readonly margin?: ClusterSpareCapacity;
}

/** The votes and memory that the cluster has to spare while a node is down. */
export interface ClusterSpareCapacity {
  readonly node: string;
  readonly atMs: number;
  /** Missing on a standalone node. */
  readonly votes?: { readonly left: number; readonly needed: number };
  /** The remaining node with the least free memory. */
  readonly memory?: { readonly node: string; readonly freeBytes: number };
}

export type RehearsalEnd =
  | { readonly kind: 'finished' }
  /** The rehearsal was cut short, because the run continued as planned after the fault. */
  | { readonly kind: 'goes-on' }
  | { readonly kind: 'nothing-to-do' }
  | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }
  | ({ readonly kind: 'paused' } & Pick<EventPayload<'run.paused'>, 'code' | 'step' | 'what' | 'seen' | 'next'>)
  /** The node that runs proxroll is off. */
  | { readonly kind: 'away'; readonly node: string }
  /** These outcomes occur only in scenarios that provoke them. */
  | { readonly kind: 'abandoned' | 'busy' }
  /** These outcomes indicate a bug in proxroll or in the simulator. */
  | { readonly kind: 'stuck' | 'failed'; readonly why: string };

export interface NodeTurnTiming {
  readonly node: string;
  readonly beganMs: number;
  readonly tookMs: number;
}

export interface RehearsalResult {
  readonly end: RehearsalEnd;
  readonly findings: readonly Finding[];
  readonly acts: readonly RehearsalTranscriptLine[];
  readonly margins: readonly ClusterSpareCapacity[];
  readonly turns: readonly NodeTurnTiming[];
  /** The invariants that were violated. Each of them indicates a bug. */
  readonly broken: readonly string[];
  /** The faults that were never injected, because their trigger did not occur. */
  readonly unstruck: readonly string[];
  /** Guests that stopped because of a power cut. */
  readonly guestsDown: readonly string[];
  readonly tookMs: number;
}

/** Describes how the run ended after one fault was injected at one moment. */
export interface FaultOutcome {
  /** The fault in the syntax of `--fail`. */
  readonly words: string;
  /** The kind of target, such as `a node` or `a VM`. `fault` says what happens to it, such as `never returns`. */
  readonly who: string;
  readonly fault: string;
  readonly struck: string;
  /** The node that was being patched when the fault was injected. */
  readonly node: string;
  readonly step: string;
  readonly end: RehearsalEnd;
  readonly broken: readonly string[];
  readonly guestsDown: readonly string[];
}

export interface SingleFaultResults {
  readonly outcomes: readonly FaultOutcome[];
  /** Faults are tried on only one of several similar machines. These notes say which, such as `pve2 stands for pve3 and pve4`. */
  readonly sampled: readonly string[];
  /** The nodes that the run never reaches, so no faults were tried on them. */
  readonly unreached: readonly string[];
}

export interface RehearsalReport {
  readonly cluster: string;
  /** The time at which the real cluster was observed, in milliseconds since the epoch. It is missing for a scenario. */
  readonly takenAtMs?: number;
  /** When the next maintenance window opens, if the rehearsal begins then. */
  readonly beginsAtMs?: number;
  /** How the simulated cluster differs from the real one. */
  readonly missing: readonly string[];
  readonly plan: Plan;
  readonly rehearsed: RehearsalResult;
  /** The differences between the result and what the scenario expects. */
  readonly problems: readonly string[];
  readonly singleFaults?: SingleFaultResults;
  /** The simulated cluster and its faults as a scenario file, if asked for. */
  readonly scenarioText?: string;
}
