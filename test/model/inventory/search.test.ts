import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UpdateClass } from '../../../src/model/inventory/inventory.ts';
import { searchInventoryForCve } from '../../../src/model/inventory/search.ts';
import { assessInventoryRow } from '../../../src/model/inventory/status.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { buildGuestRow, buildNodeRow, buildReading, buildUpdate, inventoryNowMs } from './rows.ts';

test('finds a CVE once per machine, and names the machines that could not be searched', () => {
  const cve = 'CVE-2026-1000';
  const fix = { package: 'openssl', version: '3.5.1-2', cves: [cve], sinceMs: 5 };
  const reading = buildReading({ updates: [buildUpdate({ cves: knownValue([cve]), firstSeenAtMs: 7 })] });
  const rows = [
    buildNodeRow('tracked', { reading, cveFixes: [{ ...fix, state: 'pending' }] }),
    buildNodeRow('untracked', { reading }),
    buildNodeRow('fixed', { cveFixes: [{ ...fix, state: 'running' }] }),
    buildNodeRow('other', { cveFixes: [{ ...fix, cves: ['CVE-2026-10000'], state: 'running' }] }),
    buildNodeRow('unread', { reading: buildReading({ updates: [buildUpdate()] }) }),
    buildNodeRow('kept', { reading: buildReading({ keptBack: ['bash'] }) }),
    buildNodeRow('down', { readError: 'down' }),
    buildGuestRow(100, 'tenant', { enrolled: false, readError: 'not enrolled' }),
  ].map((row) => assessInventoryRow(row, inventoryNowMs));
  assert.deepEqual(searchInventoryForCve(rows, cve), {
    cve,
    matches: [
      { machine: 'tracked', package: 'openssl', version: '3.5.1-2', state: 'pending', sinceMs: 5 },
      { machine: 'untracked', package: 'libssl3', version: '3.5.1-2', state: 'pending', sinceMs: 7 },
      { machine: 'fixed', package: 'openssl', version: '3.5.1-2', state: 'running', sinceMs: 5 },
    ],
    incomplete: ['unread', 'kept', 'down'],
    notEnrolled: 1,
  });
});

test('an update that is not in use may fix the CVE without naming it', () => {
  const cve = 'CVE-2026-1000';
  const pending = (kind: UpdateClass, ...cves: readonly string[]) => ({
    reading: buildReading({ updates: [buildUpdate({ class: kind, cves: knownValue(cves) })] }),
  });
  const running = { package: 'openssl', version: '3.5.1-2', cves: [cve], sinceMs: 5, state: 'running' } as const;
  const rows = [
    buildNodeRow('vendor', pending('unclassified')),
    buildNodeRow('unnamed', pending('security')),
    buildNodeRow('old-code', { reading: buildReading({ restartReasons: knownValue(['libc6']) }) }),
    buildNodeRow('ordinary', pending('other')),
    buildNodeRow('another-cve', pending('security', 'CVE-2026-2000')),
    buildNodeRow('fixed', { ...pending('unclassified'), cveFixes: [running] }),
    buildNodeRow('current'),
  ].map((row) => assessInventoryRow(row, inventoryNowMs));
  assert.deepEqual(searchInventoryForCve(rows, cve).incomplete, ['vendor', 'unnamed', 'old-code']);
});
