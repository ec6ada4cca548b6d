/** What only the process that runs proxroll now knows of a run; after a restart the next process begins anew. */
import type { RunContext } from './run-context.ts';

/** @returns what this process keeps for the run of a context */
export function createPerRunState<T>(begin: () => T): (context: Pick<RunContext, 'hosts'>) => T {
  const kept = new WeakMap<RunContext['hosts'], T>();
  return ({ hosts }) => {
    const known = kept.get(hosts) ?? begin();
    kept.set(hosts, known);
    return known;
  };
}

/** Long enough to write the journal and to ask the own node one question. */
export const maxCachedResultAgeMs = 100;

/** An answer read while a step was journaled serves its first attempt right after. */
export class SingleUseStepCache<T> {
  readonly #kept = new WeakMap<RunContext, { readonly step: string; readonly answer: T; readonly atMs: number }>();

  put(step: string, answer: T, context: RunContext): T {
    this.#kept.set(context, { step, answer, atMs: context.runtime.ports.clock.elapsed() });
    return answer;
  }

  /** The kept answer serves once: a repeated attempt needs a new one. */
  async takeOrQuery(step: string, context: RunContext, ask: () => Promise<T>): Promise<T> {
    const kept = this.#kept.get(context);
    this.#kept.delete(context);
    const isFresh = kept?.step === step && context.runtime.ports.clock.elapsed() - kept.atMs <= maxCachedResultAgeMs;
    return isFresh ? kept.answer : await ask();
  }
}
