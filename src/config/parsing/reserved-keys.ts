/** Finds the key `__proto__`, which zod drops from a map without an error. The entry would be missing, and its defaults would apply. */
const reservedKey = '__proto__';

export const reservedKeyMessage = `unknown key ${reservedKey}: it is not allowed as a name either; rename or remove it`;

export function listReservedKeyPaths(value: unknown, ancestors: readonly unknown[] = []): readonly (readonly string[])[] {
  // A YAML alias can make a value contain itself.
  if (typeof value !== 'object' || value === null || ancestors.includes(value)) return [];
  const parents = [...ancestors, value];
  return Object.entries(value).flatMap(([key, child]) =>
    key === reservedKey ? [[key]] : listReservedKeyPaths(child, parents).map((path) => [key, ...path]),
  );
}
