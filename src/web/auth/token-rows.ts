/** Decides which machines an auditor's API token may see by name. An ACL below `/` can take a node or a guest away from it. */
import { getInventoryRowId, type InventoryRow } from '../../model/inventory/inventory.ts';
import type { PveAccessApi } from './access-api.ts';

export interface AuditableRows {
  readonly ids: ReadonlySet<string>;
  /** True if an ACL hides any node or guest. */
  readonly isRestricted: boolean;
}

/** A machine outside the cluster has no ACL, so it is listed only for a token that may audit everything. */
export async function listAuditableRows(client: PveAccessApi, rows: readonly InventoryRow[]): Promise<AuditableRows> {
  const holds = async (privilege: string, path: string): Promise<boolean> => privilege in ((await client.getPermissions(path))[path] ?? {});
  const guests = await client.listAuditableGuests();
  const visible = rows.filter(({ vmid }) => vmid !== undefined && guests.has(vmid));
  let seesAll = true;
  // The calls are sequential because pvedaemon has few workers.
  for (const row of rows) {
    // A guest that was deleted since the last refresh is not listed either.
    if (row.vmid !== undefined) seesAll &&= guests.has(row.vmid) || (await holds('VM.Audit', `/vms/${row.vmid}`));
    if (row.kind !== 'node') continue;
    if (await holds('Sys.Audit', `/nodes/${row.name}`)) visible.push(row);
    else seesAll = false;
  }
  const ids = new Set([...visible, ...rows.filter(({ kind }) => seesAll && kind === 'machine')].map(getInventoryRowId));
  return { ids, isRestricted: !seesAll };
}
