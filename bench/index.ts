/** `npm run bench -- NAME [ARGUMENT]` prints measurements next to their budgets. A benchmark never fails for being slow. */
import { pathToFileURL } from 'node:url';
import { formatMeasurements, type Benchmark } from './measurement.ts';
import { bootBenchmark } from './boots.ts';
import { guestPatchingBenchmark } from './guests.ts';
import { storedRunsBenchmark } from './stored-runs.ts';
import { journalReadingBenchmark } from './journals.ts';
import { kernelLinesBenchmark } from './kernel-lines.ts';
import { commandsBenchmark } from './commands.ts';
import { nightBenchmark } from './night.ts';
import { memoryBenchmark } from './memory.ts';
import { migrationVolumeBenchmark } from './moves.ts';
import { webPageBenchmark } from './page.ts';
import { planningBenchmark } from './plan.ts';
import { pveshBenchmark } from './pvesh.ts';
import { rehearsalBenchmark } from './rehearse.ts';
import { scalingBenchmark } from './scaling.ts';
import { settingsBenchmark } from './settings.ts';
import { referenceSiteBenchmark } from './sites.ts';
import { startupBenchmark } from './start.ts';
import { sweepBenchmark } from './sweep.ts';
import { updateOverviewBenchmark } from './updates.ts';
import { adviceBenchmark, yearBenchmark } from './year.ts';

export const allBenchmarks: readonly Benchmark[] = [
  referenceSiteBenchmark,
  yearBenchmark,
  adviceBenchmark,
  kernelLinesBenchmark,
  settingsBenchmark,
  bootBenchmark,
  pveshBenchmark,
  planningBenchmark,
  scalingBenchmark,
  migrationVolumeBenchmark,
  sweepBenchmark,
  rehearsalBenchmark,
  startupBenchmark,
  memoryBenchmark,
  nightBenchmark,
  commandsBenchmark,
  guestPatchingBenchmark,
  journalReadingBenchmark,
  storedRunsBenchmark,
  updateOverviewBenchmark,
  webPageBenchmark,
];

async function main([name, ...args]: readonly string[]): Promise<number> {
  const chosen = name === 'all' ? allBenchmarks : allBenchmarks.filter((bench) => bench.name === name);
  if (chosen.length === 0) {
    const list = allBenchmarks.map((bench) => `  ${bench.name.padEnd(12)} ${bench.about}`);
    process.stderr.write(`usage: npm run bench -- NAME [ARGUMENT]\n${list.join('\n')}\n  all          run every benchmark\n`);
    return 2;
  }
  for (const bench of chosen)
    process.stdout.write(`${bench.name}: ${bench.about}\n${formatMeasurements(await bench.measure(args, 'whole'))}\n\n`);
  return 0;
}

const [, script, ...args] = process.argv;
if (script !== undefined && import.meta.url === pathToFileURL(script).href) process.exitCode = await main(args);
