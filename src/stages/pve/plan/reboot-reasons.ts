/** Whether a node must reboot, foreseen from what apt would install and judged from what it runs. One reason an entry. */
import { isUpdateInEffect, isCoreLibraryPackage } from '../clients/boot/needrestart.ts';
import { packageNeedsReboot } from '../../../clients/apt/dpkg.ts';
import type { HostFacts } from '../../../model/cluster/node.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { compareVersions } from '../../../model/packages/version.ts';

const kernelPackagePattern = /^(?:proxmox|pve)-kernel-(\d.*-pve)(?:-signed)?$/;

/**
 * @returns why the node will have to reboot once `set` is installed; a pinned kernel stays what it is, whatever is installed, and a kernel of
 * an older series that is kept up beside a newer one is not what boots
 */
export function predictRebootReasons(facts: HostFacts, set: PackageSet): readonly string[] {
  const { kernel } = facts;
  const kernels = listKernelReleases(set).filter(
    (version) => !kernel.known || (!kernel.value.pinned && compareVersions(version, kernel.value.expected) > 0),
  );
  return [
    ...kernels.map((version) => `kernel ${version} will be installed, ${formatRunningKernel(facts)} is running`),
    ...listPackageRebootReasons(set),
    ...listCurrentRebootReasons(facts).filter((reason) => kernels.length === 0 || !reason.startsWith('kernel ')),
  ];
}

/**
 * @param set what will be installed before the reboot; empty once it is
 * @returns the kernel that the node would boot for the first time, where its next boot takes another than runs
 */
export function findNewKernel({ kernel }: HostFacts, set: PackageSet): string | undefined {
  if (!kernel.known) return undefined;
  const { running, expected, pinned } = kernel.value;
  const coming = pinned ? [] : listKernelReleases(set);
  const next = [...coming, expected].sort((a, b) => compareVersions(b, a))[0];
  return next === running ? undefined : next;
}

/** Releases of the kernels that a set installs. */
function listKernelReleases(set: PackageSet): readonly string[] {
  return [...new Set(set.changes.flatMap(({ name }) => kernelPackagePattern.exec(name)?.[1] ?? []))];
}

/** @returns why the node should reboot as it is now, whatever installed that */
export function listCurrentRebootReasons(facts: HostFacts): readonly string[] {
  const { kernel, rebootRequired, changedSinceBoot } = facts;
  const reasons: string[] = [];
  if (kernel.known && kernel.value.expected !== kernel.value.running)
    reasons.push(
      `kernel ${kernel.value.expected} ${kernel.value.pinned ? 'is pinned' : 'is installed'}, ${kernel.value.running} is running`,
    );
  if (rebootRequired.known && rebootRequired.value.length > 0) reasons.push(`required by ${rebootRequired.value.join(', ')}`);
  if (changedSinceBoot?.known === true)
    reasons.push(
      ...changedSinceBoot.value.filter((name) => !isUpdateInEffect(name, facts)).map((name) => `${name} was installed after the last boot`),
    );
  return [...reasons, ...listStaleLibraryReasons(facts)];
}

/**
 * @param facts read after `installed` went in
 * @returns why the node must reboot. A node that lost its power in between has booted with what was installed by then, and owes
 * no second reboot for that
 */
export function listRebootReasonsAfterUpgrade(facts: HostFacts, installed: PackageSet): readonly string[] {
  const names = installed.changes.map(({ name }) => `${stripArchitecture(name)} was installed after the last boot`);
  const { changedSinceBoot } = facts;
  const since = changedSinceBoot?.known === true ? new Set(changedSinceBoot.value) : undefined;
  const changes = installed.changes.filter(
    ({ name }) => (since?.has(stripArchitecture(name)) ?? true) && !isUpdateInEffect(stripArchitecture(name), facts),
  );
  // What this upgrade brought is told with its versions.
  return [
    ...listCurrentRebootReasons(facts).filter((reason) => !names.includes(reason)),
    ...listPackageRebootReasons({ ...installed, changes }),
  ];
}

function listPackageRebootReasons(set: PackageSet): readonly string[] {
  return set.changes
    .filter((change) => change.from !== undefined && packageNeedsReboot(stripArchitecture(change.name)))
    .map((change) => `${change.name} ${change.from} → ${change.to}`);
}

/** Services that still use replaced libraries. */
function listStaleLibraryReasons({ restarts, changedSinceBoot }: HostFacts): readonly string[] {
  if (restarts?.known !== true || changedSinceBoot?.known !== true || !changedSinceBoot.value.some((name) => isCoreLibraryPackage(name)))
    return [];
  const { services } = restarts.value;
  if (services.length === 0) return [];
  const more = services.length > 3 ? ` and ${services.length - 3} more` : '';
  return [`replaced libraries are still in use by ${services.slice(0, 3).join(', ')}${more}`];
}

function formatRunningKernel(facts: HostFacts): string {
  return facts.kernel.known ? facts.kernel.value.running : 'an unknown one';
}

/** Packages whose upgrade restarts something that running guests or the HA manager feel. */
const disruptsGuests = /^(corosync|pve-cluster|lxc-pve|lxcfs|openvswitch-switch|ifupdown2|frr|ceph-(osd|mon|mgr|mds|base))$/;
const disruptsHa = /^(pve-ha-manager|pve-manager|qemu-server|pve-container|libpve-.+|pve-guest-common)$/;

/** @returns the packages for which the node should be empty, foreseen reboot or not */
export function listDisruptivePackages(set: PackageSet, haInUse: boolean): readonly string[] {
  return set.changes
    .filter((change) => change.from !== undefined && (disruptsGuests.test(change.name) || (haInUse && disruptsHa.test(change.name))))
    .map((change) => change.name);
}
