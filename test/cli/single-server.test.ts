import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toInstantMs } from '../year/local-time.ts';
import { Repositories } from '../year/repositories.ts';
import { SimSystemd } from '../year/systemd.ts';
import { SimulatedProgram } from './simulated-program.ts';

test('a single server is described as one, and gets an estimate after its first reboot', async () => {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, guests: { 101: { kind: 'lxc', name: 'wiki', on: 'pve1', onBoot: true } } },
    ownNode: 'pve1',
    config: 'time_zone: UTC\nguests.policy.all: migrate-or-shutdown\nschedule: daily 03:00\n',
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  const print = async (...argv: readonly string[]): Promise<string> => (await program.calls(argv)).out;
  await program.clock.pass(toInstantMs(0, '12:00') - program.clock.now());
  const repositories = new Repositories(program.world);
  new SimSystemd(program).enableTimers();
  repositories.publishKernel();
  await program.clock.pass(86_400_000);
  repositories.publishKernel();

  const plan = await print('plan');
  assert.match(plan, /Ready: 1 node, 2 packages, 1 reboot, about \d min/);
  const log = await print('history', 'latest');
  assert.match(log, /pve1: shutting down its guests.*pve1: finished rebooting.*pve1: starting its guests/s);
  assert.match(log, /downtime: ct 101 \(wiki\) for at most \d/);
  for (const text of [plan, log, await print('check'), await print('report')]) assert.doesNotMatch(text, /cluster|evacuating/);
});
