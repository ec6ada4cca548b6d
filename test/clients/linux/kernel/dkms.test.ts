import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import { dkmsModulesQuery, dkmsStatusQuery, outOfTreeModulesQuery } from '../../../../src/clients/linux/kernel/dkms.ts';
import { assertUnparsable, parsed } from '../../command-results.ts';

/** dkms 3.0.10 and 3.2.2 printed these rows. */
const rows = [
  ['gasket/1.0: added', { name: 'gasket', version: '1.0', installed: false }],
  ['old/1: broken', { name: 'old', version: '1', installed: false }],
  ...(
    [
      ['installed', true],
      ['built', false],
      ['installed (original_module exists)', true],
      ['installed (Original modules exist)', true],
      ['installed (WARNING! Diff between built and installed module!)', false],
      ['installed (Differences between built and installed modules)', false],
    ] as const
  ).map(
    ([state, installed]) =>
      [
        `r8168/8.055.00, 6.17.4-2-pve, x86_64: ${state}`,
        { name: 'r8168', version: '8.055.00', kernel: '6.17.4-2-pve', installed },
      ] as const,
  ),
] as const;

test('reads any sequence of dkms status rows', () => {
  const random = new SeededRandom(1).stream('rows');
  for (let round = 0; round < 200; round++) {
    const chosen = Array.from({ length: random.int(6) }, () => random.pick(rows));
    assert.deepEqual(
      parsed(dkmsStatusQuery, chosen.map(([row]) => `${row}\n`).join('')),
      chosen.map(([, build]) => build),
    );
  }
});

test('never reads a truncated row as installed', () => {
  const row = 'r8168/8.055.00, 6.17.4-2-pve, x86_64: installed';
  for (let end = 1; end < row.length; end++) {
    const read = () => parsed(dkmsStatusQuery, row.slice(0, end));
    if (end > row.indexOf(': ') + 2) assert.equal(read()[0]?.installed, false);
    else assertUnparsable(read, { command: 'dkms status', field: /a module/ });
  }
});

test('rejects a module name with shell syntax', () => {
  assertUnparsable(() => parsed(dkmsStatusQuery, 'a;b/1: added\n'), { command: 'dkms status', field: /a module/ });
});

test('reads the names of compressed and plain module files', () => {
  const text = 'realtek-r8125/9.016.01/6.14.11-4-pve/x86_64/module/r8125.ko\ngasket/1.0/6.14.11-4-pve/x86_64/module/apex.ko.xz\n';
  assert.deepEqual(parsed(dkmsModulesQuery, text), [
    { dkmsName: 'realtek-r8125', module: 'r8125' },
    { dkmsName: 'gasket', module: 'apex' },
  ]);
});

test('lists only the loaded modules that were built out of tree', () => {
  const text = [
    'kvm 1404928 1 kvm_intel, Live 0xffffffffc0a00000',
    'r8168 655360 0 - Live 0x0000000000000000 (OE)',
    'staging 4096 0 [permanent], Live 0x0000000000000000 (C)',
    'zfs 6168576 6 - Loading 0x0000000000000000 (PO+)',
  ].join('\n');
  assert.deepEqual(parsed(outOfTreeModulesQuery, text), ['r8168', 'zfs']);
});
