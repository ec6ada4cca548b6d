/** Judges a guest's packages, and the upgrade that apt has simulated with the new repositories. */
import { formatDpkgAudit, formatDpkgRepairCommands } from '../../../clients/apt/dpkg.ts';
import { findFileSystemForPath } from '../../../model/storage/file-systems.ts';
import type { FileSystemFacts } from '../../../model/cluster/node.ts';
import { newRelease } from '../../../model/cluster/supported-upgrade.ts';
import { aptCachePath } from '../../../model/packages/archive-retention.ts';
import { isVersionedLibrary } from '../../../model/packages/library-renames.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { getMajorVersion } from '../../../model/packages/version.ts';
import { knownValue } from '../../../model/query-result.ts';
import { formatBytes, formatList } from '../../../model/text/format.ts';
import type { UpgradeSizes } from '../../pve/clients/release-upgrade/apt-trial.ts';
import { checkHolds } from '../../pve/release-upgrade/node-checks.ts';
import { buildUnknownProblem, type ReleaseProblem } from '../../pve/release-upgrade/problems.ts';
import { checkKeptBack } from '../../pve/release-upgrade/source-checks.ts';
import type { GuestBeforeUpgrade } from './inspect-guest.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

type PackageFacts = Pick<GuestBeforeUpgrade, 'installed' | 'manual' | 'held' | 'dpkgAudit' | 'trial' | 'fileSystems'>;

const check = 'release-packages';

export function checkGuestPackages(guest: PackageFacts): readonly ReleaseProblem[] {
  return [...checkDpkg(guest), ...checkHolds(knownValue(guest.held)), ...checkSimulation(guest)];
}

function checkDpkg({ dpkgAudit }: PackageFacts): readonly ReleaseProblem[] {
  if (dpkgAudit === '') return [];
  const advice = formatDpkgRepairCommands(dpkgAudit);
  return [
    { check, severity: 'blocker', headline: 'some packages are only partly installed', evidence: formatDpkgAudit(dpkgAudit), advice },
  ];
}

function checkSimulation(guest: PackageFacts): readonly ReleaseProblem[] {
  const { trial, fileSystems } = guest;
  // `checkSources` reports a trial that failed as a whole or because of a repository.
  if (!trial.known || trial.value.failures.length > 0) return [];
  const { upgrade, sizes } = trial.value;
  if (!upgrade.known) return [buildUnknownProblem(check, 'apt cannot simulate the upgrade', upgrade.why)];
  const version = upgrade.value.changes.find(({ name }) => name === 'base-files')?.to;
  if (version === undefined || getMajorVersion(version) !== newRelease.debianMajor) {
    const evidence = `base-files would be ${version ?? 'unchanged'}`;
    const advice = "enable Debian's repository, and remove holds and the pins in /etc/apt/preferences.d";
    return [{ check, severity: 'blocker', headline: 'the upgrade would not reach the new release', evidence, advice }];
  }
  return [
    ...checkRemovals(guest, upgrade.value),
    ...checkPhpPackages(guest, upgrade.value),
    ...checkKeptBack(upgrade.value),
    ...checkFreeSpace(fileSystems, sizes),
  ];
}

/** These parts of an interpreter go with its old version. A container template can mark them, and its libraries, as manually installed. */
const oldInterpreterPattern = /php8\.2|^python3\.11|^python3-(distutils|lib2to3)$|^perl-modules-/;

function checkRemovals({ manual }: PackageFacts, { removals, changes }: PackageSet): readonly ReleaseProblem[] {
  // Debian 13 renames libsmbclient to libsmbclient0, and libxmlsec1-nss to libxmlsec1t64-nss.
  const renamed = new Set(changes.flatMap(({ name, from }) => (from === undefined ? name.replace(/t64|0$/, '') : [])));
  const isReplaced = (name: string): boolean => renamed.has(name) || isVersionedLibrary(name) || oldInterpreterPattern.test(name);
  const names = removals.filter((name) => manual.includes(name) && !isReplaced(name));
  if (names.length === 0) return [];
  return [
    {
      check,
      severity: 'blocker',
      headline: 'the upgrade would remove packages that were installed on purpose',
      evidence: formatList(names),
      advice: 'add a repository that has them for Debian 13, or remove those that you do not need',
      key: { kind: 'removed-packages', names },
    },
  ];
}

/** Only a package without a version in its name, such as `php-gd`, brings its successor. */
function checkPhpPackages({ manual, installed }: PackageFacts, { removals, changes }: PackageSet): readonly ReleaseProblem[] {
  const getSuccessor = (name: string): string => name.replace('php8.2', 'php8.4');
  const present = new Set([...Object.keys(installed), ...changes.map(({ name }) => name)]);
  const lost = removals.filter((name) => name.includes('php8.2') && manual.includes(name) && !present.has(getSuccessor(name)));
  if (lost.length === 0) return [];
  const headline = 'the upgrade removes parts of PHP 8.2 without installing them for 8.4';
  const advice = rich`after the upgrade: ${cmd`apt-get install ${lost.map(getSuccessor).join(' ')}`}`;
  return [{ check: 'release-applications', severity: 'warning', headline, evidence: formatList(lost), advice }];
}

/** This covers the new package lists, and the files that exist twice while dpkg replaces them. Debian asks for as much in `/boot`. */
const marginBytes = 300e6;

function checkFreeSpace(fileSystems: readonly FileSystemFacts[], sizes: UpgradeSizes | undefined): readonly ReleaseProblem[] {
  if (sizes === undefined) return [buildUnknownProblem('release-space', 'the size of the upgrade is unknown', 'apt did not print it')];
  const needs = new Map<FileSystemFacts, number>();
  for (const [path, bytes] of Object.entries({ [aptCachePath]: sizes.downloadBytes, '/usr': sizes.growthBytes, '/boot': 0 })) {
    const row = findFileSystemForPath(path, fileSystems);
    if (row !== undefined) needs.set(row, (needs.get(row) ?? marginBytes) + bytes);
  }
  return [...needs]
    .filter(([{ freeBytes }, bytes]) => freeBytes < bytes)
    .map(([{ mountPoint, freeBytes }, bytes]) => ({
      check: 'release-space',
      severity: 'blocker',
      headline: `the file system ${mountPoint} has too little space for the upgrade`,
      evidence: `${formatBytes(freeBytes)} free, and ${formatBytes(bytes)} needed`,
      advice:
        mountPoint === '/boot' ? 'remove old kernels, or enlarge it' : rich`enlarge its disk, or free up space: ${cmd`apt-get clean`}`,
    }));
}
