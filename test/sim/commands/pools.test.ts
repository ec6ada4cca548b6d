import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, MiB, type GuestSpec, type NodeSpec } from '../../../sim/world/spec.ts';
import { createTestWorld } from '../test-world.ts';

const upgrade = 'apt-get -y dist-upgrade';
const recreate = 'lvcreate -kn -n vm-120-disk-0 -s pve/snap_vm-120-disk-0_before';

/** Guest 120 has an update of 100 MiB, and the pool `tank` has 1 GiB of its 10 GiB free. */
function setUp(type: string, node: NodeSpec = {}, guest: Partial<GuestSpec> = {}) {
  const inside = { pending: [{ name: 'gitlab', from: '1', to: '2', bytes: 100 * MiB }] };
  const site = createTestWorld({
    nodes: { pve1: node },
    storages: { tank: { type, totalBytes: 10 * GiB, usedBytes: 9 * GiB }, nas: { type: 'nfs' } },
    guests: { 120: { kind: 'lxc', name: 'app', on: 'pve1', storage: 'tank', inside, ...guest } },
  });
  const { world } = site;
  return {
    ...site,
    guest: world.guest(120),
    getFreeMib: () => Math.round(world.storages.getFreeBytes('tank', world.node('pve1')) / MiB),
    take: (mib: number) => world.storages.write('tank', world.node('pve1'), mib * MiB),
    startInside: (command: string) => {
      const [program = '', ...words] = command.split(' ');
      return world.execute(world.guest(120).inside ?? assert.fail(), [program, ...words]);
    },
  };
}

for (const type of ['lvmthin', 'zfspool', 'rbd'])
  test(`an upgrade takes its space from ${type} bit by bit, and a rollback returns it`, async () => {
    const { run, clock, startInside, getFreeMib } = setUp(type);
    await run('pve1', 'pct snapshot 120 before');
    const work = startInside(upgrade);
    await clock.pass(2_500);
    assert.ok(getFreeMib() < 1024 && getFreeMib() > 924, `${getFreeMib()} MiB are free during the download`);
    await clock.drive(work);
    assert.equal(getFreeMib(), 624);
    assert.equal((await run('pve1', 'pct rollback 120 before')).exitCode, 0);
    assert.equal(getFreeMib(), 1024);
  });

test('deleting a snapshot frees the files that an upgrade has replaced', async () => {
  const { run, clock, startInside, getFreeMib } = setUp('zfspool');
  await run('pve1', 'pct snapshot 120 before');
  await clock.drive(startInside(upgrade));
  await run('pve1', 'pct delsnapshot 120 before');
  assert.equal(getFreeMib(), 924);
});

test("a container's upgrade fails in a pool that it fills, and is blamed for that", async () => {
  const { world, clock, startInside, take } = setUp('lvmthin');
  take(800);
  await clock.pass(60_000);
  const { exitCode, stderr } = await clock.drive(startInside(upgrade));
  assert.equal(exitCode, 100);
  assert.match(stderr, /No space left on device/);
  assert.deepEqual(world.storages.overflows, ['the upgrade of ct 120 filled storage tank on pve1']);
});

test('a VM is paused in a pool that somebody else has filled, and goes on when it is resumed', async () => {
  const { world, clock, guest, startInside, take } = setUp('lvmthin', {}, { kind: 'qemu' });
  const work = startInside(upgrade);
  take(800);
  await clock.pass(120_000);
  assert.deepEqual([guest.status, world.storages.overflows], ['io-error', []]);
  take(-800);
  world.guests.resume(guest);
  assert.equal((await clock.drive(work)).exitCode, 0);
});

test('a rollback above the threshold leaves the disk missing until it is created by hand', async () => {
  const { run, guest, take } = setUp('lvmthin', { thinThreshold: 95 });
  await run('pve1', 'pct snapshot 120 before');
  take(600);
  assert.match(
    (await run('pve1', 'pct rollback 120 before')).stderr,
    /^lvm rollback 'pve\/snap_vm-120-disk-0_before' error: {3}Cannot create/,
  );
  assert.equal(guest.lock, 'rollback');
  take(-600);
  await run('pve1', 'pct unlock 120');
  assert.notEqual((await run('pve1', 'pct start 120')).exitCode, 0);
  assert.match((await run('pve1', 'pct rollback 120 before')).stderr, /^lvremove 'pve\/vm-120-disk-0' error: {3}Failed to find/);
  for (const command of [recreate, 'pct unlock 120', 'pct rollback 120 before', 'pct start 120'])
    assert.equal((await run('pve1', command)).exitCode, 0, command);
});

test('a power cut during a rollback leaves the disk missing, and deleting its snapshot then loses it', async () => {
  const { world, clock, run } = setUp('lvmthin');
  await run('pve1', 'pct snapshot 120 before');
  void world.execute(world.node('pve1'), ['pct', 'rollback', '120', 'before']);
  await clock.pass(2_000);
  world.nodeWentDown('pve1', 'power');
  await clock.pass(10_000);
  world.nodeCameUp('pve1');
  await clock.pass(120_000);
  const list = async () => (await run('pve1', 'lvs --reportformat json --options lv_name -- pve')).stdout.match(/(?<="lv_name":")[^"]+/g);
  assert.deepEqual(await list(), ['snap_vm-120-disk-0_before', 'tank']);
  await run('pve1', 'pct unlock 120');
  await run('pve1', 'pct delsnapshot 120 before');
  assert.deepEqual(await list(), ['tank']);
  assert.equal((await run('pve1', recreate)).exitCode, 5);
});

for (const command of ['pct snapshot 120 before', 'vzdump 120 --storage nas --mode snapshot'])
  test(`${command} fails above the threshold, and leaves neither a lock nor a snapshot`, async () => {
    const { run, guest } = setUp('lvmthin', { thinThreshold: 80 });
    const { exitCode, stdout, stderr } = await run('pve1', command);
    assert.notEqual(exitCode, 0);
    assert.match(stdout + stderr, /lvcreate snapshot 'pve\/snap_vm-120-disk-0_\w+' error: {3}Cannot create new thin volume/);
    assert.deepEqual([guest.lock, guest.snapshots], [undefined, []]);
  });
