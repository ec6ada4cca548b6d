/** The three verdicts in the whole program, over several nights. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCrashLoop } from '../../../../sim/faults/crashing-service.ts';
import { publishPackages } from '../../../../sim/packages/apt.ts';
import type { GuestSpec } from '../../../../sim/world/spec.ts';
import { buildContainer, NightlySite } from '../../../engine/records/nightly-site.ts';

const update = (name: string) => ({ name, from: '1', to: '2', origin: 'Debian:13/stable' });
const bindMount = { config: { mp0: '/srv/films,mp=/films' } };
const config = 'guests.patch: { type:ct: { snapshot: if-possible, backup: usb } }\nkeep_snapshot_days: 0';

async function createWiki(more: Partial<GuestSpec> = {}) {
  const spec = { pending: [update('wiki')], containers: ['worker'], services: ['wiki.service', 'postgresql@17-main.service'] };
  const site = await NightlySite.create({ 110: buildContainer('wiki', spec, more) }, `${config}\nguests.patch.wiki: { snapshot: true }`);
  const { program } = site;
  const { world } = program;
  const guest = world.guest(110);
  const { inside } = guest;
  assert.ok(inside);
  const status = async () => (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
  const refresh = async () => {
    await program.clock.pass(3 * 3_600_000);
    await program.calls(['updates', '--refresh']);
    return (
      (JSON.parse((await program.calls(['status', '--json'])).out) as { problems?: { kind: string }[] }).problems?.map(
        ({ kind }) => kind,
      ) ?? []
    );
  };
  const onUpdate = (action: () => void) =>
    world.log.listen(({ event }) => {
      if (event.type === 'package.changed' && event.name === 'wiki') action();
    });
  const remove = (unit: string, ...lists: readonly ('services' | 'enabledServices')[]) => {
    for (const list of lists) inside[list] = inside[list].filter((name) => name !== unit);
  };
  const patchAgain = async (name: string) => {
    publishPackages(inside, [update(name)]);
    await site.passNights();
    assert.equal(inside.apt.installed.get(name), '2');
  };
  const copies = () => [...guest.snapshots, ...world.backups.all.map((backup) => world.backups.getVolid(backup))];
  return { site, program, world, guest, inside, status, refresh, onUpdate, remove, patchAgain, copies };
}

for (const [name, upMs, downMs] of [
  ['wiki.service', 20_000, 100],
  ['wiki.service', 4000, 3000],
  ['worker', 12_000, 100],
] as const)
  test(`rolls a guest back whose ${name} crashes after ${upMs} ms`, async () => {
    const { site, world, inside, status } = await createWiki();
    startCrashLoop(world, inside, { name, package: 'wiki', upMs, downMs });
    await site.passNights();
    assert.equal(inside.apt.installed.get('wiki'), '1');
    assert.match(
      await status(),
      new RegExp(
        `${name} keeps crashing.; the guest was rolled back to its snapshot and works again; what was written between 2026-03-02 03:00 UTC and the rollback is no longer in the guest`,
      ),
    );
  });

test('rolls a guest back whose PostgreSQL cluster fails', async () => {
  const { site, inside, onUpdate } = await createWiki();
  onUpdate(() => void inside.failedUnits.push('postgresql@17-main.service'));
  await site.passNights();
  assert.equal(inside.apt.installed.get('wiki'), '1');
});

test("keeps the update after one retry and the end of a timer's job", async () => {
  const { site, world, inside, onUpdate, remove, refresh, copies } = await createWiki();
  startCrashLoop(world, inside, { name: 'worker', package: 'wiki', upMs: 9000, times: 1 });
  inside.serviceTriggers.set('wiki.service', 'wiki.timer');
  onUpdate(() => remove('wiki.service', 'services'));
  await site.passNights();
  assert.deepEqual([inside.apt.installed.get('wiki'), copies(), await refresh()], ['2', [], []]);
});

test('does not call a service repaired while it keeps crashing, and keeps its backup', async () => {
  const { site, world, inside, refresh, patchAgain, copies } = await createWiki(bindMount);
  startCrashLoop(world, inside, { name: 'wiki.service', package: 'wiki', upMs: 40_000 });
  await site.passNights();
  const [good] = copies();
  for (const name of ['a', 'b', 'c', 'd']) {
    assert.ok((await refresh()).includes('damage'));
    await patchAgain(name);
  }
  assert.deepEqual([copies()[0], copies().length], [good, 2]);
});

for (const more of [{}, bindMount])
  for (const end of ['accepted', 'dismissed', 'repaired'])
    test(`keeps the update and the ${more === bindMount ? 'backup' : 'snapshot'} of a doubtful guest until it is ${end}`, async () => {
      const { site, program, inside, onUpdate, remove, status, refresh, patchAgain, copies } = await createWiki(more);
      const { services } = inside;
      onUpdate(() => remove('wiki.service', 'services', 'enabledServices'));
      await site.passNights();
      const [good = 'none'] = copies();
      assert.equal(inside.apt.installed.get('wiki'), '2');
      assert.match(await status(), /may be broken.*service wiki.service no longer exists.*proxroll dismiss 110/);
      for (const name of ['a', 'b', 'c', 'd']) {
        assert.deepEqual(await refresh(), ['doubt']);
        await patchAgain(name);
      }
      assert.deepEqual([copies()[0], copies().length], [good, more === bindMount ? 2 : 1]);
      assert.deepEqual(
        site.messages.flatMap(({ severity }) => (severity === 'info' ? [] : severity)),
        ['warning'],
      );
      if (end === 'repaired') Object.assign(inside, { services, enabledServices: services });
      else assert.equal((await program.calls(end === 'accepted' ? ['updates', '110', '--accept'] : ['dismiss', '110'])).exit, 0);
      assert.deepEqual(await refresh(), []);
      await patchAgain('e');
      assert.ok(!copies().includes(good));
    });

test('a dismissal accepts a doubt only without an end date, and can be undone', async () => {
  const { site, program, onUpdate, remove, refresh } = await createWiki();
  onUpdate(() => remove('wiki.service', 'services', 'enabledServices'));
  await site.passNights();
  for (const [options, open] of [
    [['--until', '3d'], ['doubt']],
    [[], []],
    [['--undo'], ['doubt']],
  ] as const) {
    await program.calls(['dismiss', '110', ...options]);
    assert.deepEqual(await refresh(), open, options.join(' '));
  }
});

test('a dismissed guest that is broken keeps its problem and its backup', async () => {
  const { site, program, world, inside, refresh, patchAgain, copies } = await createWiki(bindMount);
  startCrashLoop(world, inside, { name: 'wiki.service', package: 'wiki', upMs: 40_000 });
  await site.passNights();
  const [good] = copies();
  assert.match((await program.calls(['dismiss', '110'])).out, /any snapshot or backup is kept/);
  await patchAgain('a');
  assert.deepEqual([(await refresh()).includes('damage'), copies()[0]], [true, good]);
});

test('does not repeat a doubtful update that its owner has taken back', async () => {
  const { site, program, world, inside, onUpdate, remove, refresh, patchAgain, copies } = await createWiki();
  onUpdate(() => remove('wiki.service', 'services', 'enabledServices'));
  await site.passNights();
  await patchAgain('a');
  for (const args of [
    ['rollback', '110', ...copies()],
    ['start', '110'],
  ])
    await program.clock.drive(world.execute(world.node('pve1'), ['pct', ...args]));
  assert.deepEqual(await refresh(), []);
  await patchAgain('b');
  assert.equal(inside.apt.installed.get('wiki'), '1');
});

test('keeps a problem open for a guest that works, but has ignored its restart', async () => {
  const { site, inside, refresh } = await createWiki({ shutdownMs: 'never' });
  publishPackages(inside, [{ name: 'libc6', to: '2.41-13' }]);
  await site.passNights();
  assert.deepEqual(await refresh(), ['failure']);
  assert.doesNotMatch(JSON.stringify(site.messages), /resolved/);
});

test('refuses to accept a machine that is not in doubt', async () => {
  const { program } = await createWiki();
  assert.match((await program.calls(['updates', '110', '--accept'])).err, /there is none/);
});

for (const fault of ['has failed', 'keeps crashing'])
  test(`opens a problem at the next refresh for a service that ${fault}, and rolls nothing back`, async () => {
    const { site, world, inside, status, refresh, patchAgain, copies } = await createWiki(bindMount);
    if (fault === 'keeps crashing') startCrashLoop(world, inside, { name: 'wiki.service', package: 'wiki', upMs: 600_000 });
    await site.passNights();
    const [good] = copies();
    if (fault === 'has failed') inside.failedUnits.push('wiki.service');
    for (const name of ['a', 'b', 'c']) {
      assert.deepEqual(await refresh(), ['damage']);
      await patchAgain(name);
    }
    assert.match(await status(), new RegExp(`since then (service )?wiki.service ${fault}`));
    assert.deepEqual([inside.apt.installed.get('wiki'), copies()[0]], ['2', good]);
    assert.equal(site.messages.filter(({ severity }) => severity === 'error').length, 1);
  });

test('blames the update neither for a stopped service nor for a failure after the next refresh', async () => {
  const { site, inside, remove, refresh } = await createWiki();
  await site.passNights();
  remove('wiki.service', 'services');
  assert.deepEqual(await refresh(), []);
  inside.failedUnits.push('wiki.service');
  assert.deepEqual(await refresh(), []);
});

for (const [service, isHeldUp] of [
  ['nginx.service', true],
  ['worker.service', false],
] as const)
  test(`${isHeldUp ? 'holds up' : 'admits'} the next restart while a guest is watched, if both run ${service}`, async () => {
    const guests = [110, 111, 112].map(
      (vmid) => [vmid, buildContainer(`web${vmid}`, { services: [service], pending: [update('libc6')] })] as const,
    );
    const site = await NightlySite.create(Object.fromEntries(guests), config);
    await site.passNights();
    const [second = 0, third = 0] = [111, 112].map((vmid) => site.program.world.guest(vmid).inside?.bootedAtMs);
    assert.ok(Math.abs(third - second) > 10_000);
    assert.equal(Math.abs(third - second) > 60_000, isHeldUp);
  });
