/** Tests which kernel messages remain faults once their devices have been looked up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { HostShell } from '../../../../../src/clients/core/command.ts';
import { classifyKernelMessage } from '../../../../../src/model/kernels/kernel-faults.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../../../../src/model/query-result.ts';
import { deviceRolesQuery } from '../../../../../src/stages/pve/clients/boot/kernel-devices.ts';
import { kernelErrorsQuery } from '../../../../../src/stages/pve/clients/boot/kernel-log.ts';
import { resolveKernelLog } from '../../../../../src/stages/pve/discovery/kernels/kernel-log.ts';
import { parsed } from '../../../../clients/command-results.ts';

const devices = `/sys/bus/pci/devices/0000:00:14.3/class:0x028000
/sys/bus/pci/devices/0000:01:00.0/class:0x030000
/sys/bus/pci/devices/0000:03:00.0/class:0x010700
/sys/block/dm-1/dm/name:pve-root
/sys/block/dm-17/dm/name:pve-vm--110--disk--0
../devices/pci0000:00/0000:00:14.0/usb2/2-1/2-1:1.0/host7/target7:0:0/7:0:0:0/block/sdc
scsi host0: ahci
sd 0:0:0:0: [sda] Attached SCSI removable disk
scsi host6: uas
sd 6:0:0:0: [sdb] Attached SCSI disk
end
`;

function createShell(stdout = devices): HostShell {
  const run = () => Promise.resolve({ exitCode: 0, stdout, stderr: '', tookMs: 0 });
  return { host: { name: 'pve1', own: true }, shell: { run, runAll: () => assert.fail(), disconnect: () => assert.fail() } };
}

const toReadings = (...lines: readonly string[]) => ({
  kernelErrors: knownValue(parsed(kernelErrorsQuery, lines.join('\n'))),
  kernelWarnings: knownValue([]),
});
const ioError = (disk: string): string => `I/O error, dev ${disk}, sector 2048 op 0x1:(WRITE)`;
const ext4Error = (disk: string): string =>
  `EXT4-fs error (device ${disk}): ext4_lookup:1855: inode #2: comm tar: deleted inode referenced`;
const iommuFault = (address: string): string => `DMAR: [DMA Read NO_PASID] Request device [${address}] fault addr 0x791dc000`;
const iommuHeading = 'DMAR: DRHD: handling fault status reg 2';

for (const [expected, ...lines] of [
  ['unclear', 'Bluetooth: hci0: command 0xfc05 tx timeout'],
  ['unclear', 'ath10k_pci 0000:02:00.0: firmware crashed! (guid n/a)'],
  ['unclear', 'NETDEV WATCHDOG: wlp2s0 (iwlwifi): transmit queue 0 timed out'],
  ['unclear', 'i915 0000:00:02.0: [drm] GPU HANG: ecode 12:1:85dffffb'],
  ['fault', 'i40e 0000:41:00.0 eno1: tx_timeout recovery level 1'],
  ['fault', 'kernel BUG at drivers/gpu/drm/i915/i915_gem.c:12!'],
  ['unclear', 'vfio-pci 0000:01:00.0: AMD-Vi: Event logged [IO_PAGE_FAULT domain=0x000e address=0x0 flags=0x0020]'],
  ['unclear', iommuFault('00:14.3'), iommuHeading],
  ['unclear fault', iommuFault('00:02.0'), iommuHeading, iommuFault('03:00.0')],
  ['fault', iommuHeading],
  ['unclear fault', ioError('sdb'), ioError('sda')],
  ['unclear', ioError('sdc')],
  ['fault', ioError('sdz')],
  ['unclear unclear', 'sd 6:0:0:0: Device offlined - not ready after error recovery', 'Aborting journal on device sdb1-8.'],
  ['unclear fault', ext4Error('dm-17'), ext4Error('dm-1')],
  ['unclear', ext4Error('dm-20')],
  ['unclear', ext4Error('zd16')],
] as const)
  test(`judges "${lines.join(' / ')}" as ${expected}`, async () => {
    const log = await resolveKernelLog(createShell(), toReadings(...lines));
    assert.equal(valueOrDefault(log, []).map(classifyKernelMessage).join(' '), expected);
  });

test('adds the messages that only the ring buffer has, and does without an unreadable one', async () => {
  const buffers = [knownValue(['a', 'b']), unknownValue('not permitted')];
  assert.deepEqual(await resolveKernelLog(createShell(''), { ...toReadings('b'), buffers }), knownValue(['a', 'b']));
});

test('the log is unknown without its errors, its warnings or its devices', async () => {
  const unread = unknownValue('no journal');
  for (const change of [{ kernelErrors: unread }, { kernelWarnings: unread }, toReadings(ioError('sdb'))])
    assert.equal((await resolveKernelLog(createShell(''), { ...toReadings(), ...change })).known, false);
});

test('the disk that was attached last has the name', () => {
  const holds = (drivers: readonly string[]): boolean => {
    const lines = drivers.map((driver, host) => `scsi host${host}: ${driver}\nsd ${host}:0:0:0: [sdb] Attached SCSI disk\n`);
    return parsed(deviceRolesQuery('0'), `${lines.join('')}end\n`).get('sdb') === (drivers.at(-1) === 'ahci' ? 'host' : 'removable disk');
  };
  fc.assert(fc.property(fc.array(fc.constantFrom('ahci', 'uas', 'usb-storage 2-1:1.0'), { minLength: 1 }), holds), { seed: 1 });
});
