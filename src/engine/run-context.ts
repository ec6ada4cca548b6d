/** How the steps of a run are done: what they are given, and what a handler answers. */
import { buildNodeHost, type HostShell } from '../clients/core/command.ts';
import type { Dependency } from '../gates/disruption.ts';
import type { JournalEntry, RunEvent, HaManagedGuest, StepMemo } from '../model/run/event.ts';
import { withPeakMemoryUsage } from '../model/guests/guest.ts';
import { mapQueryResult, type QueryResult } from '../model/query-result.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { Host } from '../ports/shell.ts';
import { readControlRequest, type ControlRequest } from './lifecycle/control-requests.ts';
import type { Journal } from './journal/journal.ts';
import type { Runtime } from './runtime.ts';
import type { RunState } from './journal/run-state.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { PauseCode, PauseReason } from '../model/run/pause.ts';
import type { StepTraits } from '../model/plan/step-traits.ts';
import { getStepStageName, type NodeStep, type NodeStepKind, type MachineStep, type Step } from '../model/plan/step.ts';

/** Made once for each process that carries out the run. */
export interface RunContext {
  readonly runtime: Runtime;
  readonly hosts: HostRegistry;
  readonly state: () => RunState;
  /** Durable when it resolves; see `Journal.record`. */
  readonly record: (event: RunEvent) => Promise<void>;
  /** Aborted when a person or systemd stops this process: waits end, and nothing new is started. */
  readonly stop: AbortSignal;
  /** What a person asks of the run; read anew at every call. */
  readonly readControlRequest: () => Promise<Exclude<ControlRequest, 'cancel'> | 'nothing'>;
  readonly getClusterState: () => ClusterState;
  /** The age of that look in milliseconds, from its beginning: it takes a minute if a host is silent. Infinite once this run has moved guests since. */
  readonly getClusterStateAgeMs: () => number;
  readonly refreshClusterState: () => Promise<ClusterState>;
  /** Begins the next look now, while the end of a step is journaled. It serves for some seconds, if the run starts nothing else meanwhile. */
  readonly prefetchClusterState: () => void;
}

/** A look that is needed is asked for by then. */
const maxPrefetchAgeMs = 5000;

/** These events report what was over before the look began, so they do not outdate it. */
const confirmingEvents: readonly RunEvent['type'][] = ['guests.probed', 'guest.arrived', 'loan.returned', 'step.done', 'node.done'];

export type RunEventListener = (entry: JournalEntry, state: RunState) => void;

/** The hosts by name, with the last known address of each: a node that is down may have none at the moment. */
export class HostRegistry {
  readonly #addresses = new Map<string, string>();
  readonly #others = new Map<string, Host>();
  constructor(readonly own: string) {}

  updateNodes(snapshot: Pick<ClusterState, 'nodes'>): void {
    for (const node of snapshot.nodes) if (node.address !== undefined) this.#addresses.set(node.name, node.address);
  }

  /** A guest is reached through its present node, another machine over the network. */
  registerMachine(name: string, way: Pick<Host, 'through' | 'ssh'>): void {
    this.#others.set(name, { name, own: false, ...way });
  }

  get(name: string): Host {
    const other = this.#others.get(name);
    if (other !== undefined) return other;
    const address = this.#addresses.get(name);
    return buildNodeHost({ name, address }, this.own);
  }
}

export function getHostShell(context: RunContext, name: string): HostShell {
  return { shell: context.runtime.ports.shell, host: context.hosts.get(name) };
}

export function getLocalShell(context: RunContext): HostShell {
  return getHostShell(context, context.hosts.own);
}

export function createRunContext(
  site: Runtime,
  journal: Journal,
  hosts: HostRegistry,
  stop: AbortSignal,
  first: ClusterState,
  lookAgain: () => Promise<ClusterState>,
): RunContext {
  const { clock } = site.ports;
  let last = first;
  // Taking the lock may have taken a while since.
  let lastAtMs = clock.elapsed() - Math.max(0, clock.now() - first.takenAtMs);
  let ahead: { readonly beganMs: number; readonly snapshot: Promise<ClusterState> } | undefined;
  hosts.updateNodes(first);
  return {
    runtime: site,
    hosts,
    stop,
    state: () => journal.state,
    record: async (event) => {
      if (!confirmingEvents.includes(event.type)) ahead = undefined;
      await journal.record(event);
      if (indicatesGuestMove(event, journal.state)) lastAtMs = Number.NEGATIVE_INFINITY;
    },
    readControlRequest: async () => {
      const wish = await readControlRequest(site.ports.store);
      return wish === 'cancel' ? 'stop' : wish;
    },
    getClusterState: () => last,
    getClusterStateAgeMs: () => clock.elapsed() - lastAtMs,
    refreshClusterState: async () => {
      const begun = ahead !== undefined && clock.elapsed() - ahead.beganMs < maxPrefetchAgeMs ? ahead : undefined;
      ahead = undefined;
      const { beganMs, snapshot } = begun ?? { beganMs: clock.elapsed(), snapshot: lookAgain() };
      const next = await snapshot;
      last = { ...next, guests: mapQueryResult(next.guests, (guests) => withPeakMemoryUsage(guests, last.guests)) };
      lastAtMs = beganMs;
      hosts.updateNodes(last);
      return last;
    },
    prefetchClusterState: () => {
      const snapshot = lookAgain();
      // An error is reported to the caller of `look`.
      snapshot.catch(() => undefined);
      ahead = { beganMs: clock.elapsed(), snapshot };
    },
  };
}

