/**
 * Allows an object to be built by assignments. Code that runs for every guest at every poll does so, because spreading optional properties
 * into an object is several times slower.
 */
export type Writable<T> = { -readonly [K in keyof T]: T[K] };
