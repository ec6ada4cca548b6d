import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatLengthPrefixed, readLengthPrefixedMessages } from '../../lab/length-prefixed.ts';
import { findUnexpectedBoots, type RecordedBoot } from '../../lab/proofs/real-boots/evidence.ts';
import { assertProperty } from '../support/property.ts';

test("formats a message as Perl's pack('N/a*', pack('(N/a*)*', …)) does", () => {
  assert.equal(formatLengthPrefixed(['é', '']).toString('hex'), '0000000a00000002c3a900000000');
});

test('reads the same messages however their bytes are split', () => {
  assertProperty(
    fc.property(fc.array(fc.array(fc.string({ unit: 'grapheme' }))), fc.integer({ min: 1, max: 40 }), (messages, partLength) => {
      const stream = new PassThrough();
      const received: (readonly string[])[] = [];
      readLengthPrefixedMessages(stream, (strings) => received.push(strings));
      const bytes = Buffer.concat(messages.map(formatLengthPrefixed));
      for (let start = 0; start < bytes.length; start += partLength) stream.emit('data', bytes.subarray(start, start + partLength));
      assert.deepEqual(received, messages);
    }),
  );
});

function buildBoot(bootId: string, release: string, build: string): RecordedBoot {
  return { bootId, release, build, commandLine: `BOOT_IMAGE=/boot/vmlinuz-${release} root=/dev/mapper/pve-root ro`, unfinished: [] };
}

test('accepts only separate boots of different kernels that GRUB has started', () => {
  const [first, second] = [buildBoot('a', '6.14.8-2-pve', 'Debian 6.12.107-1'), buildBoot('b', '6.14.11-4-pve', 'Debian 6.12.117-1')];
  const check = (...later: readonly RecordedBoot[]) => findUnexpectedBoots([first, ...later], ['v1', 'v2']);
  assert.deepEqual(check(second), []);
  assert.deepEqual(check(second, { ...second, bootId: 'c' }), ['the node booted 6.14.8-2-pve, 6.14.11-4-pve, 6.14.11-4-pve']);
  assert.deepEqual(check({ ...second, bootId: 'a' }), ['two boots have the same id']);
  assert.deepEqual(check({ ...second, build: 'Debian 6.12.107-1' }), ["the node ran 1 of Debian's kernels"]);
  assert.deepEqual(check({ ...second, commandLine: 'root=/dev/vda' }), ['the command line was root=/dev/vda']);
});
