/** Tests what `check` and `rehearse` say about reboots while none is due. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const storages = { zfs: { type: 'zfspool', content: 'images,rootdir' } } as const;
const guests = { 100: { name: 'nas', on: 'pve1', storage: 'zfs', config: { hostpci0: '0000:03:00.0' } } };
const threeNodes = { pve1: {}, pve2: {}, pve3: {} };

function createProgram(nodes: WorldSpec['nodes'], config = ''): Promise<SimulatedProgram> {
  return SimulatedProgram.make({ world: { nodes, storages, guests }, ownNode: 'pve1', config });
}

for (const [code, nodes] of [
  ['guest-policy', { pve1: {} }],
  ['guest-moves', threeNodes],
] as const)
  test(`check prints the line that the first reboot needs, as a warning of ${code}`, async () => {
    const program = await createProgram(nodes);
    const { exit, out } = await program.calls(['check']);
    assert.equal(exit, 0);
    assert.match(out, /^Ready: nothing to do, 1 warning\./);
    assert.ok(out.endsWith(`\nA reboot could not run until you fix the warning marked [${code}].\n`), out);
    assert.match((await program.calls(['check', '--json'])).out, /"canReboot": false/);
    program.config = /^guests\.policy.*/m.exec(out)?.[0] ?? '';
    assert.match((await program.calls(['check'])).out, /^Ready: nothing to do\.\n.*\nNothing blocks the next reboot\.\n$/s);
    const node = program.world.node('pve1');
    const { bootId } = node;
    publishPackages(node, [{ name: 'libc6', from: '2.41-12', to: '2.41-12+deb13u1' }]);
    program.startedByTimer = true;
    await program.runs();
    assert.notEqual(node.bootId, bootId);
  });

for (const [source, device] of [
  ['/dev/sdz1', '/dev/sdz1'],
  ['LABEL=films', '/dev/disk/by-label/films'],
] as const)
  test(`check warns while the disk ${source} of fstab is missing`, async () => {
    const program = await createProgram({ pve1: { files: { '/etc/fstab': `${source} /mnt/x ext4 defaults 0 2\n` } } }, 'guests: shutdown');
    assert.match((await program.calls(['check'])).out, /emergency mode.*A reboot could not run .*\[next-boot\]/s);
    program.world.node('pve1').files.set(device, '');
    assert.match((await program.calls(['check'])).out, /Nothing blocks the next reboot/);
  });

for (const [espFreeMib, expected] of [
  [109, /^Ready: nothing to do, 1 warning.*110 MiB required.*A reboot could not run .*\[boot-space\]/s],
  [110, /^Ready: nothing to do\..*Nothing blocks the next reboot/s],
] as const)
  test(`check says whether the next kernel fits into ${espFreeMib} MiB`, async () => {
    const program = await createProgram({ pve1: { esps: ['1A2B-3C4D'], espFreeMib } }, 'guests: shutdown');
    assert.match((await program.calls(['check'])).out, expected);
  });

const weekly = 'reboot: never\nschedules.weekly: { schedule: sun 04:00, reboot: when-needed }';
for (const [config, argv, verdict] of [
  ['reboot: never', 'check', undefined],
  ['nodes.pve1.reboot: never', 'check', 'Nothing blocks'],
  ['', 'check pve2', 'Nothing blocks'],
  [weekly, 'check', 'A reboot could not'],
  [weekly, 'check --schedule weekly', 'A reboot could not'],
  ['schedules.nightly: { schedule: daily 03:00, stages: guests }', 'check --schedule nightly', undefined],
  ['windows: [mon 01:00-05:00]', 'check', 'A reboot could not'],
] as const)
  test(`${argv} judges only the reboots that ${JSON.stringify(config)} allows`, async () => {
    const { out } = await (await createProgram(threeNodes, config)).calls(argv.split(' '));
    assert.equal(/^(Nothing blocks|A reboot could not)/m.exec(out)?.[1], verdict, out);
  });

test('rehearse offers a new kernel, which shows the obstacle and then the reboots', async () => {
  const program = await createProgram(threeNodes);
  assert.match((await program.calls(['rehearse'])).out, /nothing to do\.\nTo try the reboots too: proxroll rehearse --new-kernel\n$/);
  assert.equal((await program.calls(['rehearse', '--new-kernel'])).exit, 3);
  program.config = 'guests.policy.all: migrate-or-shutdown';
  program.written.set('copy.yaml', '# The twin of an earlier rehearsal');
  const { exit, out } = await program.calls(['rehearse', '--new-kernel', '--save', 'copy.yaml']);
  assert.deepEqual([exit, out.match(/while pve\d is down/g)?.length], [0, 3], out);
  assert.doesNotMatch(out, /copy differs|To try/);
  assert.match(String(program.written.get('copy.yaml')), /proxmox-kernel-6\.14\.11-5-pve-signed/);
  assert.equal((await program.calls(['rehearse', '--new-kernel', '--fail', 'pve2 boots-old-kernel'])).exit, 4);
});
