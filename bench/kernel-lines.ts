/** Counts the real kernel messages in `test/model/kernel-lines/` that would hold a kernel back. */
import { readdir, readFile } from 'node:fs/promises';
import { isKernelFault } from '../src/model/kernels/kernel-faults.ts';
import { buildMaxBudget, type Benchmark, type Measurement } from './measurement.ts';

const folder = new URL('../test/model/kernel-lines/', import.meta.url);

export const kernelLinesBenchmark: Benchmark = {
  name: 'kernel-lines',
  about: 'harmless and faulty kernel messages from public reports that hold a kernel back',
  measure: async () => {
    const files = (await readdir(folder)).filter((name) => name.endsWith('.tsv'));
    return (await Promise.all(files.map(measureFile))).flat();
  },
};

async function measureFile(file: string): Promise<readonly Measurement[]> {
  const lines = (await readFile(new URL(file, folder), 'utf8')).trim().split('\n');
  const rows = lines.map((line) => line.split('\t'));
  return [true, false].map((isHarmless) => {
    const messages = rows.flatMap(([label, , , message = '']) => ((label === 'harmless') === isHarmless ? [message] : []));
    const held = messages.filter(isKernelFault).length;
    return {
      what: `${file}: ${isHarmless ? 'harmless' : 'faulty'} messages`,
      measured: `${held} of ${messages.length}`,
      ...(isHarmless ? { budget: buildMaxBudget(held, 0, '0') } : {}),
    };
  });
}
