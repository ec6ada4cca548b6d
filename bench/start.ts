/** Measures the start-up time of the built program, and reports the package size. */
import { getBuiltProgramArgs, getBundleSizeBytes, findNewestDebianPackage } from './build-outputs.ts';
import { timeNodeProcess, type ProcessTimes } from './measure-process.ts';
import { formatMebibytes, computeMedian, type Benchmark, type Measurement } from './measurement.ts';

const commands = [['--help'], ['config', 'check'], ['config', 'show']];

export const startupBenchmark: Benchmark = {
  name: 'start',
  about: 'start-up of the built program, and the size of the package',
  measure: async (_args, size) => {
    const isTiny = size === 'tiny';
    const program = isTiny ? [...getBuiltProgramArgs(size), '--'] : getBuiltProgramArgs(size);
    // An installation does the same.
    await timeNodeProcess([...program, '--write-code-cache']);
    const rounds = isTiny ? 1 : 21;
    const figures = [await measureStart(program, ['--version'], rounds)];
    for (const command of commands) figures.push(await measureStart([...program, '--config', '/dev/null'], command, rounds));
    const built = findNewestDebianPackage();
    const bundle = getBundleSizeBytes();
    const sizes: Measurement[] = [{ what: 'dist/program.js', measured: bundle === undefined ? 'not built here' : formatMebibytes(bundle) }];
    sizes.push(
      built === undefined ? { what: 'package', measured: 'not built here' } : { what: built.name, measured: formatMebibytes(built.bytes) },
    );
    return [...figures, ...sizes];
  },
};

async function measureStart(program: readonly string[], command: readonly string[], rounds: number): Promise<Measurement> {
  const times: ProcessTimes[] = [];
  for (let round = 0; round < rounds; round++) times.push(await timeNodeProcess([...program, ...command]));
  const formatMedian = (key: 'cpuMs' | 'wallMs'): string => `${computeMedian(times.map((one) => one[key])).toFixed(0)} ms`;
  return { what: `proxroll ${command.join(' ')}`, measured: `${formatMedian('wallMs')}, with ${formatMedian('cpuMs')} of CPU` };
}
