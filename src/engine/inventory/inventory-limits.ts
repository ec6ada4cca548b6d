/**
 * Makes an inventory fit into a file that its reader accepts, whatever the machines have reported. A row that loses data gets a `readError`,
 * so its machine counts as unknown.
 */
import type { CveFix, CveFixState, Inventory, InventoryRow, PendingUpdate, UpdateReading } from '../../model/inventory/inventory.ts';
import { updateClasses } from '../../model/inventory/inventory.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { mapQueryResult, unknownValue } from '../../model/query-result.ts';
import { formatBytes, mib, pluralize } from '../../model/text/format.ts';
import { decodeInventory, serializeInventory } from './inventory-format.ts';
import { limitFixHistory } from '../../model/inventory/fix-history.ts';

export interface InventoryLimits {
  readonly fileBytes: number;
  /** The size of a file with only this machine. */
  readonly machineBytes: number;
  /** The CVE ids of one machine. A shared list counts once for each package, because that is how often the views show it. */
  readonly machineCveIds: number;
}

export const inventoryLimits: InventoryLimits = { fileBytes: 32 * mib, machineBytes: mib, machineCveIds: 250_000 };

/** A row that is too large keeps the first of these numbers of entries per list with which it fits. */
const shortenedListLengths: readonly number[] = [200, 20, 1];

/** A row without any list needs about this much, so a lower limit would gain nothing. */
const minMachineBytes = 512;

export function fitInventory(inventory: Inventory, limits: InventoryLimits): Inventory {
  let rows = inventory.rows.map(measureRow);
  const build = (): Inventory => ({ ...inventory, rows: rows.map(({ row }) => row) });
  const limitRows = (machineBytes: number, limit: string) => {
    const fits = ({ bytes, cveIds }: MeasuredRow) => bytes <= machineBytes && cveIds <= limits.machineCveIds;
    rows = rows.map((measured) => (fits(measured) ? measured : shortenRow(measured.original, fits, limit)));
  };
  limitRows(limits.machineBytes, 'it reports more than the inventory stores for one machine');
  // The largest rows give way first, so that a few machines cannot displace the data of all others.
  const fileIsFull = `the inventory has reached its limit of ${formatBytes(limits.fileBytes)}`;
  // Encoding thousands of machines takes seconds, during which the inventory is locked, so it is repeated only after a change.
  let content = serializeInventory(build());
  const isTooLarge = () => Buffer.byteLength(content) > limits.fileBytes;
  for (let bytes = limits.machineBytes / 2; bytes >= minMachineBytes && isTooLarge(); bytes /= 2) {
    limitRows(bytes, fileIsFull);
    content = serializeInventory(build());
  }
  const isValid = decodeInventory(JSON.parse(content)).known;
  if (isValid && !isTooLarge()) return build();
  const valid = isValid ? build() : { ...inventory, rows: rows.map(({ row }) => replaceInvalidRow(row)) };
  return dropRowsUntilFits(valid, limits.fileBytes, fileIsFull);
}

interface MeasuredRow {
  readonly row: InventoryRow;
  /** The row before it was shortened. */
  readonly original: InventoryRow;
  readonly bytes: number;
  readonly cveIds: number;
}

function measureRow(row: InventoryRow): MeasuredRow {
  const lists = [
    ...(row.reading?.updates ?? []).map(({ cves }) => (cves?.known === true ? cves.value : [])),
    ...row.cveFixes.map(({ cves }) => cves),
  ];
  return { row, original: row, bytes: measureBytes(toInventory(row)), cveIds: lists.reduce((sum, { length }) => sum + length, 0) };
}

function toInventory(row: InventoryRow): Inventory {
  return { refreshedAtMs: 0, history: [], rows: [row] };
}

function measureBytes(inventory: Inventory): number {
  return Buffer.byteLength(serializeInventory(inventory));
}

