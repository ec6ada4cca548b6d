/** Recognises the machines that serve files, and the guests whose shares other guests mount by themselves. */
import type { GuestHealthBaseline, ShareServer } from '../../model/health/health.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { formatShortList } from '../../model/text/format.ts';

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

export interface ShareWriter {
  /** A description of the client, such as `alice at 192.0.2.7`. */
  readonly client: string;
  readonly address?: string;
  /** It is missing for NFS, whose server knows no open files. */
  readonly file?: string;
}

/** Says why a file server may not be interrupted, or returns `undefined` if it may. */
export function describeWriters(writers: QueryResult<readonly ShareWriter[]>): string | undefined {
  if (!writers.known) return `its clients cannot be listed (${writers.why})`;
  const transfers = writers.value.map(({ client, file }) => `${client} is writing ${file === undefined ? 'over NFS' : `to ${file}`}`);
  return transfers.length === 0 ? undefined : formatShortList([...new Set(transfers)]);
}
