/** Judges a node's translated apt sources, and the upgrade that apt simulated with them. */
import { findReleaseUpgrades } from '../../../gates/admission/release-upgrade.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { findForbiddenPackageRemovals } from '../../../model/packages/allowed-removals.ts';
import { getMajorVersion } from '../../../model/packages/version.ts';
import { formatList, formatShortList, pluralize } from '../../../model/text/format.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import type { AptTrialResult, RepositoryFailure } from '../clients/release-upgrade/apt-trial.ts';
import type { FactsBeforeUpgrade, NodeReleaseFacts } from './inspect-node.ts';
import { buildUnknownProblem, type ReleaseProblem } from './problems.ts';
import { newRelease, oldRelease, releaseCheckCommand } from '../../../model/cluster/supported-upgrade.ts';
import type { ClassifiedSourceEntry } from './source-translation.ts';
import type { KeyringFacts } from './source-trial.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

const { codename } = newRelease;

type MachineKind = 'node' | 'guest';

export function checkSources(
  { sources }: Pick<NodeReleaseFacts, 'sources'>,
  {
    trial,
    unavailable,
    keyrings,
    rejectedSignatures,
  }: Pick<FactsBeforeUpgrade, 'trial' | 'unavailable' | 'keyrings' | 'rejectedSignatures'>,
  machine: MachineKind = 'node',
): readonly ReleaseProblem[] {
  return [
    ...sources.flatMap(({ entries }) => entries).flatMap(checkTranslatedEntry),
    ...unavailable.map(describeUnavailableThirdParty),
    ...(trial.known
      ? checkFetch(trial.value, machine)
      : [buildUnknownProblem('release-sources', 'the new repositories could not be tried', trial.why)]),
    ...keyrings.flatMap(checkKeyring),
    ...checkSignatures(rejectedSignatures),
  ];
}

function checkTranslatedEntry({ path, firstLine, uris, suites, isThirdParty }: ClassifiedSourceEntry): readonly ReleaseProblem[] {
  const repository = toSingleLine([...uris, ...suites].join(' '), 300);
  const found = { check: 'release-sources', evidence: `${path}, line ${firstLine}: ${repository}` } as const;
  if (isThirdParty) {
    if (!new RegExp(`${oldRelease.codename}|debian[_/-]?12`, 'i').test(repository)) return [];
    const advice = `ask the vendor for the entry for Debian ${newRelease.debianMajor}; the printed commands leave this one as it is`;
    return [{ ...found, severity: 'warning', headline: 'a third-party repository seems to be made for Debian 12', advice }];
  }
  if (suites.every((suite) => suite.split('-')[0] === codename && !suite.includes('backports'))) return [];
  const advice = `remove this entry, or write it as usual with the suite ${oldRelease.codename}`;
  return [{ ...found, severity: 'blocker', headline: `a Debian or Proxmox repository cannot be switched to ${codename}`, advice }];
}

function describeUnavailableThirdParty({ uri, reason }: RepositoryFailure): ReleaseProblem {
  return {
    check: 'release-sources',
    severity: 'blocker',
    headline: `a third-party repository is not available for ${codename}`,
    evidence: `${uri}: ${reason}`,
    advice: 'replace or remove the entry; otherwise the printed commands disable it, and its packages get no more updates',
    key: { kind: 'repository', names: [uri.replace(/^[^/]*\/+/, '').replaceAll('/', '_')] },
  };
}

function checkFetch({ failures, legacyKeyUris }: AptTrialResult, machine: MachineKind): readonly ReleaseProblem[] {
  return [
    ...failures.map(({ uri, suite, reason }): ReleaseProblem => ({
      check: 'release-sources',
      severity: 'blocker',
      headline: `apt cannot use a repository of the upgraded ${machine}`,
      evidence: `${uri} ${suite}: ${reason}`,
      advice: adviseOnFetchFailure(reason, machine),
    })),
    ...legacyKeyUris.map((uri): ReleaseProblem => ({
      check: 'release-sources',
      severity: 'warning',
      headline: 'apt will no longer find the key of a repository after the upgrade',
      evidence: `the key of ${uri} is in /etc/apt/trusted.gpg, which apt 3 does not read`,
      advice: 'save the key in /etc/apt/keyrings, and name that file in the Signed-By option of the entry',
    })),
  ];
}

function adviseOnFetchFailure(reason: string, machine: MachineKind): string {
  if (/\b401\b/.test(reason)) return 'install a valid subscription key or password, or disable the repository';
  if (/NO_PUBKEY|signature/i.test(reason))
    return machine === 'guest'
      ? "update the package debian-archive-keyring, or install the vendor's current key"
      : 'update the packages proxmox-archive-keyring and debian-archive-keyring, and check that the Signed-By option of the entry names a current keyring, such as /usr/share/keyrings/proxmox-archive-keyring.gpg';
  return `make sure that the ${machine} can reach this repository and that it offers ${codename}, or disable it`;
}

function checkKeyring({ path, rejectedKeys }: KeyringFacts): readonly ReleaseProblem[] {
  const warning = { check: 'release-sources', severity: 'warning' } as const;
  const advice = "install the vendor's current key, or disable the repository; otherwise apt-get update fails after the upgrade";
  if (!rejectedKeys.known)
    return [
      {
        ...warning,
        headline: `cannot tell whether apt 3 accepts the keys in ${path}`,
        evidence: rejectedKeys.why,
        advice: `if they use SHA-1 or DSA, ${advice}`,
      },
    ];
  if (rejectedKeys.value.length === 0) return [];
  return [
    {
      ...warning,
      headline: `apt 3 will reject a key in ${path}`,
      evidence: formatShortList(rejectedKeys.value),
      advice,
    },
  ];
}

