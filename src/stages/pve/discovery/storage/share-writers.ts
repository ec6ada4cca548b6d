/** Reads who is writing to a guest over SMB or NFS, and names the transfers that the run cuts off. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { legacySambaWritersQuery, sambaWritersQuery, type SambaWriter } from '../../../../clients/linux/file-shares.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { formatShortList } from '../../../../model/text/format.ts';
import type { ShareProtocols } from '../../../../gates/disruption/file-servers.ts';
import { noNfsWriters, readNfsWriters, type NfsWriters } from './nfs-writers.ts';

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The monotonic time until which the writers are waited for, by the purpose and the guest's title. */
    writerDeadlinesMs?: Map<string, number>;
    /** The writers that each guest had when it was last asked, by its title. */
    lastWriters?: Map<string, { readonly smb: readonly SambaWriter[]; readonly nfs: NfsWriters }>;
  }
}

export async function readSambaWriters(hostShell: HostShell): Promise<QueryResult<readonly SambaWriter[]>> {
  const modern = await tryQuery(hostShell, sambaWritersQuery);
  if (!modern.known) return modern;
  return modern.value === undefined ? tryQuery(hostShell, legacySambaWritersQuery) : knownValue(modern.value);
}

/**
 * Lists the clients that a guest under `guests.patch` still waits for. A camera or a torrent client never closes its files, and must not
 * keep the guest or its node unpatched. So the list is empty once they have had `limitMs`, and also if the server cannot be asked.
 */
export async function listAwaitedWriters(
  hostShell: HostShell,
  protocols: ShareProtocols,
  purpose: 'drain' | 'update',
  limitMs: number,
  context: RunContext,
): Promise<readonly string[]> {
  const { perRun, runtime } = context;
  const deadlines = (perRun.writerDeadlinesMs ??= new Map<string, number>());
  const key = `${purpose} ${hostShell.host.name}`;
  const nfs = protocols.nfs ? await readNfsWriters(hostShell, context) : noNfsWriters;
  const smb = protocols.smb ? valueOrDefault(await readSambaWriters(hostShell), []) : [];
  (perRun.lastWriters ??= new Map()).set(hostShell.host.name, { smb, nfs });
  const writers = [...smb.map(({ client }) => client), ...(nfs.isMeasured ? nfs.clients : [])];
  const nowMs = runtime.ports.clock.elapsed();
  const deadlineMs = deadlines.get(key) ?? nowMs + limitMs;
  if (writers.length === 0) deadlines.delete(key);
  else deadlines.set(key, deadlineMs);
  return nowMs < deadlineMs ? writers : [];
}

/**
 * Names the transfers that have outlasted their wait, right before the action that ends them.
 *
 * @param interrupted - The servers that the action stops.
 */
export async function warnOfCutTransfers(
  title: string,
  action: 'shutdown' | 'restart' | 'move' | 'update',
  context: RunContext,
  interrupted: ShareProtocols = { smb: true, nfs: true },
): Promise<void> {
  const { smb = [], nfs = noNfsWriters } = context.perRun.lastWriters?.get(title) ?? {};
  context.perRun.lastWriters?.delete(title);
  const warn = async (headline: string, advice: string): Promise<void> => {
    if (!context.state().warnings.some((old) => old.subject === title && old.headline === headline))
      await context.record({ type: 'warned', subject: title, headline, advice });
  };
  if (interrupted.smb && smb.length > 0) {
    const transfers = formatShortList([...new Set(smb.map(({ client, file }) => `${client} to ${file}`))]);
    await warn(
      `its ${action} ${action === 'update' ? 'may have cut' : 'has cut'} off what was still being written over SMB: ${transfers}`,
      'check those files and repeat the transfer; if it runs at this time regularly, move it or the schedule',
    );
  }
  // A hard mount, which is the default, repeats its requests until the server is back. Source: nfs(5).
  if (interrupted.nfs && nfs.clients.length > 0)
    await warn(
      `its ${action} may have cut off a transfer over NFS from ${formatShortList(nfs.clients)}`,
      'check what a client with a "soft" mount was writing, because only a "hard" mount continues by itself',
    );
}
