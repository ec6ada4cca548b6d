/** Tests that HA guests stay off a node that got worse, although the HA manager picks its own targets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import { SimulatedProgram } from './simulated-program.ts';

const hang = 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:';
const gib = 2 ** 30;
const vmids = [101, 102, 103, 104];

async function createSite({ config = 'lead_node: pve3', pve1Gib = 128, prefersHome = false } = {}) {
  const idle = { pending: [] };
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: { ...idle, memoryBytes: pve1Gib * gib }, pve2: idle, pve3: idle },
      guests: Object.fromEntries(vmids.map((vmid) => [vmid, { on: 'pve2', memoryBytes: 8 * gib, ha: {} }])),
      ha: { rules: prefersHome ? [{ services: ['vm:101'], nodes: ['pve2'], strict: false }] : [] },
    },
    ownNode: 'pve1',
    config,
  });
  const { world } = program;
  const read = async (line: string) => (await program.calls(line.split(' '))).out.replaceAll(/\s+/g, ' ');
  const publish = (name: string, to: string) => {
    for (const node of world.nodes) publishPackages(node, [{ name, to }]);
    return read('updates --refresh');
  };
  const sentToPve3: number[] = [];
  world.log.listen(({ event }) => event.type === 'migration.started' && event.to === 'pve3' && sentToPve3.push(event.vmid));
  await publish('proxmox-kernel-6.14.11-5-pve-signed', '6.14.11-5');
  const damagePve3 = async () => {
    await read('run pve3 --yes');
    await program.clock.pass(3_600_000);
    world.node('pve3').kernelErrors.push(hang);
  };
  return { world, read, publish, sentToPve3, damagePve3 };
}

for (const [title, site, sent] of [
  ['no HA guest', {}, []],
  ['HA guests, if the other node lacks room,', { pve1Gib: 24 }, [102, 104]],
  ['only the HA guest that cannot leave before the maintenance', { prefersHome: true }, [101]],
] as const)
  test(`a later run sends ${title} to a node that got worse, as its plan says`, async () => {
    const { world, read, publish, sentToPve3, damagePve3 } = await createSite(site);
    await damagePve3();
    await publish('lxc-pve', '6.0.9-1');
    const plan = await read('plan');
    assert.match(await read('run --yes'), /3 nodes were patched/);
    assert.deepEqual(new Set(sentToPve3), new Set(sent));
    assert.ok(vmids.every((vmid) => world.guest(vmid).node === 'pve2'));
    const warning = /the plan still moves (.*?) to pve3 fix:.*proxroll rollback pve3/.exec(plan)?.[1];
    assert.deepEqual(new Set(warning?.match(/10\d/g)?.map(Number)), new Set(sent));
  });

test('the kernel that may repair the node is installed, and the HA guests go where the plan says', async () => {
  const { world, read, publish, sentToPve3, damagePve3 } = await createSite({ config: '' });
  await damagePve3();
  await publish('proxmox-kernel-6.14.11-6-pve-signed', '6.14.11-6');
  assert.match(await read('run pve2 pve3 --yes'), /moves 4 guests, 32 GiB, to pve1 (?!and)/);
  assert.deepEqual(
    [sentToPve3, world.node('pve2').runningKernel, world.node('pve3').runningKernel],
    [[], '6.14.11-6-pve', '6.14.11-6-pve'],
  );
});

test('a fault during the moves that the HA manager has ordered pauses the run before the upgrade', async () => {
  const { world, read } = await createSite({ config: '' });
  world.log.listen(({ event }) => event.type === 'migration.started' && world.node('pve3').kernelErrors.push(hang));
  assert.match(await read('run --yes'), /The kernel of pve3 has logged new errors since its update, so pve2 has to wait/);
  assert.match(await read('status --verbose'), /pve2 paused.*packages unchanged.*the kernel of pve3 has logged new errors/);
});
