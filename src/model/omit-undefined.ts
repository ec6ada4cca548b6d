/** Returns a copy without the properties whose value is `undefined`, so that it can be spread into a type with optional properties. */
export function omitUndefined<T extends object>(fields: T): { readonly [K in keyof T]?: Exclude<T[K], undefined> } {
  // This runs for every guest at every poll, and `Object.fromEntries` is several times slower than a loop.
  const defined: Partial<T> = {};
  for (const key of Object.keys(fields) as (keyof T)[]) {
    const value = fields[key];
    if (value === undefined) continue;
    // Assigning to this key would replace the prototype.
    if (key === '__proto__') Object.defineProperty(defined, key, { value, enumerable: true, writable: true, configurable: true });
    else defined[key] = value;
  }
  return defined as { [K in keyof T]?: never };
}
