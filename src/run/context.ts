/** How the steps of a run are done: what they are given, and what a handler answers. */
import { nodeHost, type At } from '../clients/at.ts';
import type { Dependency } from '../gates/disruption.ts';
import type { Entry, RunEvent, ManagedGuest, Remembered } from '../model/event.ts';
import { withMostUsed } from '../model/guest.ts';
import { mapReading, type Reading } from '../model/reading.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { Host } from '../ports/shell.ts';
import { wishNow, type Wish } from './control.ts';
import type { Journal } from './journal.ts';
import type { Site } from './site.ts';
import type { RunState } from './state.ts';
import { defined } from '../model/defined.ts';
import type { PauseCode, PauseReason } from '../model/pause.ts';
import type { KindOfStep } from '../model/step-kinds.ts';
import { stageOfStep, type NodeStep, type NodeStepKind, type StageStep, type Step } from '../model/step.ts';

/** Made once for each process that carries out the run. */
export interface Context {
  readonly site: Site;
  readonly hosts: Hosts;
  readonly state: () => RunState;
  /** Durable when it resolves; see `Journal.record`. */
  readonly record: (event: RunEvent) => Promise<void>;
  /** Aborted when a person or systemd stops this process: waits end, and nothing new is started. */
  readonly stop: AbortSignal;
  /** What a person asks of the run; read anew at every call. */
  readonly wish: () => Promise<Exclude<Wish, 'cancel'> | 'nothing'>;
  readonly seen: () => Snapshot;
  /** The age of that look in milliseconds, from its beginning: it takes a minute if a host is silent. Infinite once this run has moved guests since. */
  readonly seenAgeMs: () => number;
  readonly look: () => Promise<Snapshot>;
  /** Begins the next look now, while the end of a step is journaled. It serves for some seconds, if the run starts nothing else meanwhile. */
  readonly lookAhead: () => void;
}

/** A look that is needed is asked for by then. */
const aheadMs = 5000;

/** These events report what was over before the look began, so they do not outdate it. */
const confirming: readonly RunEvent['type'][] = ['guests.probed', 'guest.arrived', 'loan.returned', 'step.done', 'node.done'];

export type EventListener = (entry: Entry, state: RunState) => void;

/** The hosts by name, with the last known address of each: a node that is down may have none at the moment. */
export class Hosts {
  readonly #addresses = new Map<string, string>();
  readonly #others = new Map<string, Host>();
  constructor(readonly own: string) {}

  learn(snapshot: Pick<Snapshot, 'nodes'>): void {
    for (const node of snapshot.nodes) if (node.address !== undefined) this.#addresses.set(node.name, node.address);
  }

  /** A guest is reached through its present node, another machine over the network. */
  learnMachine(name: string, way: Pick<Host, 'through' | 'ssh'>): void {
    this.#others.set(name, { name, own: false, ...way });
  }

  get(name: string): Host {
    const other = this.#others.get(name);
    if (other !== undefined) return other;
    const address = this.#addresses.get(name);
    return nodeHost({ name, address }, this.own);
  }
}

export function at(context: Context, name: string): At {
  return { shell: context.site.ports.shell, host: context.hosts.get(name) };
}

export function atOwn(context: Context): At {
  return at(context, context.hosts.own);
}

export function contextOf(
  site: Site,
  journal: Journal,
  hosts: Hosts,
  stop: AbortSignal,
  first: Snapshot,
  lookAgain: () => Promise<Snapshot>,
): Context {
  const { clock } = site.ports;
  let last = first;
  // Taking the lock may have taken a while since.
  let lastAtMs = clock.elapsed() - Math.max(0, clock.now() - first.takenAtMs);
  let ahead: { readonly beganMs: number; readonly snapshot: Promise<Snapshot> } | undefined;
  hosts.learn(first);
  return {
    site,
    hosts,
    stop,
    state: () => journal.state,
    record: async (event) => {
      if (!confirming.includes(event.type)) ahead = undefined;
      await journal.record(event);
      if (movedGuests(event, journal.state)) lastAtMs = Number.NEGATIVE_INFINITY;
    },
    wish: async () => {
      const wish = await wishNow(site.ports.store);
      return wish === 'cancel' ? 'stop' : wish;
    },
    seen: () => last,
    seenAgeMs: () => clock.elapsed() - lastAtMs,
    look: async () => {
      const begun = ahead !== undefined && clock.elapsed() - ahead.beganMs < aheadMs ? ahead : undefined;
      ahead = undefined;
      const { beganMs, snapshot } = begun ?? { beganMs: clock.elapsed(), snapshot: lookAgain() };
      const next = await snapshot;
      last = { ...next, guests: mapReading(next.guests, (guests) => withMostUsed(guests, last.guests)) };
      lastAtMs = beganMs;
      hosts.learn(last);
      return last;
    },
    lookAhead: () => {
      const snapshot = lookAgain();
      // An error is reported to the caller of `look`.
      snapshot.catch(() => undefined);
      ahead = { beganMs: clock.elapsed(), snapshot };
    },
  };
}

