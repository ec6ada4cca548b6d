/** Checks a node for half-configured packages, held packages and other programs that install packages. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import { wasDpkgBusyDuringAudit, listPackagesInDpkgAudit, formatDpkgRepairCommands } from '../../../../clients/apt/dpkg.ts';
import { buildUnreadableFactFinding, type PreflightCheck, type PreflightScope, type FindingDraft } from '../check-context.ts';

/** Checks that no package on the node is half configured. */
export const checkDpkg: PreflightCheck = ({ hosts, scope }) =>
  hosts.flatMap(({ node, facts: { dpkgAudit } }) => {
    if (!dpkgAudit.known)
      return buildUnreadableFactFinding(node, `cannot tell whether all packages on ${node} are fully installed`, dpkgAudit.why);
    if (wasDpkgBusyDuringAudit(dpkgAudit.value)) return describeBusyDpkg(node, dpkgAudit.value, scope);
    const lines = dpkgAudit.value.split('\n').flatMap((line) => (line.trim() === '' ? [] : [line.trim()]));
    if (lines.length === 0) return [];
    return {
      severity: 'blocker',
      subject: node,
      what: `dpkg on ${node} was interrupted`,
      // The first lines of the audit are only an introductory sentence, so the package names are preferred.
      seen:
        listPackagesInDpkgAudit(dpkgAudit.value).length > 0
          ? `not fully installed: ${formatList(listPackagesInDpkgAudit(dpkgAudit.value))}`
          : lines.slice(0, 3).join(' / '),
      next: `on ${node}: ${formatDpkgRepairCommands(dpkgAudit.value)}`,
    };
  });

/**
 * Reports that another program is running dpkg. That program normally finishes by itself, so this is only a warning at first. Once the run
 * has refreshed the package lists it is a blocker, because pending and broken packages are unknown until dpkg is done.
 */
function describeBusyDpkg(node: string, audit: string, scope: PreflightScope): FindingDraft {
  const isBlocking = scope.when === 'before-node' || scope.refreshed === true;
  return {
    severity: isBlocking ? 'blocker' : 'warning',
    subject: node,
    what: `another program is changing packages on ${node}`,
    seen: `the dpkg database is locked; still being installed: ${formatList(listPackagesInDpkgAudit(audit)) || 'unnamed packages'}`,
    next: `wait until it has finished; look for an apt-get, dpkg or unattended-upgrade process on ${node}`,
    // `passes` lets the run wait for the blocker to clear. Just before a node is patched the run waits only briefly, because the other
    // program may be changing the packages that were planned.
    ...(scope.when === 'start' ? { passes: true } : {}),
  };
}

const proxmoxPackagePattern = /^(pve-|proxmox-|libpve-|ceph|corosync|qemu-server$|linux-image-|linux-headers-)/;

export const checkAptHolds: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts: { aptHolds } }) => {
    if (!aptHolds.known) return buildUnreadableFactFinding(node, `cannot read the held packages on ${node}`, aptHolds.why, 'warning');
    const held = aptHolds.value.filter((name) => proxmoxPackagePattern.test(name));
    if (held.length === 0) return [];
    return {
      severity: 'warning',
      subject: node,
      what: `${pluralize(held.length, 'package')} of Proxmox VE ${held.length === 1 ? 'is' : 'are'} on hold on ${node}`,
      seen: formatList(held),
      next: `if that is not intended, on ${node}: apt-mark unhold ${held.join(' ')}`,
    };
  });

/** Reports unattended-upgrades, which can leave nodes with different versions and make the run wait for the dpkg lock. */
export const checkUnattendedUpgrades: PreflightCheck = ({ hosts, config }) =>
  hosts.flatMap(({ node, facts: { unattended } }) => {
    if (unattended === undefined || (unattended.known && !unattended.value)) return [];
    const what = unattended.known
      ? config.unattended_upgrades === 'remove'
        ? `unattended-upgrades will be removed from ${node} when it is patched`
        : `unattended-upgrades also installs packages on ${node}`
      : `cannot tell whether unattended-upgrades is active on ${node}`;
    return { severity: 'info', subject: node, what, seen: unattended.known ? '' : unattended.why, next: '' };
  });
