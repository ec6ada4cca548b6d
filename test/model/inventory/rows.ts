/** Builds inventory rows for tests. Without overrides, a row describes a node that is up to date at `inventoryNowMs`. */
import type { Inventory, InventoryRow, PendingUpdate, UpdateReading } from '../../../src/model/inventory/inventory.ts';
import { summarizeMachine, type SummarizedRow } from '../../../src/model/inventory/machine-summary.ts';
import type { AssessedRow } from '../../../src/model/inventory/status.ts';

export const inventoryNowMs = Date.parse('2026-03-10T12:00:00Z');

export function buildUpdate(overrides: Partial<PendingUpdate> = {}): PendingUpdate {
  return { name: 'libssl3', from: '3.5.1-1', to: '3.5.1-2', class: 'security', firstSeenAtMs: inventoryNowMs, ...overrides };
}

export function buildReading(overrides: Partial<UpdateReading> = {}): UpdateReading {
  return {
    readAtMs: inventoryNowMs,
    listsFetchedAtMs: { known: true, value: inventoryNowMs },
    updates: [],
    keptBack: [],
    heldPackages: [],
    restartReasons: { known: true, value: [] },
    ...overrides,
  };
}

export function buildNodeRow(name: string, overrides: Partial<InventoryRow> = {}): InventoryRow {
  const release = { name: 'Proxmox VE 9.1.2' };
  return { kind: 'node', name, title: name, node: name, enrolled: true, release, reading: buildReading(), cveFixes: [], ...overrides };
}

export function buildGuestRow(vmid: number, name: string, overrides: Partial<InventoryRow> = {}): InventoryRow {
  const release = { name: 'Debian GNU/Linux 13 (trixie)', supportEndsOn: '2030-06-30' };
  return buildNodeRow(name, { kind: 'guest', title: `ct ${vmid} (${name})`, node: 'pve1', vmid, release, ...overrides });
}

export function buildInventory(rows: readonly InventoryRow[], overrides: Partial<Inventory> = {}): Inventory {
  return { refreshedAtMs: inventoryNowMs, rows, history: [], ...overrides };
}

export function addSummary(assessed: AssessedRow, nowMs = inventoryNowMs): SummarizedRow {
  return { ...assessed, summary: summarizeMachine(assessed, undefined, nowMs) };
}
