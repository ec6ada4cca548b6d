import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gib, mib } from '../../../../src/model/text/format.ts';
import { emptyPackageSet } from '../../../../src/model/packages/package-set.ts';
import { findFullBootPartition, findFullFileSystem } from '../../../../src/stages/os-patching/inspection/disk-space.ts';
import { config } from '../../../builders/cluster.ts';

const { limits } = config();
const at = (mountPoint: string, totalBytes: number, freeBytes: number) => ({ mountPoint, totalBytes, freeBytes });
const root = at('/', 40 * gib, 25 * gib);

const disks: readonly (readonly [title: string, row: ReturnType<typeof at>, says: RegExp | undefined])[] = [
  ['a full root', at('/', 40 * gib, 3 * gib), /root file system is 93 % full/],
  ['a full /var', at('/var', 4 * gib, 100 * mib), /file system \/var is 98 % full \(100 MiB free\)/],
  ['a full /opt', at('/opt', 4 * gib, 0), /\/opt is 100 % full/],
  ['a large /var with plenty of room', at('/var', 1000 * gib, 60 * gib), undefined],
  ['a full /boot before any kernel comes', at('/boot', 512 * mib, 1 * mib), undefined],
];
for (const [title, row, says] of disks)
  test(`${title} ${says === undefined ? 'does not block' : 'blocks'} the upgrade`, () => {
    const why = findFullFileSystem([root, row], limits)?.why;
    if (says === undefined) assert.equal(why, undefined);
    else assert.match(why ?? '', says);
  });

const boots: readonly (readonly [title: string, name: string, row: ReturnType<typeof at>, keeps: boolean])[] = [
  ['a new kernel without room', 'linux-image-6.8.0-90-generic', at('/boot', 512 * mib, 12 * mib), true],
  ['a new kernel without room on a small board', 'raspberrypi-kernel', at('/boot/firmware', 256 * mib, 12 * mib), true],
  ['a new initrd without room', 'initramfs-tools:amd64', at('/boot', 512 * mib, 12 * mib), true],
  ['a new nginx beside a full /boot', 'nginx', at('/boot', 512 * mib, 12 * mib), false],
  ['a new kernel beside two others', 'linux-image-6.8.0-90-generic', at('/boot', 488 * mib, 300 * mib), false],
  ['a new kernel on a small board', 'raspberrypi-kernel', at('/boot', 256 * mib, 190 * mib), false],
  ['a new kernel where /boot is part of the root', 'linux-image-6.8.0-90-generic', at('/var', 4 * gib, 2 * gib), false],
];
for (const [title, name, row, keeps] of boots)
  test(`${title} ${keeps ? 'blocks' : 'does not block'} the upgrade`, () => {
    const set = { ...emptyPackageSet, changes: [{ name, to: '2', origin: '' }] };
    assert.equal(findFullBootPartition([root, row], set, ['raspberrypi-kernel'], limits) !== undefined, keeps);
  });
