/** A poll reads only the guests that have changed, and must still see what a full reading sees. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../../sim/runtime/random.ts';
import { GiB } from '../../../../../sim/world/spec.ts';
import { guestVersionsQuery } from '../../../../../src/clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../../../src/clients/core/query.ts';
import { getLocalShell } from '../../../../../src/engine/context/run-context.ts';
import { valueOrDefault } from '../../../../../src/model/query-result.ts';
import { pollGuestAndHaState, readGuestAndHaState } from '../../../../../src/stages/pve/discovery/guests/observe-guests.ts';
import { EngineHarness } from '../../../../engine/harness.ts';

const nodes = ['pve1', 'pve2', 'pve3'];
const readsSelectedFiles = /^pve1: grep -H  \/etc\/pve\/nodes\//;

/** Returns a cluster whose guests have been read and cached. The VMIDs begin at 100, and the first guest is on pve1. */
async function createCluster(count = 40) {
  const guests = Array.from({ length: count }, (_, index) => [100 + index, { on: nodes[index % 3], memoryBytes: GiB / 4 }]);
  const harness = await EngineHarness.create({ world: { nodes: { pve1: {}, pve2: {}, pve3: {} }, guests: Object.fromEntries(guests) } });
  const { world, context } = harness;
  const poll = async () => {
    harness.commands.length = 0;
    return valueOrDefault((await harness.drive(pollGuestAndHaState(context, harness.clock.now()))).guests, []);
  };
  await poll();
  await poll();
  return {
    harness,
    world,
    poll,
    pollGuest: async (vmid: number) => (await poll()).find((guest) => guest.vmid === vmid),
    getGuest: (vmid: number) => world.guests.find(vmid) ?? assert.fail(`there is no guest ${vmid}`),
    listReadFiles: () => harness.commands.flatMap((line) => line.match(/\S+\.conf\b/g) ?? []),
    restartPmxcfs: () => void world.pmxcfs.guestList.restart(world.node('pve1'), world.timers.now()),
    readVersion: async (vmid: number) =>
      (await harness.drive(runQuery(getLocalShell(context), guestVersionsQuery))).find((guest) => guest.vmid === vmid)?.version,
  };
}

test('reads no configuration while nothing changes', async () => {
  const { poll, listReadFiles } = await createCluster();
  assert.equal((await poll()).filter(({ config }) => config.known).length, 40);
  assert.deepEqual(listReadFiles(), []);
});

test('reads exactly the guests that were locked, moved or created, and forgets a deleted one', async () => {
  const { world, poll, getGuest, listReadFiles } = await createCluster();
  getGuest(100).lock = 'backup';
  world.guests.place(getGuest(101), 'pve3');
  world.guests.delete(getGuest(102));
  world.addGuest(500, { on: 'pve2', kind: 'lxc', tags: ['new'] });
  const guests = new Map((await poll()).map((guest) => [guest.vmid, guest]));
  assert.deepEqual(
    [guests.get(100)?.lock, guests.get(101)?.node, guests.has(102), guests.get(500)?.tags],
    ['backup', 'pve3', false, ['new']],
  );
  assert.deepEqual(listReadFiles(), [
    '/etc/pve/nodes/pve1/qemu-server/100.conf',
    '/etc/pve/nodes/pve3/qemu-server/101.conf',
    '/etc/pve/nodes/pve2/lxc/500.conf',
  ]);
});

test('does not take a new guest for the deleted one that had its VMID', async () => {
  const { world, pollGuest, getGuest } = await createCluster();
  world.guests.delete(getGuest(100));
  world.addGuest(100, { on: 'pve1', tags: ['new'] });
  assert.deepEqual((await pollGuest(100))?.tags, ['new']);
});

test('does not keep a lock that was set between the list and the file', async () => {
  const { harness, pollGuest, getGuest } = await createCluster();
  getGuest(100).lock = undefined;
  harness.beforeCommand(readsSelectedFiles, () => (getGuest(100).lock = 'backup'));
  assert.equal((await pollGuest(100))?.lock, 'backup');
  getGuest(100).lock = undefined;
  assert.equal((await pollGuest(100))?.lock, undefined);
});

test('finds a file that moves between the list and its reading', async () => {
  const { harness, world, pollGuest, getGuest } = await createCluster();
  getGuest(100).lock = 'migrate';
  harness.beforeCommand(readsSelectedFiles, () => world.guests.place(getGuest(100), 'pve2'));
  assert.equal((await pollGuest(100))?.config.known, true);
  assert.equal((await pollGuest(100))?.node, 'pve2');
});

test('sees a change although a restart of pmxcfs has given the guest its old version', async () => {
  const { pollGuest, getGuest, restartPmxcfs, readVersion } = await createCluster();
  const before = await readVersion(100);
  getGuest(100).lock = 'backup';
  restartPmxcfs();
  assert.equal(await readVersion(100), before);
  for (let poll = 0; poll < 3; poll++) assert.equal((await pollGuest(100))?.lock, 'backup');
});

test('asks for the start time after the versions, so that a restart between the two is noticed', async () => {
  const { harness, poll } = await createCluster();
  await poll();
  const reads = harness.commands.filter((line) => /cat \/etc\/pve\/\.v/.test(line));
  assert.deepEqual(reads, ['pve1: cat /etc/pve/.vmlist', 'pve1: cat /etc/pve/.version']);
});

