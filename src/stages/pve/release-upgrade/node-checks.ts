/** Lists the problems of one node in its current phase of the release upgrade. */
import { formatDpkgAudit } from '../../../clients/apt/dpkg.ts';
import { cephReleaseUpgradeSteps } from '../../../gates/ceph/ceph-health.ts';
import { findReleaseUpgrades } from '../../../gates/admission/release-upgrade.ts';
import type { PresentCephFacts } from '../../../model/cluster/ceph.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { formatBytes, formatList, formatShortList, pluralize } from '../../../model/text/format.ts';
import { posixQuoteAll } from '../../../model/text/posix-quote.ts';
import { checkBeforeReboot } from './boot-checks.ts';
import { judgeChecklist } from './checklist-rules.ts';
import type { FactsBeforeUpgrade, NodeReleaseFacts } from './inspect-node.ts';
import { buildUnknownProblem, type ReleaseProblem } from './problems.ts';
import { newRelease, releaseCheckCommand, releaseUpgradeUnit } from '../../../model/cluster/supported-upgrade.ts';
import { checkSimulatedUpgrade, checkSources } from './source-checks.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** @param ceph The cluster's own Ceph, if it has one. */
export function listReleaseProblems(
  node: NodeReleaseFacts,
  ceph: Pick<PresentCephFacts, 'release'> | undefined,
): readonly ReleaseProblem[] {
  if (node.phase === 'upgrading') return [describeUnfinishedUpgrade(node)];
  const { beforeUpgrade, beforeReboot } = node;
  const problems = [
    ...(beforeUpgrade === undefined
      ? []
      : [
          ...checkPatchLevel(node),
          ...(ceph === undefined ? [] : checkCephRelease(node, ceph)),
          ...checkFreeSpace(node),
          ...checkHolds(node.host.aptHolds),
          ...checkSysctlConf(beforeUpgrade),
          ...checkInterfacesArePinned(beforeUpgrade),
          ...checkSources(node, beforeUpgrade),
          ...checkSimulatedUpgrade(node, beforeUpgrade.trial, ceph !== undefined),
          ...checkBackupServer(node),
        ]),
    ...(beforeReboot === undefined ? [] : checkBeforeReboot(node, beforeReboot)),
  ];
  return [...problems, ...judgeChecklist(node, problems)];
}

function describeUnfinishedUpgrade({ upgradeUnit, host: { dpkgAudit }, pending, pveVersion }: NodeReleaseFacts): ReleaseProblem {
  const problem = { check: 'release-unfinished', severity: 'blocker' } as const;
  if (upgradeUnit.kind === 'working')
    return {
      ...problem,
      headline: 'the upgrade is still running',
      evidence: `${releaseUpgradeUnit} is active`,
      advice: 'do not reboot; wait for it',
    };
  const evidence = [
    `pve-manager is at ${pveVersion}`,
    ...(upgradeUnit.kind === 'failed' ? [`${releaseUpgradeUnit} has failed`] : []),
    ...(dpkgAudit.known && dpkgAudit.value !== '' ? [formatDpkgAudit(dpkgAudit.value).slice(0, 500)] : []),
    pending.known ? `${pluralize(pending.value.changes.length, 'package')} left to install` : pending.why,
  ];
  const advice = 'do not reboot; finish the upgrade with the commands below';
  return { ...problem, headline: 'the upgrade is incomplete', evidence: evidence.join('; '), advice };
}

const proxmoxPackagePattern = /^(pve-|proxmox-|libpve-|qemu-server$)/;

function checkPatchLevel({ pveVersion, pending, phase }: NodeReleaseFacts): readonly ReleaseProblem[] {
  const advice = rich`install all updates of Proxmox VE 8 first: ${cmd`proxroll run`}, or ${cmd`apt-get dist-upgrade`} on a drained node`;
  const problem = { check: 'release-version', headline: 'Proxmox VE is not at the newest 8.4', advice } as const;
  if (compareVersions(pveVersion, '8.4') < 0) return [{ ...problem, severity: 'blocker', evidence: `pve-manager is at ${pveVersion}` }];
  if (phase === 'sources-switched') return [];
  if (!pending.known) return [buildUnknownProblem('release-version', 'cannot tell whether all updates are installed', pending.why)];
  // If some of the sources are already switched, the pending packages belong to the new release.
  const changes = findReleaseUpgrades(pending.value).length > 0 ? [] : pending.value.changes;
  const names = changes.map(({ name }) => name).filter((name) => proxmoxPackagePattern.test(name));
  if (names.length > 0) return [{ ...problem, severity: 'blocker', evidence: `updates are pending for ${formatShortList(names)}` }];
  // Stale package lists hide updates. 8.4.9 is the first version with all the tools that prepare for the upgrade.
  if (compareVersions(pveVersion, '8.4.9') >= 0) return [];
  return [{ ...problem, severity: 'warning', evidence: `pve-manager is at ${pveVersion}, and its package lists offer no update` }];
}

const cephReleasesBeforeSquid = ['octopus', 'pacific', 'quincy', 'reef'];

