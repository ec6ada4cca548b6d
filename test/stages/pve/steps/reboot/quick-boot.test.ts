/** Checks how a node becomes eligible for quick boots, and loses that, over several runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../../../src/config/schema.ts';
import { startOrResumeRun } from '../../../../../src/engine/start-and-resume/start-or-resume.ts';
import { patchRunStages } from '../../../../../src/stages/index.ts';
import { SimAgent } from '../../../../../sim/runtime/agent.ts';
import type { SimDisk } from '../../../../../sim/runtime/store.ts';
import type { World } from '../../../../../sim/world/world.ts';
import { threeNodeWorld } from '../../../../../sim/world/presets.ts';
import { createTestWorld } from '../../../../sim/test-world.ts';

test('uses quick boots from the second run on, until one fails', async () => {
  const nodes = Object.fromEntries(['pve1', 'pve2', 'pve3'].map((name) => [name, { installed: { 'kexec-tools': '1:2.0.29' } }]));
  const { world, clock } = createTestWorld({ ...threeNodeWorld, nodes });
  let disk: SimDisk | undefined;
  const reboots = async (): Promise<readonly boolean[]> => {
    const agent: SimAgent<unknown> = new SimAgent({
      world,
      clock,
      ownNode: 'pve1',
      ...(disk === undefined ? {} : { disk }),
      isOver: (outcome) => (outcome as { readonly kind: string }).kind !== 'leaving',
      main: (ports) =>
        startOrResumeRun(
          { ports, config: configSchema.parse({ upgrade: 'none', reboot_by: 'quick' }), version: '0.1.0', stages: patchRunStages },
          {
            only: [],
            trigger: { kind: 'operator' },
            stop: new AbortController().signal,
            onFindings: () => undefined,
            onEvent: () => undefined,
          },
        ),
    });
    disk = agent.disk;
    for (const node of world.nodes) node.rebootRequired = ['dbus'];
    agent.start();
    await clock.drive(agent.done, 24 * 3_600_000);
    agent.retire();
    return cameByKexec(world);
  };
  assert.deepEqual(await reboots(), [false, false, false]);
  assert.deepEqual(await reboots(), [true, true, true]);
  world.node('pve2').nextBoot = { normally: true };
  assert.deepEqual(await reboots(), [true, false, true]);
  assert.deepEqual(await reboots(), [true, false, true], 'pve2 has lost it');
});

function cameByKexec({ nodes }: World): readonly boolean[] {
  return nodes.map((node) => node.cameByKexec);
}
