/** An obstacle that lasts costs no other machine its updates, repeats no outage, and is never reported as resolved. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOpenProblems } from '../../src/engine/records/record-store.ts';
import { TimerSite } from '../cli/timer-site.ts';
import { publishPackages } from '../../sim/packages/apt.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';

const due = { newKernel: '6.14.11-9-pve' };
const hook = '/usr/local/sbin/hook';
const withHook = { files: { [hook]: '#!/bin/sh\nexit 1', '/usr/local/sbin/ok': '#!/bin/sh\nexit 0' } };

async function makeSite(config: string, world: WorldSpec, schedule = '[sun 04:00, mon 04:00]') {
  const site = await TimerSite.make(`time_zone: UTC\nschedule: ${schedule}\n${config}\n`, world);
  const { program } = site;
  const downs: (string | number)[] = [];
  program.world.log.listen(({ event }) => {
    if (event.type === 'node.down') downs.push(event.node);
    if (event.type === 'guest.stopped') downs.push(event.vmid);
  });
  /** Fires the timer, and refreshes some hours later. */
  const passNight = async (day: string) => {
    site.messages.length = 0;
    await site.fire(`${day} 04:00`);
    await site.advanceTo(`${day} 07:00`);
    await site.type('updates --refresh');
    const problems = await program.clock.drive(readOpenProblems(program.disk.open()));
    return { down: [...new Set(downs.splice(0))], problems: problems.map(({ machine, kind }) => `${machine} ${kind}`) };
  };
  return { site, program, passNight, listMessages: () => site.messages.map(({ kind, severity }) => `${kind} ${severity}`) };
}

for (const ending of ['started', 'accepted'])
  test(`a VM that shuts down after the run needs repair until it is ${ending}`, async () => {
    const { site, program, passNight, listMessages } = await makeSite('guests.policy: shutdown', {
      nodes: { pve1: {}, pve2: due, pve3: {} },
      guests: { 120: { name: 'win', on: 'pve2', shutdownMs: 4_000_000, onBoot: ending === 'started' } },
    });
    assert.deepEqual(await passNight('04-05'), { down: [120], problems: ['vm 120 (win) damage', 'pve2 unpatched'] });
    assert.equal(listMessages().at(-1), 'problems error');
    assert.match(await site.type('status --verbose'), /^6: Open problem of vm 120 \(win\): needs repair.*start it, on pve2: qm start 120/);
    assert.deepEqual(await passNight('04-06'), { down: ['pve2'], problems: ending === 'started' ? [] : ['vm 120 (win) damage'] });
    assert.equal(program.world.guest(120).status, ending === 'started' ? 'running' : 'stopped');
    if (ending === 'accepted') await site.type('updates 120 --accept');
    assert.match(await site.type('status'), /^0: /);
  });

test('a VM that ignores its shutdown is asked weekly, and the reboot is announced only once it obeys', async () => {
  const { program, passNight, listMessages } = await makeSite('guests.policy: shutdown', {
    nodes: { pve1: {}, pve2: due, pve3: {} },
    guests: { 110: { kind: 'lxc', name: 'dns', on: 'pve2' }, 120: { name: 'win', on: 'pve2', shutdownMs: 'never' } },
  });
  await passNight('04-05');
  const seen: (string | number)[] = [];
  program.onRunEvent = (event) => {
    if (event.type === 'guest.leaving' && event.how === 'shutdown') seen.push(event.vmid);
    if (event.type === 'reboot.announced') seen.push('announced');
  };
  await passNight('04-06');
  assert.deepEqual([seen.length, listMessages()], [0, []]);
  assert.deepEqual(await passNight('04-12'), { down: [], problems: ['pve2 unpatched'] });
  // The result warns that the VM may still shut down, which Monday's did not.
  assert.deepEqual([[...new Set(seen.splice(0))], listMessages()], [[120], ['finished warning', 'problems warning']]);
  program.world.guest(120).shutdownMs = undefined;
  await passNight('04-19');
  assert.deepEqual(seen, [120, 'announced', 110]);
});

