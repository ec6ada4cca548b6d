/** Reads who may be writing to a guest over NFS. The server counts the bytes of all clients together, so every connected client is named. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { nfsBytesWrittenQuery, nfsClientsQuery } from '../../../../clients/linux/file-shares.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { waitForDuration } from '../../../../engine/waiting/wait.ts';
import { guestToMachineIdentity, listStoragesServedByMachine, nodeToMachineIdentity } from '../../../../gates/disruption/dependencies.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';

interface WriteCounter {
  readonly bytes: number;
  readonly readAtMs: number;
  readonly grewAtMs: number;
}

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The last reading of each NFS server, by its title. The times are monotonic. */
    nfsWriteCounters?: Map<string, WriteCounter>;
  }
}

export interface NfsWriters {
  readonly clients: readonly string[];
  /** False if the server has no counter, like one in user space. Its clients may well be idle. */
  readonly isMeasured: boolean;
}

export const noNfsWriters: NfsWriters = { clients: [], isMeasured: true };

/** The first measurement is short, because other guests may be down meanwhile. */
const sampleMs = 10_000;
/** A Linux client holds data back for up to 35 seconds (`dirty_expire_centisecs` plus `dirty_writeback_centisecs`). */
const quietMs = 40_000;

export async function readNfsWriters(hostShell: HostShell, context: RunContext): Promise<NfsWriters> {
  const { name } = hostShell.host;
  const storageClients = listStorageClients(name, context.getClusterState());
  const clients = valueOrDefault(await tryQuery(hostShell, nfsClientsQuery), []).filter((client) => !storageClients.includes(client));
  if (clients.length === 0) return noNfsWriters;
  const { clock } = context.runtime.ports;
  const counters = (context.perRun.nfsWriteCounters ??= new Map<string, WriteCounter>());
  let last = counters.get(name);
  if (last === undefined || clock.elapsed() - last.readAtMs > quietMs) {
    last = await readCounter(hostShell, undefined, context);
    if (last !== undefined) await waitForDuration(sampleMs, context);
  }
  const now = last && (await readCounter(hostShell, last, context));
  if (now === undefined) return { clients, isMeasured: false };
  counters.set(name, now);
  return now.readAtMs - now.grewAtMs < quietMs ? { clients, isMeasured: true } : noNfsWriters;
}

async function readCounter(
  hostShell: HostShell,
  last: WriteCounter | undefined,
  { runtime }: RunContext,
): Promise<WriteCounter | undefined> {
  const bytes = valueOrDefault(await tryQuery(hostShell, nfsBytesWrittenQuery), undefined);
  if (bytes === undefined) return undefined;
  const readAtMs = runtime.ports.clock.elapsed();
  if (last === undefined) return { bytes, readAtMs, grewAtMs: Number.NEGATIVE_INFINITY };
  return { bytes, readAtMs, grewAtMs: bytes > last.bytes ? readAtMs : last.grewAtMs };
}

/** The disks and backups that the nodes write to a storage are dependencies of their own. */
function listStorageClients(title: string, cluster: ClusterState): readonly string[] {
  const server = valueOrDefault(cluster.guests, []).find((guest) => formatGuestTitle(guest) === title);
  if (server === undefined || listStoragesServedByMachine(guestToMachineIdentity(server), cluster).length === 0) return [];
  return cluster.nodes.flatMap((node) => nodeToMachineIdentity(node).addresses);
}
