import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended, newKernel } from '../schedules/unattended-site.ts';

for (const [situation, vmid, hasBegun] of [
  ['that was patched before its node', 110, true],
  ['that waits for the reboot of its node', 111, true],
  ['whose turn has not begun', 112, false],
] as const)
  test(`a resumed run succeeds without a deleted container ${situation}`, async () => {
    const { world, until, type, repositories, events, listPauses, messages } = await installUnattended(
      {
        nodes: { pve1: {}, pve2: { newKernel, pending: [{ name: 'qemu-server', to: '9.0.30' }] }, pve3: {} },
        guests: { 110: container('wiki', 'pve2'), 111: container('shop', 'pve2'), 112: container('mail', 'pve3') },
      },
      'guests.policy: { all: shutdown }\nrestart_for_fixes: all\nguests.patch.all: { snapshot: false }',
    );
    const { apt } = world.node('pve2');
    apt.failing.add('qemu-server');
    repositories.publishSecurityFix('libc6', world.allMachines);
    await until(10, '05:00');
    assert.equal(
      events.some((event) => event.type === 'steps.planned' && event.wave.startsWith(`turn:ct ${vmid}`)),
      hasBegun,
    );
    world.guests.halt(world.guest(vmid), 'operator');
    world.guests.delete(world.guest(vmid));
    apt.failing.clear();
    apt.repair();
    const sentCount = messages.length;
    const { exit } = await type('resume --now');
    assert.deepEqual([exit, listPauses()], [0, ['upgrade.failed']]);
    assert.deepEqual(
      messages.slice(sentCount).flatMap(({ severity, outcome }) => (severity === 'error' ? outcome : [])),
      [],
    );
    assert.equal((await type('status')).exit, 0);
  });
