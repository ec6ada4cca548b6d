import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  bootableKernelsQuery,
  bootLoaderQuery,
  resolveNextBootKernel,
  kernelPinsQuery,
  runningKernelQuery,
} from '../../../../src/clients/linux/kernel/kernel.ts';
import type { KernelPins } from '../../../../src/clients/linux/kernel/kernel.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { assertUnparsable, parsed } from '../../command-results.ts';

function boot(...releases: readonly string[]): string {
  return releases.flatMap((release) => [`vmlinuz-${release}`, `initrd.img-${release}`]).join('\n');
}

function expected(pins: KernelPins, ...releases: readonly string[]): unknown {
  const facts = resolveNextBootKernel(
    knownValue('6.8.4-2-pve'),
    knownValue(pins),
    knownValue(parsed(bootableKernelsQuery, boot(...releases))),
  );
  return facts.known ? [facts.value.expected, facts.value.pinned] : facts.why;
}

test('kernels are ordered by number, newest first', () =>
  assert.deepEqual(parsed(bootableKernelsQuery, boot('6.8.9-1-pve', '6.8.12-10-pve', '6.17.2-1-pve', '6.8.12-4-pve', '6.2.16-20-pve')), [
    '6.17.2-1-pve',
    '6.8.12-10-pve',
    '6.8.12-4-pve',
    '6.8.9-1-pve',
    '6.2.16-20-pve',
  ]));

test('treats a kernel without an initrd as unbootable, and ignores initrd leftovers', () =>
  assert.deepEqual(parsed(bootableKernelsQuery, `${boot('6.8.4-2-pve')}\nvmlinuz-6.17.2-1-pve\ninitrd.img-6.5.1-1-pve\n`), [
    '6.8.4-2-pve',
  ]));

test('a /boot without any kernel is refused', () =>
  assertUnparsable(() => parsed(bootableKernelsQuery, ''), {
    command: bootableKernelsQuery.command.argv.join(' '),
    field: /^kernels with an initrd$/,
  }));

const newest = ['6.8.4-2-pve', '6.17.2-1-pve', '6.14.8-2-pve'] as const;
test('without a pin the newest comes up', () => assert.deepEqual(expected({}, ...newest), ['6.17.2-1-pve', false]));
test('a pin wins over the newest', () => assert.deepEqual(expected({ pinned: '6.8.4-2-pve' }, ...newest), ['6.8.4-2-pve', true]));
test('prefers a next-boot pin to a permanent one', () =>
  assert.deepEqual(expected({ pinned: '6.8.4-2-pve', pinnedForNextBoot: '6.14.8-2-pve' }, ...newest), ['6.14.8-2-pve', true]));
test('ignores a newer Debian kernel when Proxmox kernels are installed', () =>
  assert.deepEqual(expected({}, '6.8.4-2-pve', '7.1.0-1-amd64'), ['6.8.4-2-pve', false]));
test('boots the newest Debian kernel when there are no others', () =>
  assert.deepEqual(expected({}, '6.1.0-29-amd64', '6.1.0-31-amd64'), ['6.1.0-31-amd64', false]));
test('reports the next kernel as unknown when the pinned one is missing', () =>
  assert.match(String(expected({ pinned: '5.0.0-1-pve' }, ...newest)), /5\.0\.0-1-pve is pinned/));

test('reports the result as unknown, with the reason, when any part is unknown', () => {
  const why = unknownValue('pve2 did not say');
  assert.deepEqual(resolveNextBootKernel(why, knownValue({}), knownValue(['a'])), why);
  assert.deepEqual(resolveNextBootKernel(knownValue('a'), why, knownValue(['a'])), why);
  assert.deepEqual(resolveNextBootKernel(knownValue('a'), knownValue({}), why), why);
});

const list = 'Manually selected kernels:\nNone.\n\nAutomatically selected kernels:\n6.14.8-2-pve\n6.17.2-1-pve\n';
test('pins are read from their sections', () => {
  assert.deepEqual(parsed(kernelPinsQuery, list), {});
  assert.deepEqual(parsed(kernelPinsQuery, `${list}\nPinned kernel:\n6.14.8-2-pve\n\nKernel pinned on next-boot:\n6.8.4-2-pve\n`), {
    pinned: '6.14.8-2-pve',
    pinnedForNextBoot: '6.8.4-2-pve',
  });
});

test('rejects an invalid kernel list and a pin without a name', () => {
  const command = 'proxmox-boot-tool kernel list';
  assertUnparsable(() => parsed(kernelPinsQuery, ''), { command, field: /^Automatically selected kernels$/ });
  assertUnparsable(() => parsed(kernelPinsQuery, `${list}\nPinned kernel:\n`), { command, field: /^Pinned kernel$/ });
});

test('the running kernel is one word', () => {
  assert.equal(parsed(runningKernelQuery, '6.17.2-1-pve\n'), '6.17.2-1-pve');
  assertUnparsable(() => parsed(runningKernelQuery, ''), { command: 'uname -r', field: /^the release$/ });
});

const statusOf = (booted: string, ...loaders: readonly string[]) =>
  [
    "Re-executing '/usr/sbin/proxmox-boot-tool' in new private mount namespace..",
    `System currently booted with ${booted}`,
    ...loaders.map((loader, at) => `5C1A-93F${at} is configured with: ${loader}`),
    '',
  ].join('\n');
const ofUefi = 'uefi (versions: 6.17.2-1-pve)';
const ofGrub = 'grub (versions: 6.17.2-1-pve)';
const starters: readonly (readonly [obligation: string, status: string, grub: true | undefined])[] = [
  ['systemd-boot starts a node whose partitions are made for it', statusOf('uefi', ofUefi, ofUefi), undefined],
  ['GRUB starts one that boots by BIOS', statusOf('legacy bios', ofGrub), true],
  ['GRUB starts one whose partitions are made for it alone, as for Secure Boot', statusOf('uefi', ofGrub, ofGrub), true],
  ['where they are made for both, the boot tells: by BIOS', statusOf('legacy bios', `${ofUefi}, ${ofGrub}`), true],
  ['where they are made for both, the boot tells: by UEFI', statusOf('uefi', `${ofUefi}, ${ofGrub}`), undefined],
];
for (const [obligation, status, grub] of starters)
  test(obligation, () => {
    const loader = parsed(bootLoaderQuery, status);
    assert.equal(loader.kind === 'managed' ? loader.grub : 'plain', grub);
    const facts = resolveNextBootKernel(
      knownValue('6.17.2-1-pve'),
      knownValue({}),
      knownValue(['6.17.2-1-pve', '6.14.8-2-pve']),
      knownValue(loader),
      knownValue('6.14.8-2-pve'),
    );
    assert.ok(facts.known);
    assert.equal(facts.value.expected, grub === true ? '6.14.8-2-pve' : '6.17.2-1-pve');
  });
