import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskKernelMessage } from '../../../../../src/model/kernels/kernel-messages.ts';
import {
  dmesgErrorsQuery,
  dmesgWarningsQuery,
  kernelErrorsQuery,
  kernelWarningsQuery,
} from '../../../../../src/stages/pve/clients/boot/kernel-log.ts';
import { parsed } from '../../../../clients/command-results.ts';
import { isKernelFault } from '../../../../../src/model/kernels/kernel-faults.ts';

const output = 'nvme nvme0: I/O tag 12 (100c) QID 3 timeout\nnvme nvme0: I/O tag 400 (190a) QID 7 timeout\nACPI Error: AE_NOT_FOUND\n';

test('keeps the first of the kernel errors that differ only in numbers, as it was logged', () => {
  const once = ['nvme nvme0: I/O tag 12 (100c) QID 3 timeout', 'ACPI Error: AE_NOT_FOUND'];
  assert.deepEqual(parsed(kernelErrorsQuery, output), once);
});

for (const [line, isFault] of [
  ['Oops: general protection fault, probably for non-canonical address 0xdead000000000122: 0000 [#1] SMP NOPTI', true],
  ['divide error: 0000 [#1] PREEMPT SMP NOPTI', true],
  ['refcount_t: underflow; use-after-free.', true],
  ['list_del corruption. next->prev should be ffff8881, but was 0000', true],
  ['nvme nvme0: controller is down; will reset: CSTS=0xffffffff, PCI_STATUS=0x10', true],
  ['nvme nvme0: I/O tag 12 (100c) QID 3 timeout, completion polled', false],
  ['WARNING: CPU: 2 PID: 412 at net/core/dev.c:3341 skb_warn_bad_offload+0x81/0xe0', false],
  ['RIP: 0010:skb_warn_bad_offload+0x81/0xe0', false],
  ['traps: java[4711] general protection fault ip:7f1 sp:7ff error:0 in libc.so.6', false],
] as const)
  test(`${isFault ? 'reads' : 'ignores'} the warning "${line}"`, () => {
    for (const query of [kernelWarningsQuery, dmesgWarningsQuery])
      assert.deepEqual(parsed(query, `${line}\n`).map(isKernelFault), isFault ? [true] : []);
  });

test('distinguishes a log without a match from a failure of journalctl', () => {
  const parse = (stderr: string) => kernelWarningsQuery.parse({ exitCode: 1, stdout: '', stderr, tookMs: 0 }, 'pve1');
  assert.deepEqual([parse(''), parse('Journal file /var/log/journal/a~ is truncated, ignoring file.\n')], [[], []]);
  assert.throws(() => parse('Failed to open journal\n'), /Failed to open journal/);
});

test('normalizes a message from the kernel and from the journal alike, whatever its prefix', () => {
  const fromThreads = output.replace(/^/gm, '[    T1] ').replace(/\[ {4}T1\] $/, '');
  assert.deepEqual(parsed(dmesgErrorsQuery, fromThreads), parsed(kernelErrorsQuery, output));
  assert.deepEqual(parsed(dmesgErrorsQuery, output), parsed(kernelErrorsQuery, output));
});

const same: readonly (readonly [what: string, one: string, other: string])[] = [
  ['the address of a PCI device', 'ccp 0000:05:00.5: tee: ring init command failed', 'ccp 0000:af:00.5: tee: ring init command failed'],
  ['the address of a network card', 'ixgbe: bad address 3c:ec:ef:aa:bb:cc', 'ixgbe: bad address 3c:ec:ef:01:02:03'],
  ['a value in hexadecimal without a digit', 'mce: status 0xffff', 'mce: status 0x12ab'],
  ['another disk', 'I/O error, dev sda, sector 12', 'I/O error, dev sdb, sector 12'],
  ['another port', 'ata5.00: exception Emask 0x0', 'ata6.00: exception Emask 0x0'],
  ['a size with its unit', 'total-vm:612340kB', 'total-vm:608212kB'],
  ['a time and a counter', 'task 12 blocked for 122 seconds', 'task 9981 blocked for 245 seconds'],
  ['the identity of a table', 'ACPI BIOS Error (20240827/dswload2-162)', 'ACPI BIOS Error (20250404/dswload2-163)'],
];
for (const [what, one, other] of same)
  test(`treats ${what} as the same message`, () => assert.equal(maskKernelMessage(one), maskKernelMessage(other)));

const different: readonly (readonly [what: string, one: string, other: string])[] = [
  ['another kind of disk', 'I/O error, dev sda, sector 12', 'I/O error, dev nvme0n1, sector 12'],
  ['another cause', 'EXT4-fs error: bad header', 'EXT4-fs error: bad extent'],
];
for (const [what, one, other] of different)
  test(`treats ${what} as a different message`, () => assert.notEqual(maskKernelMessage(one), maskKernelMessage(other)));

test('leaves a normalized message unchanged, even one from an older release', () => {
  for (const line of same.flatMap(([, one, other]) => [one, other]))
    assert.equal(maskKernelMessage(maskKernelMessage(line)), maskKernelMessage(line));
  // Release 0.1.0 did not mask the parts of an address that contain no digit.
  assert.equal(
    maskKernelMessage('ccp #:af:#.#: tee: ring init command failed'),
    maskKernelMessage('ccp 0000:af:00.5: tee: ring init command failed'),
  );
});
