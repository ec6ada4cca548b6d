/** Compares the startup time of the built program with that of an empty Node process, and reports the package size. */
import { getBuiltProgramArgs, getBundleSizeBytes, findNewestDebianPackage } from './build-outputs.ts';
import { timeNodeProcess } from './measure-process.ts';
import { buildMaxBudget, formatMebibytes, computeMedian, type Benchmark, type Measurement } from './measurement.ts';

export const startupBenchmark: Benchmark = {
  name: 'start',
  about: 'start-up of the built program, and the size of the package',
  measure: async (_args, size) => {
    const program = getBuiltProgramArgs(size);
    const starts: readonly (readonly string[])[] = [
      ['-e', '0'],
      [...program, '--version'],
      [...program, '--help'],
      [...program, 'config', 'show'],
    ];
    const rounds = size === 'tiny' ? 1 : 21;
    const times = starts.map((): number[] => []);
    // The commands are interleaved, so that other load on the machine affects all of them equally.
    for (let round = 0; round < rounds; round++) for (const [at, args] of starts.entries()) times[at]?.push(await timeNodeProcess(args));
    const [empty = Number.NaN, ...ours] = times.map(computeMedian);
    const names = ['proxroll --version', 'proxroll --help', 'proxroll config show'];
    const figures = ours.map((ms, at): Measurement => {
      return {
        what: names[at] ?? '',
        // The budget is in milliseconds. The ratio shows how much of that time is Node's own startup on this machine.
        measured: `${ms.toFixed(0)} ms, ${(ms / empty).toFixed(2)} times an empty Node process`,
        ...(at === 0 ? { budget: buildMaxBudget(ms, 120, '120 ms') } : {}),
      };
    });
    const built = findNewestDebianPackage();
    const bundle = getBundleSizeBytes();
    const sizes: Measurement[] = [
      { what: 'dist/program.mjs', measured: bundle === undefined ? 'not built here' : formatMebibytes(bundle) },
    ];
    sizes.push(
      built === undefined
        ? { what: 'package', measured: 'not built here' }
        : { what: built.name, measured: formatMebibytes(built.bytes), budget: buildMaxBudget(built.bytes, 1.5 * 1024 ** 2, '1.5 MiB') },
    );
    return [...figures, ...sizes];
  },
};
