/**
 * Virtual time, implemented as a priority queue of timers. Time stands still while any promise can make progress and then jumps
 * to the next timer. An hour therefore takes milliseconds, and two runs of the same world are identical.
 */
import type { Clock } from '../../src/ports/clock.ts';
import type { SimTimers } from './timers.ts';

interface TimerEntry {
  readonly at: number;
  readonly order: number;
  /** Cancelling a timer clears this field. The entry stays in the queue until it is due. */
  wake: (() => void) | undefined;
}

export interface VirtualClockOptions {
  /** The start time in milliseconds since the epoch. */
  readonly startMs?: number;
  /** The virtual milliseconds per real millisecond, so that a person can watch. If omitted, time jumps without waiting. */
  readonly pace?: number;
}

/** Thrown when the awaited promise can never settle, or has not settled within the time limit. */
export class SimulationStuckError extends Error {
  override readonly name = 'Stuck';
}

/** Sunday, 1 March 2026, 04:00 UTC is the time at which the packaged systemd timer would start a run. */
export const defaultStartMs = Date.UTC(2026, 2, 1, 4);

export class VirtualClock implements Clock, SimTimers {
  readonly startMs: number;
  /** Called between two events, when no promise can make progress. Only the clock's own test sets it. */
  onIdle: (() => void) | undefined;
  readonly #pace: number | undefined;
  readonly #heap: TimerEntry[] = [];
  readonly #sleepers = new WeakMap<AbortSignal, Set<() => void>>();
  readonly #holds: Promise<unknown>[] = [];
  #at: number;
  #order = 0;
  #waiting = 0;

  constructor(options: VirtualClockOptions = {}) {
    this.startMs = options.startMs ?? defaultStartMs;
    this.#at = this.startMs;
    this.#pace = options.pace;
  }

  now(): number {
    return this.#at;
  }

  elapsed(): number {
    return this.#at - this.startMs;
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    if (signal === undefined) return new Promise((resolve) => void this.after(ms, resolve));
    if (signal.aborted) return Promise.resolve();
    const sleepers = this.#sleepersOf(signal);
    return new Promise((resolve) => {
      const awaken = (): void => {
        cancel();
        resolve();
      };
      const cancel = this.after(ms, () => {
        sleepers.delete(awaken);
        resolve();
      });
      sleepers.add(awaken);
    });
  }

  /**
   * Returns the sleeps that end early when the signal aborts. They share one listener, because adding and removing a listener
   * costs more than the sleep.
   */
  #sleepersOf(signal: AbortSignal): Set<() => void> {
    let sleepers = this.#sleepers.get(signal);
    if (sleepers === undefined) {
      const all = new Set<() => void>();
      signal.addEventListener('abort', () => all.forEach((awaken) => awaken()), { once: true });
      this.#sleepers.set(signal, all);
      sleepers = all;
    }
    return sleepers;
  }

  after(ms: number, wake: () => void): () => void {
    const entry: TimerEntry = { at: this.#at + Math.max(0, ms), order: this.#order++, wake };
    heapPush(this.#heap, entry);
    this.#waiting++;
    return () => {
      if (entry.wake === undefined) return;
      entry.wake = undefined;
      this.#waiting--;
    };
  }

  /** Keeps time still until real work has ended, such as a command in one of the lab's hosts. If it fails, `drive` throws its error. */
  holdFor(work: Promise<unknown>): void {
    this.#holds.push(work);
  }

  /**
   * Advances time until `promise` settles, and returns its result.
   *
   * @param limitMs The maximum virtual time that it may take.
   * @throws SimulationStuckError if the promise is still pending when no timer is left or the limit has passed.
   */
  async drive<T>(promise: Promise<T>, limitMs = Number.POSITIVE_INFINITY): Promise<T> {
    let settled = false;
    const settle = (): void => void (settled = true);
    promise.then(settle, settle);
    const until = this.#at + limitMs;
    // If this is called from a tick callback, the next tick would run before the pending promises, so they are flushed first.
    await Promise.resolve();
    for (let turn = 1; ; turn++) {
      await (turn % yieldEveryEvents === 0 ? yieldToEventLoop() : waitForIdle());
      while (this.#holds.length > 0) await Promise.all(this.#holds.splice(0)).then(yieldToEventLoop);
      this.onIdle?.();
      if (settled) return promise;
      const entry = this.#next();
      if (entry === undefined)
        throw new SimulationStuckError(`nothing is left to happen after ${this.elapsed()} ms, and the promise is still pending`);
      if (entry.at > until) throw new SimulationStuckError(`still pending after ${limitMs} ms of virtual time`);
      if (this.#pace !== undefined && entry.at > this.#at) await sleepRealTime((entry.at - this.#at) / this.#pace);
      this.#wake(entry);
    }
  }

  /** Advances time by `ms` and runs every timer that falls due. */
  async pass(ms: number): Promise<void> {
    await this.drive(this.sleep(ms));
  }

  /** The number of pending timers. */
  get waiting(): number {
    return this.#waiting;
  }

  #next(): TimerEntry | undefined {
    for (;;) {
      const entry = heapPop(this.#heap);
      if (entry === undefined || entry.wake !== undefined) return entry;
    }
  }

  #wake(entry: TimerEntry): void {
    this.#at = entry.at;
    this.#waiting--;
    const { wake } = entry;
    entry.wake = undefined;
    wake?.();
  }
}

/**
 * Waits until no promise can make progress. The simulator does no real I/O and Node.js drains the promise queue before each
 * tick, so one tick is enough. A full turn of the event loop would be several times slower.
 */
function waitForIdle(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}

/** The event loop gets a turn after this many events, so that signals, output and other tests are not starved. */
const yieldEveryEvents = 512;

function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

function sleepRealTime(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

function isEarlier(a: TimerEntry, b: TimerEntry): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}

function heapPush(heap: TimerEntry[], entry: TimerEntry): void {
  let index = heap.length;
  heap.push(entry);
  while (index > 0) {
    const up = (index - 1) >> 1;
    const parent = heap[up];
    if (parent === undefined || !isEarlier(entry, parent)) break;
    heap[index] = parent;
    index = up;
  }
  heap[index] = entry;
}

function heapPop(heap: TimerEntry[]): TimerEntry | undefined {
  const first = heap[0];
  const last = heap.pop();
  if (first === undefined || last === undefined || heap.length === 0) return first;
  let index = 0;
  for (;;) {
    const left = 2 * index + 1;
    const a = heap[left];
    if (a === undefined) break;
    const b = heap[left + 1];
    const right = b !== undefined && isEarlier(b, a);
    const child = right ? b : a;
    if (!isEarlier(child, last)) break;
    heap[index] = child;
    index = right ? left + 1 : left;
  }
  heap[index] = last;
  return first;
}
