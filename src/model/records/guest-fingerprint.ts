/** Tells a guest from a later one with the same VMID. */
import { z } from 'zod';
import { getGuestUid, type GuestFacts } from '../guests/guest.ts';
import { findGuestName } from '../guest-selectors/selector.ts';
import { omitUndefined } from '../omit-undefined.ts';

export const guestFingerprintSchema = z.object({
  kind: z.enum(['qemu', 'lxc']),
  vmid: z.number(),
  name: z.string().optional(),
  uid: z.string().optional(),
  macs: z.array(z.string()).readonly().optional(),
});

export type GuestFingerprint = Readonly<z.infer<typeof guestFingerprintSchema>>;

/** During a restore, the configuration has no name and no network card, and Proxmox VE makes a name up. */
export function isMadeUpName({ kind, vmid, name, macs }: GuestFingerprint): boolean {
  return macs === undefined && name === (kind === 'qemu' ? `VM ${vmid}` : `CT${vmid}`);
}

export function getGuestFingerprint(guest: GuestFacts): GuestFingerprint {
  const { kind, vmid, config } = guest;
  const macs = config.known ? config.value.macs : undefined;
  const shown = findGuestName(guest);
  const name = isMadeUpName({ kind, vmid, name: shown, macs }) ? undefined : shown;
  return { kind, vmid, ...omitUndefined({ name, uid: getGuestUid(guest), macs }) };
}

/**
 * The best evidence that both fingerprints have decides. Only Proxmox VE 9.3 gives a guest a `uid`. Every release gives a new guest random
 * MAC addresses, which it keeps when it is renamed or restored.
 */
export function isSameGuest(a: GuestFingerprint, b: GuestFingerprint): boolean {
  if (a.vmid !== b.vmid || a.kind !== b.kind) return false;
  if (a.uid !== undefined && b.uid !== undefined) return a.uid === b.uid;
  if (a.macs !== undefined && b.macs !== undefined) return a.macs.some((mac) => b.macs?.includes(mac));
  return a.name === undefined || b.name === undefined || a.name === b.name;
}
