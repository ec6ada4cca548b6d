/** Says how much room a full copy of a guest takes. Proxmox VE checks none before a clone or restore, and a full pool stops its guests. */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { isPoolRunningShort } from '../../../gates/storage/kept-snapshots.ts';
import { formatBytes, formatList } from '../../../model/text/format.ts';

/**
 * Returns a statement that belongs before every printed command that copies the guest's volumes to their own storages. It uses the sizes of
 * the disks, because the copy's data may be more than the guest holds now.
 */
export function describeCopyRoom(guest: GuestFacts | undefined, { storages }: Pick<ClusterState, 'storages'>): string {
  const volumes = guest?.config.known === true ? guest.config.value.volumes : [];
  const disks = volumes.filter(({ key, use }) => use === 'disk' && !key.startsWith('unused'));
  const needs = [...new Set(disks.flatMap(({ storage }) => storage ?? []))].map((storage) => {
    const bytes = disks.filter((disk) => disk.storage === storage).reduce((sum, disk) => sum + (disk.bytes || Number.POSITIVE_INFINITY), 0);
    const row = valueOrDefault(storages, []).find((one) => one.node === guest?.node && one.storage === storage);
    const size = Number.isFinite(bytes) ? `up to ${formatBytes(bytes)} of space` : 'an unknown amount of space';
    if (row?.capacity === undefined) return { text: `${size} on ${storage} (which reports no size)`, fits: false };
    const text = `${size} on ${storage} (${formatBytes(row.capacity.freeBytes)} were free)`;
    return { text, fits: !isPoolRunningShort(row, bytes) };
  });
  const room = needs.length === 0 ? 'as much space as the guest' : formatList(needs.map(({ text }) => text));
  if (needs.length > 0 && needs.every(({ fits }) => fits)) return `the copy takes ${room}`;
  return `the copy takes ${room}, and a full storage stops its guests, so free up space first or name another storage with --storage`;
}
