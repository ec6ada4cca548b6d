/** The expected values in these tests were observed with Ceph 18.2 and its own systemd units. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTestWorld } from '../test-world.ts';

interface Status {
  readonly osdmap: { readonly num_up_osds: number };
  readonly pgmap: { readonly pgs_by_state: readonly unknown[] };
}

function createCephWorld() {
  const { world, clock, run } = createTestWorld({ nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } } });
  const wait = (ms: number) => clock.drive(clock.sleep(ms));
  const restartOsd = async (waitMs = 60_000) => {
    await run('pve3', 'systemctl restart --no-block ceph-osd@2.service');
    await wait(waitMs);
    return world.ceph.daemons.ofType('osd')[2]?.state;
  };
  const readStatus = () => {
    const { osdmap, pgmap } = world.ceph.status() as unknown as Status;
    return { osdsUp: osdmap.num_up_osds, isClean: pgmap.pgs_by_state.length === 1 };
  };
  return { run, wait, restartOsd, readStatus };
}

test('leaves an OSD failed after its fourth start within 30 minutes, until the count is reset', async () => {
  const { run, restartOsd } = createCephWorld();
  assert.deepEqual([await restartOsd(), await restartOsd(), await restartOsd()], ['active', 'active', 'active']);
  assert.equal(await restartOsd(), 'failed');
  await run('pve3', 'systemctl reset-failed ceph-osd@2.service');
  assert.equal(await restartOsd(), 'active');
});

test('does not count starts that are older than 30 minutes', async () => {
  const { restartOsd } = createCephWorld();
  for (let count = 0; count < 4; count++) assert.equal(await restartOsd(11 * 60_000), 'active');
});

test('still reports clean placement groups right after an OSD has restarted', async () => {
  const { wait, restartOsd, readStatus } = createCephWorld();
  await restartOsd(3000);
  assert.deepEqual(readStatus(), { osdsUp: 2, isClean: true });
  await wait(3200);
  assert.deepEqual(readStatus(), { osdsUp: 3, isClean: true });
  await wait(2000);
  assert.deepEqual(readStatus(), { osdsUp: 3, isClean: false });
});
