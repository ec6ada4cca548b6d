import { maxReasonLength, toSingleLine } from './text/untrusted-text.ts';

/** Holds either a value or the reason why it could not be read. An unknown value must never be treated as "no" or as "healthy". */
export type QueryResult<T> = { readonly known: true; readonly value: T } | { readonly known: false; readonly why: string };

export function knownValue<T>(value: T): QueryResult<T> {
  return { known: true, value };
}

export function unknownValue(why: string): { readonly known: false; readonly why: string } {
  return { known: false, why: toSingleLine(why, maxReasonLength) };
}

type Values<R> = { readonly [K in keyof R]: R[K] extends QueryResult<infer V> ? V : never };

/**
 * Combines several query results into one result that holds all their values. If any result is unknown, the first such result is returned.
 */
export function combineQueryResults<R extends Readonly<Record<string, QueryResult<unknown>>>>(results: R): QueryResult<Values<R>> {
  const values: Record<string, unknown> = {};
  for (const [name, result] of Object.entries(results)) {
    if (!result.known) return result;
    values[name] = result.value;
  }
  return knownValue(values as Values<R>);
}

/** Returns the result's value, or `fallback` if it is unknown. Use this only for display, or where the fallback is the safe choice. */
export function valueOrDefault<T, U>(result: QueryResult<T>, fallback: U): T | U {
  return result.known ? result.value : fallback;
}

export function mapQueryResult<T, U>(result: QueryResult<T>, transform: (value: T) => U): QueryResult<U> {
  return result.known ? knownValue(transform(result.value)) : result;
}
