/** Measures `proxroll updates` on inventories of 1,000 and 10,000 machines, each with 60 pending updates. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { createFileStateStore } from '../src/adapters/files/file-store.ts';
import { writeInventory } from '../src/engine/inventory/inventory-file.ts';
import type { Inventory } from '../src/model/inventory/inventory.ts';
import { knownValue } from '../src/model/query-result.ts';
import { buildGuestRow, buildInventory, buildReading, buildUpdate, inventoryNowMs } from '../test/model/inventory/rows.ts';
import { measureNodeProcess } from './measure-process.ts';
import { buildMaxBudget, formatMebibytes, formatSeconds, type Benchmark } from './measurement.ts';

export const updateOverviewBenchmark: Benchmark = {
  name: 'updates',
  about: 'CPU time and memory of the update overview of a large cluster',
  measure: async (_args, size) => {
    const machines = size === 'tiny' ? 3 : 1_000;
    const folder = await mkdtemp(join(tmpdir(), 'proxroll-bench-'));
    try {
      const program = join(folder, 'updates-once.mjs');
      await build({
        entryPoints: [fileURLToPath(new URL('updates-once.ts', import.meta.url))],
        outfile: program,
        bundle: true,
        platform: 'node',
        format: 'esm',
        target: 'node18.19',
        // Some dependencies are CommonJS modules, which need `require`.
        banner: { js: "import{createRequire as r}from'node:module';const require=r(import.meta.url);" },
        minify: true,
        logLevel: 'error',
      });
      const measure = async (count: number) => {
        await writeInventory(createFileStateStore(folder), buildLargeInventory(count));
        return measureNodeProcess([program, folder]);
      };
      const [small, large] = [await measure(machines), await measure(machines * 10)];
      const growth = large.cpuMs / small.cpuMs;
      return [
        {
          what: `${machines.toLocaleString('en')} machines`,
          measured: `${formatSeconds(small.cpuMs)} of CPU`,
          budget: buildMaxBudget(small.cpuMs, 1_000, '1 s'),
        },
        {
          what: 'its peak memory',
          measured: formatMebibytes(small.peakBytes),
          budget: buildMaxBudget(small.peakBytes, 150 * 1024 ** 2, '150 MiB'),
        },
        { what: 'ten times the machines', measured: `${formatSeconds(large.cpuMs)} of CPU, ${formatMebibytes(large.peakBytes)}` },
        { what: 'its relative CPU time', measured: `${growth.toFixed(1)} times`, budget: buildMaxBudget(growth, 10, '10 times') },
      ];
    } finally {
      await rm(folder, { recursive: true });
    }
  },
};

/** Each machine waits for 60 of 600 packages, which it first saw on one of ten days. Every fourth update names five CVEs. */
function buildLargeInventory(machines: number): Inventory {
  const rows = Array.from({ length: machines }, (_, machine) => {
    const updates = Array.from({ length: 60 }, (_unused, index) => {
      const id = (machine * 7 + index) % 600;
      const cves = id % 4 === 0 ? [0, 1, 2, 3, 4].map((offset) => `CVE-2026-${10_000 + id * 5 + offset}`) : [];
      const firstSeenAtMs = inventoryNowMs - (Math.floor(machine / 13) % 10) * 86_400_000;
      return buildUpdate({ name: `package-${id}`, class: cves.length > 0 ? 'security' : 'other', firstSeenAtMs, cves: knownValue(cves) });
    });
    return buildGuestRow(100 + machine, `guest-${machine}`, { reading: buildReading({ updates }) });
  });
  return buildInventory(rows);
}
