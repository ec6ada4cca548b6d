/** Types for the results of `proxroll rehearse`, which simulates a run. Times are in milliseconds since the start of the simulation. */
import type { RunEventPayload } from './event.ts';
import type { Finding } from './finding.ts';
import type { Plan } from '../plan/plan.ts';

/**
 * The progress of a rehearsal (a simulated run). The first phase simulates a whole run and counts `nodes`. The optional second phase
 * injects one fault at a time and counts `faults`.
 */
export interface RehearsalProgress {
  readonly of: 'nodes' | 'faults';
  readonly done: number;
  readonly all: number;
  readonly share: number;
}

export interface RehearsalTranscriptLine {
  readonly atMs: number;
  /** What the line is about: `proxroll`, `cluster`, the name of a node or guest, or `!` for an injected fault. */
  readonly subject: string;
  readonly text: string;
  readonly level: 'info' | 'warning' | 'err';
  readonly margin?: ClusterSpareCapacity;
}

/** The votes and memory that the cluster has to spare while a node is down. */
export interface ClusterSpareCapacity {
  readonly node: string;
  readonly atMs: number;
  /** The quorum votes that remain while the node is down, and the votes needed. This field is missing on a standalone node. */
  readonly votes?: { readonly left: number; readonly needed: number };
  /** The remaining node with the least free memory. */
  readonly memory?: { readonly node: string; readonly freeBytes: number };
}

export type RehearsalOutcome =
  | { readonly kind: 'finished' }
  /** The simulation was stopped early, because the run continued as planned after the injected fault. */
  | { readonly kind: 'goes-on' }
  | { readonly kind: 'nothing-to-do' }
  | { readonly kind: 'blocked'; readonly findings: readonly Finding[] }
  | ({ readonly kind: 'paused' } & Pick<RunEventPayload<'run.paused'>, 'code' | 'step' | 'headline' | 'evidence' | 'advice'>)
  /** The simulation ended because the node that runs proxroll is powered off. */
  | { readonly kind: 'away'; readonly node: string }
  /** The run was cancelled, or another run was in progress. This happens only if a scenario file causes it on purpose. */
  | { readonly kind: 'abandoned' | 'busy' }
  /** These outcomes indicate a bug in proxroll or in the simulator. */
  | { readonly kind: 'stuck' | 'failed'; readonly why: string };

export interface SimulatedNodePatchTiming {
  readonly machine: string;
  readonly beganMs: number;
  readonly tookMs: number;
}

export interface RehearsalResult {
  readonly end: RehearsalOutcome;
  readonly findings: readonly Finding[];
  readonly acts: readonly RehearsalTranscriptLine[];
  readonly margins: readonly ClusterSpareCapacity[];
  readonly turns: readonly SimulatedNodePatchTiming[];
  /** The invariants that were violated. Each of them indicates a bug. */
  readonly broken: readonly string[];
  /** The faults that were never injected, because their trigger did not occur. */
  readonly notInjected: readonly string[];
  /** Guests that stopped because of a power cut. */
  readonly guestsDown: readonly string[];
  readonly tookMs: number;
}

/** Describes how a simulated run ended after a single fault was injected. */
export interface InjectedFaultOutcome {
  /** The fault, written as an argument for the `--fail` option. */
  readonly words: string;
  /** The kind of machine that the fault affects, such as `a node` or `a VM`. `fault` says what happens, such as `never returns`. */
  readonly who: string;
  readonly fault: string;
  readonly injection: string;
  /** The node that was being patched when the fault was injected. */
  readonly node: string;
  readonly step: string;
  readonly end: RehearsalOutcome;
  readonly broken: readonly string[];
  readonly guestsDown: readonly string[];
}

export interface FaultInjectionResults {
  readonly outcomes: readonly InjectedFaultOutcome[];
  /**
   * If several machines are similar, faults are simulated on only one of them. These notes name it, as in `pve2 stands for pve3 and pve4`.
   */
  readonly sampled: readonly string[];
  /** The nodes that the run never reaches, so no faults were tried on them. */
  readonly unreached: readonly string[];
}

/** The figures that a rehearsal's times depend on most. They are not read from the real cluster. */
export interface AssumedSpeeds {
  /** The speed of the link that each node's migrations share. */
  readonly linkMbit: number;
  readonly shortestBootMs: number;
  readonly longestBootMs: number;
}

export interface RehearsalReport {
  readonly cluster: string;
  /** The time when the real cluster's state was read, in milliseconds since the epoch. It is missing if a scenario file was simulated. */
  readonly takenAtMs?: number;
  /** The start of the next maintenance window. It is set if the simulated run begins at that time. */
  readonly beginsAtMs?: number;
  /** What the simulated cluster leaves out or assumes. */
  readonly missing: readonly string[];
  /** The findings, plan entries and dependencies that only the real cluster or only its copy has. If there are any, the result proves nothing. */
  readonly differences: readonly string[];
  readonly assumed: AssumedSpeeds;
  readonly plan: Plan;
  readonly rehearsed: RehearsalResult;
  /** The differences between the result and what the scenario expects. */
  readonly problems: readonly string[];
  readonly singleFaults?: FaultInjectionResults;
  /** The simulated cluster and its faults in the format of a scenario file. It is present only if the user requested it. */
  readonly scenarioText?: string;
}
