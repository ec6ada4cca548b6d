/** A running guest does not use these packages again until it starts. They hold its runtime, its firmware, and the code that starts it. */
import type { GuestKind } from '../guests/guest.ts';

const packagesByKind: Readonly<Record<GuestKind, RegExp>> = {
  qemu: /^(pve-qemu-kvm|pve-edk2-firmware(-.+)?|qemu-server|swtpm(-.+)?|libpve-common-perl)$/,
  lxc: /^(lxc-pve|lxcfs|pve-container|libpve-common-perl)$/,
};

export const guestKinds: readonly GuestKind[] = ['qemu', 'lxc'];

/** Without a kind, the packages of both kinds count. */
export function isGuestRuntimePackage(name: string, kind?: GuestKind): boolean {
  return (kind === undefined ? guestKinds : [kind]).some((one) => packagesByKind[one].test(name));
}
