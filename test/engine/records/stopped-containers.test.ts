import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../../src/config/load.ts';
import { buildContainer, NightlySite, securityFix } from './nightly-site.ts';

const config = 'guests.patch: { type:ct: true, game: { start_if_stopped: true } }';
const stopped = { status: 'stopped', onBoot: false } as const;
const guests = { 110: buildContainer('game', { pending: [securityFix] }, stopped) };

async function type({ program }: NightlySite, command: string): Promise<string> {
  const { out, err } = await program.calls(command.split(' '));
  return `${out}${err}`.replaceAll(/\s+/g, ' ');
}

/** Returns the numbers of the nights in which the container was started. Each night is followed by a refresh. */
async function passDays(site: NightlySite, count: number): Promise<readonly number[]> {
  const nights: number[] = [];
  for (let night = 1; night <= count; night++) {
    const from = site.program.world.log.entries.length;
    await site.passNights();
    await type(site, 'updates --refresh');
    assert.equal(site.program.world.guest(110).up, false);
    if (site.program.world.log.entries.slice(from).some(({ event }) => event.type === 'guest.runs')) nights.push(night);
  }
  return nights;
}

test('a stopped container is started once a week, and leaves no snapshot, problem or warning behind', async () => {
  const site = await NightlySite.create(guests, config);
  assert.match(await type(site, 'plan'), /ct 110 \(game\).* is started, gets the updates that it then finds, and is stopped again/);
  assert.deepEqual(await passDays(site, 9), [1, 8]);
  const guest = site.program.world.guest(110);
  assert.deepEqual([guest.inside?.apt.pending, guest.snapshots], [[], []]);
  assert.deepEqual(
    site.messages.filter(({ severity }) => severity !== 'info'),
    [],
  );
  assert.doesNotMatch(await type(site, 'status --verbose'), /Open problem/);
  assert.match(await type(site, 'plan game'), /is started, gets the updates/);
  assert.match(await type(site, 'updates game'), /started for its updates once a week .* next run includes it/);
});

test('a start for security fixes does not stand for one that installs all updates', async () => {
  const site = await NightlySite.create(guests, config, 'targets: type:ct, upgrade: security');
  await site.passNights();
  assert.match(await type(site, 'plan --schedule nightly'), /once a week, last on 2026-03-02/);
  assert.match(await type(site, 'plan'), /is started, gets the updates/);
});

test('a requested rollback leaves the container stopped', async () => {
  const site = await NightlySite.create(guests, config);
  await site.passNights();
  assert.match(await type(site, 'rollback game --yes'), /will be started, verified and stopped again/);
  await site.program.runs();
  const guest = site.program.world.guest(110);
  assert.deepEqual([guest.up, guest.inside?.apt.installed.get('libexpat1')], [false, '2.7.1-2']);
});

test('a container that its update breaks is rolled back, and is not started again for the same update', async () => {
  const site = await NightlySite.create(guests, config);
  site.breakAtNextUpgrade(110);
  assert.deepEqual(await passDays(site, 3), [1]);
  assert.match(await type(site, 'status --verbose'), /Open problem of ct 110/);
  assert.equal(site.program.world.guest(110).inside?.apt.installed.get('libexpat1'), '2.7.1-2');
});

test('a container that its owner has started is patched like any other, and keeps running', async () => {
  const site = await NightlySite.create({ 110: buildContainer('game', { pending: [securityFix] }) }, config);
  await site.passNights();
  assert.deepEqual([site.program.world.guest(110).up, site.program.world.guest(110).inside?.apt.pending], [true, []]);
});

test('a refused hold says that runs start the container', async () => {
  assert.match(
    await type(await NightlySite.create(guests, config), 'hold game'),
    /runs start it for its updates; .* start_if_stopped: false/,
  );
});

test('the plan skips a container that a backup has left locked', async () => {
  const site = await NightlySite.create({ 110: { ...guests[110], lock: 'backup' } }, config);
  assert.match(await type(site, 'plan'), /not planned ct 110 \(game\) it is stopped and locked \(backup\)/);
});

for (const key of ['all', 'type:ct', 'pool:lab'])
  test(`refuses start_if_stopped below ${key}`, () => {
    const result = parseConfigText(`guests: { patch: { ${key}: { start_if_stopped: yes } } }`, 'config.yaml');
    assert.match(JSON.stringify(result), /set it below a VMID, a name or a tag/);
  });
