/** Names a machine of the inventory, with a link to its details. */
import { getInventoryRowId, type InventoryRow } from '../../../model/inventory/inventory.ts';
import { markup, type SafeHtml } from '../../../report/html/markup.ts';
import { renderSmall } from '../components.ts';
import type { WebUiStoredData } from '../../page-data.ts';

export function getMachineDetailsPath(row: InventoryRow): string {
  return `/machines/${getInventoryRowId(row).split('/').map(encodeURIComponent).join('/')}`;
}

/** Returns a spelling that can only mean this machine, even if a guest has the name of a node. */
export function getMachineTarget({ kind, name, vmid }: InventoryRow): string {
  return kind === 'guest' ? String(vmid) : `${kind}:${name}`;
}

/** Returns a phrase such as `ct 101 on pve1`, to accompany the machine's name. */
export function describeMachineKind({ kind, title, name, node }: InventoryRow): string {
  if (kind !== 'guest') return kind === 'node' ? 'node' : 'external machine';
  const identifier = title.replace(` (${name})`, '');
  return node === undefined ? identifier : `${identifier} on ${node}`;
}

/** Looks up the machine by title, so the title of a renamed or removed machine is rendered without a link. */
export function renderTitleLink(title: string, { inventory, cache }: WebUiStoredData): SafeHtml {
  const row = cache('rows-by-title', '', () => new Map(inventory.known ? inventory.value.rows.map((one) => [one.title, one]) : [])).get(
    title,
  );
  return row === undefined ? markup`${title}` : markup`<a href="${getMachineDetailsPath(row)}">${title}</a>`;
}

export function renderMachineLink(row: InventoryRow): SafeHtml {
  return markup`<a href="${getMachineDetailsPath(row)}">${row.name || row.title}</a> ${renderSmall(describeMachineKind(row))}`;
}
