import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import { findBootWarnings, findFailedAptHook } from '../../../../src/stages/debian/clients/apt-warnings.ts';

const routine = [
  'update-initramfs: Generating /boot/initrd.img-6.17.4-2-pve',
  'No /etc/kernel/proxmox-boot-uuids found, skipping ESP sync.',
  'Warning: os-prober will not be executed to detect other bootable partitions.',
  'W: Possible missing firmware /lib/firmware/i915/mtl_huc_gsc.bin for module i915',
  'Installation finished. No error reported.',
  'Setting up grub-efi-amd64 (2.12-9+pmx2) ...',
];

const warnings = [
  [
    "Removable bootloader found at '/boot/efi/EFI/BOOT/BOOTX64.efi', but GRUB packages not set up to update it!",
    'the boot loader may be out of date',
  ],
  ['System booted in EFI-mode but grub-efi-amd64 meta-package not installed!', 'the boot loader may be out of date'],
  ['grub-install: error: cannot find EFI directory.', 'GRUB reported a problem'],
  [
    "WARN: /dev/disk/by-uuid/A1B2-C3D4 does not exist - clean '/etc/kernel/proxmox-boot-uuids'! - skipping",
    'an EFI partition was not updated',
  ],
  ['update-initramfs: failed for /boot/initrd.img-6.17.4-2-pve with 1.', 'the initramfs may be incomplete'],
  ["cryptsetup: ERROR: Couldn't resolve device rpool/ROOT/pve-1", undefined],
  [
    'Automatic installation of modules for kernel 6.17.4-2-pve was skipped since the kernel headers for this kernel do not seem to be installed.',
    'DKMS did not build the kernel modules',
  ],
  ['Module build for kernel 6.17.4-2-pve was skipped since the', 'DKMS did not build the kernel modules'],
] as const;

test('finds each warning once among routine output', () => {
  const random = new SeededRandom(1).stream('logs');
  const noise = () => Array.from({ length: random.int(8) }, () => random.pick(routine));
  for (let round = 0; round < 200; round++) {
    const [line, problem] = random.pick(warnings);
    const found = findBootWarnings([...noise(), line, ...noise(), line].join('\n')).map(({ what }) => what);
    assert.deepEqual(found, problem === undefined ? [] : [`${problem}: ${line}`]);
  }
});

test('cuts a long warning', () => {
  assert.equal(findBootWarnings(`grub-install: error: ${'x'.repeat(5000)}`)[0]?.what.length, 325);
});

test('names the hook that failed', () => {
  assert.equal(
    findFailedAptHook("E: Problem executing scripts DPkg::Post-Invoke 'false'\nE: Sub-process returned an error code\n"),
    "DPkg::Post-Invoke 'false'",
  );
  assert.equal(findFailedAptHook('E: Sub-process /usr/bin/dpkg returned an error code (1)\n'), undefined);
});
