/** Lists the backups on a storage. Source: API2/Storage/Content.pm in pve-storage, and `list_volumes` in its Plugin.pm and PBSPlugin.pm. */
import { z } from 'zod';
import {
  lenientBooleanSchema,
  lenientNumberSchema,
  lenientStringSchema,
  jsonQuery,
  optionalJsonField,
} from '../../../clients/core/lenient-json.ts';
import { pveshGetCommand } from '../../../clients/proxmox/pvesh.ts';
import type { Query } from '../../../clients/core/query.ts';
import type { BackupVolume, StoredBackup } from '../../../model/guests/backup.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';

const volumeSchema = z.object({
  volid: z.string(),
  subtype: optionalJsonField(z.string()),
  vmid: optionalJsonField(lenientNumberSchema),
  ctime: optionalJsonField(lenientNumberSchema),
  size: optionalJsonField(lenientNumberSchema),
  notes: optionalJsonField(lenientStringSchema),
  protected: optionalJsonField(lenientBooleanSchema),
  verification: optionalJsonField(z.object({ state: optionalJsonField(lenientStringSchema) })),
});

/**
 * Lists the complete backups on a storage. This mounts the storage or contacts its server.
 *
 * @param node The node on which the command runs. For any other node, `pvesh` would forward the request over SSH.
 */
export function storedBackupsQuery(node: string, storage: string): Query<readonly StoredBackup[]> {
  const command = pveshGetCommand(`/nodes/${node}/storage/${storage}/content`);
  return jsonQuery({ ...command, argv: [...command.argv, '--content', 'backup'] }, z.array(volumeSchema), (volumes) =>
    volumes.filter((row) => !hasFailedVerification(row)).flatMap(toBackup),
  );
}

/**
 * Lists the complete backups of one guest, or of all, including corrupt ones. It must run on the node, like `storedBackupsQuery`.
 */
export function guestBackupsQuery(node: string, storage: string, vmid?: number): Query<readonly BackupVolume[]> {
  const command = pveshGetCommand(`/nodes/${node}/storage/${storage}/content`);
  const filter = vmid === undefined ? [] : ['--vmid', `${vmid}`];
  return jsonQuery({ ...command, argv: [...command.argv, '--content', 'backup', ...filter] }, z.array(volumeSchema), (rows) =>
    rows.flatMap((row) => {
      const optional = omitUndefined({
        bytes: row.size,
        notes: row.notes,
        isCorrupt: hasFailedVerification(row) ? (true as const) : undefined,
      });
      const details = { volume: row.volid, isProtected: row.protected === true, ...optional };
      return vmid === undefined || row.vmid === vmid ? toBackup(row).map((backup) => ({ ...backup, ...details })) : [];
    }),
  );
}

function hasFailedVerification({ verification }: z.output<typeof volumeSchema>): boolean {
  return verification?.state === 'failed';
}

function toBackup({ volid, subtype: kind, vmid, ctime, size }: z.output<typeof volumeSchema>): readonly StoredBackup[] {
  if ((kind !== 'qemu' && kind !== 'lxc') || vmid === undefined || ctime === undefined) return [];
  // An unfinished Proxmox Backup Server snapshot has no size, and Proxmox VE reports its size as 1.
  if (size !== undefined && size <= 1) return [];
  // Archives that someone has renamed are skipped, because Proxmox VE then reports the time of the renaming as `ctime` and guesses the
  // VMID.
  const isRenamed = volid.includes(':backup/vzdump-') && !/:backup\/vzdump-[a-z]+-\d+-\d{4}_\d\d_\d\d-\d\d_\d\d_\d\d\.[a-z]/.test(volid);
  return isRenamed ? [] : [{ kind, vmid, atMs: ctime * 1000 }];
}
