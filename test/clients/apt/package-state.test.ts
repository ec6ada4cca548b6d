import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostShell } from '../../../src/clients/core/command.ts';
import { readPackageState } from '../../../src/clients/apt/package-state.ts';
import { createSimShell } from '../../../sim/runtime/shell.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import type { World } from '../../../sim/world/world.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { collectNodeFacts } from '../../../src/stages/pve/discovery/nodes/observe-host.ts';
import { createTestWorld } from '../../sim/test-world.ts';
import { KernelWaits } from '../../../src/stages/pve/discovery/kernels/kernel-waits.ts';

/** Returns the pending updates on pve2 before and after `change`, and how often apt was queried. */
async function twice(
  change: (world: World) => void,
  host = 'pve2',
): Promise<{ readonly names: readonly string[][]; readonly asked: number }> {
  const { world, clock } = createTestWorld(threeNodeWorld);
  let asked = 0;
  const count = {
    before: ({ commands }: { readonly commands: readonly { readonly argv: readonly string[] }[] }): undefined => {
      asked += commands.filter(({ argv }) => argv[0] === 'apt-get' && argv[1] === '-s').length;
    },
  };
  const shell = createSimShell(world, { ownNode: 'pve1', hooks: [count] });
  const on = (name: string): HostShell => ({ shell, host: { name, own: false } });
  const names: string[][] = [];
  const inspect = async (name: string): Promise<void> => {
    const { pending } = await readPackageState(on(name));
    names.push(pending.known ? pending.value.changes.map((one) => one.name) : [pending.why]);
  };
  await clock.drive(inspect('pve2'));
  change(world);
  await clock.drive(inspect(host));
  return { names, asked };
}

test('does not query apt again while its inputs are unchanged', async () => {
  const { names, asked } = await twice(() => undefined);
  assert.equal(asked, 1);
  assert.deepEqual(names[1], names[0]);
});

test('detects a new hold and a newly installed package immediately', async () => {
  const held = await twice((world) => world.node('pve2').apt.held.push('libc6'));
  assert.equal(held.asked, 2);
  assert.ok(held.names[0]?.includes('libc6') === true && held.names[1]?.includes('libc6') === false);
  const installed = await twice((world) => void world.node('pve2').apt.pending.shift());
  assert.equal(installed.asked, 2);
  assert.equal(installed.names[1]?.length, (installed.names[0]?.length ?? 0) - 1);
});

test('does not reuse the result of one node for another', async () => assert.equal((await twice(() => undefined, 'pve3')).asked, 2));

test('does not reuse old results for queries batched with the package query', async () => {
  const { world, clock } = createTestWorld(threeNodeWorld);
  const host: HostShell = { shell: createSimShell(world, { ownNode: 'pve1' }), host: { name: 'pve2', own: false } };
  const [config, ports] = [configSchema.parse({}), { clock, store: new SimDisk(clock).open() }];
  const inspect = () =>
    clock.drive(
      collectNodeFacts(host, config, ports, Promise.resolve({ known: true, value: [] }), new KernelWaits({ config, ports }, undefined)),
    );
  const before = await inspect();
  world.nodeWentDown('pve2');
  world.nodeCameUp('pve2');
  await clock.pass(60_000);
  const after = await inspect();
  assert.ok(before.answered && after.answered);
  assert.notDeepEqual(after.facts.bootId, before.facts.bootId);
  assert.deepEqual(after.facts.pending, before.facts.pending);
  assert.deepEqual(Object.keys(after.facts).sort(), Object.keys(before.facts).sort());
});
