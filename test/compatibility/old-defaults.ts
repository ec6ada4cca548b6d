import type { Scenario } from '../../sim/scenario/scenario.ts';

type Entries = Readonly<Record<string, string | boolean | { readonly vmid?: number }>>;

/** Takes the changelog's step for an owner who wants the plans of 0.10.0 and earlier, in which a snapshot was not the default. */
export function keepOldSnapshotDefaults(config: Scenario['config']): Scenario['config'] {
  const { guests, machines } = config as { readonly guests?: { readonly patch?: Entries }; readonly machines?: Entries };
  const patch = Object.entries(guests?.patch ?? {}).map(([key, entry]) => {
    if (entry === false || entry === 'never') return [key, entry];
    return [key, { snapshot: false, ...(typeof entry === 'string' ? { name: entry } : entry === true ? {} : entry) }];
  });
  const others = Object.entries(machines ?? {}).map(([name, entry]) => [
    name,
    typeof entry === 'object' && entry.vmid !== undefined ? { snapshot: false, ...entry } : entry,
  ]);
  return {
    ...(patch.length + others.length === 0 ? {} : { keep_snapshot_days: 0 }),
    ...config,
    ...(patch.length === 0 ? {} : { guests: { ...guests, patch: Object.fromEntries(patch) } }),
    ...(others.length === 0 ? {} : { machines: Object.fromEntries(others) }),
  };
}
