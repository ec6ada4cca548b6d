/** How a node that must restart does so: in the fastest way that the config allows and that is safe for it. Pure. */
import type { Config } from '../../../config/schema.ts';
import { needsBoot } from '../../../clients/dpkg.ts';
import { refuseSoftReboot } from '../../../gates/soft-reboot.ts';
import { guestTitle } from '../../../model/guest.ts';
import { bareName, type PackageSet } from '../../../model/packages.ts';
import { known, mapReading } from '../../../model/reading.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import type { RebootStep } from '../../../model/step.ts';
import { answered, osdsOn, wantedRestart } from '../look/node-now.ts';
import { quickBootsPath } from '../look/quick-boots.ts';
import { isInUse } from '../tools/needrestart.ts';
import { foreseenRebootReasons, newKernel } from './reboot-due.ts';

export type Restart = Pick<RebootStep, 'by' | 'insteadOf'>;

/** @param coming what will be installed before the reboot; empty once it is */
export function restartBy(name: string, snapshot: Snapshot, config: Config, coming: PackageSet): Restart {
  const wanted = wantedRestart(name, config);
  if (wanted === 'normal') return {};
  const facts = answered(snapshot, name);
  const notSoft = wanted === 'quick' ? undefined : whyNotSoft(name, snapshot, coming);
  if (notSoft === undefined && wanted !== 'quick') return { by: 'soft' };
  const soft = notSoft === undefined ? [] : [{ by: 'soft', why: notSoft } as const];
  if (wanted === 'soft') return { insteadOf: soft };
  const notQuick = whyNotQuick(name, snapshot, coming);
  if (notQuick === undefined) return { by: 'quick' };
  // That a soft reboot brings no new kernel goes without saying.
  return { insteadOf: [...(newKernel(facts, coming) === undefined ? soft : []), { by: 'quick', why: notQuick }] };
}

/**
 * @param coming what will be installed before the reboot; empty once it is.
 * @returns why the node must boot, or `undefined` if a soft reboot is enough.
 */
export function whyNotSoft(name: string, snapshot: Snapshot, coming: PackageSet): string | undefined {
  const facts = answered(snapshot, name);
  const updated = coming.changes.flatMap((change) => (change.from === undefined ? [] : [bareName(change.name)])).filter(needsBoot);
  return refuseSoftReboot({
    facts,
    newKernel: newKernel(facts, coming),
    duePackages: mapReading(facts.changedSinceBoot ?? known([]), (changed) => [
      ...new Set([...changed.filter((one) => !isInUse(one, facts)), ...updated]),
    ]),
    cephOsds: mapReading(snapshot.ceph, () => osdsOn(snapshot, name)),
  });
}

/** Devices take their firmware from these when they are reset, and processors theirs from the new kernel's first steps. */
const firmwarePackage = /^(?:.+-microcode|pve-firmware|firmware-.+)$/;

/** @returns why the node must boot through its firmware, and nothing if its kernel can start the next one */
export function whyNotQuick(name: string, snapshot: Snapshot, coming: PackageSet): string | undefined {
  const facts = answered(snapshot, name);
  const { kernel, fastRestarts, changedSinceBoot } = facts;
  if (fastRestarts === undefined) return 'nobody has asked whether it can';
  const { hasKexec, isLockedDown, isKexecOff, watchdogStays, unreadyDrivers, quickBoots } = fastRestarts;
  if (!hasKexec.known) return hasKexec.why;
  if (!hasKexec.value) return `it has no kexec-tools (on ${name}: apt install kexec-tools)`;
  if (quickBoots === 'not yet') return 'the first reboot is a normal one, to see that it comes back healthy';
  if (quickBoots === 'lost') return `it did not come back healthy from one (to try again: rm /var/lib/proxroll/${quickBootsPath(name)})`;
  for (const reading of [kernel, changedSinceBoot, isLockedDown, isKexecOff, watchdogStays, unreadyDrivers])
    if (reading?.known === false) return reading.why;
  if (isLockedDown.known && isLockedDown.value) return 'Secure Boot forbids it';
  if (isKexecOff.known && isKexecOff.value) return 'kexec is switched off (kernel.kexec_load_disabled)';
  if (watchdogStays.known && watchdogStays.value) return 'its watchdog cannot be switched off';
  if (kernel.known && kernel.value.loader?.kind === 'managed' && kernel.value.loader.grub === true)
    return 'GRUB boots it from EFI partitions, each with a list of its own';
  const changed = changedSinceBoot?.known === true ? changedSinceBoot.value.filter((one) => !isInUse(one, facts)) : [];
  const first = [...coming.changes.map((change) => bareName(change.name)), ...changed].find((one) => firmwarePackage.test(one));
  if (first !== undefined) return `${first} only takes effect with a normal boot`;
  const [driver] = unreadyDrivers.known ? unreadyDrivers.value : [];
  if (driver !== undefined) return `devices of ${driver} need the reset of a normal boot`;
  // A reboot that no package needs may be for new firmware.
  if (foreseenRebootReasons(facts, coming).length === 0) return 'no package is the reason';
  return passedThrough(name, snapshot);
}

/** Devices that a guest has used are in a state that the next kernel does not expect. */
function passedThrough(name: string, { guests }: Snapshot): string | undefined {
  if (!guests.known) return guests.why;
  for (const guest of guests.value.filter(({ node }) => node === name)) {
    if (!guest.config.known) return guest.config.why;
    if (guest.config.value.pinnedBy.some((key) => key.startsWith('hostpci'))) return `${guestTitle(guest)} has a device of it`;
  }
  return undefined;
}
