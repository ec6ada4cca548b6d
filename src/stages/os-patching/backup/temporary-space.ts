/** Warns if the temporary copy of a container may fill a file system of its node. Source: `exec_backup_task` in PVE::VZDump. */
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { diskSpaceQuery } from '../../../clients/linux/host.ts';
import { clusterConfigQuery } from '../../../clients/proxmox/cluster/cluster-config.ts';
import { sumBackedUpBytes } from '../../../gates/backups/backup-before-update.ts';
import type { StorageFacts } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { formatBytes } from '../../../model/text/format.ts';
import { activeMountsQuery } from '../../pve/clients/mounts.ts';
import { temporaryFolderQuery } from '../clients/vzdump.ts';

export async function checkTemporarySpace(guest: GuestFacts, row: StorageFacts, node: HostShell): Promise<readonly Finding[]> {
  const configured = valueOrDefault(await tryQuery(node, temporaryFolderQuery), undefined);
  const folder = configured ?? ((await holdsTemporaryCopy(row, node)) ? undefined : '/var/tmp');
  const space = folder === undefined ? row.capacity : valueOrDefault(await tryQuery(node, diskSpaceQuery(['/', folder])), []).at(-1);
  const bytes = sumBackedUpBytes(guest);
  if (space !== undefined && bytes <= space.freeBytes) return [];
  const free = space === undefined ? 'the free space is unknown' : `${formatBytes(space.freeBytes)} are free`;
  return [
    {
      check: 'backups',
      severity: 'warning',
      subject: guest.node,
      headline: `the backup of ${formatGuestTitle(guest)} may fill ${folder ?? `storage ${row.storage}`} on ${guest.node}`,
      evidence: `vzdump first copies ${Number.isFinite(bytes) ? `up to ${formatBytes(bytes)}` : 'the whole container'} there, and ${free}`,
      advice: `unless the guest uses less than that, name a folder with more free space as tmpdir in /etc/vzdump.conf on ${guest.node}`,
    },
  ];
}

/** vzdump uses the target only if it knows its file system to be POSIX-compliant. An unknown file system counts as unsuitable. */
async function holdsTemporaryCopy({ storage, plugin }: StorageFacts, node: HostShell): Promise<boolean> {
  if (plugin !== 'dir') return plugin === 'nfs';
  const config = await tryQuery(node, clusterConfigQuery);
  if (!config.known) return false;
  const folder = `${config.value.storageFolders.find((other) => other.storage === storage)?.path ?? '/var/lib/vz'}/dump/`;
  const above = valueOrDefault(await tryQuery(node, activeMountsQuery), []).filter(
    ({ target }) => target === '/' || folder.startsWith(`${target}/`),
  );
  return /^(ext[34]|nfs4?|reiserfs|xfs)$/.test(above.sort((a, b) => a.target.length - b.target.length).at(-1)?.type ?? '');
}
