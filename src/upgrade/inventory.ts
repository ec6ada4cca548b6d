/** Converts the inventory, and the record of what was reported about it. */
import { z } from 'zod';
import { readInventory } from '../engine/inventory/inventory-file.ts';
import { serializeInventory } from '../engine/inventory/inventory-format.ts';
import { parseJsonText } from '../engine/state-files/json-file.ts';
import { isKernelSourceWithoutKernel } from '../model/cves/source-updates.ts';
import type { Inventory } from '../model/inventory/inventory.ts';
import { findUnpatchedGuests } from '../notifications/unpatched-guests.ts';
import type { StateStore } from '../ports/store.ts';

const positions = z.array(z.int().nonnegative());
const cveIds = z.array(z.string());

/** Release 0.4.0 kept the times and CVE ids in the tables. The reader validates the other fields. */
const version1Schema = z
  .looseObject({
    version: z.literal(1),
    updates: z.array(z.looseObject({ cves: z.looseObject({ value: cveIds.optional() }).optional() })),
    cveFixes: z.array(z.looseObject({ package: z.string(), isKernel: z.literal(true).exactOptional(), cves: cveIds })),
    rows: z.array(z.looseObject({ reading: z.looseObject({ updates: positions }).optional(), cveFixes: positions })),
  })
  .refine(({ updates, cveFixes, rows }) =>
    rows.every(
      (row) => row.cveFixes.every((at) => at < cveFixes.length) && (row.reading?.updates ?? []).every((at) => at < updates.length),
    ),
  );

export function convertInventory(text: string): string | undefined {
  const file = text.startsWith('{"version":2,') ? undefined : parseJsonText(text, version1Schema);
  if (file === undefined) return undefined;
  const { version: _version, updates, cveFixes, rows, ...rest } = file;
  const resolved = rows.map(({ reading, ...row }) => ({
    ...row,
    reading: reading && { ...reading, updates: reading.updates.map((at) => updates[at]) },
    // That release recorded a kernel's CVEs as fixed by its headers too.
    cveFixes: row.cveFixes
      .flatMap((at) => cveFixes[at] ?? [])
      .filter((fix) => !isKernelSourceWithoutKernel({ ...fix, source: fix.package })),
  }));
  return serializeInventory({ ...rest, rows: resolved } as unknown as Inventory);
}

const cacheSchema = z.array(z.looseObject({ source: z.string(), isKernel: z.literal(true).exactOptional() }));

/** Release 0.4.0 also cached a kernel's CVEs for its headers. */
export function convertChangelogCache(text: string): string | undefined {
  const entries = text.includes('"source":"linux') ? parseJsonText(text, cacheSchema) : undefined;
  const cves = { known: true, value: [] };
  return entries && JSON.stringify(entries.map((entry) => (isKernelSourceWithoutKernel(entry) ? { ...entry, cves } : entry)));
}

const alertsSchema = z.looseObject({ knownVmids: z.array(z.number()) });

/** Releases up to 0.9.0 knew a guest only by its VMID, so the present guests with these VMIDs are taken for the known ones. */
export async function convertExposureAlerts(text: string, store: StateStore): Promise<object | undefined> {
  const file = text.includes('"knownVmids":') ? parseJsonText(text, alertsSchema) : undefined;
  const inventory = file && (await readInventory(store));
  if (file === undefined || inventory?.known !== true) return undefined;
  const { knownVmids, ...rest } = file;
  const { knownGuests } = findUnpatchedGuests(undefined, inventory.value.rows);
  return { ...rest, knownGuests: knownGuests.filter(({ vmid }) => knownVmids.includes(vmid)) };
}