/** Guests that the HA manager moves are in the journal only by the end of the drain that waited for them. */
function movedGuests(event: RunEvent, { steps }: RunState): boolean {
  if (event.type === 'guest.leaving' || event.type === 'guest.arrived') return true;
  return event.type === 'step.done' && steps.get(event.step)?.step.kind === 'drain';
}

/**
 * How a step is done. The executor (`execute.ts`) calls these functions and decides nothing itself; deadlines and attempts are in `step-limits.ts`.
 */
export interface Handler<S, R extends Remembered = Remembered> {
  /** Reads what later tells whether the step happened. Journaled before `run` is called. Missing if nothing has to be known. */
  remember?(step: S, context: Context): Promise<R>;
  /**
   * Reads what depends on the machine now, or nothing if `run` will find it restarted already. The executor asks the disruption gate with it before
   * each attempt, and refuses a step that reboots, restarts, shuts down or rolls back without it.
   */
  dependencies?(step: S, remembered: R, context: Context): Promise<readonly Reading<Dependency>[]>;
  /**
   * Does the step. Called again after a passing error when `satisfied` says no, so it must look first if doing it twice would hurt.
   * @throws Pause when a person must decide
   */
  run(step: S, remembered: R, context: Context): Promise<void>;
  /**
   * Whether the step's goal is reached. An error that may pass means that there was no answer, and it is asked again.
   * @throws Pause when the goal can never be reached
   */
  satisfied(step: S, remembered: R, context: Context): Promise<Satisfaction>;
  /** The pause between two looks, until waiting takes long (`pauseMs`); a second if missing. */
  readonly pollMs?: number;
  /** The pause when the deadline passes. @param seen the last answer or error @param next what would help, if `satisfied` knew */
  late(step: S, seen: string, next?: string): { readonly code: PauseCode; readonly reason: PauseReason };
}

export type Satisfaction =
  | { readonly yes: true; readonly detail?: string; readonly kernel?: string; readonly managed?: readonly ManagedGuest[] }
  /** `alsoMs`: what is missing ends by itself, so the deadline is this much later. `afterMs`: do not ask earlier. */
  | { readonly yes: false; readonly seen: string; readonly next?: string; readonly alsoMs?: number; readonly afterMs?: number }
  /** It failed in a way that may pass: run it again, within the attempts of the step, after `afterMs`. */
  | { readonly yes: false; readonly seen: string; readonly next?: string; readonly again: true; readonly afterMs?: number };

/** A `late` that says the same for every machine. */
export function tooLate(
  code: PauseCode,
  what: (node: string) => string,
  next: string | ((node: string) => string),
): Handler<Pick<Step, 'node'>>['late'] {
  return ({ node }, seen) => ({ code, reason: { what: what(node), seen, next: typeof next === 'string' ? next : next(node) } });
}

export type NodeHandlers = { readonly [K in NodeStepKind]: Handler<Extract<NodeStep, { kind: K }>> };

export interface StageHandler extends Handler<StageStep> {
  readonly about: KindOfStep;
}

export function stageStepId(stage: string, machine: string, word: string): string {
  return `${stage}/${machine}/${word}`;
}

/** For how long this step has been under way; 0 before it began. */
export function underWayMs({ id }: Pick<Step, 'id'>, context: Context): number {
  const step = context.state().steps.get(id);
  return step?.status === 'in-flight' ? context.site.ports.clock.now() - step.startedAtMs : 0;
}

/** @returns the id of another step of the same machine and stage */
export function besideStep(step: Pick<StageStep, 'kind' | 'node'>, word: string): string {
  return stageStepId(stageOfStep(step), step.node, word);
}

export function stageStep(stage: string, machine: string, word: string, { about }: StageHandler, why: string): StageStep {
  const { awaited, usuallyS } = about;
  return { id: stageStepId(stage, machine, word), kind: `${stage}:${word}`, node: machine, why, awaited, ...defined({ usuallyS }) };
}
