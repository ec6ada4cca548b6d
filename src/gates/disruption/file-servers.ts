/** Recognises the machines that serve files, and the guests whose shares other guests mount by themselves. */
import type { GuestHealthBaseline, ShareServer } from '../../model/health/health.ts';

/** A file server that is still silent this long after its start no longer holds its clients back. */
export const shareServerStartupS = 5 * 60;

interface RecordedBaselines {
  readonly baselines: readonly { readonly guests: readonly GuestHealthBaseline[] }[];
}

/** @param sockets - The sockets on which a machine listens, each written as `ADDRESS:PORT`. */
export function servesSmb(sockets: readonly string[]): boolean {
  return sockets.some((socket) => socket.endsWith(':445'));
}

export function servesNfs(sockets: readonly string[]): boolean {
  return sockets.some((socket) => socket.endsWith(':2049'));
}

export function servesSmbOrNfs(sockets: readonly string[]): boolean {
  return servesSmb(sockets) || servesNfs(sockets);
}

export function findLatestBaseline(vmid: number, { baselines }: RecordedBaselines): GuestHealthBaseline | undefined {
  return baselines.flatMap(({ guests }) => guests.filter((guest) => guest.vmid === vmid)).at(-1);
}

export interface ShareProtocols {
  readonly smb: boolean;
  readonly nfs: boolean;
}

/** Returns `undefined` unless the guest's baseline shows a file server. */
export function findShareProtocols(vmid: number, run: RecordedBaselines): ShareProtocols | undefined {
  const { servesSmb: smb = false, servesNfs: nfs = false } = findLatestBaseline(vmid, run) ?? {};
  return smb || nfs ? { smb, nfs } : undefined;
}

/** Lists the servers of all guests that the run restarts or has restarted. */
export function listShareServers({ baselines }: RecordedBaselines): readonly ShareServer[] {
  return baselines.flatMap(({ guests }) => guests.flatMap(({ shareServers }) => shareServers ?? []));
}