/** Without one of these packages, the node would be unreachable or unable to run proxroll. */
const vitalPackages = [
  'nodejs',
  'openssh-server',
  'openssh-client',
  'ifupdown2',
  'zfs-initramfs',
  'zfsutils-linux',
  'proxmox-backup-server',
];

type UpgradedNode = Pick<NodeReleaseFacts, 'installed'> & { readonly kernel: { readonly running: string } };

export function checkSimulatedUpgrade(
  node: UpgradedNode,
  trial: FactsBeforeUpgrade['trial'],
  usesCeph: boolean,
): readonly ReleaseProblem[] {
  // `checkSources` reports a trial that failed as a whole or because of a repository.
  if (!trial.known || trial.value.failures.length > 0) return [];
  const { upgrade } = trial.value;
  if (!upgrade.known) return [buildUnknownProblem('release-packages', 'apt cannot simulate the upgrade', upgrade.why)];
  return [
    ...checkRemovals(node, upgrade.value),
    ...checkTargetVersions(node, upgrade.value),
    ...(usesCeph ? checkCephStaysOnItsRelease(upgrade.value) : []),
    ...checkKeptBack(upgrade.value),
  ];
}

function checkRemovals({ kernel, installed }: UpgradedNode, upgrade: PackageSet): readonly ReleaseProblem[] {
  const vital = [
    ...findForbiddenPackageRemovals(upgrade, kernel.running),
    ...upgrade.removals.filter((name) => vitalPackages.includes(name)),
  ];
  if (vital.length > 0)
    return [
      {
        check: 'release-packages',
        severity: 'blocker',
        headline: 'the upgrade would remove packages that the node needs',
        evidence: formatShortList(vital),
        advice:
          installed['linux-image-amd64'] === undefined
            ? 'check that the node has a Debian and a Proxmox VE repository, and look for held, pinned or third-party packages'
            : rich`remove Debian's kernel package, which conflicts with Proxmox VE 9: ${cmd`apt-get remove linux-image-amd64`}`,
      },
    ];
  // Every release upgrade replaces libraries with packages of another name.
  const others = upgrade.removals.filter((name) => !name.startsWith('lib'));
  if (others.length === 0) return [];
  const headline = `the upgrade will remove ${pluralize(others.length, 'package')} besides libraries`;
  return [
    {
      check: 'release-packages',
      severity: 'warning',
      headline,
      evidence: formatList(others),
      advice: 'make sure that you do not need them',
    },
  ];
}

const targetVersions = [
  { name: 'proxmox-ve', major: newRelease.pveMajor, repository: 'Proxmox VE' },
  { name: 'pve-manager', major: newRelease.pveMajor, repository: 'Proxmox VE' },
  { name: 'base-files', major: newRelease.debianMajor, repository: 'Debian' },
  { name: 'proxmox-backup-server', major: newRelease.backupServerMajor, repository: 'Proxmox Backup Server', isOptional: true },
];

function checkTargetVersions({ installed }: UpgradedNode, { changes, removals }: PackageSet): readonly ReleaseProblem[] {
  const missed = targetVersions.flatMap((target) => {
    const version = changes.find(({ name }) => stripArchitecture(name) === target.name)?.to ?? installed[target.name];
    const isReached = version === undefined ? target.isOptional === true : getMajorVersion(version) === target.major;
    return isReached || removals.includes(target.name) ? [] : [{ ...target, version }];
  });
  if (missed.length === 0) return [];
  const repositories = formatList([...new Set(missed.map(({ repository }) => repository))]);
  return [
    {
      check: 'release-packages',
      severity: 'blocker',
      headline: 'the upgrade would not reach the new release',
      evidence: missed.map(({ name, major, version = 'missing' }) => `${name} would be ${version} instead of ${major}.x`).join('; '),
      advice: rich`enable a repository for ${repositories}, and remove holds and the pins in /etc/apt/preferences.d; then: ${releaseCheckCommand}`,
    },
  ];
}

function checkCephStaysOnItsRelease(upgrade: PackageSet): readonly ReleaseProblem[] {
  return findReleaseUpgrades(upgrade)
    .filter(({ product }) => product === 'Ceph')
    .map(({ name, from, to }) => ({
      check: 'release-ceph',
      severity: 'blocker',
      headline: 'the upgrade would also install another release of Ceph',
      evidence: `${name} ${from} to ${to}`,
      advice: `upgrade Ceph separately, and use the ceph-${newRelease.cephName} repository until all nodes run Proxmox VE ${newRelease.pveMajor}`,
    }));
}

export function checkKeptBack({ keptBack }: PackageSet): readonly ReleaseProblem[] {
  if (keptBack.length === 0) return [];
  const headline = `apt will not upgrade ${pluralize(keptBack.length, 'package')}`;
  const advice = 'after the upgrade, check whether these packages still work';
  return [{ check: 'release-packages', severity: 'warning', headline, evidence: formatShortList(keptBack), advice }];
}

function checkSignatures(rejected: FactsBeforeUpgrade['rejectedSignatures']): readonly ReleaseProblem[] {
  if (rejected === undefined) return [];
  const warning = { check: 'release-sources', severity: 'warning' } as const;
  const advice = 'ask the vendor for a current signature, or disable the repository; otherwise apt-get update fails after the upgrade';
  if (!rejected.known) {
    const headline = 'cannot tell whether apt 3 accepts the signatures of the third-party repositories';
    return [{ ...warning, headline, evidence: rejected.why, advice: `if one has a version 3 or SHA-1 signature, ${advice}` }];
  }
  return rejected.value.map(({ file, weakness }) => ({
    ...warning,
    headline: 'apt 3 will reject the signature of a repository',
    evidence: `${file} has ${weakness}`,
    advice,
  }));
}
