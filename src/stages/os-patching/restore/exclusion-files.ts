/**
 * Proxmox Backup Server leaves out what a `.pxarexclude` file in a container names. Neither the backup nor the save has that data, and a
 * restore deletes the volume that does. Only the running container can be searched for such a file.
 */
import { tryQuery } from '../../../clients/core/query.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { RestoreRefusal } from '../../../gates/rollback/guest-restore.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { listVolumeOptions } from '../clients/config-text.ts';
import { exclusionFilesQuery } from '../clients/guest-restore.ts';
import { isPxarArchive } from '../clients/volume-roots.ts';
import { getMachineConnectionTarget, guestToMachine } from '../machine/machine.ts';
import type { PossibleRestore } from './assess-restore.ts';

export async function findExclusionFiles(
  guest: GuestFacts,
  archive: string,
  { replaced, present }: PossibleRestore,
  cluster: ClusterState,
  { ports: { shell }, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<RestoreRefusal | undefined> {
  if (!isPxarArchive(archive)) return undefined;
  const options = replaced.flatMap(({ key }) => listVolumeOptions(present, key));
  const mountPoints = options.flatMap((option) => (option.startsWith('mp=') ? option.replace(/^mp=\/*/, '/') : []));
  const host = getMachineConnectionTarget(guestToMachine(guest, config), cluster, config);
  const found = await tryQuery({ shell, host }, exclusionFilesQuery(['/', ...mountPoints]));
  if (!found.known)
    return {
      why: `it cannot be searched for .pxarexclude files, which would keep data out of its backup: ${found.why}`,
      remedy: 'start it',
    };
  if (found.value.length === 0) return undefined;
  return { why: `its backups lack what ${formatShortList(found.value)} names, and that data would be lost` };
}