test('only the VM that has ignored its shutdown stops before the upgrade, and the others wait for the reboot', async () => {
  const { program, passNight } = await makeSite('guests.policy: { win: shutdown, files: shutdown }', {
    nodes: { pve1: {}, pve2: due, pve3: {} },
    guests: {
      110: { kind: 'lxc', name: 'dns', on: 'pve2' },
      111: { kind: 'lxc', name: 'files', on: 'pve2' },
      120: { name: 'win', on: 'pve2', shutdownMs: 'never' },
    },
  });
  await passNight('04-05');
  program.world.guest(120).shutdownMs = undefined;
  publishPackages(program.world.node('pve2'), [{ name: 'tzdata', from: '2025b-4', to: '2026a-1' }]);
  const seen: (string | number)[] = [];
  program.world.log.listen(({ event }) => {
    if (event.type === 'guest.stopped' && event.node === 'pve2') seen.push(event.vmid);
    if (event.type === 'package.changed') seen.push(event.name);
    if (event.type === 'node.down') seen.push(event.node);
  });
  assert.deepEqual((await passNight('04-12')).problems, []);
  assert.deepEqual(seen, [120, 110, 'tzdata', 111, 'pve2']);
  for (const vmid of [110, 111, 120]) assert.equal(program.world.guest(vmid).status, 'running');
});

test('the failing hook of a guest skips one reboot, and restarts its neighbour only once', async () => {
  const { program, passNight } = await makeSite(
    `guests.policy: { db: shutdown }\nhooks: { lb: { for: guests, only: [db], before: ${hook} } }`,
    {
      nodes: { pve1: withHook, pve2: due, pve3: {} },
      guests: { 111: { kind: 'lxc', name: 'shop', on: 'pve2' }, 120: { name: 'db', on: 'pve2' } },
    },
  );
  assert.deepEqual(await passNight('04-05'), { down: [111], problems: ['pve2 unpatched'] });
  assert.deepEqual(await passNight('04-06'), { down: [], problems: ['pve2 unpatched'] });
  program.config = program.config.replace(hook, '/usr/local/sbin/ok');
  assert.deepEqual(await passNight('04-12'), { down: [120, 111, 'pve2'], problems: [] });
});

test('the failing hook of a node skips only that node, and a hold does not resolve that', async () => {
  const { site, passNight, listMessages } = await makeSite(
    `windows: daily 04:00-06:00\nhooks: { lb: { for: nodes, only: [pve2], before: ${hook} } }`,
    {
      nodes: { pve1: withHook, pve2: due, pve3: due },
    },
    'sun 04:00',
  );
  assert.deepEqual(await passNight('04-05'), { down: ['pve3'], problems: ['pve2 unpatched'] });
  await passNight('04-06');
  assert.deepEqual(listMessages(), []);
  assert.match(await site.type('status --verbose'), /last run: 2026-04-06/);
  assert.match(await site.type('hold pve2'), /^0: /);
  assert.deepEqual(await passNight('04-12'), { down: [], problems: ['pve2 unpatched'] });
});

test('the other nodes also go on if both commands of that hook fail', async () => {
  const { passNight } = await makeSite(`hooks: { lb: { for: nodes, only: [pve2], before: ${hook}, after: ${hook} } }`, {
    nodes: { pve1: withHook, pve2: due, pve3: due },
  });
  assert.deepEqual(await passNight('04-05'), { down: ['pve3'], problems: ['hook lb failure', 'pve2 unpatched'] });
});

test('a failing hook after the run is one problem until it succeeds', async () => {
  const { site, program, passNight, listMessages } = await makeSite(`hooks: { ping: { for: run, after: ${hook} } }`, {
    nodes: { pve1: withHook },
  });
  assert.deepEqual([(await passNight('04-05')).problems, listMessages()], [['hook ping failure'], ['finished error']]);
  assert.deepEqual([(await passNight('04-06')).problems, listMessages()], [['hook ping failure'], []]);
  assert.match(await site.type('status'), /^6: /);
  program.config = program.config.replace(hook, '/usr/local/sbin/ok');
  assert.deepEqual((await passNight('04-12')).problems, []);
});

test('a run that leaves the nodes to a paused one is no success, and no news', async () => {
  const { site, program, passNight, listMessages } = await makeSite('guests.patch: { wiki: true }', {
    nodes: { pve1: {}, pve2: { pending: [{ name: 'qemu-server', to: '9.0.30' }] }, pve3: {} },
    guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: {} } },
  });
  program.world.node('pve2').apt.failing.add('qemu-server');
  await passNight('04-05');
  assert.deepEqual([(await passNight('04-06')).problems, listMessages()], [[], []]);
  assert.match(await site.type('status --verbose'), /finished last success: none yet/);
});