function shortenRow(original: InventoryRow, fits: (measured: MeasuredRow) => boolean, limit: string): MeasuredRow {
  const note = `${limit}, so its lists of updates and CVEs are incomplete; installing its updates shortens them`;
  const readError = original.readError === undefined ? note : `${original.readError}; ${note}`;
  for (const length of shortenedListLengths) {
    const { reading, cveFixes } = original;
    const fixHistory = original.fixHistory && limitFixHistory(original.fixHistory, length);
    const lists = {
      ...omitUndefined({ reading: reading && shortenReading(reading, length), fixHistory }),
      cveFixes: shortenFixes(cveFixes, length),
    };
    const measured = measureRow({ ...original, ...lists, readError });
    if (fits(measured)) return { ...measured, original };
  }
  return { ...measureRow(toUnknownRow(original, `${limit}, so nothing is stored about it`)), original };
}

/** Keeps the security updates first. The others still count as pending. */
function shortenReading(reading: UpdateReading, length: number): UpdateReading {
  const { updates, keptBack, heldPackages, restartReasons, rejectedVersions, unnamedUpdates = 0 } = reading;
  const getRank = (update: PendingUpdate) => updateClasses.indexOf(update.class);
  const shortenCves = (update: PendingUpdate): PendingUpdate =>
    update.cves?.known === true && update.cves.value.length > length
      ? { ...update, cves: unknownValue(`its changelog names ${pluralize(update.cves.value.length, 'CVE')}, which were not stored`) }
      : update;
  return {
    ...reading,
    updates: [...updates]
      .sort((a, b) => getRank(a) - getRank(b))
      .slice(0, length)
      .map(shortenCves),
    unnamedUpdates: unnamedUpdates + Math.max(0, updates.length - length) + Math.max(0, keptBack.length - length),
    keptBack: keptBack.slice(0, length),
    heldPackages: heldPackages.slice(0, length),
    restartReasons: mapQueryResult(restartReasons, (reasons) => reasons.slice(0, length)),
    ...omitUndefined({
      rejectedVersions: rejectedVersions?.slice(0, length),
      possibleFixes: reading.possibleFixes?.slice(0, length),
      keptBackFixes: reading.keptBackFixes?.filter(({ name }) => keptBack.slice(0, length).includes(name)),
    }),
  };
}

/** An installed fix comes first, because only the inventory remembers that it waits for a restart. The next refresh finds a pending one again. */
const fixStatesByImportance: readonly CveFixState[] = ['installed', 'pending', 'running'];

function shortenFixes(fixes: readonly CveFix[], length: number): readonly CveFix[] {
  return [...fixes]
    .sort((a, b) => fixStatesByImportance.indexOf(a.state) - fixStatesByImportance.indexOf(b.state))
    .slice(0, length)
    .map((fix) => (fix.cves.length > length ? { ...fix, cves: fix.cves.slice(0, length), hasMoreCves: true } : fix));
}

/** Keeps only what proxroll knows about a machine without asking it. */
function toUnknownRow(
  { kind, name, title, enrolled, node, vmid, checkedAtMs, lastPatchedAtMs, drainedSinceMs }: InventoryRow,
  readError: string,
): InventoryRow {
  return {
    kind,
    name,
    title,
    enrolled,
    ...omitUndefined({ node, vmid, checkedAtMs, lastPatchedAtMs, drainedSinceMs }),
    readError,
    cveFixes: [],
  };
}

/** A machine can report a value that the reader rejects, such as a time beyond the calendar. */
function replaceInvalidRow(row: InventoryRow): InventoryRow {
  const decoded = decodeInventory(JSON.parse(serializeInventory(toInventory(row))));
  return decoded.known ? row : toUnknownRow(row, `what it reports cannot be stored: ${decoded.why.replace(/^rows\.0\./, '')}`);
}

function dropRowsUntilFits(inventory: Inventory, fileBytes: number, limit: string): Inventory {
  const rows = [...inventory.rows].sort((a, b) => Number(b.enrolled) - Number(a.enrolled));
  let fitted = inventory;
  while (fitted.rows.length > 0 && measureBytes(fitted) > fileBytes) {
    const kept = Math.floor(fitted.rows.length * 0.9);
    fitted = { ...inventory, rows: rows.slice(0, kept), guestListError: `${limit}, and lacks ${pluralize(rows.length - kept, 'machine')}` };
  }
  return fitted;
}
