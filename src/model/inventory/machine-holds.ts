/** The views take the holds of machines from the inventory, and must not wait for its next refresh. */
import { isDeepStrictEqual } from 'node:util';
import type { ActiveHold, PlannedHold } from '../holds-and-freezes/holds-and-freezes.ts';
import { omitUndefined } from '../omit-undefined.ts';
import { releaseHold } from './expiry.ts';
import type { InventoryRow } from './inventory.ts';

/** What the hold files of a node or of a guest say now. */
export type HoldReading = { readonly hold: ActiveHold | undefined } & (
  | { readonly node: string; readonly vmid?: undefined }
  | { readonly node?: undefined; readonly vmid: number; readonly plannedHold: PlannedHold | undefined }
);

/** A node's hold covers its guests. The row itself is returned if the readings change nothing. */
export function applyHoldReadings(row: InventoryRow, readings: readonly HoldReading[]): InventoryRow {
  return readings.reduce((current, reading) => applyHoldReading(applyPlannedHold(current, reading), reading), row);
}

function applyPlannedHold(row: InventoryRow, reading: HoldReading): InventoryRow {
  if (reading.vmid === undefined || reading.vmid !== row.vmid || isDeepStrictEqual(row.plannedHold, reading.plannedHold)) return row;
  const { plannedHold: _earlier, ...rest } = row;
  return { ...rest, ...omitUndefined({ plannedHold: reading.plannedHold }) };
}

function applyHoldReading(row: InventoryRow, { node, vmid, hold }: HoldReading): InventoryRow {
  if (node === undefined ? row.vmid !== vmid : row.node !== node) return row;
  if (row.hold !== undefined && row.hold.node !== node) return hold === undefined || node !== undefined ? row : { ...row, hold };
  if (row.hold?.path === hold?.path && row.hold?.untilMs === hold?.untilMs && row.hold?.reason === hold?.reason) return row;
  return hold === undefined ? releaseHold(row) : { ...row, hold: { ...hold, ...omitUndefined({ node }) } };
}
