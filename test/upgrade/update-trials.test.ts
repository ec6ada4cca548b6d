import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KernelFailure } from '../../src/model/kernels/update-trials.ts';
import { convertUpdateTrials } from '../../src/upgrade/update-trials.ts';

const kill = 'Memory cgroup out of memory: Killed process # (java) total-vm:4212340kB';

const stored: readonly (readonly [what: string, lines: string, result: KernelFailure | 'kept' | undefined])[] = [
  ['harmless lines', `${kill} / x86/cpu: SGX disabled or unsupported by BIOS.`, undefined],
  ['a fault after a harmless line', `${kill} / ata3.#: failed command: READ FPDMA QUEUED`, 'kept'],
  ['further lines that are unknown', `${kill} / ${kill} / ${kill} and 12 more`, 'kept'],
  ['a harmless line after other damage', `${kill}; earlier: eno1 is down`, { cause: 'unhealthy', detail: 'eno1 is down' }],
  ['a harmless line beside other damage', `${kill}; osd.2 is down`, { cause: 'unhealthy', detail: 'osd.2 is down' }],
];
for (const [what, lines, result] of stored)
  test(`${result === undefined ? 'drops' : 'keeps'} a failure that 0.6.0 has stored for ${what}`, () => {
    const failure = { cause: 'errors', detail: `new kernel errors on pve3: ${lines}` };
    assert.deepEqual(
      convertUpdateTrials(JSON.stringify({ kernels: [{ node: 'pve3', failure }], canaries: [] })),
      result === 'kept' ? undefined : { kernels: [{ node: 'pve3', failure: result }], canaries: [] },
    );
  });
