/** What one night leaves undone costs no more than it must in the following weeks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { container, installUnattended, newKernel } from '../engine/schedules/unattended-site.ts';

const oldKernel = '6.14.11-4-pve';

function install(spec: Partial<WorldSpec>, schedule: string, settings = ''): ReturnType<typeof installUnattended> {
  return installUnattended(spec, settings, `schedules: { monthly: { ${schedule} } }`);
}

test('an upgrade without a reboot is not blamed for a pool that has degraded since the last kernel', async () => {
  const { world, until, listPauses, repositories } = await install(
    {
      nodes: { pve1: {}, pve2: { newKernel, zfs: 'healthy' }, pve3: {} },
      guests: {},
    },
    'schedule: [sun 04:00]',
    'nodes: { pve1: { reboot: never } }',
  );
  await until(10);
  world.node('pve2').zfs = 'degraded';
  for (const day of [17, 24]) {
    repositories.publishKernel();
    await until(day);
    assert.deepEqual([listPauses(), world.node('pve2').runningKernel], [[], newKernel]);
    assert.notEqual(world.node('pve3').runningKernel, oldKernel);
  }
});

for (const patch of ['', 'guests.patch: { type:ct: true }\n'])
  test(`a start that passes during a pause stays due after the resumed run, ${patch === '' ? 'without' : 'with'} guests`, async () => {
    const { world, until, type, repositories, messages } = await install(
      {
        nodes: { pve1: {}, pve2: { pending: [{ name: 'nano', to: '9' }] }, pve3: {} },
      },
      'schedule: [sun 04:00], windows: [sun 04:00-08:00, wed 04:00-08:00]',
      patch,
    );
    const { apt } = world.node('pve2');
    apt.failing.add('nano');
    await until(10);
    repositories.publishSecurityFix('sudo');
    await until(17);
    apt.failing.clear();
    apt.repair();
    messages.length = 0;
    assert.equal((await type('resume --now')).exit, 0);
    await until(18);
    assert.deepEqual(
      messages.map(({ kind, severity }) => `${kind} ${severity}`),
      ['finished warning'],
    );
    assert.match(JSON.stringify(messages[0]?.facts), /missed a scheduled start.*proxroll run --schedule monthly --now/);
    assert.match((await type('status --verbose')).output, /problem of pve2: not patched/);
    await until(20);
    assert.doesNotMatch((await type('status --verbose')).output, /problem of|updates? pending/);
  });

test('a monthly schedule asks a VM that ignores its shutdown once a week, and leaves the other guests running', async () => {
  const { world, until, messages, events } = await install(
    {
      guests: { 101: { name: 'desktop', on: 'pve2', shutdownMs: 'never' }, 110: container('wiki', 'pve2') },
    },
    'schedule: [first sunday 04:00], windows: [daily 04:00-08:00]',
    'guests.policy: shutdown',
  );
  await until(10);
  assert.match(JSON.stringify(messages), /"next attempt","value":"Sun 2026-04-12 04:00/);
  const stopped: number[] = [];
  world.log.listen(({ event }) => void (event.type === 'guest.stopped' && stopped.push(event.vmid)));
  await until(23);
  assert.deepEqual([events.filter(({ type }) => type === 'run.began').length, stopped], [2, []]);
  assert.doesNotMatch(JSON.stringify(messages), /waiting up to/);
  world.guest(101).shutdownMs = undefined;
  await until(24);
  assert.equal(world.node('pve2').runningKernel, newKernel);
});

test('a monthly schedule repeats a drain that restarts an HA container once a week, under the same approval', async () => {
  const { world, until, type, messages, events } = await install(
    {
      nodes: { pve1: {}, pve2: { newKernel }, pve3: {} },
      guests: { 101: { name: 'print', on: 'pve2' }, 110: { ...container('relay', 'pve2'), ha: { state: 'started' } } },
    },
    'schedule: [first sunday 04:00], windows: [daily 04:00-08:00], timer: approved-plans',
  );
  await type('approve --yes --schedule monthly');
  world.guest(101).refusal = 'no';
  await until(23);
  assert.deepEqual(
    messages.flatMap(({ facts }) => facts.flatMap(({ name, value }) => (name === 'next attempt' ? value : []))).slice(0, 1),
    ['Sun 2026-04-12 04:00'],
  );
  assert.deepEqual([events.filter((event) => event.type === 'run.began').length, world.guest(110).node], [2, 'pve2']);
  world.guest(101).refusal = undefined;
  await until(24);
  assert.equal(world.node('pve2').runningKernel, newKernel);
});

test('a container that has arrived since the approval costs only the reboot of its node, until that is approved', async () => {
  const { world, until, type, messages } = await install(
    {
      nodes: { pve1: {}, pve2: { newKernel }, pve3: { newKernel } },
      guests: { 110: container('wiki', 'pve1') },
    },
    'schedule: [first sunday 04:00], windows: [sun 04:00-08:00], timer: approved-plans',
  );
  await type('approve --yes --schedule monthly');
  world.guests.place(world.guest(110), 'pve2');
  const stopped: number[] = [];
  world.log.listen(({ event }) => void (event.type === 'guest.stopped' && stopped.push(event.vmid)));
  await until(10, '03:45');
  await type('notify plan');
  const notice = JSON.stringify(messages.filter(({ kind }) => kind === 'planned'));
  await until(17);
  assert.deepEqual([world.node('pve2').runningKernel, world.node('pve3').runningKernel, stopped], [oldKernel, newKernel, []]);
  assert.match(notice, /the timer skips the drain and reboot of pve2: the approved plan does not .*ct 110/);
  assert.match((await type('status --verbose')).output, /problem of pve2: not patched/);
  await type('approve --yes --schedule monthly');
  await until(24);
  assert.equal(world.node('pve2').runningKernel, newKernel);
});

test('the reminders of a missed start that had no approval end once the next one is approved', async () => {
  const { program, until, type, messages, repositories, watch } = await installUnattended(
    { nodes: { pve1: { pending: [{ name: 'nano', to: '9' }] } } },
    '',
    `guests.patch: { type:ct: true }
schedules:
  wiki: { schedule: [sun 03:00], targets: [type:ct] }
  monthly: { schedule: [first sunday 04:00], windows: [sun 04:00-08:00], timer: approved-plans }`,
  );
  const { config } = program;
  await type('approve --yes --schedule monthly');
  await until(11);
  repositories.publishSecurityFix('sudo');
  await until(37);
  program.config = `${config}\npolcy: shutdown`;
  const endOutage = watch.beginOutage('has a typo in the file');
  await until(38);
  program.config = config;
  endOutage();
  await until(53);
  assert.deepEqual(watch.seen.messages.find(({ kind }) => kind === 'blocked')?.warnsOf, ['pve1']);
  assert.match(JSON.stringify(messages.splice(0)), /has not made up for a missed start/);
  assert.equal((await type('approve --yes --schedule monthly')).exit, 0);
  await until(61);
  assert.deepEqual(
    messages.filter(({ kind }) => kind === 'problems'),
    [],
  );
});
