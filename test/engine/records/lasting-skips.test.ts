import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSimPendingPackage } from '../../../sim/packages/apt-state.ts';
import { buildContainer, NightlySite, securityFix } from './nightly-site.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';

const patchAll = 'guests.patch: { type:ct: true }';
const securityOnly = 'targets: type:ct, upgrade: security';
const monthly = 'schedules.monthly: { schedule: first sunday 04:00, upgrade: full }';
const alpine = { 110: buildContainer('wiki', { system: 'alpine' }) };

async function type({ program }: NightlySite, command: string): Promise<string> {
  return (await program.calls(command.split(' '))).out.replaceAll(/\s+/g, ' ');
}

/** Each day has a run and then a refresh. Returns the kind and severity of their messages. */
async function passDays(site: NightlySite, count: number, beforeRefresh?: () => void): Promise<readonly string[]> {
  for (let day = 0; day < count; day++) {
    await site.passNights();
    beforeRefresh?.();
    await type(site, 'updates --refresh');
  }
  return site.messages.splice(0).map(({ kind, severity }) => `${kind} ${severity}`);
}

test('a security schedule leaves Alpine to the schedule that installs all updates', async () => {
  const site = await NightlySite.create(alpine, `${patchAll}\n${monthly}`, securityOnly);
  assert.deepEqual(await passDays(site, 2), []);
  assert.match(await type(site, 'status --verbose'), /left out: ct 110 \(wiki\): apk .* waits for the schedule monthly/);
});

test('Alpine is one lasting problem until a schedule installs all of its updates', async () => {
  const site = await NightlySite.create(alpine, `${patchAll}\nschedules.hosts: { schedule: sun 05:00, stages: nodes }`, securityOnly);
  assert.deepEqual(await passDays(site, 2), ['finished warning']);
  assert.match(await type(site, 'status --verbose'), /Open problem of ct 110.* next: include it in a schedule with upgrade: full/);
  site.program.config += monthly;
  await site.passNights();
  assert.doesNotMatch(await type(site, 'status --verbose'), /Open problem/);
});

for (const config of [`upgrade: security\n${patchAll}`, 'guests.patch: { type:ct: { upgrade: security } }'])
  test(`the advice gets Alpine patched despite ${config.split('\n')[0]}`, async () => {
    const site = await NightlySite.create({ 110: buildContainer('wiki', { system: 'alpine', pending: [securityFix] }) }, config);
    site.program.config += /next: set (guests\.patch.*?\})/.exec(await type(site, 'plan --schedule nightly'))?.[1] ?? '';
    await site.passNights();
    assert.deepEqual(site.program.world.guest(110).inside?.apt.pending, []);
  });

test('a skip that returns after a refresh has ended it stays open until a run succeeds', async () => {
  const guests = { 110: buildContainer('wiki', {}, { config: { mp0: '/srv,mp=/srv' } }) };
  const site = await NightlySite.create(guests, 'guests.patch: { type:ct: { snapshot: true } }');
  const { apt } = site.program.world.guest(110).inside ?? assert.fail();
  const skipOnlyAtNight = (): Promise<readonly string[]> => {
    apt.pending.push(toSimPendingPackage(securityFix, apt.installed));
    return passDays(site, 1, () => void apt.pending.splice(0));
  };
  assert.deepEqual(await skipOnlyAtNight(), ['finished warning', 'problems info']);
  assert.deepEqual(await skipOnlyAtNight(), ['finished warning']);
  assert.deepEqual(await skipOnlyAtNight(), []);
  await passDays(site, 1);
  assert.doesNotMatch(await type(site, 'status --verbose'), /Open problem/);
  assert.deepEqual(await skipOnlyAtNight(), ['finished warning', 'problems info']);
});

test('a refresh does not end a skip while an update is pending that only the schedule installs', async () => {
  const pending = [{ name: 'tzdata', from: '2026b-1', to: '2026c-1', origin: 'Debian:13.2/stable' }];
  const site = await NightlySite.create(
    { 110: buildContainer('wiki', { pending }, { config: { mp0: '/srv,mp=/srv' } }) },
    'upgrade: security\nguests.patch: { type:ct: { snapshot: true } }',
    'targets: type:ct, upgrade: full',
  );
  assert.deepEqual(await passDays(site, 2), ['finished warning']);
});

test('an empty group among the targets is no problem, unless it looks mistyped', async () => {
  const guests = { 110: buildContainer('wiki', {}, { tags: ['public'] }) };
  const site = await NightlySite.create(
    guests,
    'guests.patch: { type:ct: true, type:vm: true }',
    'targets: [type:ct, type:vm, pool:linux]',
  );
  assert.deepEqual(await passDays(site, 3), []);
  const status = await type(site, 'status --verbose');
  assert.match(status, /left out: target pool:linux/);
  assert.doesNotMatch(status, /Open problem|stale|target type:vm/);
  assert.doesNotMatch(await type(site, 'check'), /type:vm/);
  site.program.config = site.program.config?.replace('pool:linux', 'tag:pubilc');
  assert.deepEqual(await passDays(site, 1), ['finished warning']);
});

test('status names guests together only if they are left out for the same reason', async () => {
  const guests = {
    110: buildContainer('wiki', { system: 'arch' }),
    111: buildContainer('old', {}, { tags: ['frozen'] }),
    112: buildContainer('older', {}, { tags: ['frozen'] }),
  };
  const site = await NightlySite.create(guests, 'guests.patch: { type:ct: true, tag:frozen: never }');
  await site.passNights();
  assert.match(
    await type(site, 'status --verbose'),
    /does not select it; also ct 112 \(older\) left out: ct 110 \(wiki\): it runs Arch Linux/,
  );
});

test('a node that may not reboot stays one problem while it gets further fixes', async () => {
  const site = await NightlySite.create({ 110: buildContainer('wiki') }, '', 'stages: nodes');
  const node = site.program.world.node('pve1');
  publishPackages(node, [{ name: 'libc6', to: '2.41-13' }]);
  await passDays(site, 2);
  publishPackages(node, [securityFix]);
  await site.passNights();
  assert.equal(node.apt.installed.get('libexpat1'), '2.7.1-2+deb13u1');
  assert.match(await type(site, 'status --verbose'), /pve1: not patched, since 2026-03-02/);
});
