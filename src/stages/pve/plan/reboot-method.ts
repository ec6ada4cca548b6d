/** How a node that must restart does so: in the fastest way that the config allows and that is safe for it. Pure. */
import type { Config } from '../../../config/schema.ts';
import { packageNeedsReboot } from '../../../clients/apt/dpkg.ts';
import { findSoftRebootObstacle } from '../../../gates/soft-reboot.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { knownValue, mapQueryResult } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { RebootStep } from '../../../model/plan/step.ts';
import { getHostFacts, listNodeOsds, getConfiguredRebootMethod } from '../discovery/node-selectors.ts';
import { getQuickBootHistoryPath } from '../discovery/quick-boot-history.ts';
import { isUpdateInEffect } from '../clients/boot/needrestart.ts';
import { predictRebootReasons, findNewKernel } from './reboot-reasons.ts';

export type RebootMethodChoice = Pick<RebootStep, 'by' | 'insteadOf'>;

/** @param coming what will be installed before the reboot; empty once it is */
export function chooseRebootMethod(name: string, snapshot: ClusterState, config: Config, coming: PackageSet): RebootMethodChoice {
  const wanted = getConfiguredRebootMethod(name, config);
  if (wanted === 'normal') return {};
  const facts = getHostFacts(snapshot, name);
  const notSoft = wanted === 'quick' ? undefined : findSoftRebootBlocker(name, snapshot, coming);
  if (notSoft === undefined && wanted !== 'quick') return { by: 'soft' };
  const soft = notSoft === undefined ? [] : [{ by: 'soft', why: notSoft } as const];
  if (wanted === 'soft') return { insteadOf: soft };
  const notQuick = findKexecBlocker(name, snapshot, coming);
  if (notQuick === undefined) return { by: 'quick' };
  // That a soft reboot brings no new kernel goes without saying.
  return { insteadOf: [...(findNewKernel(facts, coming) === undefined ? soft : []), { by: 'quick', why: notQuick }] };
}

/**
 * @param coming what will be installed before the reboot; empty once it is.
 * @returns why the node must boot, or `undefined` if a soft reboot is enough.
 */
export function findSoftRebootBlocker(name: string, snapshot: ClusterState, coming: PackageSet): string | undefined {
  const facts = getHostFacts(snapshot, name);
  const updated = coming.changes
    .flatMap((change) => (change.from === undefined ? [] : [stripArchitecture(change.name)]))
    .filter(packageNeedsReboot);
  return findSoftRebootObstacle({
    facts,
    newKernel: findNewKernel(facts, coming),
    duePackages: mapQueryResult(facts.changedSinceBoot ?? knownValue([]), (changed) => [
      ...new Set([...changed.filter((one) => !isUpdateInEffect(one, facts)), ...updated]),
    ]),
    cephOsds: mapQueryResult(snapshot.ceph, () => listNodeOsds(snapshot, name)),
  });
}

/** Devices take their firmware from these when they are reset, and processors theirs from the new kernel's first steps. */
const firmwarePackagePattern = /^(?:.+-microcode|pve-firmware|firmware-.+)$/;

/** @returns why the node must boot through its firmware, and nothing if its kernel can start the next one */
export function findKexecBlocker(name: string, snapshot: ClusterState, coming: PackageSet): string | undefined {
  const facts = getHostFacts(snapshot, name);
  const { kernel, fastRestarts, changedSinceBoot } = facts;
  if (fastRestarts === undefined) return 'nobody has asked whether it can';
  const { hasKexec, isLockedDown, isKexecOff, watchdogStays, unreadyDrivers, quickBoots } = fastRestarts;
  if (!hasKexec.known) return hasKexec.why;
  if (!hasKexec.value) return `it has no kexec-tools (on ${name}: apt install kexec-tools)`;
  if (quickBoots === 'not yet') return 'the first reboot is a normal one, to see that it comes back healthy';
  if (quickBoots === 'lost')
    return `it did not come back healthy from one (to try again: rm /var/lib/proxroll/${getQuickBootHistoryPath(name)})`;
  for (const reading of [kernel, changedSinceBoot, isLockedDown, isKexecOff, watchdogStays, unreadyDrivers])
    if (reading?.known === false) return reading.why;
  if (isLockedDown.known && isLockedDown.value) return 'Secure Boot forbids it';
  if (isKexecOff.known && isKexecOff.value) return 'kexec is switched off (kernel.kexec_load_disabled)';
  if (watchdogStays.known && watchdogStays.value) return 'its watchdog cannot be switched off';
  if (kernel.known && kernel.value.loader?.kind === 'managed' && kernel.value.loader.grub === true)
    return 'GRUB boots it from EFI partitions, each with a list of its own';
  const changed = changedSinceBoot?.known === true ? changedSinceBoot.value.filter((one) => !isUpdateInEffect(one, facts)) : [];
  const first = [...coming.changes.map((change) => stripArchitecture(change.name)), ...changed].find((one) =>
    firmwarePackagePattern.test(one),
  );
  if (first !== undefined) return `${first} only takes effect with a normal boot`;
  const [driver] = unreadyDrivers.known ? unreadyDrivers.value : [];
  if (driver !== undefined) return `devices of ${driver} need the reset of a normal boot`;
  // A reboot that no package needs may be for new firmware.
  if (predictRebootReasons(facts, coming).length === 0) return 'no package is the reason';
  return findPassthroughBlocker(name, snapshot);
}

/** Devices that a guest has used are in a state that the next kernel does not expect. */
function findPassthroughBlocker(name: string, { guests }: ClusterState): string | undefined {
  if (!guests.known) return guests.why;
  for (const guest of guests.value.filter(({ node }) => node === name)) {
    if (!guest.config.known) return guest.config.why;
    if (guest.config.value.pinnedBy.some((key) => key.startsWith('hostpci'))) return `${formatGuestTitle(guest)} has a device of it`;
  }
  return undefined;
}
