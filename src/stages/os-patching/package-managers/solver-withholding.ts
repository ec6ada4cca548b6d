/** Narrows the upgrade of a machine that uses dnf or apk, neither of which has pins. Its solver has the last word on each narrower set. */
import { getPackageSpec, type PackageSet, type WithheldVersion } from '../../../model/packages/package-set.ts';
import { copyWithholding, findMatchingPin, recordWithheldUpdates } from '../../../model/packages/withheld.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { UpgradeRequest } from './upgrade-request.ts';

export interface UpgradeSolver {
  readonly tool: string;
  simulate(request: UpgradeRequest): Promise<QueryResult<PackageSet>>;
}

/** Returns the request that installs a set which the functions below have returned. */
export function buildUpgradeRequest({ withheld = [], chosen }: Pick<PackageSet, 'withheld' | 'chosen'>): UpgradeRequest {
  const ignored = withheld.filter(({ from, indirect }) => from !== undefined || indirect !== true).map(({ name }) => name);
  return { ignored, ...(chosen === undefined ? {} : { chosen: chosen.map(getNameOfSpec) }) };
}

function getNameOfSpec(spec: string): string {
  return spec.replace(/=.*/s, '');
}

/**
 * Returns what is left of the available updates if these versions are withheld. A package is left out as a whole, because dnf could
 * otherwise take its place from a repository with a lower priority. The same goes for a package that would get another version than
 * before. apk may upgrade a package that it is told to ignore if another one needs that.
 */
export async function withholdNonAptUpdates(
  solver: UpgradeSolver,
  available: PackageSet,
  pins: readonly WithheldVersion[],
): Promise<QueryResult<PackageSet>> {
  const rejected = available.changes.filter((change) => findMatchingPin(pins, change) !== undefined).map(({ name }) => name);
  if (rejected.length === 0) return knownValue(recordWithheldUpdates(available, available, pins));
  const allowed = await simulateWithoutSubstitutes(solver, available, rejected);
  if (!allowed.known) return allowed;
  const forced = allowed.value.changes.find((change) => findMatchingPin(pins, change) !== undefined);
  const removed = allowed.value.removals.filter((name) => !available.removals.includes(name));
  if (forced === undefined && removed.length === 0) return knownValue(recordWithheldUpdates(allowed.value, available, pins));
  const because = forced === undefined ? `it would remove ${removed.join(', ')}` : `other updates need ${forced.name} ${forced.to}`;
  return unknownValue(
    `${solver.tool} cannot exclude the rejected ${rejected.join(', ')}, because ${because}; reject those updates too, or lift the rejection`,
  );
}

async function simulateWithoutSubstitutes(
  solver: UpgradeSolver,
  available: PackageSet,
  ignored: readonly string[],
): Promise<QueryResult<PackageSet>> {
  const allowed = await solver.simulate({ ignored });
  if (!allowed.known) return allowed;
  const [names, specs] = [new Set(available.changes.map(({ name }) => name)), new Set(available.changes.map(getPackageSpec))];
  const substituted = allowed.value.changes
    .filter((change) => names.has(change.name) && !specs.has(getPackageSpec(change)) && !ignored.includes(change.name))
    .map(({ name }) => name);
  return substituted.length === 0 ? allowed : simulateWithoutSubstitutes(solver, available, [...ignored, ...substituted]);
}

/**
 * Returns the updates of some packages, with everything that they need.
 *
 * @param wanted - The packages as `name=version`. Each gets the version that the allowed set has now, if it has one.
 */
export async function chooseNonAptUpdates(
  solver: UpgradeSolver,
  allowed: PackageSet,
  wanted: readonly string[],
): Promise<QueryResult<PackageSet>> {
  const names = new Set(wanted.map(getNameOfSpec));
  const chosen = allowed.changes
    .filter(({ name }) => names.has(name))
    .map(getPackageSpec)
    .sort();
  // A package manager that is given no packages upgrades everything.
  if (chosen.length === 0) return knownValue({ ...allowed, changes: [], chosen });
  const part = await solver.simulate(buildUpgradeRequest({ ...allowed, chosen }));
  return mapQueryResult(part, (set) => ({ ...copyWithholding(set, allowed), keptBack: allowed.keptBack, chosen }));
}
