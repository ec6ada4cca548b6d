/** Tests the requests that reach the service while systemd counts it as active, but its program is still loading. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

async function createActiveService() {
  const systemd = { invocation: 'a1' };
  const service = await SimulatedProgram.make({
    world: threeNodeWorld,
    ownNode: 'pve1',
    config: 'after_first_node: wait\nreboot: never\n',
    hooks: [
      {
        before: ({ commands }) => {
          if (commands[0]?.argv.join(' ').startsWith('systemctl show proxroll.service') !== true) return undefined;
          const stdout = `ActiveState=active\nExecMainStatus=0\nInvocationID=${systemd.invocation}\n`;
          return { do: 'answer', answers: [{ exitCode: 0, stdout, stderr: '' }] };
        },
      },
    ],
  });
  service.startedByTimer = true;
  const countUpgrades = () => service.world.log.commands.filter(({ action }) => action === 'upgrade').length;
  return { service, systemd, countUpgrades };
}

for (const [command, earlier] of [
  ['cancel', undefined],
  ['cancel', 'stop\nalice\na0'],
  ['cancel', 'cancel\n'],
  ['pause', 'pause\n'],
] as const)
  test(`obeys ${command} before the program has loaded, with the earlier request ${JSON.stringify(earlier)}`, async () => {
    const { service, countUpgrades } = await createActiveService();
    if (earlier !== undefined) service.disk.files.set('control', earlier);
    await service.calls(command === 'cancel' ? [command, '--no-follow'] : [command]);
    assert.deepEqual([await service.runs(), countUpgrades(), service.disk.files.has('control')], [0, 0, false]);
  });

test('ignores a cancellation that was sent to an earlier start of the service', async () => {
  const { service, systemd, countUpgrades } = await createActiveService();
  await service.calls(['cancel', '--no-follow']);
  systemd.invocation = 'a2';
  assert.deepEqual([await service.runs(), countUpgrades()], [4, 1]);
});

for (const [invocation, upgrades] of [
  ['a1', 1],
  ['a2', 3],
] as const)
  test(`a resumed run ${upgrades === 1 ? 'obeys a pause for its own start' : 'ignores a pause for an earlier start'}`, async () => {
    const { service, systemd, countUpgrades } = await createActiveService();
    assert.equal(await service.runs(), 4);
    await service.calls(['pause']);
    [service.startedByTimer, systemd.invocation] = [false, invocation];
    await service.runs();
    assert.equal(countUpgrades(), upgrades);
  });
