/** Measures the cost of reading years of history: 100 stored runs of 32 nodes with 1,000 guests, and one run with 20,000 events. */
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { inlineShippedRecipes } from '../src/model/recipes/shipped-recipes.mjs';
import type { RunEvent } from '../src/model/run/event.ts';
import { buildSupportBundle } from '../src/report/bundle/bundle.ts';
import { getJournalPath, parseJournal } from '../src/engine/journal/journal.ts';
import { buildClusterPlan } from '../src/stages/pve/plan/plan.ts';
import { config } from '../test/builders/cluster.ts';
import { step } from '../test/report/run-fixtures.ts';
import { measureNodeProcess } from './measure-process.ts';
import { buildMaxBudget, formatMebibytes, formatSeconds, type Benchmark } from './measurement.ts';
import { buildLargeClusterState, type ClusterSize } from './large-cluster.ts';

export const journalReadingBenchmark: Benchmark = {
  name: 'journals',
  about: 'CPU time and memory of reading years of journals of a large cluster',
  measure: async (_args, size) => {
    const [runs, site, rounds] = size === 'tiny' ? [3, { nodes: 3, guests: 9 }, 1] : ([100, { nodes: 32, guests: 1_000 }, 5] as const);
    const folder = await mkdtemp(join(tmpdir(), 'proxroll-bench-'));
    try {
      let bytes = 0;
      const events = buildLargeRunEvents(site, 1);
      for (let at = 0; at < runs; at++) {
        const run = `2026${`${1 + Math.floor(at / 28)}`.padStart(2, '0')}${`${1 + (at % 28)}`.padStart(2, '0')}-0400-aaaa`;
        const text = buildJournalText(run, events);
        bytes += text.length;
        await mkdir(join(folder, 'state/runs', run), { recursive: true });
        await writeFile(join(folder, 'state', getJournalPath(run)), text);
      }
      const program = join(folder, 'status-once.mjs');
      const source = fileURLToPath(new URL('status-once.ts', import.meta.url));
      await build({
        entryPoints: [source],
        outfile: program,
        bundle: true,
        platform: 'node',
        format: 'esm',
        target: 'node18.19',
        plugins: [inlineShippedRecipes],
        logLevel: 'error',
      });
      const status = await measureNodeProcess([program, join(folder, 'state')]);
      const long = buildJournalText('20260101-0400-bbbb', buildLargeRunEvents(site, rounds));
      const lines = long.split('\n').length - 1;
      const readMs = measureCpuMs(() => parseJournal('20260101-0400-bbbb', long));
      const one = buildJournalText('20260101-0400-cccc', events);
      const parts = {
        run: '20260101-0400-cccc',
        files: { 'journal.jsonl': one },
        config: config(),
        version: '0',
        redact: (text: string) => text,
      };
      const bundleMs = measureCpuMs(() => buildSupportBundle(parts));
      return [
        {
          what: `status with ${runs} runs, ${formatMebibytes(bytes)} of journals`,
          measured: `${formatSeconds(status.cpuMs)} of CPU`,
        },
        {
          what: 'its peak memory',
          measured: formatMebibytes(status.peakBytes),
          budget: buildMaxBudget(status.peakBytes, 150 * 1024 ** 2, '150 MiB'),
        },
        {
          what: `a journal of ${lines.toLocaleString('en')} events`,
          measured: `${formatSeconds(readMs)} of CPU`,
        },
        {
          what: `bundle of a run with ${site.guests.toLocaleString('en')} guests`,
          measured: `${formatSeconds(bundleMs)} of CPU`,
        },
      ];
    } finally {
      await rm(folder, { recursive: true });
    }
  },
};

/**
 * Builds the events of a run in which every node is drained, is patched and gets its guests back.
 * @param rounds How many times each guest migrates away and back.
 */
export function buildLargeRunEvents(size: ClusterSize, rounds: number): readonly RunEvent[] {
  const state = buildLargeClusterState(size);
  const plan = buildClusterPlan(state, config(), []);
  const guests = state.guests.known ? state.guests.value : [];
  const kinds = ['drain', 'upgrade', 'reboot', 'rejoin', 'return'] as const;
  const turns = plan.nodePlans.flatMap(({ node }): RunEvent[] => {
    const steps = kinds.map((kind) => step(node, kind));
    const moves = guests.flatMap(({ vmid, kind, name, node: home }): RunEvent[] => {
      if (home !== node) return [];
      const title = `${kind === 'qemu' ? 'vm' : 'ct'} ${vmid} (${name})`;
      const move = (from: string, to: string): RunEvent[] => [
        { type: 'guest.leaving', vmid, kind, title, from, to, how: 'live-migration' },
        { type: 'guest.arrived', vmid, title, on: to, tookMs: 9_000 },
      ];
      return Array.from({ length: rounds }, () => [...move(node, 'pve0'), ...move('pve0', node)]).flat();
    });
    return [
      { type: 'steps.planned', wave: `before:${node}`, steps },
      ...steps.flatMap(({ id, kind, why }): RunEvent[] => [
        { type: 'step.started', step: id, why, remembered: {} },
        ...(kind === 'drain' ? moves : []),
        { type: 'step.done', step: id, how: 'ran', tookMs: 60_000 },
      ]),
      { type: 'node.done', machine: node, packages: 5, rebooted: true, left: [] },
    ];
  });
  return [{ type: 'plan.made', plan }, ...turns, { type: 'run.finished', patched: [], left: [] }];
}

export function buildJournalText(run: string, events: readonly RunEvent[], beganAtMs = 1_767_240_000_000): string {
  const began: RunEvent = { type: 'run.began', run, node: 'pve1', bootId: 'b1', version: '0', cluster: 'prod', only: [] };
  let before = '';
  return [began, ...events]
    .map((event, seq) => {
      const line = JSON.stringify({ v: 1, seq, at: beganAtMs + seq * 1_000, before, event });
      before = createHash('sha256').update(line).digest('hex').slice(0, 32);
      return `${line}\n`;
    })
    .join('');
}

function measureCpuMs(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}
