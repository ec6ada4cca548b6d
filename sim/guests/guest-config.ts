/** Writes a guest's configuration file as a whole, as a restore or `mv` does, and keeps track of the volumes that it no longer names. */
import type { SimGuest, SimGuestDisk } from './guest.ts';

export function getVolumeId({ storage, volume }: Pick<SimGuestDisk, 'storage' | 'volume'>): string {
  return `${storage}:${volume}`;
}

export function isOwnDisk({ vmid }: SimGuest, { volume }: SimGuestDisk): boolean {
  return new RegExp(`(^|/)(vm|subvol)-${vmid}-[^/]+$`).test(volume);
}

/** Lists the volumes that exist under the guest's VMID, whether or not its configuration names them. */
export function listOwnDisks(guest: SimGuest): readonly SimGuestDisk[] {
  return [...guest.disks, ...guest.detachedDisks].filter((disk) => isOwnDisk(guest, disk) && !guest.deletedVolumes.has(getVolumeId(disk)));
}

/** The guest has the backup's operating system from the moment at which an unlocked configuration names its restored volume. */
export function writeGuestConfig({ guests }: { readonly guests: { add(guest: SimGuest): void } }, guest: SimGuest, text: string): void {
  const before = listOwnDisks(guest);
  guest.replaceConfig(text, before);
  const attached = guest.disks.map(getVolumeId);
  guest.detachedDisks = before.filter((disk) => !attached.includes(getVolumeId(disk)));
  if (!guest.exists) {
    guest.exists = true;
    guests.add(guest);
  }
  if (guest.lock !== undefined) return;
  for (const restored of attached.flatMap((id) => guest.restoredVolumes.get(id) ?? [])) {
    restored.onAttached?.();
    restored.onAttached = undefined;
  }
}
