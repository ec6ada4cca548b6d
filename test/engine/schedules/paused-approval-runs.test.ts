import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended, newKernel } from './unattended-site.ts';
import { listPlannedMachines } from '../../../src/model/plan/plan.ts';

const settings = `guests: { patch: { type:ct: true }, policy: { shop: leave } }
schedules:
  monthly: { schedule: [first sunday 04:00], windows: [sun 04:00-08:00], timer: approved-plans }`;

/** The approved run will pause at pve2, which holds ct 111. */
async function approvePlan() {
  const site = await installUnattended(
    {
      nodes: { pve1: { newKernel }, pve2: { newKernel, pending: [{ name: 'qemu-server', to: '9.0.30' }] }, pve3: {} },
      guests: { 110: container('db', 'pve3'), 111: container('shop', 'pve2') },
    },
    'restart_for_fixes: all',
    settings,
  );
  const { world, type, events, program } = site;
  const { apt } = world.node('pve2');
  apt.failing.add('qemu-server');
  site.publishFix();
  const digest = /--plan (\w{12})/.exec((await type('plan --schedule monthly')).output)?.[1];
  assert.equal((await type(`approve ${digest}`)).exit, 0);
  return {
    ...site,
    apt,
    onFailure: (act: () => void) => world.log.listen(({ event }) => void (event.type === 'apt.ended' && event.exitCode !== 0 && act())),
    listPlans: () => events.flatMap((event) => (event.type === 'plan.made' ? listPlannedMachines(event.plan).join(', ') : [])),
    listApprovalFiles: () => [...program.disk.files.keys()].flatMap((path) => /[\w-]*approv\w+\.json/.exec(path) ?? []),
  };
}

test('an approved guest is patched and restarted once, in the window in which its run pauses at another node', async () => {
  const { until, type, world, apt, messages, listUnfixed, listPlans, listApprovalFiles } = await approvePlan();
  await until(10, '05:00');
  assert.deepEqual([listUnfixed(), world.guest(110).shutdownRequests.length], [[111], 1]);
  assert.deepEqual(
    messages.flatMap(({ severity, kind }) => (severity === 'info' ? [] : kind)),
    ['paused'],
  );
  await until(18);
  assert.deepEqual([listPlans().slice(1), listApprovalFiles()], [['ct 110 (db)'], ['used-approval.json']]);
  assert.equal((await type('status')).exit, 4);
  apt.failing.clear();
  apt.repair();
  await type('resume --now');
  await until(19);
  assert.deepEqual([listUnfixed(), world.guest(110).shutdownRequests.length, listApprovalFiles()], [[], 1, []]);
  assert.equal((await type('status')).exit, 0);
});

for (const command of ['pause', 'approve --withdraw', 'hold --cluster'])
  test(`${command} keeps the approved guests from going on beside the paused run`, async () => {
    const { until, type, listUnfixed, listPauses, events, program } = await approvePlan();
    await until(10, '04:00');
    while (!events.some((event) => event.type === 'step.started' && event.step === 'pve/pve2/upgrade')) await program.clock.pass(1000);
    await type(command);
    await until(11);
    assert.deepEqual([listPauses(), listUnfixed()], [['upgrade.failed'], [110, 111]]);
  });

for (const [command, unfixed, files] of [
  ['status', [111], ['used-approval.json']],
  ['cancel', [110, 111], []],
] as const)
  test(`a guest that had a full disk beside the paused run is ${command === 'cancel' ? 'left alone after cancel' : 'patched in the next window'}`, async () => {
    const { until, type, world, onFailure, listUnfixed, listApprovalFiles } = await approvePlan();
    const { fileSystems } = world.guest(110).inside ?? assert.fail();
    const setFreeBytes = (freeBytes: number): void => void (fileSystems['/'] = { totalBytes: 1e11, freeBytes });
    onFailure(() => setFreeBytes(0));
    await until(10);
    setFreeBytes(7e10);
    await type(command);
    await until(17, '03:59');
    assert.deepEqual(listUnfixed(), [110, 111]);
    await until(17);
    assert.deepEqual([listUnfixed(), listApprovalFiles()], [unfixed, files]);
  });
