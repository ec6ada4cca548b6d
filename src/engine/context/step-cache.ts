/** Avoids repeating a query between journaling a step and running it. */
import type { RunContext } from './run-context.ts';

/** The maximum age of a cached query result. It is just long enough to write a journal entry and run one query on the local node. */
export const maxStepCacheAgeMs = 100;

/** Caches a result that was read just before a step was journaled, so that the step's first attempt can reuse it. */
export class SingleUseStepCache<T> {
  readonly #kept = new WeakMap<RunContext, { readonly step: string; readonly answer: T; readonly atMs: number }>();

  put(step: string, answer: T, context: RunContext): T {
    this.#kept.set(context, { step, answer, atMs: context.runtime.ports.clock.elapsed() });
    return answer;
  }

  /**
   * Returns and removes the cached result, or runs the query if there is none. A result is used only once, because a retry needs fresh
   * data.
   */
  async takeOrQuery(step: string, context: RunContext, query: () => Promise<T>): Promise<T> {
    const cache = this.#kept.get(context);
    this.#kept.delete(context);
    const isFresh = cache?.step === step && context.runtime.ports.clock.elapsed() - cache.atMs <= maxStepCacheAgeMs;
    return isFresh ? cache.answer : await query();
  }
}
