import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { createTestWorld } from '../test-world.ts';

function setUp(storage: string, config: Record<string, string> = {}, neighbour?: Partial<GuestSpec>) {
  const site = createTestWorld({
    nodes: { pve1: {} },
    storages: { thin: { type: 'lvmthin', content: 'rootdir' }, tank: { type: 'zfspool', content: 'rootdir' } },
    guests: {
      120: { kind: 'lxc', on: 'pve1', storage, config, backup: 'none' },
      ...(neighbour === undefined ? {} : { 121: { kind: 'lxc', on: 'pve1', storage, ...neighbour } }),
    },
  });
  const { world } = site;
  const run = async (...lines: readonly string[]): Promise<void> => {
    for (const line of lines) assert.equal((await site.run('pve1', line)).exitCode, 0, line);
  };
  const type = (line: string) =>
    site.clock.drive(world.log.withoutRecordingCommands(() => world.execute(world.node('pve1'), ['pct', ...line.split(' ')])));
  const listLost = (): readonly string[] => world.contents.listLost().map(({ volume, last }) => `${volume} by ${last.writer}`);
  return { world, run, type, listLost };
}

const stop = ['pct snapshot 120 before', 'pct shutdown 120'];
const [backUp, rollBack] = ['vzdump 120 --storage local', 'pct rollback 120 before'];

for (const [storage, volume] of [
  ['thin', 'thin:vm-120-disk-0'],
  ['tank', 'tank:subvol-120-disk-0'],
  ['shared', 'shared:120/vm-120-disk-0.raw'],
] as const) {
  test(`a rollback on ${storage} loses the writes since its snapshot, unless a person types it`, async () => {
    const [byProgram, byPerson] = [setUp(storage), setUp(storage)];
    await byProgram.run(...stop, rollBack);
    await byPerson.run(...stop);
    await byPerson.type('rollback 120 before');
    assert.deepEqual([byProgram.listLost(), byPerson.listLost()], [[`${volume} by ct 120`], []]);
  });

  if (storage !== 'tank')
    test(`a later snapshot on ${storage} holds the writes, and only a person may delete it`, async () => {
      const [byProgram, byPerson] = [setUp(storage), setUp(storage)];
      for (const { run, listLost } of [byProgram, byPerson]) {
        await run(...stop, 'pct snapshot 120 saved', rollBack, rollBack, 'pct start 120');
        assert.deepEqual(listLost(), []);
      }
      await byProgram.run('pct delsnapshot 120 saved');
      await byPerson.type('delsnapshot 120 saved');
      assert.deepEqual([byProgram.listLost(), byPerson.listLost()], [[`${volume} by ct 120`], []]);
    });
}

test('a backup holds only the volumes that it includes, and nothing is written to a read-only one', async () => {
  const { run, listLost } = setUp('tank', {
    mp0: 'tank:subvol-120-disk-1,mp=/a,backup=1,size=1G',
    mp1: 'tank:subvol-120-disk-2,mp=/b,size=1G',
    mp2: 'tank:subvol-120-disk-3,mp=/c,ro=1,size=1G',
  });
  await run(...stop, backUp, rollBack);
  assert.deepEqual(listLost(), ['tank:subvol-120-disk-2 by ct 120']);
});

for (const [mp0, status, lost] of [
  ['tank:subvol-120-disk-0,mp=/data,size=8G', 'running', ['tank:subvol-120-disk-0 by ct 121']],
  ['/tank/subvol-120-disk-0/srv,mp=/data', 'running', ['tank:subvol-120-disk-0 by ct 121']],
  ['/tank/subvol-120-disk-0/srv,mp=/data,ro=1', 'running', []],
  ['tank:subvol-120-disk-0,mp=/data,size=8G', 'stopped', []],
] as const)
  test(`a ${status} container with ${mp0} loses ${lost.length === 0 ? 'nothing' : 'what it writes after the backup has begun'}`, async () => {
    const { run, listLost } = setUp('tank', {}, { config: { mp0 }, status });
    await run(...stop, backUp, rollBack);
    assert.deepEqual(listLost(), lost);
  });

test("another kind of copy counts while it is readable, and a person's later deletion excuses no earlier loss", async () => {
  const { world, run, type, listLost } = setUp('tank');
  await run(...stop);
  let isReadable = true;
  const content = world.contents.getContent(world.guest(120), { storage: 'tank', volume: 'subvol-120-disk-0' });
  world.contents.addCopy(content.read(), () => isReadable);
  await run(rollBack);
  assert.deepEqual(listLost(), []);
  isReadable = false;
  await type('delsnapshot 120 before');
  assert.deepEqual(listLost(), ['tank:subvol-120-disk-0 by ct 120']);
});

test('a command that deletes saves on request excuses what it deletes, and a snapshot is needed while it alone has a write', async () => {
  const { world, run, listLost } = setUp('thin');
  await run(...stop, 'pct snapshot 120 saved', rollBack);
  assert.deepEqual(
    ['before', 'saved'].map((name) => world.contents.isSnapshotNeeded(world.guest(120), name)),
    [false, true],
  );
  await world.contents.deleteOnRequest(() => run('pct delsnapshot 120 saved'));
  assert.deepEqual(listLost(), []);
});
