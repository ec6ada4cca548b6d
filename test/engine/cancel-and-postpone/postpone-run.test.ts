import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { World } from '../../../sim/world/world.ts';
import { container, installUnattended, newKernel } from '../schedules/unattended-site.ts';
import { getHeadline } from '../../../src/model/notifications/layout.ts';

function setInternet({ nodes, allMachines }: World, state: 'up' | 'down'): void {
  for (const { apt, repositories } of [...nodes, ...allMachines])
    if (state === 'up') apt.brokenRepositories.clear();
    else for (const { uri } of repositories) apt.brokenRepositories.set(uri, `Temporary failure resolving '${new URL(uri).host}'`);
}

test('an outage that ends inside the window costs no update and sends no warning', async () => {
  const { world, until, messages, publishFix, listUnfixed } = await installUnattended();
  publishFix();
  setInternet(world, 'down');
  await until(10, '05:00');
  setInternet(world, 'up');
  await until(10);
  assert.deepEqual([world.node('pve2').runningKernel, listUnfixed()], [newKernel, []]);
  assert.deepEqual(
    messages.filter(({ severity }) => severity !== 'info'),
    [],
  );
});

test('after an outage of the whole window, the guests are patched the next night and the nodes in their next window', async () => {
  const { world, until, listPauses, publishFix, listUnfixed, type } = await installUnattended();
  publishFix();
  setInternet(world, 'down');
  await until(10);
  setInternet(world, 'up');
  await until(11);
  assert.deepEqual([listPauses(), listUnfixed()], [[], []]);
  assert.match((await type('status --verbose')).output, /Open problem of pve2: not patched.*\n.*package lists could not be refreshed/);
  await until(17);
  assert.equal(world.node('pve2').runningKernel, newKernel);
});

test('an ended outage is not quoted for a node that also has a broken repository', async () => {
  const { world, until, type } = await installUnattended({ nodes: { pve1: { newKernel } } });
  const { apt, repositories } = world.node('pve1');
  repositories.push({ uri: 'https://apt.example.org/', suite: 'stable', component: 'main' });
  setInternet(world, 'down');
  await until(10);
  setInternet(world, 'up');
  apt.brokenRepositories.set('https://apt.example.org/', 'The following signatures were invalid: EXPKEYSIG 0123456789ABCDEF');
  await until(11);
  const { output } = await type('status --verbose');
  assert.match(output, /Open problem of pve1: not patched[^]*EXPKEYSIG/);
  assert.doesNotMatch(output, /resolving/);
});

test('an outage of two nights is one warning and one resolution', async () => {
  const guests = { 110: container('wiki', 'pve1'), 111: container('git', 'pve1') };
  const { world, until, messages, publishFix } = await installUnattended({ nodes: { pve1: {} }, guests });
  await until(11);
  messages.length = 0;
  publishFix();
  setInternet(world, 'down');
  await until(13);
  setInternet(world, 'up');
  await until(14);
  assert.deepEqual(
    messages.filter(({ kind }) => kind !== 'planned').map((message) => `${message.severity}: ${getHeadline(message)}`),
    ['warning: git and wiki were not patched', 'info: git and wiki are no longer being skipped'],
  );
});

test('a schedule without nodes is also tried again in its next window after an outage', async () => {
  const schedule = '  guests: { schedule: sun 09:00, windows: daily 09:00-11:00, stages: guests }';
  const { world, until, publishFix, listUnfixed } = await installUnattended({ nodes: { pve1: {} } }, schedule);
  await until(10, '08:30');
  publishFix();
  setInternet(world, 'down');
  await until(11, '08:30');
  setInternet(world, 'up');
  await until(11);
  assert.deepEqual(listUnfixed(), []);
});

test('an outage that begins after the refresh is a warning, and leaves the guests due', async () => {
  const schedule = '  guests: { schedule: sun 09:00, windows: daily 09:00-11:00, stages: guests }';
  const guests = { 110: container('wiki', 'pve1'), 111: container('git', 'pve1') };
  const { world, program, messages, until, publishFix, listUnfixed } = await installUnattended({ nodes: { pve1: {} }, guests }, schedule);
  await until(10, '08:30');
  publishFix();
  program.onRunEvent = (event) => void (event.type === 'plan.made' && setInternet(world, 'down'));
  await until(11, '08:30');
  program.onRunEvent = () => undefined;
  setInternet(world, 'up');
  await until(11);
  assert.deepEqual(listUnfixed(), []);
  assert.deepEqual(
    messages.flatMap(({ severity, outcome }) => (severity === 'info' ? [] : `${severity}: ${outcome.split('; ').at(-1)}`)),
    ['warning: 2 machines could not fetch their updates'],
  );
});

test('an approved plan also waits for an outage to end', async () => {
  const { world, until, type } = await installUnattended({}, 'timer: approved-plans');
  assert.equal((await type('approve --yes --schedule monthly')).exit, 0);
  setInternet(world, 'down');
  await until(10, '04:20');
  setInternet(world, 'up');
  await until(10);
  assert.equal(world.node('pve2').runningKernel, newKernel);
});

test('a run that a person starts still pauses at a failed download', async () => {
  const { world, type, program } = await installUnattended();
  program.onRunEvent = (event) => void (event.type === 'plan.made' && setInternet(world, 'down'));
  const { exit, output } = await type('run --yes');
  assert.equal(exit, 4);
  assert.match(output, /fetch\.failed/);
});

/** pve2 is drained and upgraded when another node loses its power. */
async function loseNodeBeforeReboot(choose: (target: string) => string) {
  const site = await installUnattended({
    nodes: { pve1: {}, pve2: { newKernel }, pve3: {}, pve4: {} },
    guests: { 110: container('wiki', 'pve1'), 120: { name: 'web', on: 'pve2' } },
  });
  const { world, program, events } = site;
  program.onRunEvent = (event) => {
    events.push(event);
    if (event.type === 'step.started' && event.step === 'pve/pve2/upgrade')
      world.boot.cutPower(world.node(choose(world.guest(120).node)), 'power', false);
  };
  await site.until(10);
  return site;
}

test('a run that loses a node it has not touched brings its guests home and ends', async () => {
  const { world, listPauses, messages } = await loseNodeBeforeReboot((target) => (target === 'pve3' ? 'pve4' : 'pve3'));
  assert.deepEqual([listPauses(), world.guest(120).node, world.node('pve2').runningKernel === newKernel], [[], 'pve2', false]);
  assert.match(JSON.stringify(messages), /pve\d is offline/);
  assert.doesNotMatch(JSON.stringify(messages), /proxroll resume/);
});

test('a run pauses if the lost node has its guests', async () => {
  const { listPauses } = await loseNodeBeforeReboot((target) => target);
  assert.deepEqual(listPauses(), ['check.blocked']);
});

test('a node that a postponed run has not reached is an open problem, without a further message', async () => {
  const { world, program, until, type, messages } = await installUnattended({
    nodes: { pve1: { newKernel }, pve2: { newKernel }, pve3: {}, pve4: {} },
    guests: { 110: container('wiki', 'pve3') },
  });
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === 'pve/pve2/upgrade') world.boot.cutPower(world.node('pve4'), 'power', false);
  };
  await until(10);
  assert.match((await type('status --verbose')).output, /postponed[^]*problem of pve1: not patched/);
  assert.deepEqual(
    messages.flatMap(({ kind, severity }) => (severity === 'info' ? [] : kind)),
    ['abandoned'],
  );
});
