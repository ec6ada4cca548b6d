/** Names a machine of the inventory, with a link to its details. */
import { getInventoryRowId, type InventoryRow } from '../../../model/inventory/inventory.ts';
import { markup, type SafeHtml } from '../../../report/html/markup.ts';
import { renderSmall } from '../components.ts';

export function getMachineDetailsPath(row: InventoryRow): string {
  return `/machines/${getInventoryRowId(row).split('/').map(encodeURIComponent).join('/')}`;
}

/** Returns a phrase such as `ct 101 on pve1`, to accompany the machine's name. */
export function describeMachineKind({ kind, title, name, node }: InventoryRow): string {
  if (kind !== 'guest') return kind === 'node' ? 'node' : 'external machine';
  const identifier = title.replace(` (${name})`, '');
  return node === undefined ? identifier : `${identifier} on ${node}`;
}

export function renderMachineLink(row: InventoryRow): SafeHtml {
  return markup`<a href="${getMachineDetailsPath(row)}">${row.name || row.title}</a> ${renderSmall(describeMachineKind(row))}`;
}
