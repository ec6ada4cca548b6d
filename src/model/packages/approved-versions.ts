/** Limits a machine's updates to the versions of an approved plan, and describes what that leaves out. */
import {
  getPackageSpec,
  isPackageChangePending,
  isSecurityUpdate,
  stripArchitecture,
  type PackageChange,
  type PackageSet,
  type WithheldUpdate,
  type WithheldVersion,
} from './package-set.ts';
import { findMatchingPin } from './withheld.ts';
import { compareVersions } from './version.ts';

type InstalledVersions = Readonly<Record<string, string>>;

/** The approved packages of each machine that the approved plan knows, by its title. The set is empty if that plan skips the machine. */
export type ApprovedVersions = ReadonlyMap<string, PackageSet>;

/** Returns the pin that withholds every version of every package but these. */
export function createApprovalPin(changes: readonly PackageChange[]): WithheldVersion {
  const except = changes.map(({ name, to }) => `${stripArchitecture(name)}=${to}`);
  return { package: '*', version: '*', cause: 'not-approved', reason: '', except };
}

export function hasApprovalPin({ pins = [] }: PackageSet): boolean {
  return pins.some(({ except }) => except !== undefined);
}

/**
 * Lets the package manager install nothing but the set's own changes. That makes `chosen` unnecessary, and apt would fail on a version in
 * it that has left its repository.
 */
export function pinToOwnChanges({ chosen, ...set }: PackageSet): PackageSet {
  const pins = [...(set.pins ?? []), createApprovalPin(set.changes)];
  return { ...set, ...(chosen === undefined ? {} : { isPinnedSelection: true }), pins };
}

/**
 * Lists the approved changes that the machine may still get. The approval pin overrides the machine's own apt preferences, so a package
 * must not be in it if those or the configuration exclude that package by now.
 *
 * @param current - What the machine would get without the approval.
 */
export function listStillWantedChanges(approved: PackageSet, current: PackageSet): readonly PackageChange[] {
  const offered = [...current.changes, ...(current.withheld ?? [])];
  return approved.changes.filter(
    (change) =>
      change.from === undefined ||
      current.keptBack.includes(change.name) ||
      offered.some(({ name, to }) => name === change.name && compareVersions(to, change.to) >= 0) ||
      // `upgrade: security` does not select a security update that an ordinary one has superseded.
      (current.skipped !== undefined && isSecurityUpdate(change)),
  );
}

/**
 * Returns the set that an approved run installs.
 *
 * @param current - What the machine would get without the approval.
 * @param allowed - What apt installs if it may choose only approved versions.
 */
export function buildApprovedSet(approved: PackageSet, current: PackageSet, allowed: PackageSet, installed: InstalledVersions): PackageSet {
  const [approvedBySpec, currentBySpec] = [indexBySpec(approved.changes), indexBySpec(current.changes)];
  const changes = allowed.changes.map((change) => {
    const spec = getPackageSpec(change);
    // apt's simulation does not know which changelogs name a CVE.
    return currentBySpec.get(spec) ?? (approvedBySpec.get(spec)?.namesCves === true ? { ...change, namesCves: true as const } : change);
  });
  const allowedBySpec = indexBySpec(changes);
  const unapproved = current.changes
    .filter((change) => !allowedBySpec.has(getPackageSpec(change)) && !approvedBySpec.has(getPackageSpec(change)))
    .map((change): WithheldUpdate => ({ ...change, cause: 'not-approved', reason: '' }));
  const { kernelSeries, ...rest } = current;
  const keepsSeries = kernelSeries?.decision === 'wait' || changes.some(({ name }) => name === 'proxmox-default-kernel');
  const limited: PackageSet = {
    ...rest,
    ...(kernelSeries !== undefined && keepsSeries ? { kernelSeries } : {}),
    changes,
    removals: allowed.removals,
  };
  return pinToOwnChanges(addUnavailableUpdates(addWithheldUpdates(limited, unapproved), approved, installed));
}

