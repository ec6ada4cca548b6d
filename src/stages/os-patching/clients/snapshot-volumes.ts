/** A rollback resets the volumes that the snapshot's own section of the configuration names. Source: `snapshot_rollback` in PVE::AbstractConfig. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, textQuery, type Query } from '../../../clients/core/query.ts';
import { parseGuestConfig } from '../../../clients/proxmox/guests/guest-config.ts';
import type { GuestFacts, GuestVolume } from '../../../model/guests/guest.ts';
import { isVolumeInSnapshots } from '../../../model/migration/local-disks.ts';

export function snapshotVolumesQuery(
  node: string,
  { kind, vmid }: Pick<GuestFacts, 'kind' | 'vmid'>,
  snapshot: string,
): Query<readonly GuestVolume[]> {
  const path = `/etc/pve/nodes/${node}/${kind === 'qemu' ? 'qemu-server' : 'lxc'}/${vmid}.conf`;
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', path), (text, source) => {
    const lines = text.split('\n');
    const start = lines.findIndex((line) => line.trimEnd() === `[${snapshot}]`);
    // The error quotes nothing, because the file may hold a password.
    if (start === -1) throw createUnparsableOutputError(source, `snapshot ${snapshot}`, '');
    return parseGuestConfig(kind, lines.slice(start + 1)).volumes.filter(isVolumeInSnapshots);
  });
}