function checkCephRelease({ installed }: NodeReleaseFacts, { release = '' }: Pick<PresentCephFacts, 'release'>): readonly ReleaseProblem[] {
  const version = installed['ceph-base'];
  const evidence = [
    ...(version !== undefined && compareVersions(version.replace(/^\d+:/, ''), '19.2') < 0 ? [`ceph-base is at ${version}`] : []),
    ...(cephReleasesBeforeSquid.includes(release) ? [`require_osd_release is ${release}`] : []),
  ];
  if (evidence.length === 0) return [];
  return [
    {
      check: 'release-ceph',
      severity: 'blocker',
      headline: 'Ceph must be upgraded to 19.2 (Squid) first',
      evidence: evidence.join('; '),
      advice: `while all nodes run Proxmox VE 8, switch to the ceph-${newRelease.cephName} repository and upgrade Ceph in this order: ${cephReleaseUpgradeSteps}`,
    },
  ];
}

/** Proxmox's upgrade guide requires 5 GB and recommends 10 GB. */
const requiredFreeBytes = 5e9;
const recommendedFreeBytes = 10e9;

function checkFreeSpace({ host: { fileSystems } }: NodeReleaseFacts): readonly ReleaseProblem[] {
  const root = fileSystems.known ? fileSystems.value.find(({ mountPoint }) => mountPoint === '/') : undefined;
  if (root === undefined)
    return [buildUnknownProblem('release-space', 'the free space is unknown', fileSystems.known ? 'df does not list /' : fileSystems.why)];
  if (root.freeBytes >= recommendedFreeBytes) return [];
  return [
    {
      check: 'release-space',
      severity: root.freeBytes < requiredFreeBytes ? 'blocker' : 'warning',
      headline: 'the root file system has little space for the upgrade',
      evidence: `${formatBytes(root.freeBytes)} free; 5 GB are required and 10 GB recommended`,
      advice: rich`free up space: ${cmd`apt-get clean`}; ${cmd`apt autoremove`}; ${cmd`journalctl --vacuum-size=200M`}`,
    },
  ];
}

export function checkHolds(aptHolds: QueryResult<readonly string[]>): readonly ReleaseProblem[] {
  if (!aptHolds.known) return [buildUnknownProblem('release-packages', 'the held packages are unknown', aptHolds.why)];
  const held = aptHolds.value;
  if (held.length === 0) return [];
  return [
    {
      check: 'release-packages',
      severity: 'blocker',
      headline: `${pluralize(held.length, 'held package')} would not be upgraded`,
      evidence: formatList(held),
      advice: cmd`apt-mark unhold ${posixQuoteAll(held)}`,
      // Proxmox VE does not work with a mix of its own packages from two releases.
      ...(held.some((name) => proxmoxPackagePattern.test(name)) ? {} : { key: { kind: 'held-packages', names: held } }),
    },
  ];
}

export function checkSysctlConf({ sysctlKeys }: Pick<FactsBeforeUpgrade, 'sysctlKeys'>): readonly ReleaseProblem[] {
  if (!sysctlKeys.known) return [buildUnknownProblem('release-sysctl', 'cannot read /etc/sysctl.conf', sysctlKeys.why)];
  if (sysctlKeys.value.length === 0) return [];
  return [
    {
      check: 'release-sysctl',
      severity: 'blocker',
      headline: 'the settings in /etc/sysctl.conf would be lost after the upgrade',
      evidence: formatShortList(sysctlKeys.value),
      advice: cmd`cat /etc/sysctl.conf >>/etc/sysctl.d/99-local.conf && sed -i 's/^[^#]/#&/' /etc/sysctl.conf`,
    },
  ];
}

function checkInterfacesArePinned({ interfaces }: FactsBeforeUpgrade): readonly ReleaseProblem[] {
  if (!interfaces.known) return [buildUnknownProblem('release-interfaces', 'the network interfaces are unknown', interfaces.why)];
  // A name that is made of the MAC address does not depend on the kernel or on systemd.
  const names = interfaces.value.filter(({ name, isPinned }) => !isPinned && !/^enx[0-9a-f]{12}$/.test(name)).map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    {
      check: 'release-interfaces',
      severity: 'blocker',
      headline: 'network interfaces may get other names after the upgrade, which would take the node offline',
      evidence: `named in /etc/network/interfaces, but not pinned: ${formatList(names)}`,
      advice: rich`drain the node, run ${cmd`pve-network-interface-pinning generate`}, update the names in cluster.fw, and reboot; or keep console access ready`,
      key: { kind: 'unpinned-interfaces', names },
    },
  ];
}

function checkBackupServer({ installed }: NodeReleaseFacts): readonly ReleaseProblem[] {
  const version = installed['proxmox-backup-server'];
  if (version === undefined) return [];
  return [
    {
      check: 'release-packages',
      severity: 'warning',
      headline: `Proxmox Backup Server will be upgraded to ${newRelease.backupServerMajor} together with the node`,
      evidence: `proxmox-backup-server is at ${version}, and ${String(releaseCheckCommand)} does not cover it`,
      advice: rich`run its own checklist first: ${cmd`pbs3to4 --full`}`,
    },
  ];
}
