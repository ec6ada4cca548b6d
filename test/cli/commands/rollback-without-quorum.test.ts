/** Tests the advice for proxroll's own node outside the cluster, through the real command line and service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const [good, bad] = ['6.14.11-4-pve', '6.17.4-2-pve'];

for (const [loader, keys] of [
  ['GRUB', {}],
  ['EFI partitions', { esps: ['AAAA-0001'] }],
] as const)
  test(`the advised commands boot the previous kernel once and leave no pin, with ${loader}`, async () => {
    const nodes = { pve1: { kernel: bad, kernels: [good], ...keys } };
    const scenario = { intent: 'It must run', world: 'three-nodes', due: [], nodes, expect: { run: 'finished' } };
    const spec = parseScenario(JSON.stringify(scenario), 'scenario.yaml').world;
    const program = await SimulatedProgram.make({ world: spec, ownNode: 'pve1', config: '{}' });
    const { world, clock } = program;
    const node = world.node('pve1');
    const reboot = () => {
      world.boot.reboot(node);
      return clock.pass(600_000);
    };
    node.nextBoot = { withoutCluster: true };
    await reboot();
    const { out, err } = await program.calls(['rollback', 'pve1', '--yes']);
    for (const [, args = ''] of `${out}${err}`.matchAll(/proxmox-boot-tool ([\w .-]*\w)/g))
      await clock.drive(world.execute(node, ['proxmox-boot-tool', ...args.split(' ')]));
    await reboot();
    assert.deepEqual([node.runningKernel, node.pinnedKernel, node.nextKernel], [good, undefined, bad], `${out}${err}`);
    await program.calls(['rollback', 'pve1', '--yes']);
    assert.equal(await program.ends(), 0);
    assert.equal(node.nextKernel, good);
  });