test('stores no versions from the poll that first sees a new pmxcfs, because they may be from the old one', async () => {
  const { poll, restartPmxcfs, listReadFiles } = await createCluster();
  restartPmxcfs();
  await poll();
  assert.deepEqual(listReadFiles(), ['--include=*.conf']);
  await poll();
  assert.equal(listReadFiles().length, 40);
});

test('reports the configuration as unknown, and not the old one, if a changed file cannot be read', async () => {
  const { harness, world, pollGuest, getGuest } = await createCluster();
  getGuest(100).lock = 'backup';
  harness.beforeCommand(readsSelectedFiles, () => world.node('pve1').sickUnits.set('pve-cluster', 'failed'));
  assert.notEqual((await pollGuest(100))?.config.known, true);
  world.node('pve1').sickUnits.clear();
  assert.equal((await pollGuest(100))?.lock, 'backup');
});

test('splits the files of a large cluster over several commands', async () => {
  const { harness, world, poll } = await createCluster(201);
  for (const guest of world.guests.all) guest.lock = 'backup';
  assert.equal((await poll()).filter(({ lock }) => lock === 'backup').length, 201);
  assert.equal(harness.countCommands(readsSelectedFiles), 2);
});

test('reads all files of a small cluster in its one call', async () => {
  const { poll, listReadFiles } = await createCluster(31);
  await poll();
  assert.deepEqual(listReadFiles(), ['--include=*.conf']);
});

test('agrees with a full reading after random changes', async () => {
  const { harness, world, poll, restartPmxcfs } = await createCluster();
  const random = new SeededRandom(1).stream('changes');
  const pick = <T>(values: readonly T[]): T => values[Math.floor(random.next() * values.length)] as T;
  const changes = [
    () => (pick(world.guests.all).lock = pick(['backup', 'snapshot', undefined])),
    () => world.guests.place(pick(world.guests.all), pick(nodes)),
    () => {
      const guest = pick(world.guests.all);
      guest.set('cpu', pick(['host', 'kvm64']));
      guest.applyPendingConfig();
    },
    () => {
      const guest = pick(world.guests.all);
      world.guests.delete(guest);
      world.addGuest(pick([guest.vmid, guest.vmid + 1000]), { on: pick(nodes), kind: pick(['qemu', 'lxc'] as const) });
    },
  ];
  for (let round = 0; round < 60; round++) {
    await harness.advance(1000);
    for (let count = pick([0, 1, 3]); count > 0; count--) pick(changes)();
    if (random.next() < 0.2) restartPmxcfs();
    const polled = await poll();
    const full = await harness.drive(readGuestAndHaState(getLocalShell(harness.context), harness.clock.now()));
    assert.deepEqual(polled, valueOrDefault(full.guests, []), `round ${round}`);
  }
});

const prints = (stdout: string) => ({ kind: 'exits', exitCode: 0, stdout, stderr: '' }) as const;

test('uses the cache from 32 guests on, and does not search after it has read a changed file', async () => {
  const { poll, getGuest, listReadFiles } = await createCluster(32);
  getGuest(100).lock = 'backup';
  await poll();
  assert.deepEqual(listReadFiles(), ['/etc/pve/nodes/pve1/qemu-server/100.conf']);
});

test('reads each file of a large cluster once', async () => {
  const { world, poll, listReadFiles } = await createCluster(201);
  for (const guest of world.guests.all) guest.lock = 'backup';
  assert.equal((await poll()).filter(({ config }) => config.known).length, 201);
  assert.equal(listReadFiles().length, 201);
});

test('falls back to the slower query if the list has an unknown layout', async () => {
  const { harness, poll } = await createCluster();
  const { stdout } = await harness.drive(harness.world.execute(harness.world.node('pve1'), ['cat', '/etc/pve/.vmlist']));
  harness.faults.arm({ command: '/etc/pve/.vmlist', does: prints(JSON.stringify(JSON.parse(stdout))) });
  assert.equal((await poll()).filter(({ config }) => config.known).length, 40);
  assert.equal(harness.countCommands(/cat \/etc\/pve\/\.vmlist/), 2);
});

test('keeps its cache over a poll that cannot read the start time', async () => {
  const { harness, poll, listReadFiles } = await createCluster();
  harness.faults.arm({ command: '/etc/pve/.version', does: prints('') });
  await poll();
  assert.deepEqual(listReadFiles(), ['--include=*.conf']);
  await poll();
  assert.deepEqual(listReadFiles(), []);
});

test('asks again for a changed file that was empty', async () => {
  const { harness, pollGuest, getGuest } = await createCluster();
  getGuest(100).lock = 'backup';
  harness.faults.arm({ command: '100.conf', does: prints('') });
  assert.notEqual((await pollGuest(100))?.config.known, true);
  assert.equal((await pollGuest(100))?.config.known, true);
});

test('reads the file of a guest that is listed on another node with the same version', async () => {
  const { harness, poll, listReadFiles } = await createCluster();
  const { stdout } = await harness.drive(harness.world.execute(harness.world.node('pve1'), ['cat', '/etc/pve/.vmlist']));
  harness.faults.arm({ command: '/etc/pve/.vmlist', does: prints(stdout.replace('pve1', 'pve2')) });
  await poll();
  assert.match(listReadFiles()[0] ?? '', /^\/etc\/pve\/nodes\/pve2\/qemu-server\/\d+\.conf$/);
});
