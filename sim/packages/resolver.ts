/** Chooses the versions that apt installs, given its pins and the relations between packages (seen with apt 2.6). */
import { gunzipSync } from 'node:zlib';
import { compareVersions } from '../../src/model/packages/version.ts';
import type { SimAptState, SimPendingPackage } from './apt-state.ts';

export interface SimPin {
  /** The words of the `Package` field, without their architecture. */
  readonly packages: readonly string[];
  readonly version: string;
  /** True if the priority is positive. */
  readonly allows?: true;
}

/** What apt knows when it chooses versions. */
export type SimPackageLists = ReturnType<SimAptState['copyLists']>;

export interface SimResolution {
  readonly packages: readonly SimPendingPackage[];
  readonly removals: readonly string[];
  /** The installed packages that have a candidate which is not installed. */
  readonly keptBack: readonly string[];
}

/** Long preferences arrive compressed and in base64, as `base64 -d | gzip -d` reads them. */
export function parsePreferences(argument: string): readonly SimPin[] {
  const text = argument.startsWith('H4sI') ? gunzipSync(Buffer.from(argument, 'base64')).toString() : argument;
  return Array.from(text.matchAll(/^Package: (.*)\nPin: version (.*)\nPin-Priority: (-?)\d+$/gm), ([, names = '', version = '', sign]) => ({
    packages: names.split(' ').map((name) => name.replace(/:any$/, '')),
    version,
    ...(sign === '' ? { allows: true as const } : {}),
  }));
}

export function matchesGlob(glob: string, text: string): boolean {
  return new RegExp(`^${glob.replaceAll(/[.+^]/g, '\\$&').replaceAll('*', '.*')}$`, 'i').test(text);
}

/** A pin is a regular expression between slashes, or a pattern. apt takes a final star off a pattern, and also tries the rest as a prefix. */
function matchesVersionPin(pin: string, version: string): boolean {
  if (pin.startsWith('/')) return new RegExp(pin.slice(1, -1), 'i').test(version);
  const rest = pin.replace(/\*$/, '');
  return (rest !== pin && version.toLowerCase().startsWith(rest.toLowerCase())) || matchesGlob(rest, version);
}

/** The first stanza that matches a version counts. */
function isPinnedAway({ name, source, to }: SimPendingPackage, pins: readonly SimPin[]): boolean {
  const matches = (word: string) =>
    word.startsWith('src:') ? matchesGlob(word.slice(4), source) : matchesGlob(word, name.replace(/:.*/, ''));
  const pin = pins.find(({ packages, version }) => matchesVersionPin(version, to) && packages.some(matches));
  return pin !== undefined && pin.allows !== true;
}

/** Returns the newest version that no pin forbids, if it is an upgrade. Each version of a kernel image is a package of its own. */
function findCandidate(apt: SimPackageLists, newest: SimPendingPackage, pins: readonly SimPin[]): SimPendingPackage | undefined {
  if (!isPinnedAway(newest, pins)) return newest;
  const [candidate] = apt.otherVersions
    .filter((other) =>
      newest.kernel === undefined ? other.name === newest.name : other.kernel !== undefined && other.source === newest.source,
    )
    .filter((other) => !isPinnedAway(other, pins))
    .sort((a, b) => compareVersions(b.to, a.to));
  if (candidate === undefined) return undefined;
  // Only the package of its series pulls an image in, and apt does not downgrade that.
  const seriesVersion = candidate.kernel === undefined ? undefined : apt.installed.get(candidate.source);
  if (seriesVersion !== undefined && compareVersions(candidate.to, seriesVersion) < 0) return undefined;
  const from = apt.installed.get(candidate.name);
  return from !== undefined && compareVersions(candidate.to, from) <= 0 ? undefined : { ...candidate, from };
}

/** @param mayRemove False for `apt-get upgrade`, which keeps a package back rather than remove another. */
export function resolveUpgrade(apt: SimPackageLists, pins: readonly SimPin[], mayRemove: boolean): SimResolution {
  let packages = apt.upgradable.flatMap((newest) => findCandidate(apt, newest, pins) ?? []);
  // Any version satisfies the dependency on a new package, as with the series that `proxmox-default-kernel` names.
  const isChosen = (item: SimPendingPackage) =>
    packages.some((other) => other === item || (item.from === undefined && other.name === item.name));
  const lacksUpdate = (name: string) => apt.pending.some((item) => item.name === name && !isChosen(item));
  const isNeeded = (name: string, by: readonly SimPendingPackage[]) => by.some(({ needs }) => needs.includes(name));
  const listBroken = ({ breaks }: SimPendingPackage) => breaks.filter((name) => apt.installed.has(name) && lacksUpdate(name));
  const lacksVersion = (name: string, lowest: string | undefined) => {
    if (lowest === undefined) return lacksUpdate(name);
    const version = packages.find((other) => other.name === name)?.to ?? apt.installed.get(name);
    return version === undefined || compareVersions(version, lowest) < 0;
  };
  const isInstallable = (item: SimPendingPackage) =>
    !item.needs.some((name) => lacksVersion(name, item.needsAtLeast?.[name])) &&
    (mayRemove || listBroken(item).length === 0) &&
    (item.from !== undefined || !isNeeded(item.name, apt.pending) || isNeeded(item.name, packages));
  while (!packages.every(isInstallable)) packages = packages.filter(isInstallable);
  const keptBack = apt.pending.filter(
    (item) =>
      !packages.some(({ name }) => name === item.name) &&
      findCandidate(apt, item, pins) !== undefined &&
      (item.from !== undefined || !apt.upgradable.includes(item)),
  );
  return {
    packages,
    removals: mayRemove ? [...new Set([...apt.removals, ...packages.flatMap(listBroken)])] : [],
    keptBack: keptBack.map(({ name }) => name),
  };
}
