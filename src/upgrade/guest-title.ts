/** Releases up to 0.10.0 stored nothing about many a guest but its title, such as `ct 110 (pihole)`. */
import type { NamedGuestIdentity } from '../model/guests/guest-identities.ts';

export function parseGuestTitle(title: string): NamedGuestIdentity | undefined {
  const [, type, vmid, name] = /^(vm|ct) ([1-9]\d{2,8})(?: \(([^()]+)\))?$/.exec(title) ?? [];
  if (type === undefined) return undefined;
  return { title, kind: type === 'vm' ? 'qemu' : 'lxc', vmid: Number(vmid), ...(name === undefined ? {} : { name }) };
}
