/** The database files of a simulated guest. One without `ageMs` is written all the time. */
import type { SimProcess } from '../hosts/process.ts';

export function printWrittenDatabaseFiles(process: SimProcess): number {
  const { argv, world, node } = process;
  const withinMs = -Number(argv[argv.indexOf('-mmin') + 1]) * 60_000;
  const files = world.guests.all.find(({ inside }) => inside === node)?.spec.inside?.databaseFiles ?? [];
  for (const { path, ageMs = 0 } of files) if (ageMs < withinMs) process.out(path);
  return 0;
}
