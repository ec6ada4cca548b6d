/** Reads who is writing to a guest over SMB or NFS. A client that is merely connected, or has left a file open, is no writer. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { idleFilesQuery, legacySambaWritersQuery, sambaWritersQuery, type SambaWriter } from '../../../../clients/linux/file-shares.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import type { ShareProtocols, ShareWriter } from '../../../../gates/disruption/file-servers.ts';
import { noNfsWriters, readNfsWriters } from './nfs-writers.ts';

/** An editor keeps its document open for weeks, whereas a transfer does not stand still for this long. */
const idleAfterMinutes = 30;
/** This bounds the command line. The files beyond it count as being written. */
const maxCheckedFiles = 200;

export async function readSambaWriters(hostShell: HostShell): Promise<QueryResult<readonly SambaWriter[]>> {
  const modern = await tryQuery(hostShell, sambaWritersQuery);
  if (!modern.known) return modern;
  return modern.value === undefined ? tryQuery(hostShell, legacySambaWritersQuery) : knownValue(modern.value);
}

/** An NFS server without a write counter has no writers, because its clients stay connected for as long as they have the share mounted. */
export async function readShareWriters(
  hostShell: HostShell,
  protocols: ShareProtocols,
  context: RunContext,
): Promise<QueryResult<readonly ShareWriter[]>> {
  const nfs = protocols.nfs ? await readNfsWriters(hostShell, context) : noNfsWriters;
  const smb = protocols.smb ? await readSambaWriters(hostShell) : knownValue([]);
  const writers = [
    ...(await omitIdleFiles(valueOrDefault(smb, []), hostShell)),
    ...(nfs.isMeasured ? nfs.clients.map((address) => ({ client: address, address })) : []),
  ];
  return smb.known || writers.length > 0 ? knownValue(writers) : smb;
}

async function omitIdleFiles(writers: readonly SambaWriter[], hostShell: HostShell): Promise<readonly SambaWriter[]> {
  const files = [...new Set(writers.map(({ file }) => file))].filter((file) => file.startsWith('/')).slice(0, maxCheckedFiles);
  const idle = files.length === 0 ? [] : valueOrDefault(await tryQuery(hostShell, idleFilesQuery(files, idleAfterMinutes)), []);
  return writers.filter(({ file }) => !idle.includes(file));
}