/** Guests that the HA manager moves are in the journal only by the end of the drain that waited for them. */
function indicatesGuestMove(event: RunEvent, { steps }: RunState): boolean {
  if (event.type === 'guest.leaving' || event.type === 'guest.arrived') return true;
  return event.type === 'step.done' && steps.get(event.step)?.step.kind === 'drain';
}

/**
 * How a step is done. The executor (`execute-step.ts`) calls these functions and decides nothing itself; deadlines and attempts are in `step-limits.ts`.
 */
export interface StepHandler<S, R extends StepMemo = StepMemo> {
  /** Reads what later tells whether the step happened. Journaled before `run` is called. Missing if nothing has to be known. */
  remember?(step: S, context: RunContext): Promise<R>;
  /**
   * Reads what depends on the machine now, or nothing if `run` will find it restarted already. The executor asks the disruption gate with it before
   * each attempt, and refuses a step that reboots, restarts, shuts down or rolls back without it.
   */
  dependencies?(step: S, remembered: R, context: RunContext): Promise<readonly QueryResult<Dependency>[]>;
  /**
   * Does the step. Called again after a passing error when `satisfied` says no, so it must look first if doing it twice would hurt.
   * @throws PauseError when a person must decide
   */
  run(step: S, remembered: R, context: RunContext): Promise<void>;
  /**
   * Whether the step's goal is reached. An error that may pass means that there was no answer, and it is asked again.
   * @throws PauseError when the goal can never be reached
   */
  probe(step: S, remembered: R, context: RunContext): Promise<StepProbeResult>;
  /** The pause between two looks, until waiting takes long (`pauseMs`); a second if missing. */
  readonly pollMs?: number;
  /** The pause when the deadline passes. @param seen the last answer or error @param next what would help, if `satisfied` knew */
  onTimeout(step: S, seen: string, next?: string): { readonly code: PauseCode; readonly reason: PauseReason };
}

export type StepProbeResult =
  | { readonly yes: true; readonly detail?: string; readonly kernel?: string; readonly managed?: readonly HaManagedGuest[] }
  /** `alsoMs`: what is missing ends by itself, so the deadline is this much later. `afterMs`: do not ask earlier. */
  | { readonly yes: false; readonly seen: string; readonly next?: string; readonly alsoMs?: number; readonly afterMs?: number }
  /** It failed in a way that may pass: run it again, within the attempts of the step, after `afterMs`. */
  | { readonly yes: false; readonly seen: string; readonly next?: string; readonly again: true; readonly afterMs?: number };

/** A `late` that says the same for every machine. */
export function pauseOnTimeout(
  code: PauseCode,
  what: (node: string) => string,
  next: string | ((node: string) => string),
): StepHandler<Pick<Step, 'node'>>['onTimeout'] {
  return ({ node }, seen) => ({ code, reason: { what: what(node), seen, next: typeof next === 'string' ? next : next(node) } });
}

export type NodeStepHandlers = { readonly [K in NodeStepKind]: StepHandler<Extract<NodeStep, { kind: K }>> };

export interface MachineStepHandler extends StepHandler<MachineStep> {
  readonly traits: StepTraits;
}

export function buildMachineStepId(stage: string, machine: string, word: string): string {
  return `${stage}/${machine}/${word}`;
}

/** For how long this step has been under way; 0 before it began. */
export function getStepElapsedMs({ id }: Pick<Step, 'id'>, context: RunContext): number {
  const step = context.state().steps.get(id);
  return step?.status === 'in-flight' ? context.runtime.ports.clock.now() - step.startedAtMs : 0;
}

/** @returns the id of another step of the same machine and stage */
export function getSiblingStepId(step: Pick<MachineStep, 'kind' | 'node'>, word: string): string {
  return buildMachineStepId(getStepStageName(step), step.node, word);
}

export function createMachineStep(
  stage: string,
  machine: string,
  word: string,
  { traits: about }: MachineStepHandler,
  why: string,
): MachineStep {
  const { awaited, usuallyS } = about;
  return {
    id: buildMachineStepId(stage, machine, word),
    kind: `${stage}:${word}`,
    node: machine,
    why,
    awaited,
    ...omitUndefined({ usuallyS }),
  };
}
