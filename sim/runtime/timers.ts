/** The time source of the simulator. It is virtual in tests, `demo` and `rehearse`, and real in the lab. */
export interface SimTimers {
  /** Returns the milliseconds since the epoch. */
  now(): number;
  /**
   * Calls `wake` once after `ms`, and never synchronously.
   *
   * @returns A function that cancels the timer.
   */
  after(ms: number, wake: () => void): () => void;
}
