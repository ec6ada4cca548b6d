/** What becomes of the guests when the work on the nodes ends early. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended, newKernel } from '../engine/schedules/unattended-site.ts';

test('a storage client that a cancellation leaves stopped is an open problem until it runs', async () => {
  const { world, until, type, listPauses } = await installUnattended(
    {
      storages: { tank: { type: 'nfs', shared: true, servedBy: 100 } },
      guests: { 100: { name: 'nas', on: 'pve2', shutdownMs: 'never' }, 101: { name: 'media', on: 'pve3', storage: 'tank' } },
    },
    'guests.policy: shutdown',
  );
  await until(10);
  assert.deepEqual(listPauses(), ['undo.failed']);
  await type('cancel');
  await until(11);
  const { output } = await type('status --verbose');
  assert.match(
    output.replaceAll(/\s+/g, ' '),
    /problem of vm 101 \(media\): needs repair.*first make sure that the storage server vm 100.*qm start 101/,
  );
  void world.guests.start(world.guest(101), world.node('pve3'));
  await until(12);
  assert.doesNotMatch((await type('status --verbose')).output, /problem of vm 101/);
});

for (const [step, rebooted] of [
  ['upgrade', []],
  ['return', ['pve2']],
] as const)
  test(`a node that dies during another's ${step} stops the other nodes, but not the guests that do without it`, async () => {
    const { world, program, events, until, type, publishFix, listUnfixed, listPauses } = await installUnattended(
      {
        nodes: { pve1: { newKernel }, pve2: { newKernel }, pve3: {}, pve4: {} },
        guests: { 110: container('wiki', 'pve3'), 111: container('shop', 'pve4'), 120: { name: 'web', on: 'pve2' } },
      },
      'nodes: { pve4: { receive_guests: false } }',
    );
    publishFix();
    program.onRunEvent = (event) => {
      events.push(event);
      if (event.type === 'step.started' && event.step === `pve/pve2/${step}`) world.boot.cutPower(world.node('pve4'), 'power', false);
    };
    await until(10);
    const { output } = await type('status --verbose');
    assert.deepEqual([listPauses(), listUnfixed(), world.guest(120).node], [[], [111], 'pve2'], output);
    assert.deepEqual(
      world.nodes.flatMap(({ name, runningKernel }) => (runningKernel === newKernel ? name : [])),
      rebooted,
    );
    assert.match(output, /problem of pve1: not patched/);
    assert.doesNotMatch(output, /needs repair|update failed/);
  });
