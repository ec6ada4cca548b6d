/** Tells the pins that keep a security fix away from those that only choose between repositories. */
import type { KeptBackFix } from '../inventory/inventory.ts';
import { formatList, formatShortList } from '../text/format.ts';
import { isProxmoxKernelPackage, stripArchitecture } from './package-set.ts';
import { compareVersions } from './version.ts';

export interface AptPolicy {
  /** The `Package` field of each pin, and the file or setting that has it. */
  readonly pins: readonly { readonly place: string; readonly patterns: readonly string[] }[];
  /** The machine's release. A derivative also names the one that it is based on. */
  readonly codenames: readonly string[];
  readonly packages: readonly PackagePolicy[];
}

interface PackagePolicy {
  readonly name: string;
  readonly installed: string;
  readonly candidate: string;
  /** Newest first. */
  readonly offers: readonly { readonly version: string; readonly repository: PolicyRepository }[];
}

export interface PolicyRepository {
  readonly priority: number;
  readonly origin: string;
  readonly suite: string;
  readonly codename: string;
  readonly label: string;
}

/** This is `Pin-Priority: never`, with which Ubuntu lists the repositories that need a subscription. */
const disabledPriority = -32_768;

export interface PinnedUpdate extends KeptBackFix {
  /** It is set if only the changelog can tell whether this is a fix, and is the newest version that the pin allows. */
  readonly unclassifiedAfter?: string;
}

export function selectPinnedUpdates({ pins, codenames, packages }: AptPolicy): readonly PinnedUpdate[] {
  const locatePin = createPinLocator(pins);
  return packages.flatMap((policy): readonly PinnedUpdate[] => {
    const { name, installed, candidate } = policy;
    const allowed = compareVersions(candidate, installed) > 0 ? candidate : installed;
    const fix = isProxmoxKernelPackage(name) ? findNewestKernel(policy) : findNewestFix(policy, codenames);
    const update = isProxmoxKernelPackage(name) ? undefined : findNewestUpdate(policy, codenames);
    const to = [fix, update].find((version) => version !== undefined && compareVersions(version, allowed) > 0);
    if (to === undefined) return [];
    // The changelog of a kernel's metapackage is not read, and every kernel counts as a fix.
    const isFix = to === fix || name.startsWith('linux-image-');
    return [{ name, from: installed, to, pinnedIn: locatePin(stripArchitecture(name)), ...(isFix ? {} : { unclassifiedAfter: allowed }) }];
  });
}

/** Returns the newest version from the vendor and the release that the package follows. */
function findNewestUpdate({ candidate, offers }: PackagePolicy, codenames: readonly string[]): string | undefined {
  const enabled = offers.filter(({ repository }) => repository.priority !== disabledPriority);
  // A point release removes the pinned version from its repository, so the likeliest one stands in.
  const likeliest = [
    enabled.filter(({ version }) => version === candidate),
    enabled.filter(
      ({ repository }) => codenames.includes(getRelease(repository)) && isBackports(repository) === candidate.includes('~bpo'),
    ),
  ].find(({ length }) => length > 0);
  const [followed] = (likeliest ?? enabled).map(({ repository }) => repository).sort((a, b) => b.priority - a.priority);
  if (followed === undefined) return undefined;
  return enabled.find(
    ({ repository }) =>
      repository.priority >= followed.priority && [getVendor, getRelease, isBackports].every((get) => get(repository) === get(followed)),
  )?.version;
}

function getRelease({ codename }: Pick<PolicyRepository, 'codename'>): string {
  return codename.replace(/-.*/, '');
}

function isBackports({ suite }: PolicyRepository): boolean {
  return suite.includes('-backports');
}

/** Every kernel of a series counts as a fix, but not one from a repository with a lower priority, such as that for tests. */
function findNewestKernel({ name, offers }: PackagePolicy): string | undefined {
  const highest = offers.reduce((priority, { repository }) => Math.max(priority, repository.priority), -Infinity);
  return /-kernel-\d/.test(name) ? offers.find(({ repository }) => repository.priority === highest)?.version : undefined;
}

/** A package that follows backports or another vendor gets its fixes from there. */
function findNewestFix({ candidate, offers }: PackagePolicy, codenames: readonly string[]): string | undefined {
  const fix = offers.find(({ repository }) => isSecurityRepository(repository, codenames));
  if (fix === undefined) return undefined;
  const followed = offers.filter(({ version }) => version === candidate);
  const isOfDistribution = ({ repository }: (typeof offers)[number]): boolean =>
    getVendor(repository) === getVendor(fix.repository) && !isBackports(repository);
  return followed.length === 0 || followed.some(isOfDistribution) ? fix.version : undefined;
}

function isSecurityRepository({ priority, suite, codename, label }: PolicyRepository, codenames: readonly string[]): boolean {
  const isOwnRelease = codenames.length === 0 || codenames.includes(getRelease({ codename }));
  return isOwnRelease && priority !== disabledPriority && [suite, codename, label].some((field) => /-security$/i.test(field));
}

function getVendor({ origin }: PolicyRepository): string {
  return origin.startsWith('UbuntuESM') ? 'Ubuntu' : origin;
}

/** Naming all files for each package would take quadratic time. */
const maxPlacesPerPattern = 6;

/** apt does not say which pin has decided. Those that name the package come first, then those whose pattern may cover it. */
function createPinLocator(pins: AptPolicy['pins']): (name: string) => string {
  // The keys are a package's name, or the beginning of a pattern followed by an asterisk.
  const placesByPattern = new Map<string, string[]>();
  for (const { place, patterns } of pins)
    for (const pattern of patterns) {
      const [start = '', rest] = pattern.replace(/^src:/, '').replace(/:.*/, '').split(/[*?[]/, 2);
      const key = rest === undefined ? start : `${start}*`;
      const places = placesByPattern.get(key) ?? [];
      if (places.length < maxPlacesPerPattern && !places.includes(place)) placesByPattern.set(key, [...places, place]);
    }
  const possible = pins.filter(({ patterns }) => patterns.some((pattern) => /^(src:|[*?[/])/.test(pattern)));
  const fallback = formatShortList([...new Set((possible.length > 0 ? possible : pins).map(({ place }) => place))]);
  return (name) => {
    const keys = [name, ...Array.from(name, (_, index) => `${name.slice(0, name.length - index)}*`)];
    const places = new Set(keys.flatMap((key) => placesByPattern.get(key) ?? []));
    return places.size === 0 ? fallback : formatList([...places].slice(0, maxPlacesPerPattern));
  };
}
