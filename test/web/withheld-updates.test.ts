import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InventoryRow, PendingUpdate } from '../../src/model/inventory/inventory.ts';
import { assessInventoryRow } from '../../src/model/inventory/status.ts';
import { knownValue } from '../../src/model/query-result.ts';
import { renderMachineFacts } from './machine-page.ts';

test('the page of a machine shows a rejected update with its CVEs and its escaped reason', () => {
  const update: PendingUpdate = {
    name: 'pve-qemu-kvm',
    to: '10.1.2-3',
    class: 'unclassified',
    firstSeenAtMs: 0,
    cves: knownValue(['CVE-2026-1111']),
    withheld: { cause: 'rejected', reason: '<b>crashes' },
  };
  const reading = {
    readAtMs: 0,
    listsFetchedAtMs: knownValue(0),
    updates: [update],
    keptBack: [],
    heldPackages: [],
    restartReasons: knownValue([]),
  };
  const row: InventoryRow = { kind: 'node', name: 'pve1', title: 'pve1', enrolled: true, cveFixes: [], reading };
  const assessed = assessInventoryRow(row, 0);
  assert.equal(assessed.status, 'updates');
  assert.match(renderMachineFacts(assessed, false, 0), /CVE-2026-1111[^]*rejected: &(lt|#60);b&(gt|#62);crashes/);
});
