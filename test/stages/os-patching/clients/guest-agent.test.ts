import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import {
  guestAgentInstalledQuery,
  guestAgentSettingQuery,
  isGuestAgentEnabled,
  buildEnabledGuestAgentOption,
} from '../../../../src/stages/os-patching/clients/guest-agent.ts';
import { parsed } from '../../../clients/command-results.ts';

const cases: readonly (readonly [before: string | undefined, isOn: boolean, after: string])[] = [
  [undefined, false, '1'],
  ['0', false, '1'],
  ['1', true, '1'],
  ['0,type=isa', false, '1,type=isa'],
  ['type=isa', false, '1,type=isa'],
  ['enabled=0,fstrim_cloned_disks=1', false, '1,fstrim_cloned_disks=1'],
  ['fstrim_cloned_disks=1,enabled=1', true, '1,fstrim_cloned_disks=1'],
];
for (const [before, isOn, after] of cases)
  test(`agent: ${before ?? 'missing'} is ${isOn ? 'on' : 'off'}, and ${after} once it is on`, () => {
    assert.deepEqual([isGuestAgentEnabled(before), buildEnabledGuestAgentOption(before)], [isOn, after]);
  });

test('preserves the other agent options', () => {
  const chance = new SeededRandom(2_026).stream('agents');
  for (let trial = 0; trial < 500; trial++) {
    const others = ['type=isa', 'type=virtio', 'freeze-fs-on-backup=0', 'fstrim_cloned_disks=1'].filter(() => chance.chance(0.5));
    const main = chance.pick(['0', 'enabled=0', 'enabled=off', 'no', '']);
    const before = [...(main === '' ? [] : [main]), ...others].join(',');
    assert.equal(buildEnabledGuestAgentOption(before), ['1', ...others].join(','), before);
    assert.ok(!isGuestAgentEnabled(before) && isGuestAgentEnabled(buildEnabledGuestAgentOption(before)), before);
  }
});

test('reads whether the agent is enabled and whether it is installed', () => {
  assert.equal(parsed(guestAgentSettingQuery(105), 'agent: 1,type=isa\nboot: order=scsi0\n'), '1,type=isa');
  assert.equal(parsed(guestAgentSettingQuery(105), 'boot: order=scsi0\n'), undefined);
  assert.equal(parsed(guestAgentInstalledQuery, '/usr/sbin/qemu-ga\n'), true);
  const stderr = "ls: cannot access '/usr/sbin/qemu-ga': No such file or directory\n";
  assert.equal(guestAgentInstalledQuery.parse({ exitCode: 2, stdout: '', stderr, tookMs: 1 }, 'web'), false);
});
