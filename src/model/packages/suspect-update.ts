import { formatShortList } from '../text/format.ts';
import { stripArchitecture, type PackageChange } from './package-set.ts';

export function getVersionKey({ name, to }: Pick<PackageChange, 'name' | 'to'>): string {
  return `${stripArchitecture(name)}=${to}`;
}

/** A planned version that was part of an update that has broken other machines. */
export interface SuspectUpdate extends Pick<PackageChange, 'name' | 'to'> {
  readonly brokenMachines: readonly string[];
  /** True if those machines are only doubtful. */
  readonly isUnconfirmed?: true;
}

/** The versions that have broken the same machines share a phrase. */
export function describeSuspectUpdates(suspects: readonly SuspectUpdate[]): readonly string[] {
  const groups = new Map<string, Set<string>>();
  for (const { name, to, brokenMachines, isUnconfirmed } of suspects) {
    const harm = `${isUnconfirmed === true ? 'may have broken' : 'broke'} ${formatShortList(brokenMachines)}`;
    groups.set(harm, (groups.get(harm) ?? new Set<string>()).add(`${name} ${to}`));
  }
  return [...groups].map(([harm, versions]) => `an update with ${formatShortList([...versions])} ${harm}`);
}
