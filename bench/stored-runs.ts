/** Measures how the cost of `proxroll status` and `proxroll history` grows with the number of stored runs. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createFileStateStore } from '../src/adapters/files/file-store.ts';
import { getJournalPath, parseJournal } from '../src/engine/journal/journal.ts';
import { buildContainer, NightlySite, securityFix } from '../test/engine/records/nightly-site.ts';
import { getBuiltProgramArgs } from './build-outputs.ts';
import { buildJournalText } from './journals.ts';
import { buildStateFolderLauncher, measureNodeProcess } from './measure-process.ts';
import { buildMaxBudget, computeMedian, formatSeconds, type Benchmark } from './measurement.ts';

const commands = ['status', 'history'] as const;
/** The folder has no inventory, so `status` ends with 6 after it has read the runs. */
const successCodes = [0, 6];

export const storedRunsBenchmark: Benchmark = {
  name: 'stored-runs',
  about: 'CPU time of status and history with 1,000 stored runs, relative to 100',
  measure: async (_args, size) => {
    const isTiny = size === 'tiny';
    const guests = Array.from(
      { length: isTiny ? 1 : 10 },
      (_, index) => [110 + index, buildContainer(`app${index}`, { pending: [securityFix] })] as const,
    );
    const site = await NightlySite.create(Object.fromEntries(guests), 'guests.patch: { type:ct: { snapshot: true } }');
    await site.passNights();
    const [template = ''] = await site.program.disk.open().list('runs');
    const [, ...events] = parseJournal(template, site.program.disk.files.get(getJournalPath(template)) ?? '').entries.map(
      ({ event }) => event,
    );
    const measure = async (runs: number): Promise<readonly (readonly number[])[]> => {
      const folder = await mkdtemp(join(tmpdir(), 'proxroll-bench-'));
      try {
        const store = createFileStateStore(join(folder, 'proxroll'));
        await store.write('config.yaml', 'schedules: { nightly: { schedule: daily 03:00, targets: type:ct } }\n');
        for (let day = 1; day <= runs; day++) {
          const atMs = Date.UTC(2022, 0, day, 3);
          const run = `${new Date(atMs).toISOString().slice(0, 10).replaceAll('-', '')}-0300-aaaa`;
          await store.write(getJournalPath(run), buildJournalText(run, events, atMs), 'passing');
        }
        const results: number[][] = [];
        for (const command of commands) {
          const args = [...getBuiltProgramArgs(size), ...(isTiny ? [] : ['--config', '/var/lib/proxroll/config.yaml', command])];
          const samples: number[] = [];
          while (samples.length < (isTiny ? 2 : 6))
            samples.push((await measureNodeProcess(args, {}, isTiny ? [] : buildStateFolderLauncher(folder), successCodes)).cpuMs);
          results.push(samples);
        }
        return results;
      } finally {
        await rm(folder, { recursive: true });
      }
    };
    const [few, many] = [await measure(isTiny ? 1 : 100), await measure(isTiny ? 2 : 1_000)];
    return commands.flatMap((command, index) => {
      const [firstMs = 0, ...later] = many[index] ?? [];
      const [fewMs, manyMs] = [computeMedian(few[index]?.slice(1) ?? []), computeMedian(later)];
      return [
        {
          what: command,
          measured: `${formatSeconds(fewMs)} and ${formatSeconds(manyMs)} of CPU, ${(manyMs / fewMs).toFixed(1)} times`,
          budget: buildMaxBudget(manyMs / fewMs, 2, '2 times'),
        },
        { what: 'its first call, which fills the caches', measured: `${formatSeconds(firstMs)} of CPU` },
      ];
    });
  },
};
