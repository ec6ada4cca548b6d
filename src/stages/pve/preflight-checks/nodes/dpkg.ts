/** Checks a node for half-configured packages, held packages and other programs that install packages. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import { wasDpkgBusyDuringAudit, listPackagesInDpkgAudit, formatDpkgRepairCommands } from '../../../../clients/apt/dpkg.ts';
import { buildReadFailureFinding, type PreflightCheck, type PreflightScope, type FindingWithoutCheckName } from '../check-context.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** Checks that no package on the node is half configured. */
export const checkDpkgDatabaseConsistent: PreflightCheck = ({ hosts, scope }) =>
  hosts.flatMap(({ node, facts: { dpkgAudit } }) => {
    if (!dpkgAudit.known)
      return buildReadFailureFinding(node, `cannot tell whether all packages on ${node} are fully installed`, dpkgAudit.why);
    if (wasDpkgBusyDuringAudit(dpkgAudit.value)) return describeBusyDpkg(node, dpkgAudit.value, scope);
    const lines = dpkgAudit.value.split('\n').flatMap((line) => (line.trim() === '' ? [] : [line.trim()]));
    if (lines.length === 0) return [];
    return {
      severity: 'blocker',
      subject: node,
      headline: `dpkg on ${node} was interrupted`,
      // The message lists the package names where possible, because the first lines of `dpkg --audit` are only an introduction.
      evidence:
        listPackagesInDpkgAudit(dpkgAudit.value).length > 0
          ? `not fully installed: ${formatList(listPackagesInDpkgAudit(dpkgAudit.value))}`
          : lines.slice(0, 3).join(' / '),
      advice: rich`on ${node}: ${formatDpkgRepairCommands(dpkgAudit.value)}`,
    };
  });

/**
 * Builds the finding for a node on which another program is running dpkg. At first this is only a warning, because that program normally
 * finishes by itself. After the package lists have been refreshed, the finding blocks the run, because pending and broken packages cannot
 * be determined until dpkg is done.
 */
function describeBusyDpkg(node: string, audit: string, scope: PreflightScope): FindingWithoutCheckName {
  const isBlocking = scope.when === 'before-node' || scope.refreshed === true;
  return {
    severity: isBlocking ? 'blocker' : 'warning',
    subject: node,
    headline: `another program is changing packages on ${node}`,
    evidence: `the dpkg database is locked; still being installed: ${formatList(listPackagesInDpkgAudit(audit)) || 'unnamed packages'}`,
    advice: `wait until that program has finished; look for an apt-get, dpkg or unattended-upgrade process on ${node}`,
    // `passes` marks the problem as temporary, so that the run waits for it to clear. The flag is not set just before a node is patched. At
    // that point the run waits only briefly, because the other program may be changing the packages in the plan.
    ...(scope.when === 'start' ? { passes: true } : {}),
  };
}

const proxmoxPackagePattern = /^(pve-|proxmox-|libpve-|ceph|corosync|qemu-server$|linux-image-|linux-headers-)/;

export const checkAptHolds: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts: { aptHolds } }) => {
    if (!aptHolds.known) return buildReadFailureFinding(node, `cannot read the held packages on ${node}`, aptHolds.why, 'warning');
    const held = aptHolds.value.filter((name) => proxmoxPackagePattern.test(name));
    if (held.length === 0) return [];
    return {
      severity: 'warning',
      subject: node,
      headline: `${pluralize(held.length, 'package')} of Proxmox VE ${held.length === 1 ? 'is' : 'are'} on hold on ${node}`,
      evidence: formatList(held),
      advice: rich`if that is not intended, on ${node}: ${cmd`apt-mark unhold ${held.join(' ')}`}`,
    };
  });

/** Reports unattended-upgrades, which can leave nodes with different versions and make the run wait for the dpkg lock. */
export const checkUnattendedUpgrades: PreflightCheck = ({ hosts, config }) =>
  hosts.flatMap(({ node, facts: { unattended } }) => {
    if (unattended === undefined || (unattended.known && !unattended.value)) return [];
    const headline = unattended.known
      ? config.unattended_upgrades === 'remove'
        ? `unattended-upgrades will be removed from ${node} when it is patched`
        : `unattended-upgrades also installs packages on ${node}, without draining the node first`
      : `cannot tell whether unattended-upgrades is active on ${node}`;
    return { severity: 'info', subject: node, headline, evidence: unattended.known ? '' : unattended.why, advice: '' };
  });
