/** Holds what a step keeps in memory while it works toward a goal for guests. */
import type { GuestStatusOnNode } from '../../../clients/proxmox/guests/qm-pct.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { saveProgramLog } from '../../../engine/stored-runs/program-logs.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { initialGuestPollState, type GuestPollState } from '../discovery/polling.ts';
import type { RefreshedClusterState } from '../discovery/refresh.ts';
import type { WaitingOutcome } from '../guest-decisions/actions.ts';
import { createObservation, getFactKey, type FactName } from '../guest-decisions/observation.ts';
import type { DrainInterruption, Observation, Situation, StepMemory } from '../guest-decisions/situation.ts';

/** Reads one fact. */
export type FactReaders = { readonly [K in FactName]: (...args: Parameters<Observation[K]>) => Promise<ReturnType<Observation[K]>> };

export interface SessionOptions {
  /** The readers of facts that only this step can provide. */
  readonly readers?: Partial<FactReaders>;
  /** Lists the guests at the beginning of a round. */
  listGuests?(upcoming: readonly GuestFacts[] | undefined): Promise<RefreshedClusterState>;
  /** Called when `qm` or `pct` has reported success, before the guest's state is verified. */
  onCommandSuccess?(move: GuestMove): void;
  /** Returns true if it has probed a guest, which makes earlier answers stale. */
  admitGuests?(cluster: ClusterState): Promise<boolean>;
  repeatMaintenanceRequest?(node: string, context: RunContext): Promise<void>;
  withdrawMaintenanceRequest?(node: string, context: RunContext): Promise<void>;
  callOffMaintenance?(node: string, interruption: DrainInterruption, context: RunContext): Promise<void>;
}

export interface Session {
  readonly context: RunContext;
  readonly options: SessionOptions;
  memory: StepMemory;
  lastPoll: GuestPollState;
  /** The outcome of the last round that listed all guests. */
  lastListing?: WaitingOutcome;
}

/** One observation, and the decisions that were made on it. */
export interface Round {
  readonly session: Session;
  readonly facts: Map<string, unknown>;
  readonly decided: Set<string>;
  /** Queries that were begun ahead of time, by the key of their fact. */
  readonly statusQueries: Map<string, Promise<GuestStatusOnNode>>;
  /** The change counters of the cluster file system, from just before the guests were listed. */
  pmxcfsVersion?: string | undefined;
}

export function createSession(context: RunContext, options: SessionOptions = {}): Session {
  return {
    context,
    options,
    memory: { beganAtMs: context.runtime.ports.clock.elapsed(), guests: new Map() },
    lastPoll: initialGuestPollState,
  };
}

export function beginRound(session: Session): Round {
  return { session, facts: new Map(), decided: new Set(), statusQueries: new Map() };
}

export function forgetFacts(names: readonly FactName[], { facts }: Round): void {
  for (const key of facts.keys()) if (names.some((name) => key.startsWith(getFactKey(name)))) facts.delete(key);
}

/** Makes the round read all facts and list the guests again, because an action has taken a long time. */
export function discardObservation({ session, facts, decided, statusQueries }: Round): void {
  facts.clear();
  decided.clear();
  statusQueries.clear();
  session.lastPoll = initialGuestPollState;
}

export function describeSituation({ session: { context, memory }, facts, decided }: Round): Situation {
  return {
    run: context.state(),
    config: context.runtime.config,
    cachedCluster: context.getClusterState(),
    timeline: readTimeline(context),
    nowMs: context.runtime.ports.clock.elapsed(),
    isEnding: context.stop.aborted,
    memory,
    observed: createObservation(facts),
    decided,
  };
}

/** Saves the log of a failed operation in the run directory, because the node's systemd journal may be rotated. */
export async function saveGuestLog(name: `${string}.log`, log: string, { session: { context }, facts }: Round): Promise<void> {
  facts.delete(getFactKey('logFiles'));
  await saveProgramLog(name, `${log.trimEnd()}\n`, context);
}
