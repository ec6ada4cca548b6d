import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getArchiveFileName } from '../../../../sim/packages/apt.ts';
import { GiB, MiB, type GuestSpec, type NodeSpec } from '../../../../sim/world/spec.ts';
import { asVm, buildThinGuest, PoolSite, update } from './pool-site.ts';

const large = (name: string, more: Partial<GuestSpec> = {}): GuestSpec =>
  buildThinGuest(name, more, { pending: [{ ...update, bytes: 500 * MiB }] });
const withRoom = (freeBytes: number, storage = 'thin'): NodeSpec => ({ storageRoom: { [storage]: { totalBytes: 150 * GiB, freeBytes } } });

/** Returns true if the turn of 103 began before that of 102 had ended. The first guest raises the number of turns to two. */
function haveTurnsOverlapped({ program: { log } }: PoolSite): boolean {
  const [begun, ended] = [log.indexOf('103 (two): inspect'), log.search(/102 \(one\): (done|work remaining)/)];
  assert.ok(begun > 0 && ended > 0, log);
  return begun < ended;
}

for (const [freeMib, isParallel] of [
  [3900, false],
  [5200, true],
  [40_000, true],
] as const)
  test(`patches two guests that need 2000 MiB each ${isParallel ? 'together' : 'one after the other'} with ${freeMib} MiB free`, async () => {
    const site = await PoolSite.create(
      { 101: buildThinGuest('first'), 102: large('one'), 103: large('two') },
      'snapshot: true',
      withRoom(freeMib * MiB),
    );
    await site.nights.passNights();
    assert.deepEqual(
      [site.describe(102).isPatched, site.describe(103).isPatched, haveTurnsOverlapped(site)],
      [true, true, isParallel],
      site.program.log,
    );
    assert.deepEqual(site.program.world.storages.overflows, []);
  });

test('counts the unpacking of packages that are already downloaded', async () => {
  const site = await PoolSite.create({ 101: large('web') }, 'snapshot: true', withRoom(1400 * MiB));
  const { apt } = site.program.world.guest(101).inside ?? assert.fail();
  for (const one of apt.pending) apt.fetched.set(getArchiveFileName(one), one.bytes);
  await site.nights.passNights();
  assert.deepEqual([site.describe(101).isPatched, site.program.world.storages.overflows], [false, []]);
  assert.match(site.program.log, /has 1\.4 GiB free, and patching this guest needs 2\.5 GiB/);
});

test('runs an update command alone on a pool with less than 16 GiB to spare', async () => {
  const guests = { 101: buildThinGuest('first'), 102: buildThinGuest('one'), 103: buildThinGuest('two') };
  const site = await PoolSite.create(guests, 'update: update-app', withRoom(10 * GiB));
  await site.nights.passNights();
  assert.deepEqual([site.describe(103).isPatched, haveTurnsOverlapped(site)], [true, false], site.program.log);
});

test('counts the snapshot of a thick zvol that another turn is about to take', async () => {
  const thick = (name: string): GuestSpec =>
    buildThinGuest(name, { ...asVm, storage: 'zfs', diskBytes: 64 * GiB, thickDataBytes: 50 * GiB });
  const site = await PoolSite.create(
    { 101: buildThinGuest('first'), 102: thick('one'), 103: thick('two') },
    'snapshot: true',
    withRoom(90 * GiB, 'zfs'),
  );
  await site.nights.passNights();
  assert.deepEqual(
    [site.describe(102).isPatched, site.describe(103).isPatched, haveTurnsOverlapped(site)],
    [true, true, false],
    site.program.log,
  );
});

test('counts the packages of dnf', async () => {
  const guest = buildThinGuest('web', {}, { system: 'fedora', pending: [{ ...update, bytes: 500 * MiB }] });
  const site = await PoolSite.create({ 101: guest }, 'snapshot: true', withRoom(1400 * MiB));
  await site.nights.passNights();
  assert.deepEqual([site.describe(101).isPatched, site.program.world.storages.overflows], [false, []]);
  assert.match(site.program.log, /has 1\.4 GiB free, and patching this guest needs 3 GiB/);
});
