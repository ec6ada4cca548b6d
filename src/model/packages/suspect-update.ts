import { formatShortList } from '../text/format.ts';
import { toLocalDate } from '../time/time-zone.ts';
import { stripArchitecture, type PackageChange } from './package-set.ts';

export function getVersionKey({ name, to }: Pick<PackageChange, 'name' | 'to'>): string {
  return `${stripArchitecture(name)}=${to}`;
}

/** The other machines that speak against a version. A rollback that a person has asked for is no evidence of a failure. */
export interface SuspectEvidence {
  readonly brokenMachines: readonly string[];
  /** The machines from which a person has taken the version back. It is missing if there are none. */
  readonly rolledBackMachines?: readonly string[];
}

/** A planned version that was part of an update that has broken other machines, or that a person has taken back from them. */
export interface SuspectUpdate extends Pick<PackageChange, 'name' | 'to'>, SuspectEvidence {
  /** True if the broken machines are only doubtful. */
  readonly isUnconfirmed?: true;
  /** Set if the version is held back, and that has a time limit. */
  readonly waitsUntilMs?: number;
}

export function listSuspectedMachines({ brokenMachines, rolledBackMachines = [] }: SuspectEvidence): readonly string[] {
  return [...brokenMachines, ...rolledBackMachines];
}

/** The versions that have the same evidence against them share a phrase. */
export function describeSuspectUpdates(suspects: readonly SuspectUpdate[]): readonly string[] {
  const groups = new Map<string, Set<string>>();
  for (const { name, to, brokenMachines, rolledBackMachines, isUnconfirmed } of suspects) {
    const history = [
      ...(brokenMachines.length === 0
        ? []
        : [`${isUnconfirmed === true ? 'may have broken' : 'broke'} ${formatShortList(brokenMachines)}`]),
      ...(rolledBackMachines === undefined ? [] : [`was rolled back on ${formatShortList(rolledBackMachines)} at your request`]),
    ].join(' and ');
    groups.set(history, (groups.get(history) ?? new Set<string>()).add(`${name} ${to}`));
  }
  return [...groups].map(([history, versions]) => `an update with ${formatShortList([...versions])} ${history}`);
}

/** A wait ends with the first run after its limit, or earlier if the version passes elsewhere or a person lifts its rejection. */
export function describeWaitEnd(untilMs: number): string {
  return Number.isFinite(untilMs) ? `until about ${toLocalDate(untilMs).toISOString().slice(0, 10)}` : 'until there is a newer version';
}
