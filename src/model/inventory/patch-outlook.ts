/** What the configuration and the cluster say about one machine now, which may be newer than the stored inventory. */
import { omitUndefined } from '../omit-undefined.ts';
import type { Finding } from '../run/finding.ts';
import type { RichText } from '../text/rich-text.ts';
import { getInventoryRowId, type InventoryRow } from './inventory.ts';

export interface PatchOutlook {
  readonly row: InventoryRow;
  /** The key of the entry that has the guest patched. */
  readonly selectedBy?: string;
  /** It is set for a guest that an entry of its own would select. `lines` belong below `guests.patch`. */
  readonly enrolment?:
    | { readonly kind: 'possible'; readonly lines: readonly string[] }
    | { readonly kind: 'impossible'; readonly why: string; readonly remedy?: RichText };
  /** A fault of the configuration for which every run that includes the guest is refused. */
  readonly blocker?: Finding;
  /** It is set if the last start of one of the machine's schedules was refused. */
  readonly refusedStart?: RefusedStart;
}

export interface RefusedStart {
  readonly schedule: string;
  readonly atMs: number;
  readonly finding: Finding;
}

/** Keeps the stored packages, so that they agree with every other view, and takes from the present whether a run would install them. */
export function applyOutlook({ row }: PatchOutlook, storedRows: readonly InventoryRow[]): InventoryRow {
  const stored = storedRows.find((one) => getInventoryRowId(one) === getInventoryRowId(row));
  if (stored?.title !== row.title || stored.enrolled !== row.enrolled || stored.isStopped !== row.isStopped) return row;
  const { skipReason: _reason, schedules: _schedules, hold: _hold, exclusion: _exclusion, isReportOnly: _isReportOnly, ...kept } = stored;
  const { skipReason, schedules, hold, exclusion, isReportOnly } = row;
  return { ...kept, ...omitUndefined({ skipReason, schedules, hold, exclusion, isReportOnly }) };
}
