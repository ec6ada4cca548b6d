/**
 * Lets a pure decision use facts that are expensive to read. A decision that asks for a fact which has not been read yet is abandoned, and
 * is made again from the start once that fact is known.
 */
import type { Observation } from './situation.ts';

export type FactName = keyof Observation;

export interface FactRequest {
  readonly name: FactName;
  readonly args: readonly unknown[];
  readonly key: string;
}

class MissingFactError extends Error {
  override readonly name = 'MissingFactError';
  constructor(readonly request: FactRequest) {
    super(`the fact ${request.key} has not been read`);
  }
}

/** Creates the error without a stack trace, which is expensive and which `tryDecision` would discard. */
function createMissingFactError(request: FactRequest): MissingFactError {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = new MissingFactError(request);
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}

/** A fact is identified by its name and its first argument, which names a guest, node, unit or task. */
export function getFactKey(name: FactName, subject?: string | number | { readonly vmid: number; readonly node?: string }): string {
  return `${name}:${typeof subject === 'object' ? `${subject.vmid}@${subject.node ?? ''}` : (subject ?? '')}`;
}

/** @param facts - The facts that have been read, by their key. */
export function createObservation(facts: ReadonlyMap<string, unknown>): Observation {
  const createGetter =
    (name: FactName) =>
    (...args: [subject?: Parameters<typeof getFactKey>[1], ...unknown[]]): unknown => {
      const key = getFactKey(name, args[0]);
      if (!facts.has(key)) throw createMissingFactError({ name, args, key });
      return facts.get(key);
    };
  return new Proxy({} as Observation, { get: (_target, name) => createGetter(name as FactName) });
}

/** Returns the decision, or the fact that it needs first. */
export function tryDecision<T>(decide: () => T): { readonly value: T } | { readonly missing: FactRequest } {
  try {
    return { value: decide() };
  } catch (error) {
    if (error instanceof MissingFactError) return { missing: error.request };
    throw error;
  }
}
