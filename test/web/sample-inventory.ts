/** An inventory for the cluster of `page-fixture.ts`, with one row in each state. */
import type { Inventory, PendingUpdate, UpdateReading } from '../../src/model/inventory/inventory.ts';
import { buildGuestRow, buildNodeRow, buildReading, buildUpdate } from '../model/inventory/rows.ts';

const dayMs = 24 * 3_600_000;

export function buildSampleInventory(nowMs: number): Inventory {
  const read = (overrides: Partial<UpdateReading> = {}) =>
    buildReading({ readAtMs: nowMs, listsFetchedAtMs: { known: true, value: nowMs }, ...overrides });
  const update = (name: string, cve: string, overrides: Partial<PendingUpdate> = {}) =>
    buildUpdate({ name, firstSeenAtMs: nowMs - 3 * dayMs, cves: { known: true, value: [cve] }, ...overrides });
  return {
    refreshedAtMs: nowMs,
    history: [4, 3, 1, 0].map((daysAgo) => ({
      day: new Date(nowMs - daysAgo * dayMs).toISOString().slice(0, 10),
      securityUpdates: 7 - daysAgo,
      unknownMachines: daysAgo === 0 ? 1 : 0,
    })),
    rows: [
      buildNodeRow('pve1', { reading: read() }),
      buildNodeRow('pve2', {
        reading: read({ restartReasons: { known: true, value: ['FREE-TEXT about a kernel'] }, heldPackages: ['zfsutils'] }),
      }),
      buildNodeRow('pve3', { reading: read(), readError: 'FREE-TEXT about SSH', skipReason: { why: 'FREE-TEXT about a hold' } }),
      buildGuestRow(101, 'db', {
        title: 'vm 101 (db)',
        node: 'pve2',
        reading: read({
          updates: [update('postgresql', 'CVE-2026-1111'), update('libpq5', 'CVE-2026-1111'), update('sudo', 'CVE-2026-3333')],
        }),
      }),
      buildGuestRow(102, 'mail', {
        title: 'vm 102 (mail)',
        node: 'pve2',
        reading: read({
          updates: [update('dovecot', 'CVE-2026-2222'), update('tzdata', '', { class: 'other', cves: { known: true, value: [] } })],
        }),
        cveFixes: [{ package: 'linux-image', version: '6.12.57-1', cves: ['CVE-2026-4444'], state: 'installed', sinceMs: nowMs - dayMs }],
      }),
      buildGuestRow(200, 'web', { node: 'pve2', reading: read() }),
      { kind: 'guest', name: 'test', title: 'vm 300 (test)', node: 'pve3', vmid: 300, enrolled: false, cveFixes: [] },
      {
        kind: 'machine',
        name: 'nas',
        title: 'nas',
        enrolled: true,
        release: { name: 'Debian GNU/Linux 10 (buster)', supportEndsOn: '2024-06-30' },
        reading: read(),
        cveFixes: [],
      },
    ],
  };
}
