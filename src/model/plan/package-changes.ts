/** Lists each package change of a plan once, together with the machines that get it. */
import { countSecurityUpdates, isSecurityUpdate, type PackageChange, type PackageSet } from '../packages/package-set.ts';
import { type Plan, listPlannedTurns, getTurnMachine } from './plan.ts';
import type { QueryResult } from '../query-result.ts';
import { pluralize } from '../text/format.ts';

export interface PlannedPackageChange extends Omit<PackageChange, 'origin'> {
  readonly security: boolean;
  readonly nodes: readonly string[];
}

export type PackageChangeWithChangelog = PlannedPackageChange & { readonly changelog: QueryResult<string> };

export function describePackageCount(set: PackageSet): string {
  const security = countSecurityUpdates(set);
  return `${pluralize(set.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`;
}

/** Lists the plan's package changes, sorted by name. Machines that upgrade a package between the same two versions share one entry. */
export function listPlannedPackageChanges(plan: Plan): readonly PlannedPackageChange[] {
  const found = new Map<string, PlannedPackageChange>();
  for (const turn of listPlannedTurns(plan))
    for (const change of turn.set?.changes ?? []) {
      const { name, from, to } = change;
      const key = `${name} ${from ?? ''} ${to}`;
      const nodes = [...(found.get(key)?.nodes ?? []), getTurnMachine(turn)];
      found.set(key, { name, to, security: isSecurityUpdate(change), nodes, ...(from === undefined ? {} : { from }) });
    }
  return [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, change]) => change);
}
