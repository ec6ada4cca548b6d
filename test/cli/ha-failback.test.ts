/** The plan says when HA failback brings guests back despite `return_guests: false`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const staying = 'return_guests: false\n';

/** Only pve2 has updates. */
async function createProgram(config: string, guests: NonNullable<WorldSpec['guests']>, pve: 8 | 9 = 9) {
  const pve2 = pve === 9 ? (threeNodeWorld.nodes['pve2'] ?? {}) : { pve, newKernel: '6.8.12-18-pve' };
  const world = { ...threeNodeWorld, nodes: { pve1: { pve }, pve2, pve3: { pve } }, guests };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config });
  const plan = async () => (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');
  return { program, plan };
}

test('names only the guests that fail back to a node of the run', async () => {
  const { program, plan } = await createProgram(`${staying}guests: { policy: { 106: shutdown } }\n`, {
    101: { on: 'pve2', name: 'web', ha: {} },
    102: { on: 'pve2', name: 'db', ha: {} },
    103: { on: 'pve2', ha: { failback: false } },
    104: { on: 'pve2' },
    105: { on: 'pve3', ha: {} },
    106: { on: 'pve2', ha: {} },
  });
  assert.match(await plan(), /HA failback moves vm 101 \(web\)(,| and) vm 102 \(db\) back, although return_guests is false/);
  assert.match((await program.calls(['plan'])).out, /^ +for sid in vm:101 vm:102; do ha-manager set \$sid --failback 0; done$/m);
});

test('says nothing if guests are meant to return', async () => {
  const { plan } = await createProgram('', { 101: { on: 'pve2', ha: {} } });
  assert.doesNotMatch(await plan(), /failback/);
});

test('points to HA groups on Proxmox VE 8, where a resource has no failback option', async () => {
  const { plan } = await createProgram(staying, { 101: { on: 'pve2', ha: {} } }, 8);
  assert.match(await plan(), /an HA group that has nofailback set/);
});

test('the guest comes back as announced, unless the printed command has been run', async () => {
  for (const followsAdvice of [false, true]) {
    const { program, plan } = await createProgram(staying, { 101: { on: 'pve2', ha: {} } });
    const { world } = program;
    const [command = ''] = /ha-manager set \S+ --failback \d/.exec(await plan()) ?? assert.fail('the plan has no advice');
    if (followsAdvice) {
      await world.execute(world.node('pve1'), ['ha-manager', ...command.split(' ').slice(1)]);
      assert.doesNotMatch(await plan(), /failback/);
    }
    await program.runs();
    assert.equal(world.guests.find(101)?.node === 'pve2', !followsAdvice);
  }
});
