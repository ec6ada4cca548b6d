/** Whole layouts of kernels and boot loaders, from the files below `recorded/kernels`, read as a run reads them. */
import { readdirSync } from 'node:fs';
import {
  bootableKernelsQuery,
  bootLoaderQuery,
  resolveNextBootKernel,
  kernelPinsQuery,
  runningKernelQuery,
} from '../src/clients/linux/kernel.ts';
import { parseQueryResult, type Query } from '../src/clients/core/query.ts';
import type { KernelFacts } from '../src/model/cluster/node.ts';
import type { QueryResult } from '../src/model/query-result.ts';
import { recordedText } from './recorded.ts';

/** The names of all that lie there, sorted. */
export function kernelLayoutNames(): readonly string[] {
  return readdirSync(new URL('./recorded/kernels/', import.meta.url))
    .filter((name) => !name.endsWith('.md'))
    .sort();
}

export function kernelLayout(name: string): QueryResult<KernelFacts> {
  const asked = <T>(query: Query<T>, file: string) => {
    const [, exit, text] = /^(?:# exit (\d+)\n)?([^]*)$/.exec(recordedText(`kernels/${name}`, file)) ?? [];
    const exitCode = Number(exit ?? 0);
    return parseQueryResult(
      query,
      { exitCode, stdout: exitCode === 0 ? (text ?? '') : '', stderr: exitCode === 0 ? '' : (text ?? ''), tookMs: 0 },
      'pve1',
    );
  };
  const running = asked(runningKernelQuery, 'uname-r');
  const pins = asked(kernelPinsQuery, 'kernel-list');
  const bootable = asked(bootableKernelsQuery, 'boot');
  return resolveNextBootKernel(running, pins, bootable, asked(bootLoaderQuery, 'status'));
}
