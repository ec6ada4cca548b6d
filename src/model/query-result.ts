import { maxReasonLength, toSingleLine } from './text/untrusted-text.ts';

/** A value, or the reason why it is unknown. Unknown is never "no" and never "fine". */
export type QueryResult<T> = { readonly known: true; readonly value: T } | { readonly known: false; readonly why: string };

export function knownValue<T>(value: T): QueryResult<T> {
  return { known: true, value };
}

export function unknownValue(why: string): { readonly known: false; readonly why: string } {
  return { known: false, why: toSingleLine(why, maxReasonLength) };
}

type Values<R> = { readonly [K in keyof R]: R[K] extends QueryResult<infer V> ? V : never };

/** All values, or the reason of the first unknown one. */
export function combineQueryResults<R extends Readonly<Record<string, QueryResult<unknown>>>>(readings: R): QueryResult<Values<R>> {
  const values: Record<string, unknown> = {};
  for (const [name, reading] of Object.entries(readings)) {
    if (!reading.known) return reading;
    values[name] = reading.value;
  }
  return knownValue(values as Values<R>);
}

/** Only for display, and for decisions in which `instead` is the safe choice. */
export function valueOrDefault<T, U>(reading: QueryResult<T>, instead: U): T | U {
  return reading.known ? reading.value : instead;
}

export function mapQueryResult<T, U>(reading: QueryResult<T>, change: (value: T) => U): QueryResult<U> {
  return reading.known ? knownValue(change(reading.value)) : reading;
}
