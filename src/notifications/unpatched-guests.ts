/** Finds the guests that are mentioned once: a new one that no entry covers, and one that has dropped out of patching for any reason. */
import { z } from 'zod';
import { isUnscheduled, type InventoryRow } from '../model/inventory/inventory.ts';
import { guestFingerprintSchema, isSameGuest } from '../model/records/guest-fingerprint.ts';

export const knownGuestSchema = guestFingerprintSchema.extend({ isPatched: z.boolean() });
type KnownGuest = Readonly<z.infer<typeof knownGuestSchema>>;

interface UnpatchedGuests {
  readonly added: readonly InventoryRow[];
  readonly dropped: readonly InventoryRow[];
  readonly knownGuests: readonly KnownGuest[];
}

/**
 * A site that patches no guests, and has not just done so, is not told of new ones.
 *
 * @param before - It is missing at the first refresh, whose guests are not new.
 */
export function findUnpatchedGuests(before: readonly KnownGuest[] | undefined, rows: readonly InventoryRow[]): UnpatchedGuests {
  const byVmid = new Map(before?.map((guest) => [guest.vmid, guest]));
  const guests = rows.flatMap((row) => {
    const { fingerprint } = row;
    if (fingerprint === undefined) return [];
    const earlier = byVmid.get(fingerprint.vmid);
    const known = earlier !== undefined && isSameGuest(earlier, fingerprint) ? earlier : undefined;
    const isDeferred = before !== undefined && isUndecided(row);
    return { row, known, now: isDeferred ? known : { ...known, ...fingerprint, isPatched: isPatched(row) } };
  });
  const unpatched = guests.filter(({ now }) => now?.isPatched === false);
  const mentionsNew = before !== undefined && (before.some((guest) => guest.isPatched) || guests.some(({ row }) => row.enrolled));
  return {
    added: unpatched.flatMap(({ row, known }) => (mentionsNew && known === undefined && row.exclusion === 'not-enrolled' ? row : [])),
    dropped: unpatched.flatMap(({ row, known }) => (known?.isPatched === true ? row : [])),
    knownGuests: guests.flatMap(({ now }) => now ?? []),
  };
}

/**
 * A guest is judged once it runs. While it is restored, or its node is down, it may lack the name that selects it. And only an inspection
 * shows whether its system can be patched.
 */
function isUndecided(row: InventoryRow): boolean {
  return row.isStopped === true || row.fingerprint?.name === undefined || (isPatched(row) && row.readError !== undefined);
}

function isPatched(row: InventoryRow): boolean {
  return row.enrolled && row.exclusion === undefined && (row.isReportOnly === true || !isUnscheduled(row));
}