/** Adds the approved changes that are neither installed nor part of the set to its withheld updates. */
export function addUnavailableUpdates(set: PackageSet, approved: PackageSet, installed: InstalledVersions): PackageSet {
  const listed = indexBySpec([...set.changes, ...(set.withheld ?? []).filter(({ cause }) => cause !== 'not-approved')]);
  const wanted = [...approved.changes, ...listUnavailableUpdates(approved)];
  // A new package, such as a kernel image, only comes with an upgrade. It is not missing once somebody has installed all of those.
  const upgrades = wanted.filter(({ from }) => from !== undefined);
  if (upgrades.length > 0 && !upgrades.some((change) => isPackageChangePending(change, installed))) return set;
  const missing = wanted
    .filter((change) => !listed.has(getPackageSpec(change)) && isPackageChangePending(change, installed))
    .map((change): WithheldUpdate => {
      const pin = findMatchingPin(set.pins?.filter(({ cause }) => cause !== 'not-approved') ?? [], change);
      return { ...change, cause: pin?.cause ?? 'unavailable', reason: pin?.reason ?? '' };
    });
  return addWithheldUpdates(set, missing);
}

/** Returns the planned set with the updates that have become unavailable or have appeared since, or that set itself if there are none. */
export function updateLeftOutUpdates(planned: PackageSet, now: PackageSet): PackageSet {
  const [plannedChanges, known] = [indexBySpec(planned.changes), indexBySpec([...planned.changes, ...(planned.withheld ?? [])])];
  const unavailable = indexBySpec(listUnavailableUpdates(now).filter((update) => plannedChanges.has(getPackageSpec(update))));
  // The pin also withholds what `upgrade: security` skips, which the plan only counts.
  const unapproved = (now.withheld ?? []).filter(
    (update) =>
      update.cause === 'not-approved' && !known.has(getPackageSpec(update)) && (planned.skipped === undefined || isSecurityUpdate(update)),
  );
  if (unavailable.size + unapproved.length === 0) return planned;
  const changes = planned.changes.filter((change) => !unavailable.has(getPackageSpec(change)));
  return addWithheldUpdates({ ...planned, changes }, [...unavailable.values(), ...unapproved]);
}

/** An update that is withheld already gets the new cause. */
export function addWithheldUpdates(set: PackageSet, updates: readonly WithheldUpdate[]): PackageSet {
  if (updates.length === 0) return set;
  return { ...set, withheld: [...indexBySpec([...(set.withheld ?? []), ...updates]).values()] };
}

/** Lists the approved updates that have left their repository, or that need one which has. */
export function listUnavailableUpdates({ withheld = [] }: Pick<PackageSet, 'withheld'>): readonly WithheldUpdate[] {
  return withheld.filter(({ cause }) => cause === 'unavailable');
}

export function isLeftOutByApproval({ cause }: Pick<WithheldUpdate, 'cause'>): boolean {
  return cause === 'not-approved' || cause === 'unavailable';
}

/**
 * Returns the pins for an `update` command. It may have to install packages that no plan can show, so instead of the approval pin it gets
 * pins that keep the packages with an unapproved update at their installed versions.
 *
 * @param now - The simulation with all pins.
 */
export function listUpdateCommandPins({ pins = [], withheld = [] }: Pick<PackageSet, 'pins' | 'withheld'>): readonly WithheldVersion[] {
  const frozen = withheld.flatMap(({ name, from, cause }): readonly WithheldVersion[] => {
    if (cause !== 'not-approved' || from === undefined) return [];
    const bareName = stripArchitecture(name);
    return [{ package: bareName, version: '*', cause, reason: '', except: [`${bareName}=${from}`] }];
  });
  return [...pins.filter(({ except }) => except === undefined), ...frozen];
}

function indexBySpec<T extends PackageChange>(changes: readonly T[]): ReadonlyMap<string, T> {
  return new Map(changes.map((change) => [getPackageSpec(change), change]));
}
