/** What follows when a run is cancelled between the upgrade of pve2 and its verification. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installUnattended, newKernel } from '../engine/schedules/unattended-site.ts';

function installSite() {
  const pending = [
    { name: 'bash', to: '5.2.37-3' },
    { name: 'pve-manager', to: '9.1.2' },
  ];
  return installUnattended(
    {
      nodes: { pve1: { newKernel, pending }, pve2: { newKernel, pending }, pve3: {} },
      storages: { shared: { type: 'nfs', shared: true }, scratch: { type: 'nfs', shared: true } },
      guests: { 102: { name: 'db', on: 'pve2', storage: 'shared' } },
    },
    '',
    'schedule: daily 04:00',
  );
}

async function cancelAfterPowerCut(lostStorages: readonly string[]) {
  const site = await installSite();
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
    const { output } = await type('status --verbose');
    assert.equal(isPatched('pve1'), false, output);
    assert.match(output.replaceAll(/\s+/g, ' '), /pve2 got worse after its update: storage scratch is not available/);
    await type('dismiss pve2');
    await until(12);
    assert.equal(isPatched('pve1'), false, 'a dismissal has let the run pass a blocker');
    if (ending === 'repaired') world.node('pve2').missingStorages.clear();
    else await type('updates pve2 --accept');
    await until(13);
    assert.equal(isPatched('pve1'), true);
  });

for (const isDamaged of [true, false])
  test(`a cancellation before the reboot ${isDamaged ? 'reports what the upgrade has broken' : 'leaves a sound node free'}`, async () => {
    const { world, program, until, type } = await installSite();
    const pve2 = world.node('pve2');
    while (pve2.apt.pending.some(({ name }) => name === 'bash')) await program.clock.pass(2000);
    if (isDamaged) pve2.missingStorages.add('scratch');
    if (isDamaged) pve2.nextBoot = { ...pve2.nextBoot, withoutStorages: ['scratch'] };
    await type('cancel');
    await until(10);
    const { output } = await type('check');
    assert.equal(/pve2 has not passed its checks since its update/.test(output), isDamaged, output);
    await until(11);
    assert.equal(world.node('pve1').apt.pending.length > 0, isDamaged);
  });
