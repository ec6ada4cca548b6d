/** Tests that with `timer: approved-plans` the timer runs only an approved plan. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { SimulatedProgram } from '../simulated-program.ts';

async function cluster(config = ''): Promise<SimulatedProgram> {
  const service = await SimulatedProgram.make({
    world: presetWorlds['three-nodes'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: `timer: approved-plans\n${config}`,
  });
  service.startedByTimer = true;
  service.caller = 'alice';
  return service;
}
const isPatched = ({ world }: SimulatedProgram) => world.node('pve3').apt.pending.length === 0;
const toSingleLine = (text: string) => text.replaceAll(/\s+/g, ' ');
const anotherPackage = { name: 'nano', from: '8.4-1', to: '8.4-2' };

async function approved(service: SimulatedProgram): Promise<void> {
  const { out } = await service.calls(['plan']);
  const [, digest = ''] = /--plan (\w+)/.exec(out) ?? [];
  const { out: said, exit } = await service.calls(['approve', digest]);
  assert.match(said, new RegExp(`^Plan ${digest} is approved`));
  assert.equal(exit, Exit.ok);
}

test('starts no timer run without an approval, and explains how to approve', async () => {
  const service = await cluster();
  assert.equal(await service.runs(), Exit.blocked);
  assert.equal(isPatched(service), false);
  assert.match(toSingleLine(service.log), /no plan is approved for the timer.*the current plan: proxroll approve(?! [0-9a-f]{12})/);
});

test('runs an approved plan only once', async () => {
  const service = await cluster();
  await approved(service);
  await service.runs();
  assert.equal(isPatched(service), true);
  assert.equal([...service.disk.files.keys()].includes('approved.json'), false);
});

test('lists and defers work that was added after the approval', async () => {
  const service = await cluster();
  await approved(service);
  publishPackages(service.world.node('pve3'), [anotherPackage]);
  const listPending = () => service.world.nodes.flatMap(({ apt }) => apt.pending.map(({ name }) => name));
  await service.runs();
  assert.deepEqual(listPending(), ['nano']);
  assert.match(toSingleLine(service.log), /pve3: not approved: nano 8\.4-2/);
  await approved(service);
  await service.runs();
  assert.deepEqual(listPending(), []);
});

test('on_repository_change: continue accepts other packages', async () => {
  const service = await cluster('on_repository_change: continue\n');
  await approved(service);
  publishPackages(service.world.node('pve3'), [anotherPackage]);
  await service.runs();
  assert.equal(isPatched(service), true);
});

test('on_repository_change: continue refuses a reboot that was not approved', async () => {
  const service = await cluster('on_repository_change: continue\n');
  const { apt } = service.world.node('pve3');
  const pending = apt.pending.splice(0);
  publishPackages(service.world.node('pve3'), [anotherPackage]);
  await approved(service);
  apt.unseen.push(...pending);
  assert.equal(await service.runs(), Exit.blocked);
  assert.equal(isPatched(service), false);
  assert.match(toSingleLine(service.log), /has changed since plan \w+ was approved.*pve3: is rebooted/);
});

test('uses an approval for one run only, wherever that run was killed while consuming it', async () => {
  for (let place = 1; place <= 12; place++) {
    const service = await cluster('on_repository_change: continue\n');
    await approved(service);
    const pending = new Map(
      service.world.nodes.map(({ apt }) => [apt, apt.pending.map((one) => ({ ...one, from: one.to, to: `${one.to}.1` }))]),
    );
    service.killedAtWrite = service.disk.writes + place;
    await service.runs();
    assert.equal(isPatched(service), true, `write ${place}`);
    // The following week produces a similar plan.
    for (const { apt } of service.world.nodes) apt.unseen.push(...(pending.get(apt) ?? []));
    assert.equal(await service.runs(), Exit.blocked, `write ${place}`);
  }
});

test('approves a plan from fresh package lists, also outside the maintenance windows', async () => {
  const service = await cluster('windows: [mon 04:00-08:00]\n');
  const refreshed = () => service.commands.some(({ command: { argv } }) => argv.includes('update'));
  const { err } = await service.calls(['approve', '--yes']);
  assert.equal(refreshed(), true);
  assert.doesNotMatch(err, /no maintenance window/);
  await service.clock.drive(service.clock.sleep(24 * 3_600_000), 25 * 3_600_000);
  await service.runs();
  assert.equal(isPatched(service), true);
});

test('ignores a revoked approval', async () => {
  const service = await cluster();
  await approved(service);
  await service.calls(['approve', '--withdraw']);
  assert.equal(await service.runs(), Exit.blocked);
});

test('refuses to approve a plan that was never shown', async () => {
  const { exit, err } = await (await cluster()).calls(['approve', '0123456789ab']);
  assert.equal(exit, Exit.usage);
  assert.match(err, /there is no plan 0123456789ab on this node/);
});
