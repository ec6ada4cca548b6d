/**
 * Returns the value that was last computed under this name, unless `version` has changed since. All connected browsers share the values,
 * so they must not depend on the account.
 */
export type RenderCache = <T>(name: string, version: string | number, compute: () => T) => T;

export function createRenderCache(): RenderCache {
  const entries = new Map<string, { readonly version: string | number; readonly value: unknown }>();
  return <T>(name: string, version: string | number, compute: () => T): T => {
    let entry = entries.get(name);
    if (entry?.version !== version) entries.set(name, (entry = { version, value: compute() }));
    return entry.value as T;
  };
}
