/** Parses the recorded kernel and boot loader layouts in `recorded/kernels` with the same queries that a run uses. */
import { readdirSync } from 'node:fs';
import {
  bootableKernelsQuery,
  bootLoaderQuery,
  resolveNextBootKernel,
  kernelPinsQuery,
  runningKernelQuery,
} from '../../src/clients/linux/kernel/kernel.ts';
import { parseQueryCommandResult, type Query } from '../../src/clients/core/query.ts';
import type { KernelFacts } from '../../src/model/cluster/node.ts';
import type { QueryResult } from '../../src/model/query-result.ts';
import { readRecordedText } from './recorded.ts';

/** Returns the sorted names of all recorded layouts. */
export function listRecordedKernelLayouts(): readonly string[] {
  return readdirSync(new URL('../recorded/kernels/', import.meta.url))
    .filter((name) => !name.endsWith('.md'))
    .sort();
}

export function readRecordedKernelLayout(name: string): QueryResult<KernelFacts> {
  const parseRecorded = <T>(query: Query<T>, file: string) => {
    const [, exit, text] = /^(?:# exit (\d+)\n)?([^]*)$/.exec(readRecordedText(`kernels/${name}`, file)) ?? [];
    const exitCode = Number(exit ?? 0);
    return parseQueryCommandResult(
      query,
      { exitCode, stdout: exitCode === 0 ? (text ?? '') : '', stderr: exitCode === 0 ? '' : (text ?? ''), tookMs: 0 },
      'pve1',
    );
  };
  const running = parseRecorded(runningKernelQuery, 'uname-r');
  const pins = parseRecorded(kernelPinsQuery, 'kernel-list');
  const bootable = parseRecorded(bootableKernelsQuery, 'boot');
  return resolveNextBootKernel(running, pins, bootable, parseRecorded(bootLoaderQuery, 'status'));
}
