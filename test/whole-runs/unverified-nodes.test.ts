/** What follows when a run is cancelled after a power cut in the upgrade of pve2. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installUnattended, newKernel } from '../engine/schedules/unattended-site.ts';

async function cancelAfterPowerCut(lostStorages: readonly string[]) {
  const pending = [
    { name: 'bash', to: '5.2.37-3' },
    { name: 'pve-manager', to: '9.1.2' },
  ];
  const site = await installUnattended(
    {
      nodes: { pve1: { newKernel, pending }, pve2: { newKernel, pending }, pve3: {} },
      storages: { shared: { type: 'nfs', shared: true }, scratch: { type: 'nfs', shared: true } },
      guests: { 102: { name: 'db', on: 'pve2', storage: 'shared' } },
    },
    '',
    'schedule: daily 04:00',
  );
  const { world, until, type, listPauses } = site;
  const pve2 = world.node('pve2');
  let hasLostPower = false;
  world.log.listen(({ event }) => {
    if (hasLostPower || event.type !== 'package.changed' || event.name !== 'pve-manager') return;
    hasLostPower = true;
    world.boot.cutPower(pve2, 'power', true);
  });
  await until(10, '11:00');
  assert.deepEqual(listPauses(), ['upgrade.incomplete']);
  for (const storage of lostStorages) pve2.missingStorages.add(storage);
  pve2.nextBoot = { ...pve2.nextBoot, withoutStorages: lostStorages };
  await until(10);
  await type('cancel');
  return { ...site, isPatched: (node: string): boolean => world.node(node).apt.pending.length === 0 };
}

test('an undamaged node gets its guests back, and the next run patches all nodes', async () => {
  const { world, until, isPatched, listPauses } = await cancelAfterPowerCut([]);
  assert.equal(world.guest(102).node, 'pve2');
  await until(11);
  assert.deepEqual([isPatched('pve2'), isPatched('pve1'), listPauses()], [true, true, ['upgrade.incomplete']]);
});

test('a damaged node does not get its guests back', async () => {
  const { world } = await cancelAfterPowerCut(['scratch']);
  assert.equal(world.guest(102).node, 'pve1');
});

test('the next run stops at a damaged node, and an acceptance lasts', async () => {
  const { until, type, isPatched, listPauses, publishFix } = await cancelAfterPowerCut(['scratch']);
  await until(11);
  assert.deepEqual([isPatched('pve2'), isPatched('pve1'), listPauses()], [true, false, ['upgrade.incomplete', 'rejoin.deadline']]);
  await type('resume --accept pve2/storage/scratch');
  await until(11, '14:00');
  publishFix();
  await until(12);
  assert.deepEqual([isPatched('pve2'), isPatched('pve1'), listPauses().length], [true, true, 2]);
});

for (const ending of ['repaired', 'accepted'])
  test(`a damaged node without a turn holds back the others until it is ${ending}`, async () => {
    const { world, program, until, type, isPatched } = await cancelAfterPowerCut(['scratch']);
    world.node('pve2').apt.states.clear();
    program.config = program.config.replace('schedule: daily 04:00', 'schedules.one: { schedule: [daily 04:00], targets: [pve1] }');
    await until(11);
    const { output } = await type('status');
    assert.equal(isPatched('pve1'), false, output);
    assert.match(output.replaceAll(/\s+/g, ' '), /pve2 got worse after its update: storage scratch is not available/);
    if (ending === 'repaired') world.node('pve2').missingStorages.clear();
    else await type('updates pve2 --accept');
    await until(12);
    assert.equal(isPatched('pve1'), true);
  });
