/** Tests what a cancelled run says about a planned restart that the machine itself does not ask for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from './simulated-program.ts';

const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' }];

async function cancelAfterUpgrade(program: SimulatedProgram): Promise<void> {
  program.world.log.listen(({ event }) => void (event.type === 'package.changed' && program.disk.files.set('control', 'pause\n')));
  for (const args of [['run', '--yes'], ['cancel']]) {
    await program.calls(args);
    await program.ends();
  }
}

test('a restart for reboot: always that a cancellation leaves out is remaining work', async () => {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: { pending } } } },
    ownNode: 'pve1',
    config: 'guests: { patch: { wiki: { reboot: always } } }',
  });
  await cancelAfterUpgrade(program);
  assert.deepEqual(program.world.guest(110).interruptions, []);
  for (const command of ['status --verbose', 'report --verbose']) {
    const text = (await program.calls(command.split(' '))).out.replaceAll(/\s+/g, ' ');
    assert.match(text, /its planned restart was skipped \(reboot: always\); next: on pve1: pct reboot 110/);
    assert.match(text, /0 of 1 guest done/);
  }
});

test('the advice for a node reboots it, if a cancellation has left out its reboot for reboot: always', async () => {
  const program = await SimulatedProgram.make({ world: { nodes: { pve1: { pending } } }, ownNode: 'pve1', config: 'reboot: always' });
  await cancelAfterUpgrade(program);
  const status = (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
  const [, command = ''] = /not rebooted; next: proxroll (run(?: --reboot-only pve1)?)/.exec(status) ?? assert.fail(status);
  await program.calls([...command.split(' '), '--yes']);
  await program.ends();
  assert.equal(program.world.log.entries.filter(({ event }) => event.type === 'node.down').length, 1);
});
