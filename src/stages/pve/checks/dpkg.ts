/** Packages of the node: none is half configured or on hold, and who else installs them. */
import { counted, inWords } from '../../../model/amounts.ts';
import { auditedMeanwhile, auditedPackages, repairCommands } from '../../../clients/dpkg.ts';
import { notKnown, type Check, type CheckScope, type Said } from './scope.ts';

/** No package on the node is half configured, and none of Proxmox VE is on hold. */
export const checkDpkg: Check = ({ hosts, scope }) =>
  hosts.flatMap(({ node, facts: { dpkgAudit } }) => {
    if (!dpkgAudit.known) return notKnown(node, `it is unknown whether the packages of ${node} are fully installed`, dpkgAudit.why);
    if (auditedMeanwhile(dpkgAudit.value)) return inUse(node, dpkgAudit.value, scope);
    const lines = dpkgAudit.value.split('\n').flatMap((line) => (line.trim() === '' ? [] : [line.trim()]));
    if (lines.length === 0) return [];
    return {
      severity: 'blocker',
      subject: node,
      what: `dpkg on ${node} was interrupted`,
      // Its first lines are a sentence that ends before the names.
      seen:
        auditedPackages(dpkgAudit.value).length > 0
          ? `not fully installed: ${inWords(auditedPackages(dpkgAudit.value))}`
          : lines.slice(0, 3).join(' / '),
      next: `on ${node}: ${repairCommands(dpkgAudit.value)}`,
    };
  });

/** It passes by itself. Before anything is done it only tells; what is pending, and what is whole, is decided when it is over. */
function inUse(node: string, audit: string, scope: CheckScope): Said {
  const waits = scope.when === 'before-node' || scope.refreshed === true;
  return {
    severity: waits ? 'blocker' : 'warning',
    subject: node,
    what: `another program is changing packages on ${node}`,
    seen: `dpkg's database is locked, and these are not finished yet: ${inWords(auditedPackages(audit)) || 'unnamed packages'}`,
    next: `wait until that is over; on ${node} look for apt-get, dpkg or unattended-upgrade among its processes`,
    // Before a node's turn the run waits only briefly, because the other program may be changing what was planned.
    ...(scope.when === 'start' ? { passes: true } : {}),
  };
}

const ofProxmox = /^(pve-|proxmox-|libpve-|ceph|corosync|qemu-server$|linux-image-|linux-headers-)/;

export const checkAptHolds: Check = ({ hosts }) =>
  hosts.flatMap(({ node, facts: { aptHolds } }) => {
    if (!aptHolds.known) return notKnown(node, `the packages on hold on ${node} are unknown`, aptHolds.why, 'warning');
    const held = aptHolds.value.filter((name) => ofProxmox.test(name));
    if (held.length === 0) return [];
    return {
      severity: 'warning',
      subject: node,
      what: `${counted(held.length, 'package')} of Proxmox VE ${held.length === 1 ? 'is' : 'are'} on hold on ${node}`,
      seen: inWords(held),
      next: `if that is not meant to be, on ${node}: apt-mark unhold ${held.join(' ')}`,
    };
  });

/** Who else installs packages: nodes may then differ, and a lock of dpkg is waited for. */
export const checkUnattended: Check = ({ hosts, config }) =>
  hosts.flatMap(({ node, facts: { unattended } }) => {
    if (unattended === undefined || (unattended.known && !unattended.value)) return [];
    const what = unattended.known
      ? config.unattended_upgrades === 'remove'
        ? `unattended-upgrades will be removed from ${node} when it is patched`
        : `unattended-upgrades installs packages on ${node}, too`
      : `whether unattended-upgrades installs packages on ${node} is not known`;
    return { severity: 'info', subject: node, what, seen: unattended.known ? '' : unattended.why, next: '' };
  });
